package securingcli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/host/filelock"
)

// A command holds the lock only while it reads and writes the file, never during a question or a request.
const lockPause, lockWait = 20 * time.Millisecond, 30 * time.Second

// errCannotLock means that the folder or its file system allows no lock.
var errCannotLock = errors.New("cannot lock it")

// passwordLock is the lock file beside a passwords file. It exists only while it is held or has a claim.
//
// A claim is a random text, which a command leaves after it has added passwords. Every other command that takes the
// lock erases it. A command that finds its claim again thus knows that no other can have sent those passwords.
type passwordLock struct {
	file  *os.File
	claim string
}

func lockPasswords(ctx context.Context, path string) (*passwordLock, error) {
	ctx, cancel := context.WithTimeout(ctx, lockWait)
	defer cancel()

	for {
		lock, err := tryLock(path + ".lock")
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errCannotLock, err)
		}
		if lock != nil {
			return lock, nil
		}

		if err := cli.Pause(ctx, lockPause); err != nil {
			return nil, fmt.Errorf("another command holds %s.lock", path)
		}
	}
}

// tryLock returns nil if another command holds the lock.
func tryLock(path string) (lock *passwordLock, err error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() {
		if lock == nil {
			_ = file.Close()
		}
	}()

	if locked, err := filelock.Try(file); !locked {
		return nil, err
	}
	if current, err := isAtPath(file); !current {
		return nil, err
	}

	claim, err := io.ReadAll(io.LimitReader(file, maxPasswordFile))
	if err != nil {
		return nil, err
	}
	if err := file.Truncate(0); err != nil {
		return nil, err
	}
	return &passwordLock{file: file, claim: string(claim)}, nil
}

// isAtPath is false if the previous holder has removed the file since it was opened.
func isAtPath(file *os.File) (bool, error) {
	opened, err := file.Stat()
	if err != nil {
		return false, err
	}

	named, err := os.Stat(file.Name())
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil && os.SameFile(opened, named), err
}

// release ends the lock, and leaves the claim unless it is empty.
func (l *passwordLock) release(claim string) {
	if claim != "" {
		_, _ = l.file.WriteAt([]byte(claim), 0) // without its claim, a command only keeps unused passwords
		_ = l.file.Close()
		return
	}

	// Unix must remove the file while it is locked. Windows can remove it only when no command has it open.
	if runtime.GOOS == "windows" {
		_ = l.file.Close()
	} else {
		defer l.file.Close()
	}
	_ = os.Remove(l.file.Name()) // an empty lock file does no harm
}

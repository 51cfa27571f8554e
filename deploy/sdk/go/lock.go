package csm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

const (
	lockWait = 30 * time.Second
	lockPoll = 50 * time.Millisecond
)

// lockRenewal waits until no other program renews path. Like `csm app refresh` and the other SDKs, it takes a record lock on
// .NAME.csm-lock beside the file. Closing the result releases the lock.
func lockRenewal(ctx context.Context, path string) (*os.File, error) {
	if target, err := filepath.EvalSymlinks(path); err == nil { // the file may not exist yet
		path = target
	}

	name := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".csm-lock")
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}

	if err := awaitLock(ctx, file); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), file.Close())
	}
	return file, nil
}

func awaitLock(ctx context.Context, file *os.File) error {
	ctx, cancel := context.WithTimeout(ctx, lockWait)
	defer cancel()

	for {
		locked, err := tryLock(file)
		if locked || err != nil {
			return err
		}

		select {
		case <-time.After(lockPoll):
		case <-ctx.Done():
			return fmt.Errorf("another program is renewing the file: %w", ctx.Err())
		}
	}
}

//go:build unix

package restart

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/trustedfile"
)

// noFollow opens neither a symbolic link nor, with a wait, a named pipe.
const noFollow = syscall.O_NOFOLLOW | syscall.O_NONBLOCK

// Trusted returns the real path of a file that only root or this process's user can change or replace.
func Trusted(path string) (string, error) {
	real, err := trustedfile.Check(path)
	if unsafe, ok := errors.AsType[*trustedfile.UnsafeError](err); ok {
		return "", fault.New(fault.Refused, "untrusted-file", "cannot use %s: a user other than root can change %s", path, unsafe.Path).
			Do("run `chown root %[1]s && chmod go-w %[1]s`", unsafe.Path)
	}
	if err != nil {
		return "", fault.New(fault.NotFound, "untrusted-file", "cannot use %s: %v", path, err).Do("see docs/guides/migration.md")
	}
	return real, nil
}

// resolve follows the symbolic links in the path of cassandra.yaml. It refuses a link of another user, who could point it
// at any file that root may write.
func resolve(path string) (string, error) {
	for p := path; p != filepath.Dir(p); p = filepath.Dir(p) {
		if info, err := os.Lstat(p); err == nil && info.Mode()&fs.ModeSymlink != 0 && !trustedfile.HasTrustedOwner(info) {
			return "", fault.New(fault.Refused, "untrusted-file", "the symbolic link %s does not belong to root", p).
				Do("name the real path of cassandra.yaml in agent.yaml")
		}
	}
	return filepath.EvalSymlinks(path)
}

// rewrite replaces a file atomically, with its owner and mode. Unlike atomicfile.Update it changes the owner through the
// open file, because Cassandra's user may own the folder and swap a name for a link.
// It returns errChanged if the file no longer has the content old.
func rewrite(path string, old, data []byte) error {
	return stage(path, data, func(staged, path string) error {
		if present, err := readFile(path); err != nil || !bytes.Equal(present, old) {
			return errChanged
		}
		return os.Rename(staged, path)
	})
}

// tryRewrite does all that rewrite does, except for the rename.
func tryRewrite(path string) error {
	data, err := readFile(path)
	if err != nil {
		return err
	}

	return stage(path, data, func(_, _ string) error {
		if errors.Is(unix.Access(path, unix.W_OK), unix.EPERM) {
			return errors.New("the file is immutable (chattr +i)")
		}
		if isMountPoint(path) {
			return errors.New("the file is a mount point; mount its folder instead")
		}
		return nil
	})
}

func isMountPoint(path string) bool {
	mounts, _ := os.ReadFile("/proc/self/mounts") // only Linux has it
	return strings.Contains(string(mounts), " "+strings.ReplaceAll(path, " ", `\040`)+" ")
}

// describeAccess returns a text that changes with the rights to a file and its folder.
func describeAccess(path string) (text string) {
	for _, p := range []string{path, filepath.Dir(path)} {
		var st unix.Stat_t
		err := errors.Join(unix.Stat(p, &st), unix.Access(p, unix.W_OK))
		text += fmt.Sprintln(st.Mode, st.Uid, st.Gid, err)
	}
	return text
}

// stage writes data beside path, with its owner and mode, and calls commit.
func stage(path string, data []byte, commit func(staged, path string) error) error {
	old, err := os.Lstat(path)
	if err != nil {
		return err
	}
	if !old.Mode().IsRegular() {
		return errors.New("not a regular file")
	}
	staged := filepath.Join(filepath.Dir(path), ".csm-"+rand.Text())
	f, err := os.OpenFile(staged, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return fmt.Errorf("create a file in its folder: %w", errors.Unwrap(err))
	}
	defer os.Remove(staged)
	owner := old.Sys().(*syscall.Stat_t)
	_, err = f.Write(data)
	if err := cmp.Or(err, f.Chown(int(owner.Uid), int(owner.Gid)), f.Chmod(old.Mode().Perm()), f.Sync(), f.Close()); err != nil {
		// Without the random name, a repeated failure is no new report.
		return fmt.Errorf("write a file with its owner and mode: %w", cmp.Or(errors.Unwrap(err), err))
	}
	if err := commit(staged, path); err != nil {
		return err
	}
	return atomicfile.SyncFolder(filepath.Dir(path))
}

// ownGroup makes a timeout kill the hook's children too.
func ownGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}

// inodeOf returns 0 for a missing file.
func inodeOf(path string) uint64 {
	var st unix.Stat_t
	if unix.Stat(path, &st) != nil {
		return 0
	}
	return st.Ino
}

package refreshcli

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const hookLimit = 5 * time.Minute

// markHookPending notes on disk that the hook must run, so that a crash cannot skip it. The marker is empty unless the
// files have gained or lost a CA since the hook last succeeded.
func markHookPending(marker string, newCA bool) error {
	var note []byte
	if info, err := os.Lstat(marker); newCA || err == nil && info.Size() > 0 {
		note = []byte("new CA\n")
	}
	if err := atomicfile.Replace(marker, note, 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "%s cannot be written", marker).Do("run as root, or as the owner of the folder")
	}
	return nil
}

func (r *refresher) runPendingHook(marker string) error {
	info, err := os.Lstat(marker)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.session.Cmd.Context(), hookLimit)
	defer cancel()
	shell, flag, newCA := "/bin/sh", "-c", "CSM_NEW_CA="
	if runtime.GOOS == "windows" {
		shell, flag = "cmd", "/C"
	}
	if info.Size() > 0 {
		newCA += "1"
	}
	hook := exec.CommandContext(ctx, shell, flag, r.hook)
	hook.Env, hook.Stdout, hook.Stderr, hook.WaitDelay = append(os.Environ(), newCA), r.session.Err, r.session.Err, time.Second
	if err := hook.Run(); err != nil && !errors.Is(err, exec.ErrWaitDelay) { // it may leave a server running
		return fault.Wrap(err, fault.Partial, "hook-failed", "the files are new, but the hook failed").
			Do("correct the command of --exec; the next check runs it again")
	}
	r.log.Info("ran the hook")
	return os.Remove(marker)
}

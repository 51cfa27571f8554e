package relaunch

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func TestARestartedProcessKeepsItsLimitsAndUmask(t *testing.T) {
	own := limitsOf(os.Getpid())
	t.Cleanup(own.apply)

	dir := t.TempDir()
	must(t, syscall.Mkfifo(filepath.Join(dir, "started"), 0o600))
	must(t, syscall.Mkfifo(filepath.Join(dir, "never"), 0o600))
	started, err := os.OpenFile(filepath.Join(dir, "started"), os.O_RDWR, 0)
	must(t, err)
	defer started.Close()
	must(t, started.SetReadDeadline(time.Now().Add(time.Minute)))

	lines := bufio.NewReader(started)
	awaitStart := func(when string) (pid int) {
		var files, umask string
		_, err := fmt.Fscanln(lines, &pid, &files, &umask)
		must(t, err)
		t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) })

		if files != "333" || umask != "0027" {
			t.Errorf("%s: got %s files and the umask %s, want 333 and 0027", when, files, umask)
		}
		return pid
	}

	cmd := exec.Command("sh", "-c", `ulimit -Sn 333; umask 027; exec sh -c 'echo $$ $(ulimit -Sn) $(umask) >started; read x <never'`)
	cmd.Dir = dir
	must(t, cmd.Start())

	saved := filepath.Join(dir, "launch.json")
	must(t, Restart(t.Context(), awaitStart("at first"), saved, ""))
	must(t, stop(t.Context(), awaitStart("after a restart")))

	own.apply()
	must(t, Restart(t.Context(), 0, saved, ""))
	awaitStart("after a start from the saved file")
}

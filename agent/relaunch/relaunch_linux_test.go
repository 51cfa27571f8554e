package relaunch

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestARestartedProcessKeepsItsArgumentsEnvironmentAndFolder(t *testing.T) {
	dir := t.TempDir()
	must(t, syscall.Mkfifo(filepath.Join(dir, "started"), 0o600))
	must(t, syscall.Mkfifo(filepath.Join(dir, "never"), 0o600))
	started, err := os.OpenFile(filepath.Join(dir, "started"), os.O_RDWR, 0)
	must(t, err)
	defer started.Close()
	must(t, started.SetReadDeadline(time.Now().Add(time.Minute)))
	lines := bufio.NewReader(started)
	awaitStart := func() (pid int) {
		t.Helper()
		_, err := fmt.Fscanf(lines, "%d two words 4G\n", &pid)
		must(t, err)
		t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) })
		return pid
	}
	cmd := exec.Command("sh", "-c", `echo $$ "$0" "$HEAP" >started; read x <never`, "two words", "-Dcassandra-pidfile=pid")
	cmd.Dir, cmd.Env = dir, []string{"HEAP=4G"}
	must(t, cmd.Start())

	saved := filepath.Join(dir, "launch.json")
	must(t, Restart(t.Context(), awaitStart(), saved, ""))
	second := awaitStart()
	if written, _ := os.ReadFile(filepath.Join(dir, "pid")); string(written) != fmt.Sprint(second) {
		t.Errorf("the pid file holds %q, want %d", written, second)
	}

	must(t, stop(t.Context(), second))
	must(t, Restart(t.Context(), 0, saved, ""))
	awaitStart()
}

func TestAProcessThatWasNeverSeenCannotBeStarted(t *testing.T) {
	err := Restart(t.Context(), 0, filepath.Join(t.TempDir(), "launch.json"), "")
	if err == nil || !strings.Contains(err.Error(), "command line is not known") {
		t.Fatalf("got %v", err)
	}
}

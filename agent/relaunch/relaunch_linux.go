package relaunch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// launch is how a process was started. It is saved as JSON.
type launch struct {
	Path, Dir, Output string
	Args, Env         []string
	Limits            limits
}

// Restart ends a process and starts it again, detached. It saves the launch in a file, so that a later call with pid 0 can start
// a Cassandra that is down. envFile is the path of cassandra-env.sh.
func Restart(ctx context.Context, pid int, file, envFile string) error {
	l, err := launchOf(pid, file)
	if err != nil {
		return err
	}

	// If Cassandra ends before the checks have passed, the next call must not find the launch of an earlier process.
	l.dropOneStartOptions()
	if err := l.save(file); err != nil {
		return err
	}

	// An error in a script must show before Cassandra stops.
	script, conf := l.startScript(), filepath.Dir(envFile)
	if script != "" {
		err = l.tryScript(script, conf)
	} else if err = l.checkFiles(); err == nil {
		err = l.followEnvFile(ctx, envFile, filepath.Join(filepath.Dir(file), StartedEnvFile))
	}
	if err != nil {
		return err
	}
	if err := l.save(file); err != nil {
		return err
	}

	if pid != 0 {
		if err := stop(ctx, pid); err != nil {
			return err
		}
	}

	l.Limits.apply()
	if script != "" {
		return l.runScript(script, conf)
	}
	return l.start()
}

func launchOf(pid int, file string) (l launch, err error) {
	if pid != 0 {
		l, err = readProcess(pid)
		l.Limits = limitsOf(pid)
		return l, err
	}

	data, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(data, &l)
	}
	if err != nil {
		return l, fmt.Errorf("no Cassandra runs, and its command line is not known: %w", err)
	}
	return l, nil
}

func (l launch) save(file string) error {
	data, _ := json.Marshal(l) // cannot fail for strings
	return atomicfile.Replace(file, data, 0o600)
}

func readProcess(pid int) (launch, error) {
	p := procfs.Host.Process(pid)
	if !p.Status().BelongsTo(os.Geteuid()) {
		return launch{}, fmt.Errorf("process %d does not belong to this user", pid)
	}

	var failed error
	link := func(name string) string {
		target, err := os.Readlink(p.Path(name))
		failed = errors.Join(failed, err)
		return strings.TrimSuffix(target, " (deleted)") // an upgrade may have replaced or removed it
	}

	// The links need the same permission as the environment, so an unreadable one fails there.
	l := launch{Args: p.Args, Env: append([]string{}, p.Environment()...), Path: link("exe"), Dir: link("cwd")}
	if info, err := os.Stat(p.Path("fd/1")); err == nil && info.Mode().IsRegular() {
		l.Output = p.Link("fd/1")
	}
	return l, failed
}

// stop waits without a limit of its own: Cassandra drains on SIGTERM, and the hook has a timeout.
func stop(ctx context.Context, pid int) error {
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
		return err
	}
	for {
		if len(procfs.Host.Process(pid).Args) == 0 { // also true of a zombie
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (l launch) start() error {
	cmd := &exec.Cmd{Path: l.Path, Args: l.Args, Env: l.Env, Dir: l.Dir, SysProcAttr: &syscall.SysProcAttr{Setsid: true}}
	if out, err := os.OpenFile(l.Output, os.O_WRONLY|os.O_APPEND, 0); err == nil {
		defer out.Close()
		cmd.Stdout, cmd.Stderr = out, out
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	for _, arg := range l.Args {
		if file, ok := strings.CutPrefix(arg, "-Dcassandra-pidfile="); ok { // bin/cassandra writes it, not the JVM
			if !strings.HasPrefix(file, "/") {
				file = l.Dir + "/" + file
			}
			_ = os.WriteFile(file, []byte(strconv.Itoa(cmd.Process.Pid)), 0o644) // Cassandra runs, so the restart has not failed
		}
	}
	return nil
}

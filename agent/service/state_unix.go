//go:build unix

package service

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"time"

	kardianos "github.com/kardianos/service"
)

// Names of service managers in kardianos/service.
const (
	systemd = "linux-systemd"
	upstart = "linux-upstart"
	launchd = "darwin-launchd"
	openRC  = "linux-openrc"
	sysV    = "unix-systemv"
	rcS     = "linux-rcs"
)

// initScript is where SysV, OpenRC and rcS keep the service.
const initScript = "/etc/init.d/" + Name

// State asks the common service managers itself. The library (1.3.0) returns an error for a failed unit and for a stopped SysV
// service, and "not installed" for a unit that is stopping.
func (m manager) State() (s State, err error) {
	switch platform := m.Platform(); platform {
	case systemd:
		s, err = systemdState(query)
	case sysV, rcS, openRC:
		s, err = scriptState(platform, initScript)
	default:
		s, err = m.libraryState()
	}
	if err != nil {
		return Undefined, failed(err, "asked")
	}
	return s, nil
}

// answer is the result of a program that ran.
type answer struct {
	stdout, stderr string
	exitCode       int
}

func (a answer) unexpected(program string) error {
	return fmt.Errorf("%s ended with status %d: %.300s", program, a.exitCode, strings.TrimSpace(a.stdout+" "+a.stderr))
}

// query runs a program whose exit code is part of its answer.
func query(program string, args ...string) (answer, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	out, err := exec.CommandContext(ctx, program, args...).Output()
	a := answer{stdout: strings.TrimSpace(string(out))}
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		a.stderr, a.exitCode, err = string(exit.Stderr), exit.ExitCode(), nil
	}
	return a, err
}

func systemdState(query func(program string, args ...string) (answer, error)) (State, error) {
	const unit = Name + ".service"
	a, err := query("systemctl", "is-active", unit)
	if err != nil {
		return Undefined, err
	}
	switch a.stdout {
	case "active", "activating", "reloading", "refreshing":
		return Running, nil
	case "deactivating":
		return Stopping, nil
	case "inactive", "failed", "maintenance", "unknown": // a removed unit stays failed until `systemctl reset-failed`
		files, err := query("systemctl", "list-unit-files", "-t", "service", unit)
		if strings.Contains(files.stdout, Name) {
			return Stopped, err
		}
		return NotThere, err
	}
	return Undefined, a.unexpected("systemctl")
}

// openRCStates are the exit codes of the command "status" of an OpenRC script. 16 is inactive, 32 crashed.
var openRCStates = map[int]State{0: Running, 3: Stopped, 4: Stopping, 8: Running, 16: Stopped, 32: Stopped}

func scriptState(platform, script string) (State, error) {
	if _, err := os.Stat(script); errors.Is(err, fs.ErrNotExist) {
		return NotThere, nil
	}
	a, err := query(script, "status")
	switch s, known := openRCStates[a.exitCode]; {
	case err != nil:
		return Undefined, err
	case platform == openRC && known:
		return s, nil
	case a.stdout == "Running":
		return Running, nil
	case a.stdout == "Stopped":
		return Stopped, nil
	}
	return Undefined, a.unexpected(script)
}

func (m manager) libraryState() (State, error) {
	s, err := m.Status()
	switch {
	case errors.Is(err, kardianos.ErrNotInstalled):
		return NotThere, nil
	case s == kardianos.StatusRunning:
		return Running, err
	case s == kardianos.StatusStopped:
		return Stopped, err
	}
	return Undefined, err
}

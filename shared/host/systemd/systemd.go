// Package systemd reads and changes units through systemctl. Where systemd does not run, every unit is absent.
package systemd

import (
	"context"
	"os/exec"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	showTimeout = 10 * time.Second
	// changeTimeout covers TimeoutStopSec and TimeoutStartSec of the agent's unit.
	changeTimeout = 150 * time.Second
)

// Unit holds the properties of a unit, as `systemctl show` names them.
type Unit map[string]string

// Show reads a unit.
func Show(ctx context.Context, name string) Unit {
	ctx, cancel := context.WithTimeout(ctx, showTimeout)
	defer cancel()

	u := Unit{}
	out, _ := Run(ctx, "show", "--", name) // fails where systemd does not run
	for line := range strings.Lines(out) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		u[key] = value
	}
	return u
}

// Loaded reports whether the unit exists.
func (u Unit) Loaded() bool { return u["LoadState"] == "loaded" }

// Active reports whether the unit has started.
func (u Unit) Active() bool { return u["ActiveState"] == "active" }

// Disabled reports whether `systemctl enable` is needed for the next boot.
func (u Unit) Disabled() bool {
	return u["UnitFileState"] == "disabled" || u["UnitFileState"] == "enabled-runtime"
}

// Run runs systemctl and returns its output.
func Run(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()

	out, err := exec.CommandContext(ctx, "systemctl", args...).CombinedOutput()
	if err != nil {
		return "", fault.Wrap(err, fault.Internal, "service-manager", "systemctl %s failed: %.300s",
			strings.Join(args, " "), strings.TrimSpace(string(out))).Do("see `journalctl -u 'csm-*'`")
	}
	return string(out), nil
}

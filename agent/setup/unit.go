package setup

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/systemd"
)

const (
	unitName      = "csm-agent"
	restartSocket = "csm-agent-restart.socket"
)

// Unit is csm-agent.service as systemd reports it.
type Unit struct {
	Loaded, Active bool
	User           string
}

// FindUnit asks systemd about the unit that runs the agent.yaml at path. ok is false if this caller cannot start such a unit.
func FindUnit(ctx context.Context, path string) (u Unit, ok bool) {
	if path != config.DefaultPath || os.Geteuid() != 0 {
		return u, false
	}
	shown := systemd.Show(ctx, unitName)
	return Unit{shown.Loaded(), shown.Active(), shown["User"]}, true
}

// Control runs `systemctl VERB csm-agent`.
func (Unit) Control(ctx context.Context, verb string) error {
	_, err := systemd.Run(ctx, verb, unitName)
	return err
}

// UnitChanges are what systemd's configuration lacks for a host.
type UnitChanges struct {
	DropIns []systemd.DropIn
	Enable  []string
	// Restart is set if a running agent must restart to get the changes.
	Restart bool
}

// PlanUnits only reads. start says that the agent's service is to run, and helper that root's helper is to edit or restart Cassandra.
func (h *Host) PlanUnits(ctx context.Context, u Unit, start, helper bool) (c UnitChanges, err error) {
	if !u.Loaded {
		return c, nil
	}
	if check, ok := h.startCheck(ctx); ok && check.Differs() {
		c.DropIns = append(c.DropIns, check)
	}
	if socket := systemd.Show(ctx, restartSocket); helper && (socket.Disabled() || !socket.Active()) {
		c.Enable = append(c.Enable, restartSocket)
	}
	if !h.Account.Is(u.User) {
		return c, nil
	}
	if c.planProxy(); !start {
		return c, nil
	}

	for _, name := range []string{unitName, "csm-agent-reload.socket", "csm-agent-links.socket"} {
		if systemd.Show(ctx, name).Disabled() {
			c.Enable = append(c.Enable, name)
		}
	}

	roots := systemd.DropIn{Unit: unitName + ".service", Name: "store-roots"}
	if roots.Text, err = dropInText(h.Instance().StoreRoots); len(h.Instance().StoreRoots) > 0 && roots.Differs() {
		c.DropIns, c.Restart = append(c.DropIns, roots), true
	}
	return c, err
}

// Any reports whether there is a change.
func (c UnitChanges) Any() bool { return len(c.DropIns)+len(c.Enable) > 0 }

// Apply makes the changes. It starts only the socket of root's helper.
func (c UnitChanges) Apply(ctx context.Context) (err error) {
	for _, d := range c.DropIns {
		if err := d.Write(ctx); err != nil {
			return err
		}
	}

	if len(c.Enable) > 0 {
		_, err = systemd.Run(ctx, append([]string{"enable"}, c.Enable...)...)
	}
	if err == nil && slices.Contains(c.Enable, restartSocket) {
		_, err = systemd.Run(ctx, "start", restartSocket)
	}
	return err
}

func dropInText(folders []string) (string, error) {
	text := "# Written by `csm-agent join`: store_roots of agent.yaml.\n[Service]\n"
	for _, dir := range folders {
		if strings.ContainsAny(dir, "\"'\\\r\n%:") {
			return "", fault.New(fault.Invalid, "bad-path", "%q cannot be used in a systemd unit", dir).
				Do("keep the stores in a folder whose path has only letters, digits, dots, dashes and spaces")
		}
		text += fmt.Sprintf("ReadWritePaths=\"-%s\"\nNoExecPaths=\"-%[1]s\"\n", dir)
	}
	return text, nil
}

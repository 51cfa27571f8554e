package setup

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/host/systemd"
)

// startCheckLimit is a little more than `csm-agent ensure --before-start` allows itself.
const startCheckLimit = 25 * time.Second

// startCheck returns the drop-in that repairs cassandra.yaml before Cassandra starts. It is empty if repairs are not allowed.
// ok is false if no unit is known to run this Cassandra.
func (h *Host) startCheck(ctx context.Context) (d systemd.DropIn, ok bool) {
	name := "cassandra.service"
	if h.Located.PID != 0 {
		if name, _ = cassandraUnit(ctx, h.request.Search.Proc, h.Located.PID); name == "" {
			return d, false
		}
	}

	unit := systemd.Show(ctx, name)
	program, err := os.Executable()
	d = systemd.DropIn{Unit: unit["Id"], Name: "csm-agent"}
	if h.Instance().RepairYAML {
		d.Text = startCheckText(unit, program, h.Account.Name)
	}
	return d, unit.Loaded() && err == nil
}

// startCheckText never fails the unit: "-" ignores every exit code, and a hanging agent is killed before the unit times out.
func startCheckText(unit systemd.Unit, program, user string) string {
	limit := startCheckLimit
	if most, err := time.ParseDuration(unit["TimeoutStartUSec"]); err == nil && most > 0 { // parses only below a minute
		limit = min(limit, most/2)
	}

	command := fmt.Sprintf("/usr/bin/timeout --signal=KILL %g %q ensure --before-start", limit.Seconds(), program)
	if unit["User"] == "" || unit["User"] == "root" || unit["PermissionsStartOnly"] == "yes" { // as for a SysV script
		command = fmt.Sprintf("/sbin/runuser -u %q -- %s", user, command)
	}

	return "# Written by `csm-agent join --allow repair`. Cassandra also starts if the agent is missing, fails or hangs.\n" +
		"[Service]\nExecStartPre=-" + strings.NewReplacer("%", "%%", "$", "$$").Replace(command) + "\n"
}

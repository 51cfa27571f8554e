package setup

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/agent/supervisor"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/systemd"
)

// service finds the slice and the unit in /proc/PID/cgroup.
var service = regexp.MustCompile(`(?m)^\d+:(?:name=systemd)?:(.*)/([\w.@:\\-]+\.service)$`)

// cassandraUnit returns the unit that runs the process. It returns "" if a unit, such as that of a terminal, only happens to
// contain it. An error means that neither systemctl nor a relaunch is known to restart it safely.
func cassandraUnit(ctx context.Context, proc string, pid int) (string, error) {
	process := procfs.Table(proc).Process(pid)
	found := service.FindStringSubmatch(process.Read("cgroup"))
	if found == nil {
		return "", nil
	}

	unit, manager := found[2], "--system"
	if strings.Contains(found[1], "/user@") {
		manager = "--user"
	}
	shown, _ := systemd.Run(ctx, "show", manager, "--property=MainPID,SourcePath", "--", unit) // fails in a container
	isMain := func(pid string) bool { return slices.Contains(strings.Fields(shown), "MainPID="+pid) }

	// systemd knows no main process of a SysV script.
	if isMain(strconv.Itoa(pid)) || isMain("0") && strings.Contains(shown, "/init.d/") || strings.Contains(unit, "cassandra") {
		if os.Geteuid() != 0 || manager == "--user" {
			return "", fmt.Errorf("it runs in %s; CSM restarts only units of the system, and only as root", unit)
		}
		return unit, nil
	}

	if parent := strings.Join(process.Status()["PPid"], ""); parent != "0" && isMain(parent) {
		return "", fmt.Errorf("the main process of %s supervises it, and may run other programs too", unit)
	}
	return "", nil
}

// RestartUnit restarts the unit that runs the Cassandra of a cassandra.yaml, if there is one. With pid 0 it restarts the unit of
// the previous call, whose Cassandra did not come back. It refuses a Cassandra that has another supervisor.
func RestartUnit(ctx context.Context, config string, pid int) (found bool, err error) {
	record := fmt.Sprintf("/run/csm-agent-%.8x.unit", sha256.Sum256([]byte(config))) // only root can write there
	previous, _ := readBounded(record, 1024)

	unit := string(previous)
	if pid != 0 {
		if unit, err = cassandraUnit(ctx, "/proc", pid); err != nil {
			return false, err
		}
	}
	if unit != string(previous) {
		if err := atomicfile.Replace(record, []byte(unit), 0o600); err != nil {
			return false, unwritable(err, record)
		}
	}
	if unit == "" {
		return false, supervisor.Find("/proc", pid, config).Refusal()
	}

	// The hook's timeout applies, because a drain may take long.
	if out, err := exec.CommandContext(ctx, "systemctl", "restart", "--", unit).CombinedOutput(); err != nil {
		return true, fmt.Errorf("systemctl restart %s: %w: %.200s", unit, err, strings.Join(strings.Fields(string(out)), " "))
	}
	return true, nil
}

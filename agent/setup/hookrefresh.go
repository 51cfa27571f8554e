package setup

import (
	"fmt"
	"os"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
)

// HasOutdatedHook reports whether the restart hook runs another build of csm-agent than this one, or a file that another user can change.
func (h *Host) HasOutdatedHook() bool {
	program := restart.HookProgram(h.Instance().RestartSite(h.Path()).Hook)
	if program == "" {
		return false
	}

	_, err := restart.Trusted(program)
	return err != nil || restart.IsOtherAgent(program)
}

// RefreshHook makes an outdated hook run this csm-agent. The operator's own lines in the hook stay.
func (h *Host) RefreshHook() error {
	if !h.HasOutdatedHook() {
		return nil
	}
	path, err := restart.Trusted(h.Instance().RestartSite(h.Path()).Hook)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this program: %w", err)
	}

	hook := h.relaunchHook(self)
	if hook.program != "" {
		if err := copyProgram(hook.program); err != nil {
			return err
		}
	}
	return unwritable(replaceProgram(path, hook.runs), path)
}

func replaceProgram(hook, program string) error {
	previous := restart.HookProgram(hook)
	if previous == program {
		return nil
	}

	info, err := os.Stat(hook)
	if err != nil {
		return err
	}
	script, err := os.ReadFile(hook)
	if err != nil {
		return err
	}
	updated := strings.ReplaceAll(string(script), shell.JoinQuoted(previous), shell.JoinQuoted(program))
	return atomicfile.Replace(hook, []byte(updated), info.Mode().Perm())
}

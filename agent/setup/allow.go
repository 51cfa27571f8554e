package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/supervisor"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
)

// The values of `csm-agent join --allow`.
const (
	AllowEdit    = "edit"
	AllowRestart = "restart"
	AllowRepair  = "repair"
	AllowNone    = "none"
)

// Hook is a restart hook that fits the running Cassandra.
type Hook struct {
	// Does completes "CSM restarts Cassandra …".
	Does    string
	command string
	// program is where the hook needs a copy of csm-agent, or "". runs is the csm-agent that it calls.
	program, runs string
}

// ProposeHook returns a hook, or why join cannot write one.
func (h *Host) ProposeHook() (Hook, error) {
	refuse := func(why string) (Hook, error) {
		return Hook{}, fault.New(fault.Refused, "no-restart-hook", "cannot set up restarts of Cassandra: %s", why).
			Do("use --allow edit,repair; then restart the node when CSM says so, or write a hook (docs/guides/migration.md)")
	}
	if found := h.Supervisor(); found != nil {
		return Hook{}, fault.New(fault.Refused, "no-restart-hook", "cannot set up restarts of Cassandra: %s", found.Why).Do("%s", found.Remedy)
	}

	switch unit, err := cassandraUnit(context.Background(), h.request.Search.Proc, h.Located.PID); {
	case runtime.GOOS != "linux":
		return refuse("the agent can start it again only on Linux")
	case err != nil:
		return refuse(err.Error())
	case unit != "":
		return Hook{Does: "with `systemctl restart " + unit + "`", command: "systemctl restart -- " + strings.ReplaceAll(unit, `\`, `\\`)}, nil
	}
	self, err := os.Executable()
	return h.relaunchHook(self), err
}

// Supervisor returns the program that must restart this Cassandra in place of the agent, or nil.
func (h *Host) Supervisor() *supervisor.Supervisor {
	return supervisor.Find(h.request.Search.Proc, h.Located.PID, h.Located.Config)
}

// relaunchHook returns a hook that runs csm-agent. Root may run the hook, so it gets a copy if another user can replace the program.
func (h *Host) relaunchHook(program string) Hook {
	hook := Hook{Does: "by ending its process and starting it again in the background"}
	if h.Located.PID == 0 {
		hook.Does = "through its systemd unit, or else " + hook.Does
	}
	program, err := restart.Trusted(program)
	if err != nil {
		program = filepath.Join(filepath.Dir(h.Path()), "hooks", "csm-agent")
		hook.program = program
	}
	hook.runs = program
	hook.command = shell.JoinQuoted(program) + " helper relaunch " +
		shell.JoinQuoted(h.Account.Name, filepath.Join(h.StateFolder(), "launch.json"))
	return hook
}

// copyProgram copies the program that runs, whatever its path names by now.
func copyProgram(to string) error {
	data, err := os.ReadFile(restart.RunningProgram)
	if err != nil {
		return err
	}
	return unwritable(atomicfile.Replace(to, data, 0o755), to)
}

// IsUndecided reports whether agent.yaml says nothing about edits and restarts.
func (h *Host) IsUndecided() bool {
	entry := child(h.doc.top(), "cassandra").Content[0]
	return child(entry, "manage_yaml") == nil && child(entry, "hooks") == nil
}

// Allow sets what the agent may do to Cassandra, and forbids the rest. It keeps a hook that agent.yaml names.
func (h *Host) Allow(what []string) (err error) {
	for _, word := range what {
		if word != AllowEdit && word != AllowRepair && word != AllowRestart && (word != AllowNone || len(what) > 1) {
			return fault.New(fault.Invalid, "usage", "--allow: %.40q is not valid here", word).
				Do("write none, or any of edit, repair and restart with commas between them")
		}
	}
	d, name := h.doc, h.Instance().Hooks.Restart
	if !slices.Contains(what, AllowRestart) {
		name = ""
	} else if name == "" {
		if h.hook, err = h.ProposeHook(); err != nil {
			return err
		}
		name = h.hookName()
	}
	entry := child(d.top(), "cassandra").Content[0]
	repair := slices.Contains(what, AllowRepair)
	d.set(entry, "manage_yaml", repair || slices.Contains(what, AllowEdit))
	if repair != h.Instance().RepairYAML { // the file gets no key that it does not need
		d.set(entry, "repair_yaml", repair)
	}
	if name != h.Instance().Hooks.Restart {
		if hooks := child(entry, "hooks"); hooks == nil || len(hooks.Content) == 0 {
			d.set(entry, "hooks", map[string]string{"restart": name})
		} else {
			d.set(hooks, "restart", name)
		}
	}
	h.Config, err = d.parse()
	return err
}

// hookName returns an unused name, because the folder may hold the hooks of an operator or of another agent.
func (h *Host) hookName() string {
	name := "restart-cassandra"
	for i := 2; ; i++ {
		if _, err := os.Lstat(filepath.Join(filepath.Dir(h.Path()), "hooks", name)); err != nil {
			return name
		}
		name = fmt.Sprint("restart-cassandra-", i)
	}
}

func (h *Host) writeHook() error {
	if h.hook.command == "" {
		return nil
	}
	path := h.Instance().RestartSite(h.Path()).Hook
	if err := makeFolder(filepath.Dir(path), 0o755, nil); err != nil {
		return err
	}
	if h.hook.program != "" {
		if err := copyProgram(h.hook.program); err != nil {
			return err
		}
	}
	script := "#!/bin/sh\n# Written by `csm-agent join`. Cassandra drains when it is stopped.\nexec " + h.hook.command + "\n"
	return unwritable(atomicfile.Create(path, []byte(script), 0o755), path)
}

// MakeStoreFolder creates the folder for the first stores of a Cassandra without TLS. It acts as the agent's user where it
// can, because that user may own the parent and swap a name for a link.
func (h *Host) MakeStoreFolder() error {
	dir := h.Instance().RestartSite(h.Path()).StoreFolder
	err := h.Account.Do(func() error { return os.Mkdir(dir, 0o700) })
	if errors.Is(err, fs.ErrPermission) {
		if err = os.Mkdir(dir, 0o700); err == nil {
			err = h.Account.own(dir)
		}
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return unwritable(err, dir)
}

// BecomeUser permanently switches to the named user.
func BecomeUser(name string) error {
	a, err := chooseAccount(name, cassandra.Located{}, &cassandra.Instance{})
	if err != nil {
		return err
	}
	return a.Become()
}

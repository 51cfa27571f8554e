//go:build linux

package setup

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
)

func TestEditsAndRestartsAreAllowedOnlyOnRequest(t *testing.T) {
	r, top := newRequest(t)
	write(t, top+"/csm/hooks/restart-cassandra", "an operator's")
	h, err := Prepare(r)
	must(t, err)
	if !h.IsUndecided() || !fault.HasReason(h.Allow([]string{"edit", "none"}), "usage") {
		t.Fatal("a contradiction was accepted")
	}
	must(t, h.Allow([]string{"repair", "restart"}))
	must(t, h.Write())
	site := apply(t, r).Cassandra[0].RestartSite(r.Path)
	if !site.ManageYAML || !h.Instance().RepairYAML || !strings.Contains(read(t, site.Hook), "relaunch") ||
		read(t, top+"/csm/hooks/restart-cassandra") != "an operator's" {
		t.Errorf("after a second join: %+v", site)
	}
	r.Allow = []string{"none"}
	if site := apply(t, r).Cassandra[0].RestartSite(r.Path); site.ManageYAML || site.Hook != "" {
		t.Errorf("after --allow none: %+v", site)
	}
}

func TestOnlyCassandrasOwnUnitIsRestarted(t *testing.T) {
	r, top := newRequest(t)
	h, err := Prepare(r)
	must(t, err)
	h.Located.PID = 7
	hookIn := func(group string) string {
		write(t, top+"/proc/7/cgroup", "0::"+group+"\n")
		hook, _ := h.ProposeHook()
		return hook.command
	}
	if got := hookIn("/system.slice/ssh.service"); !strings.Contains(got, "relaunch") {
		t.Errorf("in a login session: %q", got)
	}
	if got := hookIn("/user.slice/user@1000.service/app.slice/cassandra.service"); got != "" {
		t.Errorf("in a user's unit: %q", got)
	}
	if got := hookIn("/system.slice/cassandra.service"); (got == "systemctl restart -- cassandra.service") != (os.Geteuid() == 0) {
		t.Errorf("in the package's unit: %q", got)
	}
}

func TestAHookRunsNoProgramThatAnotherUserCanReplace(t *testing.T) {
	r, top := newRequest(t)
	h, err := Prepare(r)
	must(t, err)
	h.Located.PID = 7
	must(t, h.Allow([]string{"restart"}))
	program, copied := top+"/bin/csm-agent", top+"/csm/hooks/csm-agent"
	write(t, program, "replaced since the start")
	must(t, os.Chmod(top+"/bin", 0o777))
	h.hook = h.relaunchHook(program)
	must(t, h.Write())
	script := read(t, h.Instance().RestartSite(r.Path).Hook)
	if !strings.Contains(script, "exec "+shell.JoinQuoted(copied)) || read(t, copied) != read(t, "/proc/self/exe") {
		t.Errorf("the hook does not run a copy of this program:\n%s", script)
	}
	if hook := h.relaunchHook("/bin/sh"); hook.program != "" {
		t.Errorf("a program of root is copied: %+v", hook)
	}
}

func TestAUnitIsRecognisedByItsMainProcess(t *testing.T) {
	top := t.TempDir()
	t.Setenv("PATH", top)
	write(t, top+"/systemctl", "#!/bin/sh\necho \"$SHOWN\"\n")
	must(t, os.Chmod(top+"/systemctl", 0o700))
	write(t, top+"/7/cgroup", "0::/system.slice/db.service\n")
	write(t, top+"/7/status", "PPid:\t6\n")

	for shown, want := range map[string]string{"MainPID=7": "db.service", "MainPID=0\nSourcePath=/etc/init.d/db": "db.service",
		"MainPID=6": "refused", "MainPID=77": "", "MainPID=0": ""} {
		t.Setenv("SHOWN", shown)
		if want != "" && os.Geteuid() != 0 {
			want = "refused"
		}

		got, err := cassandraUnit(t.Context(), top, 7)
		if err != nil {
			got = "refused"
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", shown, got, want)
		}
	}
}

func TestAJoinGivesAnOutdatedHookThisAgent(t *testing.T) {
	r, top := newRequest(t)
	r.Allow = []string{"restart"}
	hook, previous := apply(t, r).Cassandra[0].RestartSite(r.Path).Hook, top+"/csm/hooks/csm-agent"
	write(t, previous, "an earlier release")
	write(t, hook, "#!/bin/sh\nnodetool drain\nexec "+shell.JoinQuoted(previous)+" helper relaunch 'cassandra' 'launch.json'\n")

	h, err := Prepare(r)
	must(t, err)
	if !h.HasOutdatedHook() {
		t.Error("got a current hook, want an outdated one")
	}

	must(t, h.RefreshHook())
	if program := restart.HookProgram(hook); read(t, program) != read(t, restart.RunningProgram) {
		t.Errorf("got a hook that runs %s, want this program", program)
	}
	if got := read(t, hook); !strings.Contains(got, "nodetool drain") {
		t.Errorf("got %q, want the operator's line in it", got)
	}
}

//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const withoutLogins = "listen_address: 127.0.0.1\n"

func TestAPlainRestartNeverLoadsAWeakerFile(t *testing.T) {
	for detail, required := range map[string][]string{"lacks logins": {nodeconfig.LoginsRequired}, "has lost logins": nil} {
		n := newNode(t, head, "")
		n.view.Target, n.view.Required = &agentv1.MigrationTarget{Step: 1, Force: true}, required
		n.expect("READY", "")

		n.must(os.WriteFile(n.Config, []byte(withoutLogins), 0o640))
		n.giveLeave()
		n.expect("FAILED", detail)
	}
}

func TestAFailedStepDoesNotRestoreARevertedFile(t *testing.T) {
	n := newNode(t, head, "exit 1")
	n.firstPass()
	n.must(os.WriteFile(n.Config, []byte(withoutLogins), 0o640))
	n.giveLeave()
	n.expect("RESTARTING", "")
	n.endHook()

	if n.expect("FAILED", ""); !n.look().Settings().HasLogins() {
		t.Errorf("got\n%s\nwant a file with logins", n.yaml())
	}
}

func TestACassandraThatDiesAtItsStartFailsTheStepAtOnce(t *testing.T) {
	const earlier = "ERROR [main] 2026-01-01 A.java:1 - last week\n"
	const failure = "ERROR [main] 2026-01-08 CassandraDaemon.java:887 - Exception encountered during startup\n" +
		"java.lang.RuntimeException: outer\n\tat a.B.c(B.java:1)\nCaused by: java.io.IOException: disk full\n"

	for _, c := range []struct {
		processes          []string
		log, phase, detail string
	}{
		{[]string{"", ""}, failure, "FAILED", "during startup: IOException: disk full"},
		{[]string{"2", "", ""}, "", "FAILED", "has no error"},
		{[]string{"2", "3"}, failure, "FAILED", "was started again"},
		{[]string{"", "", "2", "", "2"}, "", "RESTARTING", "does not listen"},
	} {
		n := newNode(t, head, "")
		n.view.Target, n.view.LogFile = &agentv1.MigrationTarget{Step: 1, Force: true}, filepath.Join(n.dir, "system.log")
		n.must(os.WriteFile(n.view.LogFile, []byte(earlier), 0o600))
		n.giveLeave()
		n.expect("RESTARTING", "")
		n.endHook()

		n.must(os.WriteFile(n.view.LogFile, []byte(earlier+c.log), 0o600))
		for _, id := range c.processes {
			n.startCassandra(id)
			n.view.Up, n.view.Now = false, n.view.Now.Add(3*time.Second)
			n.runner.Advance(t.Context(), n.view)
		}
		n.expect(c.phase, c.detail)
	}
}

func TestAFileThatTheHelperCannotReplaceIsAProblemUntilItCan(t *testing.T) {
	n := newNode(t, head, "")
	n.must(os.Rename(n.Config, n.Config+".away"), os.Mkdir(n.Config, 0o700))
	n.runner.CheckWrite(t.Context(), n.view.Now)
	if got := n.runner.Facts().Problem; !strings.Contains(got, "cannot write") {
		t.Errorf("got problem %q, want cannot write", got)
	}

	n.must(os.Remove(n.Config), os.Rename(n.Config+".away", n.Config))
	n.runner.CheckWrite(t.Context(), n.view.Now)
	if got := n.runner.Facts().Problem; got != "" {
		t.Errorf("got problem %q, want none", got)
	}
}

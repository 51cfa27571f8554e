//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/relaunch"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestTheHelperServesWhatAgentYAMLAllows(t *testing.T) {
	n := newNode(t, head, "")
	n.writeBeside(nodeconfig.EnvFile, packagedScript)

	for _, do := range []string{"remember", "check-env"} {
		if err := n.ask(n.Site, nil, map[string]any{"do": do, "instance": n.Config}); err != nil {
			t.Errorf("%s: got %v, want no error", do, err)
		}
	}
}

func TestAnUnknownRequestRestartsNothing(t *testing.T) {
	n := newNode(t, head, "")
	expectReason(t, "a request of a newer agent", n.ask(n.Site, nil, map[string]any{"do": "new", "instance": n.Config}), "helper-refused")
	n.expectHookCalls(0)
}

func TestOnlyAnAllowedChangeBringsTheNotesToANewFolder(t *testing.T) {
	for name, c := range map[string]struct {
		do, otherInstance string
		mayEdit           bool
		held              error
	}{
		"a restore on a held node":       {"restore", "", true, fault.New(fault.Refused, "held", "held")},
		"a request for another instance": {"check", ".other", true, nil},
		"an agent that may not edit":     {"check", "", false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, head, "")
			n.switchRelease("4.1")
			n.writeBeside("current/"+wayBack, "{}")
			n.checkWrite()
			n.switchRelease("5.0")

			n.ManageYAML = c.mayEdit
			if err := n.ask(n.Site, c.held, map[string]any{"do": c.do, "instance": n.Config + c.otherInstance}); err == nil {
				t.Error("got no error, want a refusal")
			}
			if _, err := os.Stat(filepath.Join(n.dir, "5.0", wayBack)); err == nil {
				t.Error("got the note in the new folder, want none")
			}
		})
	}
}

func TestAnAgentThatMayNotEditAsksNoHelper(t *testing.T) {
	n := newNode(t, head, "")
	n.runner.Site.ManageYAML, n.runner.Host = false, restart.Dial(filepath.Join(n.dir, "no-socket"), n.Config)
	if n.runner.CheckWrite(t.Context(), n.view.Now) {
		t.Errorf("got the problem %q, want none", n.runner.Facts().Problem)
	}

	n.runner.Host = n.Site
	if n.runner.FetchNotes(t.Context()) {
		t.Error("got a request for the notes, want none")
	}
}

func TestAnEditThatChangesNothingKeepsTheCopyOfTheLastOne(t *testing.T) {
	n := newNode(t, head, "")
	before := *n.look().Settings()
	want := before.After(nodeconfig.Accept, false)

	for range 2 {
		n.must(n.EditFrom(t.Context(), restart.Recall{}, want, password))
	}
	n.must(n.RestoreWhole(t.Context(), before))
	n.expectYAML(head)
}

func TestAnEditThatChangesNothingKeepsTheWayBack(t *testing.T) {
	n := newNode(t, "listen_address: 127.0.0.1\n", "")
	open := *n.look().Settings()
	closed := open
	closed.Authenticator = nodeconfig.Passwords
	n.must(n.EditFrom(t.Context(), restart.Recall{}, closed, password))

	n.writeYAML("listen_address: 127.0.0.1\n")
	n.must(n.EditFrom(t.Context(), restart.Recall{}, open, password))
	if _, err := os.Stat(filepath.Join(n.dir, wayBack)); err != nil {
		t.Errorf("got %v, want the note", err)
	}
}

func TestNoCopyOfTheScriptIsKeptWithoutAHook(t *testing.T) {
	n := newNode(t, head, "")
	n.runner.Site.Hook = ""
	n.writeBeside(nodeconfig.EnvFile, packagedScript)
	n.runner.Dir = t.TempDir()

	n.startCassandra("2")
	if _, err := os.Stat(filepath.Join(n.runner.Dir, relaunch.StartedEnvFile)); err == nil {
		t.Error("got a copy of the script, which may hold passwords; want none")
	}
}

func TestAnAgentThatMayEditRemovesAnUnusedOutboundKeystore(t *testing.T) {
	n := newNode(t, head+"server_encryption_options:\n  internode_encryption: none\n  outbound_keystore: unused\n", "")
	n.must(n.EditFrom(t.Context(), restart.Recall{}, n.look().Settings().After(nodeconfig.Accept, false), password))

	if got := n.yaml(); strings.Contains(got, "outbound_keystore") {
		t.Errorf("got\n%s\nwant no outbound keystore", got)
	}
}

func TestAnAgentReportsTheSettingsThatAPlanStartsFrom(t *testing.T) {
	if got := newNode(t, head, "").runner.Facts(); got.File == nil {
		t.Errorf("got %v, want the settings of the file", got)
	}
}

func TestAnOperatorMayMakeAnEditThatTheAgentCannot(t *testing.T) {
	n := nodeWithTLS(t, "  keystore: &keys KEYS\nclient_encryption_options:\n  keystore: *keys\n  keystore_password: secret1\n")
	n.runner.Site.ManageYAML = false
	n.look()

	if got := n.runner.WhyNoPeerStores(); got != "" {
		t.Errorf("got the obstacle %q, want none", got)
	}
}

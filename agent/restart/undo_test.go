//go:build unix

package restart_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const tuning = "concurrent_reads: 64 # tuned\n"

func (n *node) writeYAML(text string) { n.must(os.WriteFile(n.Config, []byte(text), 0o640)) }

// restartNow lets a prepared step call its hook, and waits for the hook's end.
func (n *node) restartNow() {
	n.t.Helper()
	n.giveLeave()
	n.expect("RESTARTING", "")
	n.endHook()
}

func (n *node) wait(d time.Duration) { n.view.Now = n.view.Now.Add(d) }

// expectCopies compares the contents of the copies that restores have kept.
func (n *node) expectCopies(want ...string) {
	n.t.Helper()
	paths, err := filepath.Glob(n.Config + ".csm-kept-*")
	n.must(err)
	if len(paths) != len(want) {
		n.t.Fatalf("kept copies: got %q, want %d", paths, len(want))
	}

	for i, path := range paths {
		if got, err := os.ReadFile(path); string(got) != want[i] {
			n.t.Errorf("%s: got %q, %v; want %q", path, got, err, want[i])
		}
	}
}

func (n *node) expectYAML(want string) {
	n.t.Helper()
	if got := n.yaml(); got != want {
		n.t.Errorf("cassandra.yaml: got %q, want %q", got, want)
	}
}

func (n *node) expectHookCalls(want int) {
	n.t.Helper()
	if got := n.hookCalls(); got != want {
		n.t.Errorf("calls of the hook: got %d, want %d", got, want)
	}
}

func TestAFailedHookUndoesOnlyTheAgentsKeys(t *testing.T) {
	const (
		internode = "server_encryption_options:\n  internode_encryption: none # ours\n  keystore: conf/.keystore\n"
		client    = "client_encryption_options:\n  enabled: false\n"
		protocol  = "  protocol: TLSv1.3\n"
	)

	for name, c := range map[string]struct{ yaml, after, add, want string }{
		"at the top level": {head + internode + client, head, tuning, head + tuning + internode + client},
		"a comment":        {head + internode + client, head, "# why\n", head + "# why\n" + internode + client},
		"in a TLS section": {head + internode + client, "  enabled: true\n", protocol, head + internode + client + protocol},
		"new TLS sections": {head, head, tuning, head + tuning + "\n\n"},
		"in a new section": {head + internode, "client_encryption_options:\n", protocol, head + internode + "\nclient_encryption_options:\n" + protocol},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, c.yaml, "exit 1")
			n.firstPass()
			n.expect("READY", "")
			n.writeYAML(strings.Replace(n.yaml(), c.after, c.after+c.add, 1))

			n.restartNow()
			n.expect("FAILED", "The previous settings are back")
			n.expectYAML(c.want)
			n.expectCopies()
		})
	}
}

func TestEveryPassIsUndoneBesideAnotherEdit(t *testing.T) {
	n := newNode(t, withoutLogins+"audit_logging_options: {enabled: false}\n", "")
	origin := *n.look().Settings()
	secured := origin.After(nodeconfig.Require, true)
	secured.Authenticator, secured.Access = nodeconfig.Passwords, nodeconfig.Access{Authorizer: nodeconfig.Permissions, AuditLog: true}
	nodesOnly := secured
	nodesOnly.Internode.Peers = nodeconfig.AcceptPeerCA

	for i, want := range []nodeconfig.Settings{origin.After(1, true), origin.After(2, true), secured, nodesOnly, origin} {
		before := *n.look().Settings()
		n.must(n.EditFrom(t.Context(), restart.Recall{}, want, password))
		n.writeYAML("# edited\n" + n.yaml())

		n.must(n.Restore(t.Context(), before))
		if got := *n.look().Settings(); got != before {
			t.Fatalf("pass %d: got %+v, want %+v", i, got, before)
		}
		if got := strings.Count(n.yaml(), "# edited"); got != i+1 {
			t.Fatalf("pass %d: got %d comments, want %d", i, got, i+1)
		}

		n.must(n.EditFrom(t.Context(), restart.Recall{}, want, password))
	}
	n.expectCopies()
}

func TestAnEditThatCannotStayIsKeptInACopy(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(n *node)
		// stays is true if the file keeps its line of tuning.
		stays bool
	}{
		"not YAML": {edit: func(n *node) { n.writeYAML(n.yaml() + "seeds: [\n") }},
		"another setting": {edit: func(n *node) {
			n.writeYAML(n.yaml() + "auth_read_consistency_level: ALL\n")
		}},
		"a key of the agent": {stays: true, edit: func(n *node) {
			n.writeYAML(strings.ReplaceAll(n.yaml(), "node-keystore", "own-keystore"))
		}},
		"a copy without a record": {edit: func(n *node) { n.must(os.Remove(n.Config + ".csm-edit")) }},
		"the record of another edit": {edit: func(n *node) {
			n.writeBeside("cassandra.yaml"+restart.BackupSuffix, head+"# later\n")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, head, "exit 1")
			n.writeBeside("cassandra.yaml.csm-kept-1", "an earlier copy")
			before := *n.look().Settings()
			n.firstPass()
			n.restartNow()

			n.writeYAML(tuning + n.yaml())
			c.edit(n)
			edited := n.yaml()
			n.runner.Advance(t.Context(), n.view)

			n.expect("FAILED", "take them from "+n.Config+".csm-kept-2. ")
			n.expectCopies("an earlier copy", edited)
			if got := *n.look().Settings(); got != before {
				t.Errorf("settings: got %+v, want %+v", got, before)
			}
			if got := strings.Contains(n.yaml(), tuning); got != c.stays {
				t.Errorf("the other edit is in the file: got %t, want %t", got, c.stays)
			}
		})
	}
}

// downAfterRestore returns a node that has not come back, and that the hook has started again without the agent's edit.
func downAfterRestore(t *testing.T, edit string) *node {
	n := newNode(t, head, "")
	n.firstPass()
	n.expect("READY", "")
	n.writeYAML(edit + n.yaml())
	n.restartNow()

	n.startCassandra("")
	n.wait(2 * time.Minute)
	n.expect("RESTORING", "The previous settings are back")
	n.endHook()
	return n
}

func TestANodeComesBackIfTheOperatorsEditStopsCassandra(t *testing.T) {
	n := downAfterRestore(t, "concurent_reads: 64\n")
	edited := n.yaml()

	n.wait(2 * time.Minute)
	n.expect("RESTORING", "take them from "+n.Config+".csm-kept-1. The whole previous cassandra.yaml is back")
	n.endHook()
	n.startAgent()
	n.startCassandra("2")

	n.expect("FAILED", "csm-kept-1. The whole previous cassandra.yaml is back, and Cassandra runs with it")
	n.expectYAML(head)
	n.expectCopies(edited)
	n.expectHookCalls(3)
}

func TestTheWholeFileIsTriedOnlyOnce(t *testing.T) {
	n := downAfterRestore(t, tuning)
	n.wait(2 * time.Minute)
	n.expect("RESTORING", "The whole previous")
	n.endHook()

	n.writeYAML(head + tuning)
	n.wait(2 * time.Minute)
	n.expect("FAILED", "has not come back with it either")
	n.expectYAML(head + tuning)
}

func TestTheSameFileIsNotTriedAgain(t *testing.T) {
	n := downAfterRestore(t, "")

	n.wait(2 * time.Minute)
	n.expect("FAILED", "has not come back with it either")
	n.expectCopies()
	n.expectHookCalls(2)
}

func TestANodeThatRunsWithTheOperatorsEditKeepsIt(t *testing.T) {
	n := downAfterRestore(t, tuning)
	n.startCassandra("2")

	n.expect("FAILED", "and Cassandra runs with it")
	n.expectYAML(tuning + head + "\n\n")
	n.expectCopies()
}

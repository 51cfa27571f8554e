//go:build unix

package restart_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/restart"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	head     = "# ours\nlisten_address: 127.0.0.1\nauthenticator: PasswordAuthenticator\n"
	password = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
)

// node has a real cassandra.yaml and a real hook. The test plays Cassandra.
type node struct {
	t *testing.T
	restart.Site
	dir     string
	runner  *restart.Runner
	view    restart.View
	process cassandra.Process
	// mayEnd lets the runner see the end of a hook, and ended tells that it can.
	mayEnd, ended chan struct{}
}

// heldHost keeps the result of a hook from the runner until endHook, so that no test races with the hook.
type heldHost struct {
	restart.Site
	mayEnd, testEnded <-chan struct{}
}

func (h heldHost) Restart(ctx context.Context) error {
	err := h.Site.Restart(ctx)

	select {
	case <-h.mayEnd:
	case <-h.testEnded:
	}
	return err
}

func (n *node) endHook() {
	n.mayEnd <- struct{}{}
	<-n.ended
}

func newNode(t *testing.T, yaml, hook string) *node {
	dir := t.TempDir()
	stores := filepath.Join(dir, `my "tls" #1`)
	n := &node{t: t, dir: dir, Site: restart.Site{Config: filepath.Join(dir, "cassandra.yaml"), StoreFolder: stores,
		Read: cassandra.Options{Roots: []string{stores}, Proc: dir, WorkDir: dir}, ManageYAML: true, Hook: filepath.Join(dir, "hook"), Timeout: time.Minute}}
	n.must(os.Mkdir(stores, 0o700), os.Chmod(dir, 0o700), os.Chmod(filepath.Dir(dir), 0o700), os.WriteFile(n.Config, []byte(yaml), 0o640),
		os.WriteFile(n.Hook, []byte("#!/bin/sh\necho >> \"$0.calls\"\n"+hook), 0o700))
	n.mayEnd, n.ended = make(chan struct{}), make(chan struct{}, 2)
	n.view = restart.View{Now: time.Now(), Informed: true, Isolated: func() string { return "" }}
	n.startAgent()
	n.startCassandra("1")
	return n
}

func (n *node) must(errs ...error) {
	n.t.Helper()
	if err := errors.Join(errs...); err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) startAgent() {
	host := heldHost{n.Site, n.mayEnd, n.t.Context().Done()}
	n.runner = restart.Open(restart.Options{Site: n.Site, Host: host, Dir: n.dir, Logger: slog.New(slog.DiscardHandler),
		Wake: func() { n.ended <- struct{}{} }})
}

func (n *node) startCassandra(id string) {
	n.process, n.view.Up = cassandra.Process{ID: id, Started: time.Now()}, id != ""
	n.look()
}

func (n *node) look() *cassandra.Instance {
	inst, _, err := n.Read.Read(n.Config)
	n.must(err)
	inst.Process = n.process
	n.runner.Observe(inst)
	return inst
}

func (n *node) yaml() string {
	data, err := os.ReadFile(n.Config)
	n.must(err)
	return string(data)
}

func (n *node) hookCalls() int {
	data, _ := os.ReadFile(n.Hook + ".calls")
	return len(data)
}

func (n *node) firstPass() {
	n.view.Target = &agentv1.MigrationTarget{Step: 7, Settings: new(n.look().Settings().After(nodeconfig.Accept, false)).Proto()}
}

func (n *node) giveLeave() { n.view.Target.RestartUntil = timestamppb.New(n.view.Now.Add(time.Minute)) }

// expect runs the main loop until the file stays as it is.
func (n *node) expect(phase, detail string) {
	n.t.Helper()
	for n.look(); n.runner.Advance(n.t.Context(), n.view); {
		if n.look(); n.runner.Facts().Phase == agentv1.StepPhase_STEP_PHASE_RESTORING {
			break
		}
	}
	if f := n.runner.Facts(); f.Phase.String() != "STEP_PHASE_"+phase || !strings.Contains(f.Detail, detail) {
		n.t.Fatalf("%s (%s); want %s (%s)", f.Phase, f.Detail, phase, detail)
	}
}

func TestEveryPassCanBeMadeAndUndoneFromEveryStart(t *testing.T) {
	const stores = "  keystore: STORES/k\n  keystore_password: secret1\n"
	const trust = "  truststore: STORES/t\n  truststore_password: secret1\n"
	for name, sections := range map[string]string{
		"no sections": "",
		"CRLF":        "server_encryption_options:\r\n  internode_encryption: none\r\nclient_encryption_options:\r\n  enabled: false\r\n",
		"TLS without client certificates": "server_encryption_options:\n  internode_encryption: all\n" + stores + trust +
			"client_encryption_options:\n  enabled: true\n" + stores,
		"all that Apache's comments offer": "server_encryption_options:\n  internode_encryption: none\n  keystore: conf/.keystore\n" +
			"  keystore_password_file: conf/password\n  outbound_keystore: conf/.keystore\n  outbound_keystore_password: cassandra\n" +
			"  ssl_context_factory:\n      # PEM\n      class_name : org.apache.cassandra.security.PEMBasedSslContextFactory\n" +
			"  protocol: TLS\n  store_type: JKS\n  cipher_suites: [\n    TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384\n  ]\n",
		"braces":        "server_encryption_options: {internode_encryption: none,\n  optional: false}\nclient_encryption_options: {}\n",
		"clients only":  "client_encryption_options:\n  enabled: true\n  optional: true\n" + stores,
		"between sites": "server_encryption_options:\n  internode_encryption: dc\n" + stores + trust,
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, head, "")
			n.Read.Roots = append(n.Read.Roots, n.dir)
			n.must(os.WriteFile(n.Config, []byte(head+strings.ReplaceAll(sections, "STORES", n.dir)), 0o640))
			origin := *n.look().Settings()
			for _, level := range []int{1, 2, 3, 4, 3, 2, 1, 0, 1} {
				want := origin.After(level, true)
				n.must(n.EditFrom(t.Context(), restart.Recall{}, want, password))
				inst := n.look()
				if *inst.Settings() != want || !strings.HasPrefix(n.yaml(), "# ours") {
					t.Fatalf("level %d:\n%s", level, n.yaml())
				}
				for _, s := range inst.Stores {
					if !s.Manageable {
						t.Fatalf("level %d: %+v", level, inst.Findings)
					}
				}
			}
			if info, err := os.Stat(n.Config); err != nil || info.Mode().Perm() != 0o640 {
				t.Errorf("the mode changed: %v, %v", info, err)
			}
		})
	}
}

func TestAFileThatCannotBeEditedIsNamedBeforeAnythingChanges(t *testing.T) {
	n := newNode(t, head+"server_encryption_options: &tls\n  keystore: a\nclient_encryption_options:\n  <<: *tls\n", "")
	if problem := n.runner.Facts().Problem; !strings.Contains(problem, "anchor") {
		t.Errorf("the problem is %q", problem)
	}
}

func TestABlockerOfALaterPassIsReportedIfTheOperatorEdits(t *testing.T) {
	for option, want := range map[string]string{
		"accepted_protocols: [TLSv1.1]": "neither TLSv1.2 nor TLSv1.3",
		"outbound_keystore: a":          "outbound_keystore would keep",
	} {
		n := newNode(t, head+"server_encryption_options:\n  "+option+"\n", "")
		n.ManageYAML = false
		n.startAgent()
		n.look()
		if f := n.runner.Findings(); len(f) != 1 || !strings.Contains(f[0].Message, want) || n.runner.Facts().Problem != "" {
			t.Errorf("%s: %v, and the problem is %q", option, f, n.runner.Facts().Problem)
		}
	}
}

// newIsolatedNode returns a node that has restarted for its first pass, and sees no peer.
func newIsolatedNode(t *testing.T) *node {
	n := newNode(t, head, "")
	n.Timeout = 10 * time.Minute
	n.startAgent()
	n.firstPass()
	n.restartNow()

	n.startCassandra("2")
	n.view.Isolated = func() string { return "alone" }
	n.expect("RESTARTING", "alone")
	return n
}

func TestAnIsolatedNodeIsRestoredBeforeTheTimeout(t *testing.T) {
	n := newIsolatedNode(t)

	n.wait(61 * time.Second)
	n.expect("RESTORING", "did not find its ring within 1m0s: alone")
	n.endHook()
}

func TestAFreezeDoesNotHoldTheUndoOfARestart(t *testing.T) {
	n := newIsolatedNode(t)
	n.view.Held = errors.New("frozen")

	n.wait(61 * time.Second)
	n.expect("RESTORING", "did not find its ring")
	n.endHook()

	if got, want := n.hookCalls(), 2; got != want {
		t.Errorf("calls of the hook: got %d, want %d", got, want)
	}
}

func TestAStepWaitsForStoresLeaveAndTheRing(t *testing.T) {
	n := newNode(t, head, "")
	n.firstPass()
	n.view.Held = errors.New("held")
	n.expect("EDITING", "held")
	n.view.Held, n.view.Stores = nil, "no store yet"
	n.expect("INSTALLING", "no store yet")
	if !n.look().Stores[0].Dormant {
		t.Error("the store counts as served before the restart")
	}
	n.view.Stores, n.view.Target.RestartUntil = "", timestamppb.New(n.view.Now)
	n.expect("READY", "") // the leave has expired
	n.giveLeave()
	n.expect("RESTARTING", "")
	n.endHook()
	n.startAgent()
	n.expect("RESTARTING", "previous Cassandra process")
	n.startCassandra("2")
	n.view.Isolated = func() string { return "alone" }
	n.expect("RESTARTING", "alone")
	n.view.Isolated = func() string { return "" }
	n.expect("DONE", "")
	if n.hookCalls() != 1 || n.look().Stores[0].Dormant {
		t.Errorf("%d calls of the hook, or the store is still dormant", n.hookCalls())
	}
}

func TestANodeThatDoesNotComeBackGetsItsOldFile(t *testing.T) {
	n := newNode(t, head, "")
	n.firstPass()
	n.giveLeave()
	n.expect("RESTARTING", "")
	edited := n.yaml()
	n.endHook()
	n.startCassandra("")
	n.view.Now = n.view.Now.Add(2 * time.Minute)
	n.expect("RESTORING", "not back within 1m0s: Cassandra is not running")
	n.endHook()
	n.startCassandra("2")
	n.expect("FAILED", "and Cassandra runs with it")
	if n.yaml() != head || n.hookCalls() != 2 {
		t.Errorf("%d calls of the hook, and the file is\n%s", n.hookCalls(), n.yaml())
	}
	n.firstPass()
	n.view.Target.Step++
	if n.expect("READY", ""); n.yaml() != edited {
		t.Error("the retry has another password than the stores of the first attempt")
	}
}

func TestAHookThatFailsOrHangsLeavesARunningNodeAsItWas(t *testing.T) {
	for hook, detail := range map[string]string{"echo busy; exit 3": "(exit status 3): busy", "sleep 600": "did not end within"} {
		n := newNode(t, head, hook)
		if strings.HasPrefix(hook, "sleep") {
			n.Timeout = 50 * time.Millisecond
			n.startAgent()
		}
		n.firstPass()
		n.giveLeave()
		n.expect("RESTARTING", "")
		n.endHook()
		if n.expect("FAILED", detail); n.yaml() != head {
			t.Errorf("%s: the file is\n%s", hook, n.yaml())
		}
	}
}

func TestTheAgentDoesNotFightConfigurationManagement(t *testing.T) {
	n := newNode(t, head, "")
	n.firstPass()
	n.expect("READY", "")
	n.must(os.WriteFile(n.Config, []byte(head), 0o640))
	n.giveLeave()
	if n.expect("FAILED", "another program"); n.yaml() != head || n.hookCalls() != 0 {
		t.Error("the agent edited again, or restarted the node")
	}
}

func TestEditsAndRestartsByHandAreNoticed(t *testing.T) {
	n := newNode(t, head, "")
	n.ManageYAML, n.Hook = false, ""
	n.startAgent()
	n.firstPass()
	n.expect("EDITING", "")
	n.must(n.EditFrom(t.Context(), restart.Recall{}, *nodeconfig.FromProto(n.view.Target.Settings), password))
	n.expect("READY", "")
	n.startCassandra("2")
	n.expect("RESTARTING", "")
	n.expect("DONE", "")
}

func TestSettingsAreUnknownIfTheFileIsNewerThanTheProcess(t *testing.T) {
	n := newNode(t, head, "")
	n.process = cassandra.Process{ID: "2", Started: time.Now().Add(-time.Hour)}
	if n.look(); n.runner.Facts().Running != nil {
		t.Error("the file's settings count as loaded")
	}
}

func TestTheHelperDoesOnlyWhatLocalFilesAllow(t *testing.T) {
	n := newNode(t, head, "")
	plain := *n.look().Settings()
	ask := func(site restart.Site, held error, do string, want nodeconfig.Settings, password string) error {
		return n.ask(site, held, map[string]any{"do": do, "instance": n.Config, "settings": want, "password": password})
	}
	open, bare, first := plain, restart.Site{Config: n.Config}, plain.After(1, false)
	open.Authenticator = "AllowAllAuthenticator"
	injected := first
	injected.Internode.Mode = "all\nauthorizer: AllowAllAuthorizer"
	n.must(os.Chmod(n.Hook, 0o777))
	for i, c := range []struct {
		err    error
		reason string
	}{
		{ask(bare, nil, "edit", first, password), "helper-refused"},
		{ask(bare, nil, "restart", first, ""), "helper-refused"},
		{ask(n.Site, fault.New(fault.Refused, "held", "held"), "edit", first, password), "held"},
		{ask(n.Site, nil, "edit", first, "x\ny: z"), "helper-refused"},
		{ask(n.Site, nil, "edit", open, password), "helper-refused"},
		{ask(n.Site, nil, "edit", injected, password), "bad-settings"},
		{ask(n.Site, nil, "restore", plain, ""), "no-cassandra-yaml"},
		{ask(n.Site, nil, "restart", first, ""), "untrusted-file"},
	} {
		if !fault.HasReason(c.err, c.reason) {
			t.Errorf("request %d: %v; want %s", i, c.err, c.reason)
		}
	}
	if n.yaml() != head || n.hookCalls() != 0 {
		t.Error("a refused request had an effect")
	}
}

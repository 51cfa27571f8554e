//go:build unix

package restart_test

import (
	"context"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/helper"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const unknownMode = "server_encryption_options:\n  internode_encryption: some\n"

// pipe makes a named pipe. release writes a line to it, and so ends a hook that reads one.
func (n *node) pipe(path string) (release func()) {
	n.must(syscall.Mkfifo(path, 0o600))
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	n.must(err)

	n.t.Cleanup(func() { _ = f.Close() })
	return func() {
		_, err := f.WriteString("\n")
		n.must(err)
	}
}

// ask sends one request to a helper that serves the site.
func (n *node) ask(site restart.Site, held error, request map[string]any) error {
	ours, theirs := net.Pipe()
	defer ours.Close()
	go func() {
		_ = restart.Serve(context.Background(), theirs, []restart.Site{site}, func() error { return held }) // the reply has the result
	}()

	c, err := helper.Over("", func() (io.ReadWriteCloser, error) { return ours, nil })
	n.must(err)
	return c.Call(n.t.Context(), request, &struct{}{})
}

func expectReason(t *testing.T, what string, err error, want string) {
	t.Helper()
	if !fault.HasReason(err, want) {
		t.Errorf("%s: got %v, want %s", what, err, want)
	}
}

func TestEachRequestNeedsItsPermissionAndItsInstance(t *testing.T) {
	n := newNode(t, head, "")
	bare := n.Site
	bare.ManageYAML, bare.Hook = false, ""
	first := n.look().Settings().After(nodeconfig.Accept, false)

	for _, do := range []string{"edit", "remember", "check", "check-env", "restore", "restart"} {
		request := map[string]any{"do": do, "instance": n.Config, "settings": first, "password": password}
		expectReason(t, do+" without the permission", n.ask(bare, nil, request), "helper-refused")

		request["instance"] = n.Config + ".other"
		expectReason(t, do+" of another instance", n.ask(n.Site, nil, request), "helper-refused")
	}
}

func TestAHeldHelperStillRestores(t *testing.T) {
	for whole, want := range map[bool]string{false: tuning + head + "\n\n", true: head} {
		n := newNode(t, head, "")
		before := *n.look().Settings()
		n.firstPass()
		n.editByHand()
		n.writeYAML(tuning + n.yaml())

		request := map[string]any{"do": "restore", "instance": n.Config, "settings": before}
		if whole {
			request["whole"] = true
		}
		n.must(n.ask(n.Site, fault.New(fault.Refused, "held", "held"), request))
		n.expectYAML(want)
	}
}

// hostUnderHOLD sends restarts to a helper that sees a HOLD file.
type hostUnderHOLD struct {
	restart.Site
	node *node
}

func (h hostUnderHOLD) Restart(context.Context) error {
	held := fault.New(fault.Refused, "held", "the HOLD file stops all changes")
	return h.node.ask(h.Site, held, map[string]any{"do": "restart", "instance": h.Config})
}

func TestUnderHOLDTheEditIsUndoneWithoutARestart(t *testing.T) {
	n := newIsolatedNode(t)
	n.runner.Host = hostUnderHOLD{n.Site, n}

	n.wait(61 * time.Second)
	n.runner.Advance(t.Context(), n.view)
	<-n.ended

	n.expect("FAILED", "the restart with it failed too: the HOLD file stops all changes")
	n.expectYAML(head)
	if got, want := n.hookCalls(), 1; got != want {
		t.Errorf("calls of the hook: got %d, want %d", got, want)
	}
}

func TestTheHelperReadsNeitherLinksNorHugeFiles(t *testing.T) {
	n := newNode(t, head, "")
	before := *n.look().Settings()
	n.writeBeside("other.yaml", head)

	n.must(os.Symlink("other.yaml", n.Config+restart.BackupSuffix))
	expectReason(t, "a link", n.Restore(t.Context(), before), "no-cassandra-yaml")

	n.writeYAML(head + "#" + strings.Repeat("x", cassandra.MaxConfig))
	expectReason(t, "a huge file", n.CheckWrite(t.Context()), "yaml-unwritable")
}

func TestAHookIsNotTrustedIfOthersCanReplaceItsLink(t *testing.T) {
	n := newNode(t, head, "")
	open := filepath.Join(n.dir, "open")
	n.must(os.Mkdir(open, 0o700), os.Chmod(open, 0o777), os.Symlink(n.Hook, open+"/hook"))

	n.runner.Site.Hook = open + "/hook"
	n.look()
	if got, want := n.runner.Facts().Problem, "can change "+open; !strings.Contains(got, want) {
		t.Errorf("got the problem %q, want %q", got, want)
	}
}

func TestTheHelperKeepsWhatWasOnBeforeItsFirstEdit(t *testing.T) {
	n := newNode(t, head, "")
	audited := *n.look().Settings()
	audited.Access.AuditLog = true
	n.must(n.EditFrom(t.Context(), restart.Recall{}, audited, password))

	open := audited
	open.Authenticator = nodeconfig.NoLogins
	expectReason(t, "the operator's logins", n.EditFrom(t.Context(), restart.Recall{}, open, password), "helper-refused")
}

func TestAnEditThatClosesNothingOpensNoWayBack(t *testing.T) {
	n := newNode(t, withoutLogins, "")
	open := *n.look().Settings()
	open.Access = nodeconfig.Access{} // as in a migration to TLS, whose edits never remove the record
	open = open.After(nodeconfig.Accept, false)
	n.must(n.EditFrom(t.Context(), restart.Recall{}, open, password))

	n.writeYAML(n.yaml() + "authenticator: PasswordAuthenticator\n")
	expectReason(t, "the operator's logins", n.EditFrom(t.Context(), restart.Recall{}, open, password), "helper-refused")
}

func TestAnEditMustGiveTheWantedSettings(t *testing.T) {
	n := newNode(t, head, "")
	impossible := *n.look().Settings()
	impossible.Internode.Peers = nodeconfig.OnlyPeerCA
	expectReason(t, "a peer CA without TLS", n.EditFrom(t.Context(), restart.Recall{}, impossible, password), "yaml-not-editable")

	n.writeYAML(head + unknownMode)
	for _, from := range []restart.Recall{{}, {Digest: "keys that the helper lacks"}} {
		expectReason(t, "an unknown mode", n.EditFrom(t.Context(), from, impossible, password), "yaml-not-editable")
	}
}

func TestAnEditRemovesWhatWouldUndoAProtection(t *testing.T) {
	n := newNode(t, head+"audit_logging_options:\n  enabled: false\n  logger:\n    - class_name: NoOpAuditLogger\n", "")
	audited := *n.look().Settings()
	audited.Access.AuditLog = true

	n.must(n.EditFrom(t.Context(), restart.Recall{}, audited, password))
	if got := n.yaml(); strings.Contains(got, "NoOp") {
		t.Errorf("got %q, want no NoOpAuditLogger", got)
	}
}

func TestAnotherProductIsNotMigrated(t *testing.T) {
	n := newNode(t, head+"api_port: 10000\n", "")

	if got, want := n.runner.Facts().Problem, "does not manage ScyllaDB"; !strings.Contains(got, want) {
		t.Errorf("got the problem %q, want %q", got, want)
	}
}

//go:build components

package commands_test

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// joinSecured adds prod/n1, which its operators have secured except for the audit log. It has answered every request.
func joinSecured(u user) *resttest.Agent {
	settings := nodeconfig.Settings{Authenticator: nodeconfig.Passwords, Access: nodeconfig.Access{Authorizer: nodeconfig.Permissions}}.
		After(nodeconfig.Require, false)
	now := timestamppb.New(u.w.Log.Clock.Now())

	facts := &agentv1.MigrationFacts{File: settings.Proto(), Running: settings.Proto(), StoreFolder: "/tls",
		Proofs: &agentv1.ProtectionProofs{Prove: math.MaxInt64}, Doors: &agentv1.DoorFacts{Listeners: &agentv1.ListenerFacts{}}}
	for _, name := range append(settings.Protections(), nodeconfig.NoDefaultPassword) {
		facts.Proofs.Proofs = append(facts.Proofs.Proofs,
			&agentv1.ProtectionProof{Name: name, Result: agentv1.ProtectionResult_PROTECTION_RESULT_KEPT, Time: now})
	}

	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	agent.Instance.Running, agent.Instance.Migration, agent.Instance.Clients = true, facts, &agentv1.ClientFacts{Time: now}
	agent.Report()
	return agent
}

func TestProtectionsAreKeptUntilTheyAreLowered(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := joinSecured(u)

	u.prints(3, "protection prove prod")
	u.prints(2, "protection keep prod --protection login")
	u.prints(3, "protection keep prod --protection audit-log")
	u.prints(0, "protection keep prod", nodeconfig.ProtectionNames(func(p *nodeconfig.Protection) bool { return !p.IsExtra })...)
	u.prints(0, "protection prove prod")
	u.prints(0, "protection repair prod", "No agent reports")
	u.prints(0, "cluster get prod", "on, tested")

	file := agent.Instance.Migration.File
	agent.Instance.Migration.File = nil
	agent.Report()
	u.prints(3, "protection repair prod", "cannot read cassandra.yaml")

	agent.Instance.Migration.File, file.Authenticator = file, nodeconfig.NoLogins
	agent.Report()
	u.prints(2, "check cassandra", "authenticator must be PasswordAuthenticator")
	u.prints(3, "protection repair prod", "may not edit")
	u.prints(3, "migration plan prod --goal restart", "the restart turns off logins")

	u.prints(2, "protection lower prod --protection logins --yes")
	u.prints(0, "protection lower prod --protection logins --reason test --dry-run", "logins, permissions, no-default-password")
	u.prints(0, "protection lower prod --protection logins --reason test --yes")
	u.prints(0, "protection list prod")
	u.prints(0, "check cassandra")
	u.prints(0, "audit search --action protection.lower", "protection.lower")
}

func TestAnOpenPortPagesUntilItIsAccepted(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.BackUp()
	agent := joinSecured(u)
	u.prints(0, "protection keep prod")

	agent.Instance.Migration.Doors.Listeners.Listeners = []*agentv1.Listener{{Port: 8778, Service: "jolokia", Access: "open"}}
	agent.Report()
	u.prints(2, "check safety")
	u.prints(0, "check cassandra") // the released exit codes stay
	u.prints(0, "doctor -o wide", "port 8778 (Jolokia) gives control without a login")
	u.prints(0, "protection prove prod", "csm protection accept prod --port 8778")

	u.prints(2, "protection accept prod --reason firewall --yes")
	u.prints(2, "protection accept prod --port 8778 --yes")
	u.prints(4, "protection accept prod --port 8779 --reason firewall --yes")
	u.prints(4, "protection accept prod --port 8778 --withdraw")
	u.prints(0, "protection accept prod --port 8778 --reason firewall --dry-run", "Jolokia")
	u.prints(2, "check safety")

	u.prints(0, "protection accept prod --port 8778 --reason firewall --yes", "Still open", "accepted it: firewall")
	u.omits("doctor -o wide", "gives control")
	u.prints(0, "audit search --action protection.accept", "protection.accept")

	u.prints(0, "protection accept prod --port 8778 --withdraw")
	u.prints(0, "doctor -o wide", "port 8778")
}

func TestNoMigrationIsPlannedThatWouldMoveANodeOrCloseItsSecondPort(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := joinSecured(u)

	for _, code := range []string{"address-changes", "native-port-ssl"} {
		agent.Instance.Findings = []*agentv1.Finding{{Code: code, Severity: "warning", Message: code, Remedy: "see `csm migration list`"}}
		agent.Report()
		u.prints(3, "migration plan prod", "n1: "+code, "`csm migration list -c prod")
	}
}

func TestAnExportReplacesOnlyItsOwnFiles(t *testing.T) {
	t.Parallel()
	u, dir := newUser(t), t.TempDir()
	joinSecured(u)
	file := filepath.Join(dir, "n1.yaml")

	u.prints(0, "protection export prod --out-dir "+dir)
	u.prints(0, "protection export prod --format puppet --out-dir "+dir)
	if got, _ := os.ReadFile(file); !strings.Contains(string(got), "authorizer: CassandraAuthorizer") {
		t.Errorf("got %s, want the authorizer in it", got)
	}

	if err := os.WriteFile(file, []byte("rack: r1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	u.prints(2, "protection export prod --out-dir "+dir)
}

func TestARepeatedSecuringSavesNoPasswordThatCannotWork(t *testing.T) {
	t.Parallel()
	u, file := newUser(t), filepath.Join(t.TempDir(), "passwords.json")
	joinSecured(u)
	u.prints(0, "protection keep prod")

	u.prints(3, "cluster secure prod --yes --passwords "+file, "--superuser ROLE")
	if _, err := os.Stat(file); err == nil {
		t.Error("got a passwords file, want none")
	}
}

func TestNoRestartIsPlannedThatCannotLoadItsStores(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := joinSecured(u)

	agent.Instance.Findings = []*agentv1.Finding{{Code: "restart-fails", Severity: "error", Message: "the password is wrong"}}
	agent.Report()
	u.prints(3, "migration plan prod --goal restart", "n1: the password is wrong")
}

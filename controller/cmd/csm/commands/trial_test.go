//go:build components

package commands_test

import (
	"os"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// newStockNode returns the user of a cluster dev, whose one node has no TLS and has seen a client.
func newStockNode(t *testing.T, isTrial bool) (user, *resttest.Agent) {
	u := newUserOf(t, resttest.Start(t, resttest.Options{Configure: func(b *server.Base) { b.Config.IsTrial = isTrial }}))
	agent := u.w.Join(u.w.Cluster("dev"), "n1")

	stock := &agentv1.TLSSettings{Internode: "none", InternodeClientAuth: "false", ClientAuth: "false", Authorizer: "AllowAllAuthorizer"}
	agent.Instance.Running, agent.Instance.Migration = true, &agentv1.MigrationFacts{File: stock, Running: stock, StoreFolder: "/tls"}
	agent.Instance.Findings = []*agentv1.Finding{{Code: "cql-plaintext", Severity: "error", Message: "CQL is not encrypted"}}
	agent.Instance.Clients = &agentv1.ClientFacts{Time: timestamppb.New(u.w.Log.Clock.Now()),
		Seen: []*agentv1.SeenClient{{Address: []byte{127, 0, 0, 1}, User: "anonymous", Driver: "cqlsh"}}}
	agent.Report()
	return u, agent
}

func TestOnlyATrialHasNoQuietPeriod(t *testing.T) {
	t.Parallel()
	trial, _ := newStockNode(t, true)
	production, _ := newStockNode(t, false)

	for _, plan := range []string{"cluster secure dev --dry-run", "migration plan -c dev"} {
		trial.omits(plan, "24h")
		trial.prints(0, plan+" --quiet-period 24h", "24h")
		production.prints(0, plan, "24h")
	}
}

func TestPlaintextDoesNotDegradeATrial(t *testing.T) {
	t.Parallel()
	production, _ := newStockNode(t, false)
	production.prints(10, "status -o wide", "degraded", "CQL is not encrypted")

	trial, agent := newStockNode(t, true)
	trial.prints(0, "status -o wide", "healthy", "CQL is not encrypted")

	agent.Instance.Findings[0].Code = "store-disk-full"
	agent.Report()
	trial.prints(10, "status -o wide", "degraded")
}

func TestTheShellLogsInWithASavedPassword(t *testing.T) {
	t.Parallel()
	u, agent := newStockNode(t, true)
	u.file("saved.json", `{"superuser": {"role": "admin", "password": "first"}, "applications": [{"role": "shop", "password": "second"}]}`)
	u.must(os.Chmod(u.file("cqlsh", "#!/bin/sh\ncd \"${2%/*}\" && cat cqlshrc credentials ca.crt key\n"), 0o700))
	const shell = "db shell -c dev --cqlsh ~/cqlsh "

	u.prints(3, shell+"--passwords ~/saved.json", "no TLS")
	agent.Instance.Findings = nil
	agent.Report()

	for content, want := range map[string]string{
		`{"superuser": {"role": "admin"}}`: "no password of admin",
		`{"superuser": {"role": "adm`:      "cut off",
		"{\n// note\n}":                    "line 2",
		`{"note": "mine"}`:                 "must have only",
		"\xff\xfe{\x00}\x00":               "no password of a superuser",
	} {
		u.prints(2, shell+"--passwords "+u.file("edited.json", content), want)
	}

	u.prints(2, shell, "dev-passwords.json", "--role")
	u.prints(2, shell+"--passwords ~/saved.json --role billing", "no password of billing")
	u.prints(2, shell+"--passwords ~/saved.json --role=", "empty")
	u.prints(2, shell+"--passwords ~/saved.json --ttl 2h", "cannot limit a saved password")
	u.omits(shell+"--passwords ~/saved.json --dry-run", "password =")

	u.prints(0, shell+"--passwords ~/saved.json", "username = admin", "password = first", "BEGIN CERTIFICATE", "PRIVATE KEY")
	u.prints(0, shell+"--passwords ~/saved.json --role shop", "username = shop", "password = second")
	u.prints(0, "certificate list --filter state=revoked", "CN=cqlsh")
	u.omits("certificate list --filter state=active", "CN=cqlsh")
}

func TestRollingBackAllRunsAsksOnceAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	u, _ := newStockNode(t, true)
	const all = "migration rollback -c dev --all --reason done "

	u.prints(0, all, "no run to undo")
	u.prints(4, "migration rollback -c mistyped --all --reason done")
	u.prints(2, all+"secure-1")

	u.prints(0, "migration start -c dev --reason test --plan "+u.find(`--plan (\w+)`, u.prints(0, "migration plan -c dev")))
	u.prints(0, all+"--dry-run", "is undone", "plaintext", "time: up to", "outage: ")
	u.omits(all+"--dry-run", "cannot plan a restart")
	u.prints(3, all) // not confirmed
	u.omits("migration status -c dev", "the way back")

	for range 2 {
		u.prints(9, all+"--yes --timeout 2s", "undoing", "--all")
		u.prints(0, "migration status -c dev", "the way back")
	}
}

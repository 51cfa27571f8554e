//go:build components

package commands_test

import (
	"bytes"
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestAChangedRequestReplacesTheOpenOrder(t *testing.T) {
	t.Parallel()
	for flags, wantReplaced := range map[string]bool{
		"--algorithm RSA-4096":                  true,
		"--subject O=Acme":                      true,
		"--dns-only":                            true,
		"--allow-weak --reason test":            false,
		"--allow-name www.{name} --reason test": false,
	} {
		n := newOrderingNode(newUser(t), "person")
		n.mustOrder()
		before := n.signing().Ticket

		n.prints(0, "ca set-signer corp --signer person "+flags)
		if got := n.ordersNow() && n.signing().Ticket != before; got != wantReplaced {
			t.Errorf("%s: got a new order: %t, want %t", flags, got, wantReplaced)
		}
		exported := n.run("ca", "orders", "corp", "--out-dir", n.path("requests"))
		if got := hasText(exported.out+exported.err, "nothing was written"); got != wantReplaced {
			t.Errorf("%s: got the old request held back: %t, want %t", flags, got, wantReplaced)
		}
	}
}

func TestAnAddedNameNeedsAnAuditedChoice(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	leaf := n.issuing.Sign(n.mustOrder(), n.w.Log.Clock.Now(), func(c *x509.Certificate) { c.DNSNames = []string{"n1.example", "www.n1.example"} })
	n.answers(3, "--allow-name 'www.{name}'", leaf, n.issuing.Certificate)

	const allow = "ca set-signer corp --signer person --allow-name www.{name}"
	n.prints(2, allow, "reason")
	n.prints(2, allow+" --allow-name {other} --reason CHG-1", "not a name")
	n.prints(0, allow+" --reason CHG-1")
	n.prints(0, "audit search --action signer.set -o json", "www.{name}", "CHG-1")

	n.answers(0, "accepted", leaf, n.issuing.Certificate)
	n.prints(0, "certificate get "+certificate.Describe(leaf).SHA256+" -o json", "www.n1.example")
	n.prints(0, "ca orders corp", "signer: person --allow-name 'www.{name}'")
	n.prints(0, "ca set-signer corp --signer person", "no longer has its --allow-name")
}

func TestANodeThatCannotOrderIsAProblemAtOnce(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	wantProblem := func(remedy string) {
		t.Helper()
		n.wantCondition("order-impossible", "critical")
		n.wantText(n.finding("order-impossible").Next, remedy)
		n.prints(0, "ca orders corp", remedy)
		n.prints(0, "node get prod/n1", "csm ca orders corp")
		n.prints(0, "why prod/n1", remedy)
		if n.ordersNow() {
			t.Errorf("%s: got an order, want none", remedy)
		}
	}

	n.confirms("node set-names prod/n1 --ip 10.0.0.1")
	n.prints(0, "ca set-signer corp --signer person --dns-only")
	wantProblem("csm node set-names prod/n1")
	n.confirms("node set-names prod/n1 --dns n1.example --ip 10.0.0.1")
	n.wantCondition("order-impossible", "")
}

func TestASuspendedTenantsNodeGetsItsAnswer(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "tenant create acme")
	root := signertest.NewRoot(t, "Company", u.w.Log.Clock.Now())
	u.prints(0, "ca set-signer corp -T acme --signer person --root "+u.file("root.pem", string(certificate.EncodePEM(root.Certificate))))
	u.confirms("tenant suspend acme --reason unpaid")

	u.prints(0, "ca orders corp -T acme --retry")
	u.prints(0, "ca set-signer corp -T acme --signer person --algorithm RSA-4096")
	stray := root.Sign(&x509.CertificateRequest{PublicKey: signertest.NewKey(t).Public()}, u.w.Log.Clock.Now(), nil)
	u.prints(3, "ca answer corp -T acme "+u.file("n1.pem", string(certificate.EncodePEM(stray))), "no order is for the key")
}

func TestARestoreDoesNotTakeTheCompanysCAAway(t *testing.T) {
	t.Parallel()
	for choice, wantOwn := range map[string]bool{"--ca corp": false, "--own": true} {
		n := newOrderingNode(newUser(t), "person")
		n.confirms("cluster set-cql-ca prod --own --reason test")
		n.must(n.issueOwn(n.targetOf(n.agent).Stores[0].Generation))

		n.beginEra(restored.FromBackup)
		root, store := certificate.Fingerprint(n.root.Certificate.Raw), n.agent.Store
		store.Generation, store.LeafSha256, store.OtherCa.RootSha256 = 1000, bytes.Repeat([]byte{7}, 32), root[:]
		store.State = agentv1.InstallState_INSTALL_STATE_PROVEN
		n.agent.Reconnect()
		claim := func() error {
			_, _, err := n.w.Fleet.Claim(t.Context(), n.agent.UID, &agentv1.ClaimMoveRequest{Node: n.agent.Node, Incarnation: n.agent.Incarnation,
				Store: "client", Generation: n.targetOf(n.agent).Stores[0].Generation, Kind: agentv1.MoveKind_MOVE_KIND_RENEW, RequestId: "r"})
			return err
		}

		n.prints(0, "backup review", "named after the backup", "csm cluster set-cql-ca prod")
		n.confirms("backup resume")
		n.wantCondition("cql-ca-forgotten", "critical")
		n.prints(0, "why prod/n1", "csm cluster set-cql-ca prod")
		if err := claim(); !fault.HasReason(err, "cql-ca-since-backup") {
			t.Errorf("%s: before the choice: got %v, want a refusal", choice, err)
		}

		n.confirms("cluster set-cql-ca prod --reason test " + choice)
		n.wantCondition("cql-ca-forgotten", "")
		if g := n.signing(); (g == nil) != wantOwn || g.GetOwnLeaf() {
			t.Errorf("%s: got the target %v, want CSM's certificate only after --own", choice, g)
		}
		if err := claim(); fault.HasReason(err, "cql-ca-since-backup") {
			t.Errorf("%s: after the choice: got %v, want no such refusal", choice, err)
		}
	}
}

func TestARestoreSendsNoOrderUntilItResumes(t *testing.T) {
	t.Parallel()
	u, dir := withSignerScript(t, `touch called; exit 3`)
	newOrderingNode(u, "command:desk").mustOrder()
	isCalled := func() bool {
		u.w.RunLoop(sendOrders)
		_, err := os.Stat(filepath.Join(dir, "called"))
		return err == nil
	}

	u.beginEra(restored.FromBackup)
	if isCalled() {
		t.Fatal("got a call of the signer during the hold, want none")
	}
	u.confirms("backup resume")
	if !isCalled() {
		t.Error("got no call of the signer after the hold, want one")
	}
}

func TestTheRemedyForAnExpiringCompanyRootWorks(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	life := n.w.Log.Clock.Until(n.root.Certificate.NotAfter)
	ending := signertest.NewRoot(t, "Ending", n.w.Log.Clock.Now().Add(40*24*time.Hour-life))
	n.prints(0, "ca set-signer old --signer person --root "+n.file("old.pem", string(certificate.EncodePEM(ending.Certificate))))
	n.confirms("cluster set-cql-ca prod --ca old --reason test")
	aboutRoot := func() string { return n.find(`(csm ca set-signer NEW .*?SIGNER|$)`, n.run("doctor", "-o", "json").out) }

	next := signertest.NewRoot(t, "Next", n.w.Log.Clock.Now())
	file := n.file("next.pem", string(certificate.EncodePEM(next.Certificate)))
	fill := strings.NewReplacer("csm ", "", "NEW", "corp2", "FILE", file, "SIGNER", "person", "CLUSTER", "prod", "WHY", "expires")
	move := n.find(`(csm cluster set-cql-ca CLUSTER .*?WHY)`, n.run("doctor", "-o", "json").out)
	n.prints(0, fill.Replace(aboutRoot()), "CN=Next")
	n.confirms(fill.Replace(move), "corp2")

	if got := aboutRoot(); got != "" {
		t.Errorf("after the remedy: got %q, want no advice on the root", got)
	}
}

func TestTestsOfASignerTakeTurnsAndOutliveTheirClient(t *testing.T) {
	t.Parallel()
	u, dir := withSignerScript(t, `mkdir busy || echo overlap >>calls; read -r _ <go; echo ended >>calls; rmdir busy; exit 2`)
	newOrderingNode(u, "command:desk")
	u.must(exec.CommandContext(t.Context(), "mkfifo", filepath.Join(dir, "go")).Run())
	calls := func() string {
		text, _ := os.ReadFile(filepath.Join(dir, "calls")) // it is missing before the first call has ended
		return string(text)
	}

	var clients sync.WaitGroup
	for range 2 {
		clients.Go(func() { u.prints(5, "ca test corp -c prod --timeout 3s", "finishes this request") })
	}
	clients.Wait()

	for _, want := range []string{"ended\n", "ended\nended\n"} {
		u.must(os.WriteFile(filepath.Join(dir, "go"), []byte("\n"), 0o600))
		u.until("the signer has ended", func() bool { return len(calls()) >= len(want) })
		if got := calls(); got != want {
			t.Fatalf("got the calls %q, want %q", got, want)
		}
	}
}

//go:build components

package commands_test

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const sendOrders = "send orders to other CAs"

// An orderingNode is the one node of the cluster prod, whose CQL port the CA corp signs for. Its agent is scripted.
type orderingNode struct {
	user
	agent         *resttest.Agent
	root, issuing *signertest.CA
	// enclosed is the number of cross-certificates in the chain to install.
	enclosed int
}

func newOrderingNode(u user, by string) orderingNode {
	n := orderingNode{user: u, agent: u.w.Join(u.w.Cluster("prod"), "n1"), root: signertest.NewRoot(u.t, "Company", u.w.Log.Clock.Now())}
	n.issuing = n.root.Below("Servers", nil)
	n.agent.Store.Store, n.agent.Store.Ports[0].Kind = "client", agentv1.PortKind_PORT_KIND_CQL
	n.agent.Store.OtherCa = &agentv1.OtherCA{}
	n.agent.Report()

	u.file("root.pem", string(certificate.EncodePEM(n.root.Certificate)))
	u.prints(0, "ca set-signer corp --root ~/root.pem --signer "+by, "CN=Company")
	u.confirms("cluster set-cql-ca prod --ca corp --reason test", "corp")
	return n
}

func (n orderingNode) signing() *agentv1.Signing { return n.targetOf(n.agent).Stores[0].Signing }

func (n orderingNode) propose(p state.Proposal) error {
	p.Actor, p.Tenant = "agent", "default"
	_, err := n.w.Log.Propose(n.t.Context(), p)
	return err
}

func (n orderingNode) order() (*x509.CertificateRequest, error) {
	g := n.signing()
	der, err := certificate.CreateRequest(&x509.CertificateRequest{Subject: pkix.Name{CommonName: g.CommonName}, RawSubject: g.Subject,
		DNSNames: g.Dns, IPAddresses: []net.IP{net.ParseIP(g.Ips[0])}}, signertest.NewKey(n.t))
	n.must(err)
	csr, err := certificate.ParseRequest(der)
	n.must(err)

	key := sha256.Sum256(csr.RawSubjectPublicKeyInfo)
	place := &clusterv1.PlaceSignerOrder{Uid: n.agent.UID, Incarnation: n.agent.Incarnation, Store: "client", Ticket: g.Ticket, Csr: der,
		KeySha256: key[:]}
	if err := n.propose(state.Proposal{Command: place}); err != nil {
		return nil, err
	}
	return csr, n.propose(state.Proposal{Command: place}) // as after a lost answer
}

func (n orderingNode) mustOrder() *x509.CertificateRequest {
	n.t.Helper()
	csr, err := n.order()
	n.must(err)
	return csr
}

// install makes the move that installs the target's certificate.
func (n orderingNode) install(leaf *x509.Certificate) {
	n.t.Helper()
	n.installUntil(leaf, leaf.NotAfter)
}

// installUntil is install for a chain that ends at the given time.
func (n orderingNode) installUntil(leaf *x509.Certificate, end time.Time) {
	n.t.Helper()
	ctx, a, target := n.t.Context(), n.agent, n.targetOf(n.agent).Stores[0]
	if chain := target.Signing.Chain; len(chain) != 2+n.enclosed || !bytes.Equal(chain[0], leaf.Raw) {
		n.t.Fatalf("got a chain of %d certificates, want the answer and its issuer", len(chain))
	}

	claim, _, err := n.w.Fleet.Claim(ctx, a.UID, &agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation, Store: "client",
		Generation: target.Generation, Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: rand.Text(), KeystoreSha256: a.Store.KeystoreSha256})
	n.must(err)
	names := certificate.Names{DNS: target.Names.Dns}
	csr, err := certificate.NewRequest(signertest.NewKey(n.t), names)
	n.must(err)
	_, err = n.w.Issue.Issue(ctx, issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default", Region: "eu", Template: "node",
		Authority: "tenants/default/authorities/internal", CSR: csr, Names: names, Node: a.Node, Incarnation: a.Incarnation, Store: "client",
		Claim: claim})
	n.must(err)

	sum := certificate.Fingerprint(leaf.Raw)
	n.must(n.propose(state.Proposal{Command: &clusterv1.ServeSignerOrder{Claim: claim, LeafSha256: sum[:]}}))
	a.Store.LeafSha256, a.Store.KeystoreSha256, a.Store.NotAfter = sum[:], sum[:], timestamppb.New(end)
	a.Store.State = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	n.must(n.w.Fleet.Complete(ctx, a.UID, a.Incarnation, &agentv1.ReportMoveRequest{Claim: claim, Store: a.Store, AfterSha256: sum[:],
		Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN}))
}

type doctorFinding struct{ Type, Severity, Subject, Next string }

// finding returns the zero value if the doctor has none of this type.
func (n orderingNode) finding(kind string) doctorFinding {
	n.t.Helper()
	var findings []doctorFinding
	n.must(json.Unmarshal([]byte(n.run("doctor", "-o", "json").out), &findings))

	for _, f := range findings {
		if f.Type == kind {
			return f
		}
	}
	return doctorFinding{}
}

// wantCondition checks the severity of a condition. The empty severity means that it is absent.
func (n orderingNode) wantCondition(kind, severity string) {
	n.t.Helper()
	if got := n.finding(kind).Severity; got != severity {
		n.t.Errorf("%s: got the severity %q, want %q", kind, got, severity)
	}
}

func (n orderingNode) clientsTrustRoot() bool {
	anchors, err := state.Read(n.t.Context(), n.w.Log.Store, func(ctx context.Context, q state.Querier) ([][]byte, error) {
		return gateway.ClientAnchors(ctx, q, "tenants/default/clusters/prod")
	})
	n.must(err)
	return fleetdb.Contains(anchors, n.root.Certificate.Raw)
}

func TestAPersonSignsEachRequest(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	if !n.clientsTrustRoot() || fleetdb.Contains(n.targetOf(n.agent).Anchors, n.root.Certificate.Raw) {
		t.Error("want the root among the anchors of clients, and not among those of nodes")
	}

	csr := n.mustOrder()
	n.w.RunLoop(sendOrders)
	n.wantCondition("orders-wait", "warning")
	n.prints(0, "node get prod/n1", "waits for a certificate from corp")
	n.prints(0, "ca orders corp --out-dir ~/requests", "prod/n1", "open", "requests: 1")
	if !bytes.Equal(n.read(n.path("requests/prod_n1.csr")), certificate.EncodeRequest(csr.Raw)) {
		t.Error("got another request than the node's")
	}

	leaf := n.issuing.Sign(csr, n.w.Log.Clock.Now(), nil)
	n.file("requests/n1.cer", string(leaf.Raw))
	n.prints(3, "ca answer corp ~/requests", "CN=Servers is missing", "together with that one")
	n.wantCondition("order-stopped", "critical")
	n.prints(0, "audit search --action order.stop -o json", leaf.SerialNumber.Text(16))
	if _, err := n.order(); !fault.HasReason(err, "order-stopped") {
		t.Errorf("another order: got %v, want a refusal", err)
	}

	p7b, err := certificate.EncodePKCS7(n.root.Certificate, n.issuing.Certificate)
	n.must(err)
	n.file("chain.p7b", string(p7b))
	n.prints(0, "ca answer corp ~/chain.p7b ~/requests --dry-run", "prod/n1: accepted")
	n.wantCondition("order-stopped", "critical")
	for range 2 {
		n.prints(0, "ca answer corp ~/chain.p7b ~/requests", "prod/n1: accepted")
	}
	n.install(leaf)
	n.prints(0, "ca orders corp", "installed", "in 45d")
	n.prints(0, "ca get corp", "csm cluster set-cql-ca prod")

	n.prints(0, "certificate revoke "+certificate.Describe(leaf).SHA256+" --reason test --yes", "Another CA")
	n.w.RunLoop(sendOrders)
	n.wantCondition("revocation-not-forwarded", "warning")
	n.prints(10, "doctor", "csm certificate get "+certificate.Describe(leaf).SHA256)
	if got := n.finding("revocation-not-forwarded").Subject; got != "prod/n1" {
		t.Errorf("got the revocation under %q, want prod/n1", got)
	}
	n.prints(0, "audit search --action order.revoke", "not forwarded")
	if g := n.signing(); len(g.Chain) > 0 || g.OwnLeaf || g.OrderAt.AsTime().After(n.w.Log.Clock.Now()) {
		t.Errorf("after the revocation: got %v, want only an order now", g)
	}

	n.confirms("cluster set-cql-ca prod --own --reason test", "its own")
	if s := n.targetOf(n.agent).Stores[0]; s.Signing != nil || s.RenewAt.AsTime().After(n.w.Log.Clock.Now()) || !n.clientsTrustRoot() {
		t.Errorf("after going back: got %v, want a renewal now, and clients that keep the root until then", s)
	}
}

func TestAPersonIsPagedWellBeforeTheExpiry(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	leaf := n.issuing.Sign(n.mustOrder(), n.w.Log.Clock.Now(), func(c *x509.Certificate) { c.NotAfter = c.NotBefore.Add(24 * time.Hour) })
	n.prints(0, "ca answer corp "+n.file("n1.pem", string(certificate.EncodePEM(leaf, n.issuing.Certificate))))
	n.install(leaf)
	n.wantCondition("leaf-expires", "")

	n.w.Pass(n.w.Log.Clock.Until(n.signing().OrderAt.AsTime()))
	n.mustOrder()
	n.wantCondition("orders-wait", "warning")
	n.w.Pass(6*time.Hour + time.Second)
	n.wantCondition("orders-wait", "critical")
}

func TestAnOrderReachesACommandOnce(t *testing.T) {
	t.Parallel()
	u, dir := withSignerScript(t, `echo "$CSM_OPERATION$CSM_COOKIE" >>calls; cat out; exit "$(cat code)"`)
	n := newOrderingNode(u, "command:desk")

	prepare := func(code int, out string) {
		u.must(os.WriteFile(filepath.Join(dir, "code"), fmt.Append(nil, code), 0o600))
		u.must(os.WriteFile(filepath.Join(dir, "out"), []byte(out), 0o600))
	}
	answers := func(code int, out, wantCalls string) {
		t.Helper()
		prepare(code, out)
		u.must(os.WriteFile(filepath.Join(dir, "calls"), nil, 0o600))
		u.w.Pass(time.Minute)
		u.w.RunLoop(sendOrders)
		if got := strings.TrimSpace(string(u.read(filepath.Join(dir, "calls")))); got != wantCalls {
			t.Fatalf("got the calls %q, want %q", got, wantCalls)
		}
	}

	prepare(2, "")
	n.prints(10, "ca test corp -c prod", "exited with 2")
	prepare(1, "T-0")
	n.prints(0, "ca test corp -c prod", "answers later")

	csr := n.mustOrder()
	answers(3, "", "submit")
	n.wantCondition("signer-late", "warning")
	answers(137, "", "submit")
	n.prints(0, "ca orders corp", "stopped", "may have signed")
	answers(0, "", "")

	n.prints(0, "ca orders corp --retry", "open")
	answers(1, "T-1", "submit")
	answers(3, "", "pollT-1")
	leaf := n.issuing.Sign(csr, u.w.Log.Clock.Now(), nil)
	answers(0, string(certificate.EncodePEM(leaf, n.issuing.Certificate)), "pollT-1")
	n.install(leaf)

	n.prints(0, "certificate revoke "+certificate.Describe(leaf).SHA256+" --reason test --yes")
	answers(3, "", "revoke")
	answers(0, "", "revoke")
	answers(0, "", "")
	n.wantCondition("revocation-not-forwarded", "")
}

func TestAPinnedRootIsNoAnchorAndNeverChanges(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	n.file("other.pem", string(certificate.EncodePEM(signertest.NewRoot(t, "Other", n.w.Log.Clock.Now()).Certificate)))

	n.prints(3, "ca set-signer corp --root ~/other.pem --signer person", "another root")
	n.prints(3, "ca set-signer internal --signer person", "holds keys")
	n.prints(2, "ca set-signer corp --signer vault:pki/../sign/x", "vault:MOUNT/sign/ROLE")
	n.prints(3, "cluster create other --ca corp", "no key")
	n.prints(5, "certificate issue --ca corp --server-key P-384 --dns app.example --out ~/app.pem --key-out ~/app.key", "CSM's own CAs")
	n.prints(3, "rotation plan -c prod --to corp", "no key of corp", "csm cluster set-cql-ca")
	n.prints(3, "ca csr corp --region eu", "csm ca orders corp")
	n.prints(3, "ca create-issuer corp --region eu", "csm ca orders corp")
	n.prints(3, "ca install corp --chain ~/root.pem", "csm ca orders corp")

	n.prints(0, "ca set-signer same --signer person --root "+n.file("own.pem", n.prints(0, "ca chain internal --anchors")))
	n.prints(3, "cluster set-cql-ca prod --ca same --reason test --yes", "opens their CQL ports")
}

func TestBundlesGetANewRootFirst(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.prints(0, "app create orders")
	u.prints(0, "bundle create orders --role shop_reader --out ~/first.zip")

	root := certificate.EncodePEM(signertest.NewRoot(t, "Company", u.w.Log.Clock.Now()).Certificate)
	u.prints(0, "ca set-signer corp --signer person --root "+u.file("root.pem", string(root)))
	const use = "cluster set-cql-ca prod --ca corp --reason test --yes"
	u.prints(3, use, "orders-prod (version 1)", "--announce")

	u.prints(0, use+" --announce")
	u.prints(0, "bundle renew orders-prod --out ~/second.zip")
	zipped, err := zip.OpenReader(u.path("second.zip"))
	u.must(err)
	defer zipped.Close()
	if anchors, err := fs.ReadFile(zipped, "ca.crt"); !bytes.Contains(anchors, root) {
		t.Errorf("got a bundle without the announced root: %v", err)
	}

	u.prints(3, use, "orders-prod (version 1)")
	u.run("bundle", "revoke", "orders-prod", "--version", "1", "--reason", "test", "--yes")
	u.prints(0, use)
}

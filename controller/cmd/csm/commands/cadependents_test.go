//go:build components

package commands_test

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// newDependents has a cluster with a node on the issuing CA and two on the peer CA, and an application with a certificate.
func newDependents(t *testing.T) (u user, peer string) {
	u = newUser(t)
	r := newPeerRing(u, 2)
	u.prints(0, "app create orders --ca internal --dns orders.apps.test")
	u.prints(0, "certificate issue --ca internal --server-key P-384 --subject orders --dns orders.apps.test --out ~/orders.pem")
	return u, resource.Last(r.peerCAs()[0].Name)
}

func TestEachPlanThatEndsACANamesWhatDependsOnIt(t *testing.T) {
	t.Parallel()
	u, peer := newDependents(t)
	const cluster, ports, application = "cluster prod", "internode ports of prod", "application orders"

	for issuer, want := range map[string][]string{"root": {cluster, ports, application}, "eu-1": {cluster, application}, peer: {ports}} {
		sum, _ := u.caCertificate("internal", issuer)
		commands := []string{"ca retire internal/" + issuer + " --reason test", "certificate revoke " + sum}
		if issuer == "eu-1" {
			commands = append(commands, "ca renew internal/eu-1 --reason test", "ca rekey internal/eu-1 --reason test")
		}

		for _, command := range commands {
			out := u.ok(u.run(u.words(command + " --dry-run")...)).err
			for _, use := range []string{cluster, ports, application} {
				if got, want := hasText(out, use), slices.Contains(want, use); got != want {
					t.Errorf("%s names %q: got %t, want %t\n%s", command, use, got, want, out)
				}
			}
		}
	}

	u.prints(0, "ca create next --region eu")
	u.prints(0, "ca retire next/root --reason test --dry-run", "nothing that depends on the CA next/root")
	u.prints(0, "rotation plan -c prod --to next", cluster, ports, application)
	u.prints(0, "rotation plan -c prod --internode", "internal/"+peer+": "+ports)
	u.prints(0, "rotation plan --system", "agents of prod (2)")
	u.prints(0, "api GET /v1/system/authorities/system", `"agents"`)
	u.prints(0, `api POST /v1/tenants/default:shred?planOnly=true -d {"reason":"test"}`, cluster, ports, application)
}

func TestBackupsExpiryAndTheHandOverKnowEachCA(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.BackUp()
	u.w.Pass(time.Minute)
	peer := resource.Last(newPeerRing(u, 2).peerCAs()[0].Name)
	u.prints(0, "ca create next --region eu")
	u.w.Pass(10 * time.Minute)
	u.wantText(u.run("doctor").out, "internal/"+peer+" (internode: 1)", "next/root (unused)", "next/eu-1 (unused)")
	u.prints(0, "inventory expiries --expires-within 6000d --kind ca", "root CA internal/root", "issuing CA internal/eu-1", "root CA system/",
		peer+" of the internode ports of prod")

	const issue = "certificate issue --server-key P-384 "
	u.prints(0, "gateway create prod/main --host cql.example")
	u.prints(0, issue+"--ca internal --template server --subject cql.example --dns cql.example --out ~/gateway.pem")
	u.prints(0, issue+"--ca internal --subject orders --out ~/orders.pem")
	u.prints(0, issue+"--ca next --subject elsewhere --out ~/elsewhere.pem")
	u.prints(0, "cluster release prod --reason moved --dry-run", "the gateway main", "application certificate CN=orders", "the peer CA "+peer)
	u.confirms("cluster release prod --reason moved --keep-certificates --out ~/prod.json")

	var h struct{ OtherExpiries []registry.ClusterExpiry }
	u.must(json.Unmarshal(u.read(u.path("prod.json")), &h))
	var got []string
	for _, e := range h.OtherExpiries {
		got = append(got, e.Kind)
		if hasPEM := hasText(e.PEM, "BEGIN CERTIFICATE"); hasPEM != (e.Kind == "peer") {
			t.Errorf("%s: got the PEM %q, want one only for the peer CA", e.Name, e.PEM)
		}
	}
	slices.Sort(got)
	if want := []string{"certificate", "gateway", "issuing", "peer", "root"}; !slices.Equal(got, want) {
		t.Errorf("got the expiries %+v, want one each of %v", h.OtherExpiries, want)
	}
}

func TestACAThatCannotSignIsAProblemAtOnceAndInTheReview(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"root", "issuing", "peer"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			u, peer := newDependents(t)
			u.revokeCA("internal", map[string]string{"root": "root", "issuing": "eu-1", "peer": peer}[kind], "superseded")
			u.prints(0, "api GET /v1/system", "cannot-renew")

			u.beginEra(restored.FromBackup)
			u.prints(0, "backup review", "of prod cannot be renewed")
		})
	}
}

func TestARefusedRenewalIsAProblemAtOnce(t *testing.T) {
	t.Parallel()
	r := newPeerRing(newUser(t), 2)
	n := r.nodes[0]
	claim, _, err := r.w.Fleet.Claim(t.Context(), n.UID, &agentv1.ClaimMoveRequest{Node: n.Node, Incarnation: n.Incarnation, Store: "peers",
		Generation: n.Store.Generation, Kind: agentv1.MoveKind_MOVE_KIND_RENEW, RequestId: rand.Text(),
		KeystoreSha256: n.Store.KeystoreSha256, TruststoreSha256: n.Store.TruststoreSha256})
	r.must(err)
	r.must(r.w.Fleet.Complete(t.Context(), n.UID, n.Incarnation, &agentv1.ReportMoveRequest{Claim: claim,
		Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED, Store: n.Store, Detail: "a-new-reason: the signer is away"}))
	r.prints(0, "node get prod/n1 -o json", "renewal-fails", "the signer is away")

	r.must(r.move(n, agentv1.MoveKind_MOVE_KIND_RENEW))
	r.omits("node get prod/n1 -o json", "renewal-fails")
}

func TestAPlanDoesNotCountACutListAsWhole(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "ca create shop --region eu")
	for i := range 102 {
		u.prints(0, fmt.Sprintf("certificate issue --ca shop --server-key P-384 --subject app%d --out ~/app%d.pem", i, i))
		u.w.Pass(2 * time.Minute) // keeps below the limits of requests and certificates
	}

	u.prints(0, "ca retire shop/eu-1 --reason test --dry-run", "and at least 91 more")
}

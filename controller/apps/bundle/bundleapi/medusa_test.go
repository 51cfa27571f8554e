package bundleapi_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// medusaNode is a node of a secured cluster, whose Medusa uses the agent's files.
type medusaNode struct {
	*fixture
	agent   *resttest.Agent
	secured securing.Secured
	request agentv1.GetMedusaFilesRequest
}

func newMedusaNode(t *testing.T) *medusaNode {
	n := &medusaNode{fixture: newFixture(t), secured: securing.Secured{HasRoles: true, HasLogins: true}}
	n.service.ReadSecured = func(context.Context, state.Querier, string) (securing.Secured, error) { return n.secured, nil }

	n.agent = n.world.Join(n.cluster, "n2")
	n.agent.Instance.HasMedusa = true
	n.report(&agentv1.MedusaFacts{IsRead: true, UsesAgentFiles: true})
	return n
}

func (n *medusaNode) report(f *agentv1.MedusaFacts) {
	n.agent.Instance.Migration = &agentv1.MigrationFacts{Doors: &agentv1.DoorFacts{Medusa: f}}
	n.agent.Report()
}

// ask reports whether the node has got new files, which it then holds.
func (n *medusaNode) ask() (bool, error) {
	key, err := algorithm.Generate(algorithm.Default, rand.Reader)
	n.must(err)
	n.request.Csr, err = certificate.NewRequest(key, certificate.Names{})
	n.must(err)

	r, err := n.service.MedusaFiles(n.Context(), n.agent.Node, "agent", &n.request)
	if len(r.GetChain()) == 0 {
		return false, err
	}

	chain, err := certificate.DecodePEM(r.Chain)
	n.must(err)
	sum := certificate.Fingerprint(chain[0].Raw)
	n.request.HeldSha256 = sum[:]
	return true, nil
}

func (n *medusaNode) expect(moment string, wantFiles bool, wantLive int) {
	n.Helper()
	got, err := n.ask()
	n.must(err)
	if got != wantFiles {
		n.Fatalf("%s: got new files: %t, want %t", moment, got, wantFiles)
	}
	if got := len(n.bundle().Live()); got != wantLive {
		n.Fatalf("%s: got %d live versions, want %d", moment, got, wantLive)
	}
}

func (n *medusaNode) bundle() bundle.Bundle {
	all, err := state.Read(n.Context(), n.service.Store, func(ctx context.Context, q state.Querier) ([]bundle.Bundle, error) {
		return bundle.OfCluster(ctx, q, n.cluster)
	})
	n.must(err)
	return append(all, bundle.Bundle{})[0]
}

func TestANodeGetsMedusasFilesWhenTheyAreDue(t *testing.T) {
	n := newMedusaNode(t)
	n.secured.HasRoles = false
	n.expect("before the roles", false, 0)

	n.secured.HasRoles = true
	n.expect("after the roles", true, 1)
	n.expect("with current files", false, 1)
	n.post(n.world.Ada, "/v1/"+n.bundle().Name+":renew", fields{}, 403, "bundle-of-node")

	n.world.Pass(n.bundle().Current().RenewTime.Sub(n.service.Clock.Now()) - time.Hour)
	n.expect("before the alert", true, 2)
	n.expect("in the overlap", false, 2)

	for range 5 {
		n.request.HeldSha256 = nil
		n.expect("with lost files", true, 1)
	}

	n.must(n.service.Revoke(n.Context(), n.bundle().Name, "leaked", "test"))
	n.expect("after a revocation", true, 1)
}

func TestAMedusaWithItsOwnLoginGetsNoRole(t *testing.T) {
	n := newMedusaNode(t)
	for _, want := range [][]string{{"medusa"}, nil} {
		n.request.HasOwnLogin = want == nil
		n.expect("with other roles", true, 1)
		if got := n.ring.logins[len(n.ring.logins)-1].MemberOf; !slices.Equal(got, want) {
			t.Errorf("got the roles %q, want %q", got, want)
		}
	}
}

func TestAFailedRenewalLeavesMedusaItsFiles(t *testing.T) {
	n := newMedusaNode(t)
	n.expect("at first", true, 1)
	n.world.Pass(n.bundle().Current().RenewTime.Sub(n.service.Clock.Now()))

	n.ring.down = errors.New("the ring is down")
	if _, err := n.ask(); err == nil {
		t.Fatal("got no error, want that of the ring")
	}

	n.ring.down = nil
	n.expect("when the ring is back", true, 2)
}

func TestANodeWithoutMedusaGetsNoFiles(t *testing.T) {
	n := newMedusaNode(t)
	n.agent.Instance.HasMedusa = false
	n.agent.Report()

	if _, err := n.ask(); !fault.HasReason(err, "no-medusa") {
		t.Errorf("got %v, want no-medusa", err)
	}
}

func TestTheBundleOfANodeEndsWithItsUse(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(*medusaNode)
		wantLive int
	}{
		"in use":             {func(*medusaNode) {}, 1},
		"an unread file":     {func(n *medusaNode) { n.report(&agentv1.MedusaFacts{}) }, 1},
		"other settings":     {func(n *medusaNode) { n.report(&agentv1.MedusaFacts{IsRead: true}) }, 0},
		"Medusa was removed": {func(n *medusaNode) { n.report(nil) }, 0},
		"a revoked agent":    {func(n *medusaNode) { n.must(n.service.Fleet.Revoke(n.Context(), n.agent.Node, "stolen", "test")) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			n := newMedusaNode(t)
			n.expect("at first", true, 1)

			c.change(n)
			n.world.Pass(time.Hour)
			n.world.RunLoop("end the bundles of nodes")
			if got := len(n.bundle().Live()); got != c.wantLive {
				t.Errorf("got %d live versions, want %d", got, c.wantLive)
			}
		})
	}
}

func TestAStolenKeyEndsMedusasFilesAndTheNodeGetsNewOnes(t *testing.T) {
	n := newMedusaNode(t)
	n.agent.Install()
	n.expect("at first", true, 1)

	n.post(n.world.Ada, fmt.Sprintf("/v1/tenants/default/certificates/%x:revoke", n.agent.Store.LeafSha256), fields{"reason": "keyCompromise"}, 200, "")
	n.world.RunLoop("end the bundles of nodes")
	if got := len(n.bundle().Live()); got != 0 {
		t.Fatalf("got %d live versions, want none", got)
	}

	n.world.Pass(time.Minute)
	n.expect("after the theft", true, 1)
	n.world.RunLoop("end the bundles of nodes")
	n.expect("after the next sweep", false, 1)
}

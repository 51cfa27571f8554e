//go:build components

package commands_test

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// An evictingRing is a peerRing whose leader shuts out former peers, and whose agents close connections.
type evictingRing struct {
	*peerRing
	// spared holds, by node, the addresses whose connections its last eviction has left open.
	spared map[string]string
	// result is what the agents answer to a request.
	result string
}

func newEvictingRing(t *testing.T, size int) *evictingRing {
	r := &evictingRing{newPeerRing(newUser(t), size), map[string]string{}, "done"}
	for _, n := range r.nodes {
		n.Instance.Links = &agentv1.LinkFacts{Old: 4, FollowsOrders: true, Drains: true}
		n.Report()
	}
	return r
}

// kill stops a host with its agent.
func (r *evictingRing) kill(n *peerNode) {
	n.isDown = true
	r.gossip()
}

func (r *evictingRing) joinAgain(n *peerNode, token string) {
	joined, err := r.w.Joining.Join(r.t.Context(), joining.JoinSpec{Token: token, Key: certificate.Fingerprint([]byte(token)),
		Cluster: r.cluster, Agent: n.Agent.Agent, Instance: &agentv1.InstanceFacts{ClusterName: "ring", Running: n.Instance.Running}})
	r.must(err)
	n.Incarnation = joined.Incarnation
	n.Reconnect()
}

func (r *evictingRing) step() {
	r.w.Log.Clock.Advance(20 * time.Second)
	r.w.RunLoop("record stolen keys of nodes")
	r.w.RunLoop("shut out former peers")
	r.work()

	for _, n := range r.nodes {
		target := r.targetOf(n.Agent)
		if target.Cycle <= n.Instance.Links.GetCycled() {
			continue
		}
		if got := target.CycleOrders.GetMethod(); got != agentv1.LinkMethod_LINK_METHOD_EVICT {
			r.t.Fatalf("%s: got the method %s, want only evictions", n.Node, got)
		}

		var spared []netip.Addr
		for _, raw := range target.CycleOrders.Groups[0].Addresses {
			address, _ := netip.AddrFromSlice(raw)
			spared = append(spared, address)
		}
		r.spared[resource.Last(n.Node)] = fmt.Sprint(spared)
		n.Instance.Links.Cycled, n.Instance.Links.Result = target.Cycle, r.result
		n.Report()
	}
}

func (r *evictingRing) steps(count int) {
	for range count {
		r.step()
	}
}

func (r *evictingRing) rotations() []rotation.Rotation {
	all, err := r.w.Rotations.List(r.t.Context(), "tenants/default/trustDomains/prod")
	r.must(err)
	return all
}

func (r *evictingRing) stepUntil(phase string) {
	r.t.Helper()
	for range 60 {
		if r.step(); len(r.rotations()) > 0 && string(r.rotations()[0].Phase) == phase {
			return
		}
	}
	r.t.Fatalf("no rotation reached %s: %s%s", phase, r.run("status").out, r.run("rotation", "explain", "-c", "prod").out)
}

func (r *evictingRing) wantRotations(want int) {
	r.t.Helper()
	if got := len(r.rotations()); got != want {
		r.t.Fatalf("got %d rotations, want %d", got, want)
	}
}

func (r *evictingRing) wantFormer(want string) {
	r.t.Helper()
	former, err := state.Read(r.t.Context(), r.w.Log.Store, func(ctx context.Context, q state.Querier) ([]peers.FormerPeer, error) {
		return peers.Former(ctx, q, r.cluster, r.w.Log.Clock.Now())
	})
	r.must(err)

	var got []string
	for _, p := range former {
		got = append(got, resource.Last(p.Node), string(p.Why))
	}
	if fmt.Sprint(got) != "["+want+"]" {
		r.t.Fatalf("got the former peers %v, want [%s]", got, want)
	}
}

func (r *evictingRing) wantDoctor(parts ...string) {
	r.t.Helper()
	r.wantText(r.run("doctor", "-o", "wide").out, parts...)
}

// wantOperation checks the button of the condition former-peer.
func (r *evictingRing) wantOperation(want string) {
	r.t.Helper()
	f, _ := r.findingOfType(r.w.Client(&r.w.Ada), "former-peer")
	if f.Command == nil || f.Command.Operation != want {
		r.t.Errorf("got the command %+v, want the operation %s", f.Command, want)
	}
}

func (r *evictingRing) epoch() string {
	epoch, err := state.Read(r.t.Context(), r.w.Log.Store, func(ctx context.Context, q state.Querier) (string, error) {
		return removal.Epoch(ctx, q, r.cluster)
	})
	r.must(err)
	return epoch
}

// wantRefused fails if a node that is up still trusts the CA.
func (r *evictingRing) wantRefused(signer []byte) {
	r.t.Helper()
	for _, n := range r.nodes {
		if !n.isDown && bytes.Contains(bytes.Join(n.Store.Anchors, nil), signer) {
			r.t.Errorf("%s still trusts the CA %.4x", n.Node, signer)
		}
	}
}

func TestARemovedNodeIsShutOutAndTheNextOneWaitsForADay(t *testing.T) {
	t.Parallel()
	r := newEvictingRing(t, 4)
	r.kill(r.nodes[3])
	r.confirms("node remove prod/n4 --reason gone")
	r.confirms("node delete prod/n4 --reason gone")
	gone := r.nodes[3]
	r.nodes = r.nodes[:3]
	r.gossip()
	r.wantFormer("n4 removed")
	r.wantDoctor("the internode port still accepts the key of n4 (removed)")

	r.stepUntil("retire")
	r.prints(3, "rotation plan -c prod --internode", "CSM started it to shut out n4 (removed)")
	r.wantFormer("n4 removed")
	r.wantOperation("getCluster")
	r.stepUntil("done")
	r.wantRefused(gone.signer)
	r.wantFormer("")
	if got, want := r.spared["n1"], "[10.0.0.1 10.0.0.2 10.0.0.3]"; got != want {
		t.Errorf("n1 has spared %s, want %s", got, want)
	}

	r.kill(r.nodes[2])
	r.prints(0, "node remove prod/n3 --reason gone --dry-run", "a day after the last time", "Medusa")
	r.confirms("node remove prod/n3 --reason gone")
	r.steps(3)
	r.wantRotations(1)
	r.wantDoctor("n3 (removed)", "a day after the last time")
	r.wantOperation("startRotation")

	r.w.Pass(24 * time.Hour)
	r.stepUntil("reissue")
	r.stepUntil("done")
	r.wantRefused(r.nodes[2].signer)
	r.wantFormer("")
}

func TestANodeWithoutAPeerCertificateCausesNoRotation(t *testing.T) {
	t.Parallel()
	r := newEvictingRing(t, 2)
	r.kill(r.nodes[1]) // so that the join needs no approval
	r.join()
	r.confirms("node remove prod/n3 --reason never")
	r.steps(2)

	r.wantFormer("")
	r.wantRotations(0)
	if r.epoch() == "" {
		t.Error("the agents' password has not changed")
	}
}

// This is the rehearsal of docs/runbooks/node-stolen.md.
func TestAStolenHostThatIsGoneTakesOneCommand(t *testing.T) {
	t.Parallel()
	r := newEvictingRing(t, 3)
	stolen := r.nodes[2]
	r.kill(stolen)
	r.prints(0, "node suspend prod/n3 --reason stolen --yes")
	r.wantDoctor("csm node remove prod/n3 --stolen")

	r.prints(0, "node remove prod/n3 --stolen --reason stolen --dry-run", "replaces the peer CA now", "to force it", "new root")
	r.wantFormer("")
	r.confirms("node remove prod/n3 --stolen --reason stolen", "--rejoin")
	r.wantFormer("n3 stolen")
	r.prints(3, "node resume prod/n3 --reason found --yes")
	r.wantText(r.run("status", "-o", "wide").out, "the internode port still accepts the key of n3 (stolen)")

	r.result = "not-cut"
	r.stepUntil("retire")
	r.steps(12)
	r.wantDoctor("may still have open connections of n3 (stolen)", "n1 cannot close the connections")

	r.result = "done"
	r.confirms("rotation resume -c prod --reason corrected")
	r.stepUntil("done")
	r.wantRefused(stolen.signer)
	r.wantFormer("")
	if got, want := r.spared["n2"], "[10.0.0.1 10.0.0.2]"; got != want {
		t.Errorf("n2 has spared %s, want %s", got, want)
	}

	r.steps(2)
	r.wantRotations(1)
}

func TestAStolenHostThatStillServesIsAwaitedUntilItHasNewKeys(t *testing.T) {
	t.Parallel()
	r := newEvictingRing(t, 3)
	n := r.nodes[2]
	stolenSigner := n.signer
	token := r.find(`(csmt_[\w-]+)`, r.confirms("node remove prod/n3 --stolen --reason copied"))
	r.steps(3)
	r.wantDoctor("n3 is still up in the ring", "csm node rejoin prod/n3")

	r.joinAgain(n, token)

	r.stepUntil("done")
	r.wantRefused(stolenSigner)
	r.wantFormer("")
	if got, want := r.spared["n1"], "[10.0.0.1 10.0.0.2]"; got != want {
		t.Errorf("n1 has spared %s, want %s: a copy of the key works from the node's own address", got, want)
	}
}

func TestAnOperatorCanCutOffAStolenHostThatStillServes(t *testing.T) {
	t.Parallel()
	r := newEvictingRing(t, 3)
	stolen := r.nodes[2]
	r.confirms("node remove prod/n3 --stolen --reason copied")
	r.step()
	r.confirms("rotation set-aside n3 -c prod --reason thief")

	r.nodes = r.nodes[:2] // the others still see it up, and may now refuse it
	r.stepUntil("done")
	r.wantRefused(stolen.signer)
	r.wantFormer("")
}

func TestARevokedKeyHurriesTheRotationAndIsNotResumed(t *testing.T) {
	t.Parallel()
	r := newEvictingRing(t, 4)
	r.kill(r.nodes[3])
	r.confirms("node replace prod/n4 --reason lost")
	r.wantFormer("n4 replaced")
	r.step()
	before := r.epoch()

	r.prints(0, fmt.Sprintf("certificate revoke %x --why keyCompromise --yes", r.nodes[0].Store.LeafSha256))
	r.wantFormer("n1 stolen n4 replaced")
	r.step()
	r.prints(0, "rotation status -c prod -o json", "the pause between waves is now 0s")
	if r.epoch() == before {
		t.Error("the agents' password has not changed")
	}

	r.stepUntil("done")
	r.wantFormer("")
	r.wantRotations(1)

	r.prints(0, "node suspend prod/n1 --reason stolen --yes")
	r.prints(3, "node resume prod/n1 --reason fine --yes", "--stolen")
}

func TestAReplacementGetsItsStoreWhileItsPredecessorIsShutOut(t *testing.T) {
	t.Parallel()
	r := newEvictingRing(t, 4)
	n := r.nodes[3]
	r.kill(n)
	token := r.find(`(csmt_[\w-]+)`, r.confirms("node replace prod/n4 --ip 10.0.0.9 --dns n4.example --reason lost"))
	r.stepUntil("reissue")

	n.Instance.HostId, n.Instance.Ring, n.signer = "", nil, nil
	n.Store = &agentv1.StoreFacts{Store: "peers", State: agentv1.InstallState_INSTALL_STATE_ABSENT, Ports: n.Store.Ports}
	r.joinAgain(n, token)
	r.must(r.move(n, agentv1.MoveKind_MOVE_KIND_FIRST))
	r.wantFormer("n4 replaced")
}

func TestAnEmergencyTakesThePlaceOfAnAutomaticRotation(t *testing.T) {
	t.Parallel()
	for _, phase := range []string{"distribute", "reissue", "retire"} {
		t.Run(phase, func(t *testing.T) {
			t.Parallel()
			r := newEvictingRing(t, 3)
			r.prints(0, fmt.Sprintf("certificate revoke %x --why keyCompromise --yes", r.nodes[0].Store.LeafSha256))
			r.stepUntil(phase)

			r.startRotation(" --emergency")
			r.runUntil("done")
			r.wantOneCA()
			for _, n := range r.nodes { // its redials
				n.Instance.Links.Cycled = max(n.Instance.Links.Cycled, r.targetOf(n.Agent).Cycle)
				n.Report()
			}

			r.wantFormer("n1 stolen") // this emergency has left the old connections open
			r.stepUntil("distribute")
			r.stepUntil("done")
			r.wantFormer("")
		})
	}
}

func TestAnAutomaticRotationDoesNotKeepAnEmptiedClusterAlive(t *testing.T) {
	t.Parallel()
	r := newEvictingRing(t, 2)
	r.confirms("node remove prod/n2 --reason closing")
	r.steps(2)
	r.wantRotations(1)

	r.confirms("node remove prod/n1 --reason closing")
	r.w.RunLoop("carry on rollouts")
	for _, command := range []string{"node delete prod/n1", "node delete prod/n2", "cluster delete prod"} {
		r.confirms(command + " --reason closing")
	}
	r.w.RunLoop("carry on rotations")
	r.w.RunLoop("shut out former peers")
}

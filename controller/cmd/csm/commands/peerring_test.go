//go:build components

package commands_test

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A peerRing is the cluster prod with scripted agents, each with the store peers. It fails the test as soon as two nodes could not link.
type peerRing struct {
	user
	cluster string
	nodes   []*peerNode
	// root is the SHA-256 of the root that the peer CAs stand for.
	root []byte
}

type peerNode struct {
	*resttest.Agent
	// signer is the SHA-256 of the CA of its leaf.
	signer []byte
	isDown bool
}

func newPeerRing(u user, size int) *peerRing {
	r := &peerRing{user: u, cluster: u.w.Cluster("prod")}
	for range size {
		r.nodes = append(r.nodes, r.join())
	}
	u.w.RunLoop("create peer CAs")

	for _, n := range r.nodes {
		r.must(r.move(n, agentv1.MoveKind_MOVE_KIND_FIRST))
	}
	r.gossip()
	for _, n := range r.nodes {
		r.must(r.move(n, agentv1.MoveKind_MOVE_KIND_FIRST))
	}
	return r
}

func (r *peerRing) join() *peerNode {
	number := len(r.nodes) + 1
	a := r.w.Join(r.cluster, fmt.Sprint("n", number))
	a.Store.Store, a.Instance.HostId = "peers", fmt.Sprintf("%02x000000-0000-0000-0000-000000000000", number)
	a.Instance.ListenAddress = fmt.Sprint("10.0.0.", number)
	a.Instance.Internode = &agentv1.TLSSection{Enabled: true, Mode: "all", ClientAuth: "true"}
	a.Report()
	return &peerNode{Agent: a}
}

func (r *peerRing) gossip() {
	view := &agentv1.RingView{Source: "nodetool"}
	for i, n := range r.nodes {
		view.Members = append(view.Members, &agentv1.RingMember{HostId: append([]byte{byte(i + 1)}, make([]byte, 15)...),
			Address: []byte{10, 0, 0, byte(i + 1)}, Up: !n.isDown, State: agentv1.RingState_RING_STATE_NORMAL})
	}
	for _, n := range r.nodes {
		n.Instance.Running, n.Instance.Ring = !n.isDown, view
		n.Report()
	}
}

// trust sets a node's truststore.
func (r *peerRing) trust(n *peerNode, anchors ...[]byte) {
	sum := certificate.Fingerprint(bytes.Join(anchors, nil))
	n.Store.Anchors, n.Store.TruststoreSha256, n.Store.PeerRoots = anchors, sum[:], slices.Repeat([][]byte{r.root}, len(anchors))
}

// move makes one move as an agent does, and returns the controller's refusal.
func (r *peerRing) move(n *peerNode, kind agentv1.MoveKind) error {
	ctx, target := r.t.Context(), r.targetOf(n.Agent)
	request := &agentv1.ClaimMoveRequest{Node: n.Node, Incarnation: n.Incarnation, Store: "peers", Kind: kind, RequestId: rand.Text(),
		Generation: target.Stores[0].Generation, PlanHash: target.Stores[0].PlanHash,
		KeystoreSha256: n.Store.KeystoreSha256, TruststoreSha256: n.Store.TruststoreSha256}
	ders, err := peers.AnchorsForClaim(ctx, r.w.Log.Store, r.cluster, request, r.w.Log.Clock.Now())
	if err != nil {
		return err
	}
	claim, _, err := r.w.Fleet.Claim(ctx, n.UID, request)
	if err != nil {
		return err
	}

	anchors := slices.DeleteFunc(slices.Clone(n.Store.Anchors), func(sum []byte) bool {
		return kind == agentv1.MoveKind_MOVE_KIND_SHRINK && fleetdb.Contains(target.Withdrawn, sum)
	})
	wanted, err := certificate.ParseAll(ders)
	r.must(err)
	for _, ca := range wanted {
		if sum := certificate.Fingerprint(ca.Raw); !fleetdb.Contains(anchors, sum[:]) {
			anchors, r.root = append(anchors, sum[:]), peerca.RootOf(ca)
		}
	}
	r.trust(n, anchors...)
	if kind == agentv1.MoveKind_MOVE_KIND_RENEW || n.signer == nil {
		leaf, signer := r.issue(n, issuance.Request{Template: "node", Store: "peers", Claim: claim})
		n.Store.LeafSha256, n.Store.KeystoreSha256, n.signer = leaf, leaf, signer
	}
	r.checkLinks()

	report := &agentv1.ReportMoveRequest{Claim: claim, Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, Store: n.Store, AfterSha256: n.Store.LeafSha256}
	n.Store.Generation, n.Store.State = request.Generation, agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	if n.Instance.Running {
		r.prove(n, claim)
		report.Outcome, n.Store.State = agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, agentv1.InstallState_INSTALL_STATE_PROVEN
	}
	r.must(r.w.Fleet.Complete(ctx, n.UID, n.Incarnation, report))
	return nil
}

// issue completes the request, and returns the SHA-256 of the leaf and of its CA.
func (r *peerRing) issue(n *peerNode, request issuance.Request) (leaf, signer []byte) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	r.must(err)
	request.Names = certificate.Names{DNS: []string{resource.Last(n.Node) + ".example"}}
	request.CSR, err = certificate.NewRequest(key, request.Names)
	r.must(err)

	request.RequestID, request.Actor, request.Tenant, request.Region = rand.Text(), "agent", "default", "eu"
	request.Authority, request.PeersOf, request.Node, request.Incarnation = "tenants/default/authorities/internal", r.cluster, n.Node, n.Incarnation
	issued, err := r.w.Issue.Issue(r.t.Context(), request)
	r.must(err)
	issuer, err := r.w.Authorities.Issuer(r.t.Context(), issued.Issuer)
	r.must(err)

	sum := certificate.Fingerprint(issued.Leaf())
	return sum[:], peers.Sum(issuer)
}

// prove lets a neighbour offer its own certificate, or a probe, to what the node really trusts.
func (r *peerRing) prove(n *peerNode, claim string) {
	ctx := r.t.Context()
	isUp := func(node, _ string) bool {
		return slices.ContainsFunc(r.nodes, func(x *peerNode) bool { return x.Node == node && !x.isDown })
	}
	_, name, err := r.w.Fleet.RequestProofs(ctx, fleetdb.Caller{UID: n.UID, Incarnation: n.Incarnation, Node: n.Node, Cluster: r.cluster},
		&agentv1.RequestProofsRequest{Claim: claim, Store: "peers", Ports: n.Store.Ports, LeafSha256: n.Store.LeafSha256}, isUp)
	r.must(err)

	prober := r.nodes[slices.IndexFunc(r.nodes, func(x *peerNode) bool { return x.Node == name })]
	tasks, err := r.w.Fleet.OpenTasks(ctx, name)
	r.must(err)
	for _, task := range tasks {
		offered := prober.signer
		if task.Authority != "" {
			_, offered = r.issue(prober, issuance.Request{Template: "probe", Task: task.Task, PeerCA: task.Authority})
		}
		if !fleetdb.Contains(n.Store.Anchors, offered) {
			r.t.Fatalf("%s refuses the probe of %s", n.Node, name)
		}
		r.must(r.w.Fleet.RecordProof(ctx, prober.UID, prober.Incarnation, task.Task, &agentv1.Proof{Port: task.Port, Asked: true,
			Verdict: agentv1.Verdict_VERDICT_ACCEPTED, Authority: task.Authority, ServedSha256: n.Store.LeafSha256}))
	}
}

func (r *peerRing) checkLinks() {
	for _, a := range r.nodes {
		for _, b := range r.nodes {
			if a.Instance.Running && b.Instance.Running && !fleetdb.Contains(b.Store.Anchors, a.signer) {
				r.t.Fatalf("%s refuses the certificate of %s", b.Node, a.Node)
			}
		}
	}
}

// runUntil lets the leader and the agents work until the newest rotation is in a phase.
func (r *peerRing) runUntil(phase string) {
	r.t.Helper()
	for range 40 {
		all, err := r.w.Rotations.List(r.t.Context(), "tenants/default/trustDomains/prod")
		r.must(err)
		if string(all[0].Phase) == phase {
			return
		}
		r.work()
	}
	r.t.Fatalf("the rotation did not reach %s: %s", phase, r.run("rotation", "explain", "-c", "prod").out)
}

func (r *peerRing) work() {
	r.w.Log.Clock.Advance(time.Second)
	r.w.RunLoop("carry on rollouts")
	r.w.RunLoop("carry on rotations")
	for _, n := range r.nodes {
		target := r.targetOf(n.Agent).Stores[0]
		if target.Move == agentv1.MoveKind_MOVE_KIND_UNSPECIFIED {
			target.Move = agentv1.MoveKind_MOVE_KIND_RENEW
		}
		if !n.isDown && target.Generation > n.Store.Generation {
			_ = r.move(n, target.Move) // a refused agent tries again
		}
	}
}

func (r *peerRing) startRotation(flags string) {
	r.t.Helper()
	hash := r.find(`--plan (\w+)`, r.prints(0, "rotation plan -c prod --internode"+flags))
	r.prints(0, "rotation start -c prod --internode --bake 0s --reason test --except links --plan "+hash+flags)
}

func (r *peerRing) finishRotation() {
	r.t.Helper()
	r.runUntil("reissued")
	r.confirms("rotation retire -c prod --reason test")
	r.runUntil("done")
}

// wantOneCA checks that each node uses and trusts only the CA that a new node would get, and returns its SHA-256.
func (r *peerRing) wantOneCA() []byte {
	r.t.Helper()
	ders, err := peers.Anchors(r.t.Context(), r.w.Log.Store, r.cluster, "peers", r.w.Log.Clock.Now())
	r.must(err)
	if len(ders) != 1 {
		r.t.Fatalf("got %d peer CAs for a new node, want 1", len(ders))
	}

	sum := certificate.Fingerprint(ders[0])
	for _, n := range r.nodes {
		if !bytes.Equal(n.signer, sum[:]) || len(n.Store.Anchors) != 1 {
			r.t.Errorf("%s: got the signer %.4x and the anchors %.4x, want only %.4x", n.Node, n.signer, n.Store.Anchors, sum)
		}
	}
	return sum[:]
}

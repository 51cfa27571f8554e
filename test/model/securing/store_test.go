//go:build unix

package securing

import (
	"crypto/rand"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
)

// renewalTakes is long enough for several restarts.
const renewalTakes = 2 * time.Minute

// A store stands for a node's keystores. Claims and certificates are real, but no file is written.
type store struct {
	leaf       []byte
	generation uint64
	// claim is the open move, which began at claimed.
	claim     string
	claimed   time.Time
	moving    uint64
	isRenewal bool
	// isForgotten is set while the controllers, restored from an older backup, know no certificate of this store.
	isForgotten bool
}

func (a *agent) hasStore() bool { return a != nil && a.store.leaf != nil }

func storeFacts(h *host) *agentv1.StoreFacts {
	s := h.agent.store
	facts := &agentv1.StoreFacts{Store: "node", Format: agentv1.StoreFormat_STORE_FORMAT_PKCS12, Generation: s.generation,
		State: agentv1.InstallState_INSTALL_STATE_ABSENT, LeafSha256: s.leaf, KeystoreSha256: s.leaf, TruststoreSha256: s.leaf,
		Ports: []*agentv1.Port{{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: h.address(), Port: 7000}}}
	if s.leaf != nil {
		facts.State = agentv1.InstallState_INSTALL_STATE_PROVEN
	}
	return facts
}

// tendStore installs the first certificate, and renews it when the controllers ask and allow that.
func (w *world) tendStore(h *host) {
	a, s := h.agent, &h.agent.store
	if a.stream == "" || len(a.target.GetStores()) == 0 {
		return
	}

	wanted := a.target.Stores[0].Generation
	isServed := h.running != nil && usesTLS(*h.running)
	if s.claim == "" && (s.leaf == nil || wanted > s.generation && h.running != nil) {
		kind := agentv1.MoveKind_MOVE_KIND_FIRST
		if s.leaf != nil && isServed {
			kind = agentv1.MoveKind_MOVE_KIND_RENEW
		}

		// The agent repeats a refused claim in its next round.
		s.claim, _, _ = w.csm.Fleet.Claim(w.ctx, a.UID, &agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation, Store: "node",
			Generation: wanted, Kind: kind, RequestId: rand.Text(), PlanHash: a.target.Stores[0].PlanHash,
			KeystoreSha256: s.leaf, TruststoreSha256: s.leaf})
		s.claimed, s.moving, s.isRenewal = w.now(), wanted, kind == agentv1.MoveKind_MOVE_KIND_RENEW
	}

	takes := renewalTakes
	if w.isLarge {
		takes = largeReload
	}

	mayProve := isServed && w.now().Sub(s.claimed) >= takes
	if s.claim != "" && (!s.isRenewal || mayProve) {
		w.completeMove(h, s.isRenewal)
	}
}

func (w *world) completeMove(h *host, isRenewal bool) {
	a, s := h.agent, &h.agent.store
	claim := s.claim
	s.claim = ""

	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	w.must(err)
	names, err := certificate.ParseNames(nil, []string{h.address()}, nil)
	w.must(err)
	csr, err := certificate.NewRequest(key, names)
	w.must(err)

	issued, err := w.csm.Issue.Issue(w.ctx, issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default",
		Authority: "tenants/default/authorities/internal", Region: "eu", Template: "node", CSR: csr, Names: names, Node: a.Node,
		Incarnation: a.Incarnation, Store: "node", Claim: claim})
	if err != nil { // a restore or a long absence has ended the claim
		w.logf("%s got no certificate: %v", h.name, err)
		return
	}

	leaf := certificate.Fingerprint(issued.Leaf())
	previous := *s
	s.leaf, s.generation, s.isForgotten = leaf[:], s.moving, false

	result := &agentv1.ReportMoveRequest{Claim: claim, Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, AfterSha256: s.leaf}
	if isRenewal {
		result.Outcome, result.Proofs = agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, w.prove(h, claim)
	}
	if isRenewal && result.Proofs == nil {
		*s = previous
		result.Outcome, result.AfterSha256 = agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK, s.leaf
	}

	result.Store = storeFacts(h)
	w.must(w.csm.Fleet.Complete(w.ctx, a.UID, a.Incarnation, result))
}

// prove lets a neighbour confirm the node's new certificate. It returns nil if none can.
func (w *world) prove(h *host, claim string) []*agentv1.Proof {
	a, port := h.agent, storeFacts(h).Ports[0]
	proof := &agentv1.Proof{Port: port, Verdict: agentv1.Verdict_VERDICT_ACCEPTED, ServedSha256: a.store.leaf, Asked: true}

	caller := record.Caller{Node: a.Node, Cluster: w.cluster, UID: a.UID, Incarnation: a.Incarnation}
	request := &agentv1.RequestProofsRequest{Claim: claim, Store: "node", Ports: []*agentv1.Port{port}, LeafSha256: a.store.leaf}
	tasks, prober, err := w.csm.Fleet.RequestProofs(w.ctx, caller, request, func(_, controller string) bool { return controller != "" })
	w.must(err)

	// Like the real agent, it relies on its own handshake if no neighbour can be asked.
	isKnownNeighbour := func(x *host) bool { return x != h && x.agent.hasStore() && !x.agent.store.isForgotten }
	lacksNeighbours := len(w.hosts) > 1 && !slices.ContainsFunc(w.hosts, isKnownNeighbour)
	if prober == "" && lacksNeighbours {
		return []*agentv1.Proof{proof}
	}

	at := slices.IndexFunc(w.hosts, func(x *host) bool { return !x.isLost && x.agent != nil && x.agent.Node == prober })
	if at < 0 && !slices.ContainsFunc(w.hosts, func(x *host) bool { return x.running == nil || x.agent.stream == "" || !x.agent.hasStore() }) {
		w.failf("no neighbour proves the renewal of %s on a healthy ring", h.name)
	}
	if at < 0 {
		return nil
	}
	for _, task := range tasks {
		w.must(w.csm.Fleet.RecordProof(w.ctx, w.hosts[at].agent.UID, w.hosts[at].agent.Incarnation, task, proof))
	}
	return []*agentv1.Proof{proof}
}

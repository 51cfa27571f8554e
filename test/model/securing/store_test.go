//go:build unix

package securing

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// renewalTakes is long enough for several restarts.
const renewalTakes = 2 * time.Minute

// A store stands for a keystore that cassandra.yaml names, or has named. Claims and certificates are real, but no file is written.
type store struct {
	leaf       []byte
	generation uint64
	// isTheirs is true for a certificate that the node had before CSM came.
	isTheirs bool
	// claim is the open move, which began at claimed.
	claim     string
	claimed   time.Time
	moving    uint64
	isRenewal bool
	// isForgotten is set while the controllers, restored from an older backup, know no certificate of this store.
	isForgotten bool
}

// store finds a keystore by its file, because its name changes when the second port begins to use it.
func (h *host) store(s *cassandra.Store) *store {
	if h.stores[s.KeystorePath] == nil {
		h.stores[s.KeystorePath] = &store{}
	}
	return h.stores[s.KeystorePath]
}

// hasStores reports whether each keystore of a cassandra.yaml exists.
func (h *host) hasStores(file *cassandra.Instance) bool {
	return !slices.ContainsFunc(file.Stores, func(s *cassandra.Store) bool { return h.store(s).leaf == nil })
}

func (h *host) anyStore(matches func(*store) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(h.stores)), matches)
}

func (h *host) isMoving() bool { return h.anyStore(func(s *store) bool { return s.claim != "" }) }

// isKnown reports whether the controllers know a certificate of the host.
func (h *host) isKnown() bool {
	return h.anyStore(func(s *store) bool { return s.leaf != nil && !s.isTheirs && !s.isForgotten })
}

// giveOwnStores gives a host the keystores that its first cassandra.yaml names, from another CA.
func (w *world) giveOwnStores(h *host) {
	for _, s := range w.parseYAML(h).Stores {
		leaf := sha256.Sum256([]byte(s.KeystorePath))
		*h.store(s) = store{leaf: leaf[:], isTheirs: true}
	}
}

// adopt stands for `csm cluster adopt`, which has a model of its own: the nodes get CSM's certificates, and keep their settings.
func (w *world) adopt(securing.Reason) {
	w.logf("the operator adopts the cluster")

	for _, h := range w.hosts {
		if h.agent.stream == "" {
			continue
		}

		maps.DeleteFunc(h.stores, func(_ string, s *store) bool { return s.isTheirs })
		w.report(h)
		w.receiveTarget(h)
		w.tendStores(h)
	}
}

func storeFacts(h *host, file *cassandra.Store) *agentv1.StoreFacts {
	s := h.store(file)
	facts := &agentv1.StoreFacts{Store: file.Name, Format: agentv1.StoreFormat_STORE_FORMAT_PKCS12, Generation: s.generation,
		State: agentv1.InstallState_INSTALL_STATE_ABSENT, LeafSha256: s.leaf, KeystoreSha256: s.leaf, TruststoreSha256: s.leaf,
		KeystorePath: file.KeystorePath, TruststorePath: file.TruststorePath}
	for _, p := range file.Ports {
		facts.Ports = append(facts.Ports, p.Proto())
	}

	if s.isTheirs {
		facts.State = agentv1.InstallState_INSTALL_STATE_FOREIGN
	} else if s.leaf != nil {
		facts.State = agentv1.InstallState_INSTALL_STATE_PROVEN
	}
	return facts
}

func (a *agent) targetOf(file *cassandra.Store) *agentv1.StoreTarget {
	for _, t := range a.target.GetStores() {
		if t.Store == file.Name {
			return t
		}
	}
	return nil
}

// isBehind reports whether the controllers ask for a newer certificate.
func (h *host) isBehind() bool {
	return slices.ContainsFunc(h.agent.file.Stores, func(s *cassandra.Store) bool {
		return h.agent.targetOf(s).GetGeneration() > h.store(s).generation
	})
}

func (w *world) tendStores(h *host) {
	for _, file := range h.agent.file.Stores {
		if target := h.agent.targetOf(file); h.agent.stream != "" && target != nil && !h.store(file).isTheirs {
			w.tendStore(h, file, target)
		}
	}
}

// tendStore installs the first certificate, and renews it when the controllers ask and allow that.
func (w *world) tendStore(h *host, file *cassandra.Store, target *agentv1.StoreTarget) {
	a, s := h.agent, h.store(file)
	isServed := h.running != nil && !file.Dormant

	if s.claim == "" && (s.leaf == nil || target.Generation > s.generation && h.running != nil) {
		kind := agentv1.MoveKind_MOVE_KIND_FIRST
		if s.leaf != nil && isServed {
			kind = agentv1.MoveKind_MOVE_KIND_RENEW
		}

		// The agent repeats a refused claim in its next round.
		s.claim, _, _ = w.csm.Fleet.Claim(w.ctx, a.UID, &agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation, Store: file.Name,
			Generation: target.Generation, Kind: kind, RequestId: rand.Text(), PlanHash: target.PlanHash,
			KeystoreSha256: s.leaf, TruststoreSha256: s.leaf})
		s.claimed, s.moving, s.isRenewal = w.now(), target.Generation, kind == agentv1.MoveKind_MOVE_KIND_RENEW
	}

	takes := renewalTakes
	if w.isLarge {
		takes = largeReload
	}

	mayProve := isServed && w.now().Sub(s.claimed) >= takes
	if s.claim != "" && (!s.isRenewal || mayProve) {
		w.completeMove(h, file)
	}
}

func (w *world) completeMove(h *host, file *cassandra.Store) {
	a, s := h.agent, h.store(file)
	claim := s.claim
	s.claim = ""

	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	w.must(err)
	names, err := certificate.ParseNames(nil, namesOf(h).IPs, nil)
	w.must(err)
	csr, err := certificate.NewRequest(key, names)
	w.must(err)

	if peers.IsStore(file.Name) { // the leader has had the time
		w.must((&peers.Keeper{Store: w.csm.Log.Store, Authorities: w.csm.Authorities, Clock: w.csm.Log.Clock}).Upkeep(w.ctx))
	}

	issued, err := w.csm.Issue.Issue(w.ctx, issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default",
		Authority: "tenants/default/authorities/internal", Region: "eu", Template: "node", CSR: csr, Names: names, Node: a.Node,
		Incarnation: a.Incarnation, Store: file.Name, Claim: claim, PeersOf: peers.SignerOf(a.Node, file.Name)})
	if err != nil { // a restore or a long absence has ended the claim
		w.logf("%s got no certificate: %v", h.name, err)
		return
	}

	leaf := certificate.Fingerprint(issued.Leaf())
	previous := *s
	s.leaf, s.generation, s.isForgotten = leaf[:], s.moving, false

	result := &agentv1.ReportMoveRequest{Claim: claim, Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, AfterSha256: s.leaf}
	if s.isRenewal {
		result.Outcome, result.Proofs = agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, w.prove(h, file, claim)
	}
	if s.isRenewal && result.Proofs == nil {
		*s = previous
		result.Outcome, result.AfterSha256 = agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK, s.leaf
	}

	result.Store = storeFacts(h, file)
	w.must(w.csm.Fleet.Complete(w.ctx, a.UID, a.Incarnation, result))
}

// askingRounds is how often an agent asks for a neighbour before its time is up.
const askingRounds = 5

// prove lets neighbours confirm the node's new certificate. It returns the node's own proofs, or nil if no neighbour can.
func (w *world) prove(h *host, file *cassandra.Store, claim string) (own []*agentv1.Proof) {
	a, facts := h.agent, storeFacts(h, file)
	for _, port := range facts.Ports {
		own = append(own, &agentv1.Proof{Port: port, Verdict: agentv1.Verdict_VERDICT_ACCEPTED, ServedSha256: facts.LeafSha256, Asked: true})
	}

	caller := fleetdb.Caller{Node: a.Node, Cluster: w.cluster, UID: a.UID, Incarnation: a.Incarnation}
	request := &agentv1.RequestProofsRequest{Claim: claim, Store: file.Name, Ports: facts.Ports, LeafSha256: facts.LeafSha256}
	for range askingRounds {
		tasks, prober, err := w.csm.Fleet.RequestProofs(w.ctx, caller, request, func(_, controller string) bool { return controller != "" })
		w.must(err)

		// Like the real agent, it relies on its own handshake if no neighbour can be asked.
		lacksNeighbours := len(w.hosts) > 1 && !slices.ContainsFunc(w.hosts, func(x *host) bool { return x != h && x.isKnown() })
		if prober == "" && lacksNeighbours || len(tasks) > 0 && w.answer(h, facts.LeafSha256, prober, tasks) {
			return own
		}
	}

	if !slices.ContainsFunc(w.hosts, func(x *host) bool { return x.running == nil || x.agent.stream == "" || !x.isKnown() }) {
		w.failf("no neighbour proves the renewal of %s on a healthy ring", h.name)
	}
	return nil
}

// answer lets the prober and the node itself dial the addresses of their tasks. It reports whether they have reached all.
func (w *world) answer(h *host, leaf []byte, prober string, tasks []string) bool {
	reached := 0
	for _, x := range w.hosts {
		if x.isLost || x.agent == nil || x != h && x.agent.Node != prober {
			continue
		}

		open, err := w.csm.Fleet.OpenTasks(w.ctx, x.agent.Node)
		w.must(err)
		for _, t := range slices.DeleteFunc(open, func(t *agentv1.ProofTask) bool { return !slices.Contains(tasks, t.Task) }) {
			proof := &agentv1.Proof{Port: t.Port, Verdict: agentv1.Verdict_VERDICT_UNKNOWN, Detail: "i/o timeout"}
			if w.reaches(x, h, t.Port.Kind, cmp.Or(t.BroadcastAddress, t.Port.Address)) {
				proof = &agentv1.Proof{Port: t.Port, Verdict: agentv1.Verdict_VERDICT_ACCEPTED, ServedSha256: leaf, Asked: true}
				reached++
			}
			w.must(w.csm.Fleet.RecordProof(w.ctx, x.agent.UID, x.agent.Incarnation, t.Task, proof))
		}
	}
	return reached == len(tasks)
}

package rotation

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// RotationPlan describes what a rotation would do. Start needs the plan's hash.
type RotationPlan struct {
	Cluster     string `json:"cluster"`
	TrustDomain string `json:"trustDomain"`
	Kind        Kind   `json:"kind" enum:"root,rekey,takeover,algorithm,peer"`
	// Before and After are the full names of the old and the new authority.
	Before string `json:"authorityBefore"`
	After  string `json:"authorityAfter"`
	// Add and Withdraw hold the SHA-256 of the anchors that are added at the start and removed at the retire.
	Add      []string `json:"addSha256,omitempty"`
	Withdraw []string `json:"withdrawSha256,omitempty"`
	// Emergency is true for an emergency rotation. Relaxed lists the checks that it skips.
	Emergency bool         `json:"emergency,omitempty"`
	Relaxed   []Relaxation `json:"relaxed,omitempty" doc:"what an emergency gives up, and what may break by it"`
	Phases    []string     `json:"phases" doc:"what happens in each phase, in order"`
	Members   []PlanMember `json:"members"`
	Clients   []PlanClient `json:"clients,omitempty" doc:"who would break at the retire if nothing changes"`
	// Notes say what cannot be proved and why, and what else the operator should know before starting.
	Notes []string `json:"notes,omitempty"`
	// Holds would make the first phase wait; Blockers refuse the start.
	Holds    []Reason `json:"holds,omitempty"`
	Blockers []Reason `json:"blockers,omitempty"`
	Hash     string   `json:"hash"`

	// Outgoing holds the full names of the CAs that the cluster leaves. Apply does not read it.
	Outgoing []string `json:"-"`
	// undrained counts the members that are not known to drain a connection before they close it. Apply does not read it.
	undrained int
	// restarts counts the members whose agents cannot close a connection at all. Apply does not read it.
	restarts int
	// restartOutage is what restarting each node in turn would cost. Apply does not read it.
	restartOutage rollout.Outage
}

// PlanMember is a member of the ring at the time of planning.
type PlanMember struct {
	Name        string `json:"name"`
	Node        string `json:"node,omitempty"`
	HostID      string `json:"hostId"`
	Incarnation uint64 `json:"incarnation,omitempty"`
	Up          bool   `json:"up"`
	State       string `json:"state"`
	// Unprovable lists the ports that cannot be proved, with the reason.
	Unprovable []string `json:"unprovable,omitempty"`
	// InternodeProof is not part of the hash.
	InternodeProof string `json:"internodeProof,omitempty" doc:"what verifies the trust of its internode port: handshake, reload or none; plaintext if a take-over passes over a node without TLS"`
}

func (m Member) internodeProof() string {
	switch {
	case m.Plaintext:
		return "plaintext"
	case m.hasPort(func(p Port) bool { return !p.CQL && p.ByReload }):
		return "reload"
	case m.Unprovable != "", m.hasPort(func(p Port) bool { return !p.CQL && p.Exempt != "" }):
		return "none"
	}
	return "handshake"
}

// PlanClient is an application that would break.
type PlanClient struct {
	Name   string `json:"name" doc:"as --except takes it; unseen and more stand for an unknown number of clients"`
	Detail string `json:"detail"`
	Named  bool   `json:"named,omitempty" doc:"a person accepted that it may break"`
	// Seen clients change often, so they are not part of the hash.
	Seen bool `json:"seen,omitempty" doc:"not registered: it was seen, or cannot be seen"`

	cause cause.Cause
	host  string
}

// clusterFacts holds the facts about a cluster that a plan needs.
type clusterFacts struct {
	Name, Trust, Authority string
	Anchors                [][]byte // SHA-256 of each of our anchors
	Released               bool
}

func (s *viewLoader) loadClusterFacts() (c clusterFacts, err error) {
	t, err := trust.TrustOf(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return c, err
	}
	return clusterFacts{Name: s.r.cluster, Trust: t.TrustDomain, Authority: t.Authority, Anchors: t.Anchors, Released: t.Released}, nil
}

// buildPlan computes the plan from the state. draft is the row that starting it would insert.
func (s *viewLoader) buildPlan(w Wanted, gates Gates) (p RotationPlan, draft row, err error) {
	relaxed, err := w.relaxedCodes()
	if err != nil {
		return p, draft, err
	}
	c, err := s.loadClusterFacts()
	if err != nil {
		return p, draft, err
	}
	if w.Peers {
		w.Authority = c.Authority
	}
	next, err := authority.InState(s.ctx, s.q, w.Authority)
	if err != nil {
		return p, draft, err
	}
	prev, err := authority.InState(s.ctx, s.q, c.Authority)
	if err != nil {
		return p, draft, err
	}
	draft = row{cluster: c.Name, trust: c.Trust, before: c.Authority, after: w.Authority, phase: phases.Distribute,
		sumsAfter: fingerprints(next.Roots(s.now)), emergency: w.Emergency, relaxed: relaxed}
	foreign, err := s.countForeignStores()
	if err != nil {
		return p, draft, err
	}
	draft.kind = kindOf(c, prev, next, foreign, draft.sumsAfter)
	if w.Peers { // the successor is created after the plan, so it is no part of it
		draft.kind, draft.sumsAfter = Peer, nil
		if draft.sumsBefore, err = s.outgoingPeers(c.Authority); err != nil {
			return p, draft, err
		}
	} else if draft.kind != Rekey && draft.kind != Takeover {
		for _, x := range c.Anchors {
			if !containsSum(draft.sumsAfter, x) {
				draft.sumsBefore = append(draft.sumsBefore, x)
			}
		}
	}
	s.r = draft
	v, err := s.fullView(nil)
	if err != nil {
		return p, draft, err
	}
	p = describePlan(c, draft, v)
	p.restartOutage = rollout.RestartOutage(s.topology, s.statuses)
	if p.Notes, err = s.planNotes(v); err != nil {
		return p, draft, err
	}
	spread, err := s.compromiseNotes()
	if err != nil {
		return p, draft, err
	}
	csharp, err := s.csharpNotes()
	if err != nil {
		return p, draft, err
	}
	loaders, err := s.loaderNotes()
	if err != nil {
		return p, draft, err
	}
	p.Notes = slices.Concat(p.Notes, spread, bundleNotes(v), csharp, loaders)
	if prev.Algorithm != next.Algorithm {
		p.Notes = append(p.Notes, keyTypeNote(prev.Algorithm, next.Algorithm))
	}
	p.Holds = v.withWaysOn(gates.Ask(StepReissue, v, ""))
	p.Holds = slices.DeleteFunc(p.Holds, func(r Reason) bool {
		return slices.Contains([]string{"trust-proved", "installed", "one-version", "signer"}, r.Code)
	})
	p.Blockers, err = s.startBlockers(c, v, gates)
	if prev.Algorithm != next.Algorithm {
		p.Blockers = append(p.Blockers, keyTypeReasons(next.Algorithm, s.statuses)...)
	}
	p.Hash = hex.EncodeToString(p.computeHash())
	return p, draft, err
}

// countForeignStores counts the stores with another CA's leaves.
func (s *viewLoader) countForeignStores() (n int, err error) {
	statuses, err := storeupdate.NodeStatuses(s.ctx, s.q, s.r.cluster, s.now)
	for _, x := range statuses {
		for _, st := range x.Stores {
			if st.Theirs {
				n++
			}
		}
	}
	return n, err
}

// kindOf returns the kind of rotation that leads from the current state to the new authority.
func kindOf(c clusterFacts, prev, next *authority.Authority, foreign int, sumsAfter [][]byte) Kind {
	known := true
	for _, x := range sumsAfter {
		known = known && containsSum(c.Anchors, x)
	}
	switch {
	case foreign > 0 && prev.Name == next.Name:
		return Takeover
	case known:
		return Rekey
	case prev.Algorithm != next.Algorithm:
		return Algorithm
	}
	return Root
}

// describePlan returns the plan without its notes, holds, blockers and hash.
func describePlan(c clusterFacts, r row, v View) RotationPlan {
	p := RotationPlan{Cluster: c.Name, TrustDomain: c.Trust, Kind: r.kind, Before: r.before, After: r.after,
		Emergency: r.emergency, Relaxed: v.relaxations(), Phases: phasesOf(r)}
	if v.Expired {
		p.Phases[0] = "distribute: skipped, because the old root has expired; each node takes the new anchors with its leaf"
	}
	for _, x := range r.sumsAfter {
		if !containsSum(c.Anchors, x) {
			p.Add = append(p.Add, hex.EncodeToString(x))
		}
	}
	for _, x := range r.sumsBefore {
		p.Withdraw = append(p.Withdraw, hex.EncodeToString(x))
	}
	for _, m := range v.Members {
		x := PlanMember{Name: m.Name, Node: m.Node, HostID: m.HostID, Incarnation: m.Incarnation, Up: m.Up, State: m.State,
			InternodeProof: m.internodeProof()}
		if m.Unprovable != "" {
			x.Unprovable = append(x.Unprovable, m.Unprovable)
		}
		for _, s := range m.Stores {
			for _, q := range s.Ports {
				if q.Exempt != "" {
					x.Unprovable = append(x.Unprovable, q.Name+": "+q.Exempt)
				}
				if q.ByReload {
					x.Unprovable = append(x.Unprovable, q.Name+": "+reloadCaveat(len(v.Members)))
				}
			}
		}
		p.Members = append(p.Members, x)
	}
	for _, x := range v.Clients {
		p.Clients = append(p.Clients, PlanClient{Name: x.Name, Detail: x.Detail, Named: x.Named, cause: x.cause, host: x.host})
	}
	for _, x := range v.Bundles {
		p.Clients = append(p.Clients, PlanClient{Name: x.Name, Detail: x.Detail, Named: x.Named})
	}
	for _, x := range v.Seen {
		p.Clients = append(p.Clients, PlanClient{Name: x.Name, Detail: x.Detail, Named: x.Named, Seen: true, cause: x.cause})
	}
	return p
}

func phasesOf(r row) []string {
	switch r.kind {
	case Rekey:
		return []string{"distribute: the root stays; every truststore is brought up to date",
			"reissue: the nodes get certificates of the new issuer, rack by rack", "retire: by hand; no CA is removed"}
	case Takeover:
		return []string{"distribute: the agents add CSM's CA to every truststore, and prove each port",
			"reissue: the nodes get certificates of that CA, rack by rack", "retire: by hand; the other CAs stay in the truststores"}
	}
	retire := "retire: by hand; nodes stop trusting the old CA, a canary first"
	if r.emergency && slices.Contains(r.relaxed, relaxByHand) {
		retire = "retire: by itself, as soon as all checks pass; nodes stop trusting the old CA, a canary first"
	}
	if r.kind == Peer {
		return peerPhases(retire)
	}
	return []string{"distribute: the agents add the new CA to every truststore, and neighbours prove each port",
		"reissue: the nodes get certificates of the new CA, rack by rack, and a neighbour proves each", retire}
}

// maxBundle is the most anchors of ours that a truststore may hold during a rotation.
const maxBundle = 16

// startBlockers returns the reasons to refuse the start.
func (s *viewLoader) startBlockers(c clusterFacts, v View, gates Gates) ([]Reason, error) {
	out := refuseUselessEmergency(s.r)
	other, ok, err := runningRotation(s.ctx, s.q, c.Name)
	if err != nil {
		return nil, err
	}
	if givesWay := s.r.emergency && other.isAutomatic(); ok && !givesWay {
		out = append(out, Reason{Code: "one-at-a-time",
			Cause: cause.Cause{Code: cause.RotationRuns, Name: shortName(other.name), State: string(other.phase), Detail: other.automaticNote()}})
	}
	if c.Released {
		out = append(out, Reason{Code: "released", Cause: cause.Cause{Code: cause.Released}})
	}
	for _, r := range gates.Ask(StepReissue, v, "") {
		if r.Code == "one-version" || r.Code == "signer" || r.Code == "ring-known" && len(v.Members) == 0 {
			out = append(out, r)
		}
	}
	if len(c.Anchors)+len(s.r.sumsAfter) > maxBundle {
		out = append(out, Reason{Code: "bundle", Cause: cause.Cause{Code: cause.TooManyAnchors, Count: maxBundle}})
	}
	if s.r.kind == Rekey && !anyLeaf(v, phases.Before) {
		out = append(out, Reason{Code: "nothing-to-do", Cause: cause.Cause{Code: cause.NothingToRotate}})
	}
	ofPeers, err := s.peerBlockers(v)
	return append(out, ofPeers...), err
}

func anyLeaf(v View, side phases.Side) bool {
	return slices.ContainsFunc(v.Members, func(m Member) bool {
		return slices.ContainsFunc(m.Stores, func(s Store) bool { return s.Leaf == side })
	})
}

// computeHash hashes what the operator confirms: the members, both CAs, and the clients that would break. It leaves out what
// changes by itself, such as notes and members that are down.
func (p RotationPlan) computeHash() []byte {
	q := p
	q.Hash, q.Holds, q.Blockers, q.Phases, q.Notes = "", nil, nil, nil, nil
	q.Clients = slices.DeleteFunc(slices.Clone(p.Clients), func(x PlanClient) bool { return x.Seen })
	q.Relaxed = slices.Clone(p.Relaxed)
	for i := range q.Relaxed {
		q.Relaxed[i] = Relaxation{Code: q.Relaxed[i].Code}
	}
	q.Members = slices.Clone(p.Members)
	for i := range q.Members {
		q.Members[i].Up, q.Members[i].State, q.Members[i].InternodeProof = false, "", ""
	}
	b, _ := json.Marshal(q) // the plan's types always encode
	h := sha256.Sum256(b)
	return h[:]
}

func errStalePlan(what string) error {
	return fault.New(fault.Stale, "plan-stale", "the plan is outdated: the cluster's %s have changed", what).
		Do("review the plan again, and confirm its new hash")
}

// RetirePlan describes what a retire would do.
type RetirePlan struct {
	Rotation string       `json:"rotation"`
	Withdraw []string     `json:"withdrawSha256,omitempty"`
	Members  []PlanMember `json:"members"`
	Clients  []PlanClient `json:"clients,omitempty"`
	Reasons  []Reason     `json:"reasons,omitempty" doc:"what is in the way now"`
	Hash     string       `json:"hash"`

	// Outgoing is as in RotationPlan.
	Outgoing []string `json:"-"`
}

func retirePlan(r row, v View, gates Gates) RetirePlan {
	d := describePlan(clusterFacts{Name: r.cluster, Trust: r.trust}, r, v)
	p := RetirePlan{Rotation: r.name, Withdraw: d.Withdraw, Members: d.Members, Clients: d.Clients, Reasons: gates.Ask(StepRetire, v, "")}
	d.Cluster = r.name // so that a retire's hash never equals a start's
	p.Hash = hex.EncodeToString(d.computeHash())
	return p
}

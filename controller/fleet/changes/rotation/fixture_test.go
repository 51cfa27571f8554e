package rotation_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/test/harness/fleettables"
)

const (
	cluster = "tenants/default/clusters/prod"
	trust   = "tenants/default/trustDomains/prod"
	ann     = "ann"
	old     = "tenants/default/authorities/old"
	young   = "tenants/default/authorities/young"
	bob     = "tenants/default/clusters/other"
)

const (
	proven   = agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN
	unproven = agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN
	first    = agentv1.MoveKind_MOVE_KIND_FIRST
	renew    = agentv1.MoveKind_MOVE_KIND_RENEW
)

var ctx = context.Background()

// world is a ring of scripted agents on the real state machine, with two real CAs.
type world struct {
	t           testing.TB
	log         *statetest.Log
	fleet       *registry.Fleet
	joining     *joining.Joining
	rotations   *rotation.Rotations
	kek         *keyring.KEK
	keyring     *keyring.Keyring
	authorities *authority.Authorities
	issuance    *issuance.Issuance
	nodes       []*member
	serial      int
	down        map[string]bool
	tokenless   map[string]bool // coordinator-only nodes, which gossip does not list
	cql         bool            // nodes serve applications over TLS
	emergency   bool            // rotations are emergencies, but for what keep names
	keep        []string
	keyspaces   *agentv1.Keyspaces
	racks       int    // 0: each node stands in one of its own
	store       string // the name of each node's only store
}

// member is a node with its agent and what its Cassandra has loaded.
type member struct {
	w           *world
	name, uid   string
	incarnation uint64
	id          []byte
	agent       *agentv1.AgentFacts
	instance    *agentv1.InstanceFacts
	store       *agentv1.StoreFacts
	streams     int
	// The authorities that Cassandra really serves and trusts, regardless of reports.
	leaf    string
	trusted map[string]bool
	served  []byte // fingerprint of that leaf
	// pinned is true if the operator put the anchors into the truststore, so that a shrink leaves them.
	pinned bool
	// installed is the generation that a benchmark has brought it to.
	installed    uint64
	lastProgress storeProgress
}

// newWorld is a ring of proved nodes under the CA old, with every gate and the waves of package rollout.
func newWorld(t testing.TB, size int) *world { return newWorldWith(t, size, "", rotation.Rollouts{}) }

// eager is a Waves that raises every store at once and reports success. Under it, only this package's gates protect the
// ring.
type eager struct{}

func (eager) Excuse(*state.Apply, string, []string) error { return nil }

func (eager) Waive(*state.Apply, string, []string) error { return nil }

func (eager) SetBake(*state.Apply, string, time.Duration) error { return nil }

func (eager) Holds(context.Context, state.Querier, string, string, string) (bool, error) {
	return false, nil
}

func (eager) Plan(_ *state.Deciding, x rollout.Spec, _ []storeupdate.Request) (*resultsv1.RolloutStart, error) {
	wave := &resultsv1.RolloutStart_Wave{}
	for _, n := range x.Nodes {
		wave.Stores = append(wave.Stores, &resultsv1.RolloutStart_Store{Node: x.Cluster + "/nodes/" + n, Store: "node", Authority: x.Authority})
	}
	return &resultsv1.RolloutStart{Rollout: "eager", Kind: x.Kind, Waves: []*resultsv1.RolloutStart_Wave{wave}}, nil
}

func (eager) Begin(a *state.Apply, x *resultsv1.RolloutStart) error {
	kinds := map[string]agentv1.MoveKind{"trust": agentv1.MoveKind_MOVE_KIND_TRUST, "leaf": renew, "renew": renew,
		"shrink": agentv1.MoveKind_MOVE_KIND_SHRINK,
		"back":   agentv1.MoveKind_MOVE_KIND_GIVE_BACK}
	for _, s := range x.Waves[0].Stores {
		if _, err := storeupdate.RaiseStore(a,
			storeupdate.Request{Node: s.Node, Store: s.Store, Move: kinds[x.Kind], Authority: s.Authority, Reason: "eager waves",
				TakeOver: x.Kind == "leaf"}); err != nil {
			return err
		}
	}
	return nil
}
func (eager) Set(*state.Apply, string, string, string) error { return nil }
func (eager) Status(context.Context, state.Querier, string, time.Time) (rotation.Rollout, error) {
	return rotation.Rollout{Name: "eager", State: "done"}, nil
}

// newWorldWith takes a gate to leave out and other waves. With cql, applications connect to the nodes.
func newWorldWith(t testing.TB, size int, without string, waves rotation.Waves, cql ...bool) *world {
	t.Helper()
	return newWorldOf(t, size, without, waves, algorithm.P384, cql...)
}

// newWorldOf also takes the algorithm of the CA young.
func newWorldOf(t testing.TB, size int, without string, waves rotation.Waves, ofYoung algorithm.Key, cql ...bool) *world {
	t.Helper()
	return savedWorldOf(t, worldKind{size: size, without: without, waves: waves, ofYoung: ofYoung, cql: len(cql) > 0}).open(t)
}

// modulesOf returns the modules of a world that lacks the gate without.
func modulesOf(without string, waves rotation.Waves) []state.Module {
	gates := []storeupdate.Gates{rotation.GuardWithout(without)}
	if waves == (rotation.Rollouts{}) {
		gates = append(gates, rollout.Gate{})
	}
	return fleettables.Complete(keyring.Module(), authority.Module(), ledger.Module(authority.Issuers{}, storeupdate.Guard),
		registry.Module(gates...), joining.Module(), podJoins(), rollout.Module(), rotation.ModuleWithout(without, waves))
}

// wireWorld builds the services on a log.
func wireWorld(t testing.TB, log *statetest.Log, kek *keyring.KEK, without string, waves rotation.Waves) *world {
	w := &world{t: t, log: log, kek: kek, down: map[string]bool{}, store: "node"}
	log.OnSignal(t, rollout.StepSignal, rollout.New(log.Store, log, log.Clock).Watch)

	w.keyring = keyring.New(log.Store, log, kek, "csm1")
	w.authorities = authority.New(log.Store, log, w.keyring, log.Clock, rand.Reader, authority.Options{})
	w.issuance = issuance.New(w.authorities, log, log.Clock, rand.Reader, issuance.Options{})
	w.joining = joining.New(log.Store, log, log.Clock)
	w.fleet = registry.New(log.Store, log, log.Clock, func(ctx context.Context, name string) ([][]byte, error) {
		cs, err := w.authorities.Anchors(ctx, name)
		return certificate.Raw(cs), err
	})
	w.rotations = rotation.NewWithout(without, log.Store, log, log.Clock, waves)
	return w
}

// emptyWorld has two CAs and a cluster without nodes, on the log that open returns.
func emptyWorld(t testing.TB, open func(testing.TB, ...state.Module) *statetest.Log, without string, waves rotation.Waves,
	ofYoung algorithm.Key) *world {
	t.Helper()
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	if err != nil {
		t.Fatal(err)
	}
	w := wireWorld(t, open(t, modulesOf(without, waves)...), kek, without, waves)

	recovery, _, err := keyring.NewRecovery()
	w.must(err)
	w.must(w.keyring.Initialise(ctx, "test", recovery))
	_, err = w.authorities.Genesis(ctx, "0123456789abcdef", "test")
	w.must(err)
	for i, id := range []string{"old", "young"} {
		a, err := w.authorities.CreateRoot(ctx, "default", id,
			authority.CreateOptions{Algorithm: []algorithm.Key{algorithm.P384, ofYoung}[i], Actor: "test"})
		w.must(err)
		_, err = w.authorities.CreateIssuer(ctx, a.Name, "eu", "test")
		w.must(err)
	}

	_, err = w.fleet.CreateCluster(ctx, registry.ClusterSpec{Name: cluster, Authority: old, Region: "eu"}, ann)
	w.must(err)
	return w
}

// grow lets nodes join, install, start and be proved.
func (w *world) grow(size int) {
	w.t.Helper()
	for i := range size {
		w.nodes = append(w.nodes, w.join(fmt.Sprintf("n%d", i+1), i+1))
	}
	for _, m := range w.nodes {
		m.firstInstall()
	}
	w.gossip()
	for _, m := range w.nodes {
		c, err := m.claim(first)
		w.must(err)
		w.must(m.finish(c))
	}
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// join enrols a node. changes alter it before its first report.
func (w *world) join(node string, number int, changes ...func(*member)) *member {
	w.t.Helper()
	address := fmt.Sprintf("10.0.%d.%d", number>>8, byte(number))
	names := nodenames.Names{DNS: []string{node + ".example"}, IPs: []string{address}}
	token, _, err := w.joining.CreateToken(ctx, cluster, joining.TokenSpec{Node: node, Names: names}, ann)
	w.must(err)
	m := &member{w: w, id: bytes.Repeat([]byte{byte(number)}, 16), trusted: map[string]bool{},
		agent: &agentv1.AgentFacts{Mode: agentv1.Mode_MODE_MANAGE, GenerationCounter: 1, Machine: []byte(node)}}
	m.id[0] ^= byte(number >> 8)
	h := hex.EncodeToString(m.id)
	required := &agentv1.TLSSection{Enabled: true, Mode: "all", ClientAuth: "true"}
	m.instance = &agentv1.InstanceFacts{ClusterName: "ring", Datacenter: "dc1", Rack: w.rack(node, number),
		CassandraVersion: "5.0.8", Internode: required, Client: required, ListenAddress: address,
		HostId: h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]}
	m.store = &agentv1.StoreFacts{Store: w.store, State: agentv1.InstallState_INSTALL_STATE_ABSENT,
		Ports: []*agentv1.Port{{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: address, Port: 7000}}}
	if w.cql {
		m.store.Ports = append(m.store.Ports, &agentv1.Port{Kind: agentv1.PortKind_PORT_KIND_CQL, Address: address, Port: 9042})
	}
	for _, change := range changes {
		change(m)
	}
	j, err := w.joining.Join(ctx,
		joining.JoinSpec{Token: token, Key: sha256.Sum256([]byte(node)), Cluster: "prod", Peer: address, Agent: m.agent,
			Instance: m.instance})
	w.must(err)
	m.name, m.uid, m.incarnation = j.Node, j.UID, j.Incarnation
	w.must(m.report())
	return m
}

// rack returns a node's rack. Each node has its own unless the ring has a fixed number of racks.
func (w *world) rack(node string, number int) string {
	if w.racks == 0 {
		return node
	}
	return fmt.Sprint("r", number%w.racks)
}

// shopWith returns a keyspace with so many replicas in dc1.
func shopWith(replicas uint32) *agentv1.Keyspaces {
	return &agentv1.Keyspaces{Groups: []*agentv1.KeyspaceGroup{{Names: []string{"shop"}, Strategy: "NetworkTopologyStrategy",
		Factors: []*agentv1.ReplicationFactor{{Datacenter: "dc1", Replicas: replicas}}}}}
}

// gossip lets every running node report the ring as it is.
func (w *world) gossip() {
	w.t.Helper()
	v := &agentv1.RingView{Source: "nodetool"}
	for i, m := range w.nodes {
		if w.tokenless[m.name] {
			m.instance.HostId = ""
			continue
		}
		v.Members = append(v.Members,
			&agentv1.RingMember{HostId: m.id, Address: []byte{10, 0, byte((i + 1) >> 8), byte(i + 1)}, Up: !w.down[m.name],
				State: agentv1.RingState_RING_STATE_NORMAL, Datacenter: m.instance.Datacenter, Rack: m.instance.Rack})
	}
	for _, m := range w.nodes {
		if m.instance.Running = !w.down[m.name]; m.instance.Running {
			m.instance.Ring = v
		}
		if w.keyspaces != nil {
			m.instance.Health = &agentv1.HealthFacts{Keyspaces: w.keyspaces}
		}
		w.must(m.report())
	}
}

func (m *member) report() error {
	report := registry.Report{UID: m.uid, Incarnation: m.incarnation, Agent: m.agent, Instance: m.instance}
	if m.store != nil {
		report.Stores = []*agentv1.StoreFacts{m.store}
	}
	r, err := report.Encode()
	m.w.must(err)
	m.streams++
	return m.w.fleet.Connected(ctx, r, "c1", fmt.Sprint(m.streams))
}

func (m *member) target() *agentv1.Target {
	m.w.t.Helper()
	t, _, err := m.w.fleet.Target(ctx, m.name)
	m.w.must(err)
	return t
}

// behind reports whether the newest generation is not installed yet.
func (m *member) behind() bool { return m.progress().isBehind }

func (m *member) pending() bool { return m.progress().isBehind || m.progress().isUnproved }

// storeProgress is what the state said about a member's store at a revision.
type storeProgress struct {
	revision             uint64
	isBehind, isUnproved bool
}

// progress reads the node once for each revision, because most rounds change nothing.
func (m *member) progress() storeProgress {
	if revision := m.w.log.Store.Applied(); m.lastProgress.revision != revision {
		n, err := m.w.fleet.GetNode(ctx, m.name)
		m.w.must(err)
		s := n.Stores[0]
		m.lastProgress = storeProgress{revision: revision, isBehind: s.Installed < s.Generation, isUnproved: s.Unproved}
	}
	return m.lastProgress
}

func (m *member) claim(kind agentv1.MoveKind) (string, error) {
	m.w.serial++
	t := m.target().Stores[0]
	c, _, err := m.w.fleet.Claim(ctx, m.uid,
		&agentv1.ClaimMoveRequest{Node: m.name, Incarnation: m.incarnation, Store: m.w.store, Generation: t.Generation,
			Kind: kind, PlanHash: t.PlanHash,
			KeystoreSha256: m.store.KeystoreSha256, TruststoreSha256: m.store.TruststoreSha256, RequestId: fmt.Sprint("r", m.w.serial)})
	return c, err
}

// issue gets a certificate for a claim and returns the authority that signed it.
func (m *member) issue(claim string) string {
	m.w.t.Helper()
	o, err := m.w.fleet.OpenClaim(ctx, claim)
	m.w.must(err)
	m.w.must(m.tryIssue(claim))
	return o.Authority
}

func (m *member) tryIssue(claim string) error {
	m.w.t.Helper()
	o, err := m.w.fleet.OpenClaim(ctx, claim)
	m.w.must(err)
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	m.w.must(err)
	names, err := certificate.ParseNames(o.Names.DNS, o.Names.IPs, nil)
	m.w.must(err)
	csr, err := certificate.NewRequest(key, names)
	m.w.must(err)
	got, err := m.w.issuance.Issue(ctx,
		issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default", Authority: o.Authority, Region: "eu",
			Template: "node", CSR: csr, Names: names,
			Node: m.name, Incarnation: m.incarnation, Store: m.w.store, Claim: claim, PeersOf: peers.SignerOf(m.name, m.w.store)})
	if err != nil {
		return err
	}
	leaf := certificate.Fingerprint(got.Leaf())
	m.store.LeafSha256, m.store.KeystoreSha256, m.served = leaf[:], leaf[:], leaf[:]
	return nil
}

// trusts makes Cassandra load the target's anchors. With shrink, it drops all others.
func (m *member) trusts(shrink bool) {
	m.w.t.Helper()
	t := m.target()
	if shrink && !m.pinned {
		clear(m.trusted)
	}
	for _, name := range []string{old, young} {
		a, err := m.w.authorities.Get(ctx, name)
		m.w.must(err)
		for _, der := range a.Roots(m.w.log.Clock.Now()) {
			for _, x := range t.Anchors {
				if bytes.Equal(x, der) {
					m.trusted[name] = true
				}
			}
		}
	}
	m.files()
}

// files reports the truststore as it is.
func (m *member) files() {
	m.store.Anchors = nil
	for _, name := range []string{old, young} {
		if m.trusted[name] {
			a, err := m.w.authorities.Get(ctx, name)
			m.w.must(err)
			s := sha256.Sum256(a.Roots(m.w.log.Clock.Now())[0])
			m.store.Anchors = append(m.store.Anchors, s[:])
		}
	}
	if m.trusted[theirs] {
		m.store.Anchors = append(m.store.Anchors, theirAnchor[:])
	}
	m.loadPeerCAs()
	sum := sha256.Sum256([]byte(fmt.Sprint(m.trusted)))
	m.store.TruststoreSha256 = sum[:]
}

func (m *member) firstInstall() {
	m.w.t.Helper()
	c, err := m.claim(first)
	m.w.must(err)
	m.leaf = m.issue(c)
	m.trusts(false)
	m.store.State = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	m.w.must(m.done(c, unproven))
}

func (m *member) done(claim string, outcome agentv1.MoveOutcome) error {
	r := &agentv1.ReportMoveRequest{Claim: claim, Outcome: outcome, Store: m.store, AfterSha256: m.store.LeafSha256,
		Detail: outcome.String()}
	for _, p := range m.store.Ports { // its own look
		r.Proofs = append(r.Proofs, &agentv1.Proof{Port: p, Verdict: agentv1.Verdict_VERDICT_ACCEPTED, ServedSha256: m.served, Asked: true})
	}
	return m.w.fleet.Complete(ctx, m.uid, m.incarnation, r)
}

// finish lets the neighbours probe and reports the outcome. It returns an error if the move is not proved.
func (m *member) finish(claim string) error {
	m.w.t.Helper()
	m.prove(claim)
	m.store.State = agentv1.InstallState_INSTALL_STATE_PROVEN
	if m.leaf == theirs {
		m.store.State = agentv1.InstallState_INSTALL_STATE_FOREIGN
	}
	err := m.done(claim, proven)
	if err != nil {
		m.store.State = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
		m.w.must(m.done(claim, unproven))
	}
	return err
}

// move follows the target as an agent would. It returns the claim's refusal, or nil.
func (m *member) move() error {
	m.w.t.Helper()
	target := m.target().Stores[0]
	kind := target.Move
	if kind == agentv1.MoveKind_MOVE_KIND_UNSPECIFIED && target.TrustOnly {
		kind = agentv1.MoveKind_MOVE_KIND_TRUST
	}
	if !m.behind() { // written, and to be proved
		c, err := m.claim(agentv1.MoveKind_MOVE_KIND_TRUST)
		if err != nil {
			return err
		}
		return m.finish(c)
	}
	if kind == agentv1.MoveKind_MOVE_KIND_UNSPECIFIED {
		kind = renew
	}
	c, err := m.claim(kind)
	if err != nil {
		return err
	}
	switch kind {
	case agentv1.MoveKind_MOVE_KIND_TRUST:
		m.trusts(false)
	case agentv1.MoveKind_MOVE_KIND_SHRINK:
		m.trusts(true)
	case agentv1.MoveKind_MOVE_KIND_TAKE_OVER:
		m.keep()
		m.trusts(false)
		m.leaf = m.issue(c)
	case agentv1.MoveKind_MOVE_KIND_GIVE_BACK:
		m.putBack()
	default:
		if o, err := m.w.fleet.OpenClaim(ctx, c); err != nil || !m.trusted[o.Authority] { // trust comes first, as an agent has it
			m.w.must(err)
			m.w.must(m.done(c, agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED))
			return errors.New("trust-not-distributed")
		}
		m.trusts(false)
		m.leaf = m.issue(c)
	}
	return m.finish(c)
}

// run lets the leader and all running agents work until nothing changes or the rounds are used up.
func (w *world) run(rounds int) {
	w.t.Helper()
	for left := rounds; left > 0; left-- {
		before := w.log.Store.Applied()
		w.tick()
		for _, m := range w.nodes {
			if !w.down[m.name] && m.pending() {
				_ = m.move()
			}
			w.unbroken("after " + resource.Last(m.name))
		}

		if w.log.Store.Applied() == before && left > 2 { // only time can change something now, and the last round sees that
			w.log.Clock.Advance(time.Duration(left-2) * time.Second)
			left = 2
		}
	}
}

// tick is one look of the leader.
func (w *world) tick() {
	w.t.Helper()
	w.log.Clock.Advance(time.Second)
	w.must(rollout.New(w.log.Store, w.log, w.log.Clock).Watch(ctx))
	w.must(w.rotations.Watch(ctx))
}

// broken returns a pair of live members that do not trust each other in both directions.
func (w *world) broken() string {
	for _, a := range w.nodes {
		for _, b := range w.nodes {
			if !w.down[a.name] && !w.down[b.name] && a.leaf != "" && b.leaf != "" && !b.trusted[a.leaf] {
				return fmt.Sprintf("%s does not trust %s, which serves a leaf of %s", resource.Last(b.name),
					resource.Last(a.name), resource.Last(a.leaf))
			}
		}
	}
	return ""
}

func (w *world) unbroken(when string) {
	w.t.Helper()
	if b := w.broken(); b != "" {
		w.t.Fatalf("%s: %s", when, b)
	}
}

func (w *world) wanted(to string) rotation.Wanted {
	return rotation.Wanted{Cluster: cluster, Authority: to, Emergency: w.emergency, Keep: w.keep}
}

func (w *world) start(to string) rotation.Rotation {
	w.t.Helper()
	want := w.wanted(to)
	p, err := w.rotations.Plan(ctx, want)
	w.must(err)
	r, err := w.rotations.Start(ctx, want, p.Hash, 0, "a test", ann)
	w.must(err)
	return r
}

func (w *world) get(name string) rotation.Rotation {
	w.t.Helper()
	r, err := w.rotations.Get(ctx, name)
	w.must(err)
	return r
}

func (w *world) retire(name string, except ...string) error {
	w.t.Helper()
	p, err := w.rotations.PlanRetire(ctx, name)
	w.must(err)
	_, err = w.rotations.Retire(ctx, name, p.Hash, append(except, "links"), "a test", ann) // these agents do not report links
	return err
}

func wantReason(t testing.TB, err error, reason string) {
	t.Helper()
	if !fault.HasReason(err, reason) {
		t.Errorf("got %v, want a fault with reason %s", err, reason)
	}
}

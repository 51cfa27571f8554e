package systemca_test

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	fleetphases "github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// being is the actual condition of a controller or an agent, which may differ from what the state records.
type being struct {
	id     identity.ID
	name   string // full name
	up     bool
	leaf   *x509.Certificate   // the leaf that it presents
	roots  []*x509.Certificate // the roots that it trusts
	coming *x509.Certificate   // signed, but not yet delivered
	behind bool                // restored from an old disk and not caught up; agents use another controller
	named  bool                // excepted by an operator
	past   []*x509.Certificate // the leaves that it has presented, newest last
	image  func()              // restores the disk that it had when the rotation began

	csr     []byte
	request int
	report  *clusterv1.AgentReported // of an agent
	stream  int
}

func (b *being) controller() bool { return b.id.Kind == identity.Controller }

// live: it runs and has an identity.
func (b *being) live() bool { return b.up && b.leaf != nil }

func signed(leaf, root *x509.Certificate) bool {
	return bytes.Equal(leaf.AuthorityKeyId, root.SubjectKeyId)
}

// takes reports whether b accepts other's leaf. A controller with two roots also sends the cross-certificates.
func (b *being) takes(other *being) bool {
	return slices.ContainsFunc(b.roots, func(r *x509.Certificate) bool {
		return signed(other.leaf, r) || other.controller() && len(other.roots) == 2 && slices.ContainsFunc(other.roots, r.Equal)
	})
}

func proposal(c proto.Message) state.Proposal {
	return state.Proposal{Actor: "test", Reason: "test", Command: c}
}

func talks(a, b *being) bool { return a.takes(b) && b.takes(a) }

// beings is a world with simulated controllers and agents.
type beings struct {
	*world
	all      []*being
	rotation string
}

const cluster = "tenants/default/clusters/prod"

// newBeings returns three controllers and two agents, all healthy.
func newBeings(t *testing.T) *beings {
	t.Helper()
	return newWorld(t).populate()
}

func (w *world) populate() *beings {
	w.t.Helper()
	k := &beings{world: w}
	for _, name := range controllers {
		if name != controllers[0] {
			k.must(k.propose(&clusterv1.ReportUnsealed{Name: name, Id: name}))
		}
		b := k.being(identity.ControllerID(td, name), resource.Controller(name))
		b.leaf, b.roots, b.up = k.leaf[name], k.bundle(), true
	}
	_, err := k.fleet.CreateCluster(ctx, registry.ClusterSpec{Name: cluster, Authority: "tenants/default/authorities/internal"}, "test")
	k.must(err)
	for _, name := range []string{"n1", "n2"} {
		k.launch(k.join(name))
	}
	return k
}

func (k *beings) being(id identity.ID, name string) *being {
	k.t.Helper()
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	k.must(err)
	b := &being{id: id, name: name}
	b.csr, err = certificate.NewRequest(key, certificate.Names{})
	k.must(err)
	k.all = append(k.all, b)
	return b
}

// bundle are the roots that the state trusts.
func (k *beings) bundle() []*x509.Certificate {
	k.t.Helper()
	out, err := k.authorities.SystemBundle(ctx)
	k.must(err)
	return out
}

// join admits an agent. Its first leaf is signed but not yet delivered.
func (k *beings) join(node string) *being {
	k.t.Helper()
	spec := joining.TokenSpec{Node: node, Names: nodenames.Names{DNS: []string{node + ".example"}, IPs: []string{"10.0.0.1"}}}
	if slices.ContainsFunc(k.all, func(b *being) bool { return b.name == cluster+"/nodes/"+node }) {
		spec.Rejoin, spec.Names = true, nodenames.Names{}
	}
	token, _, err := k.joining.CreateToken(ctx, cluster, spec, "test")
	k.must(err)
	agent, instance := &agentv1.AgentFacts{Mode: agentv1.Mode_MODE_MANAGE, GenerationCounter: 1,
		Machine: []byte(node)}, &agentv1.InstanceFacts{ClusterName: "ring"}
	j, err := k.joining.Join(ctx,
		joining.JoinSpec{Token: token, Key: sha256.Sum256([]byte(token)), Cluster: "prod", Peer: "10.0.0.1", Agent: agent,
			Instance: instance})
	k.must(err)
	k.all = slices.DeleteFunc(k.all, func(b *being) bool { return b.name == j.Node }) // its old incarnation is revoked
	b := k.being(identity.AgentID(td, j.UID, j.Incarnation), j.Node)
	b.report, err = registry.Report{UID: j.UID, Incarnation: j.Incarnation, Agent: agent, Instance: instance}.Encode()
	k.must(err)
	k.must(k.sign(b))
	return b
}

// launch delivers b's first leaf and starts it.
func (k *beings) launch(b *being) {
	k.t.Helper()
	b.leaf, b.coming, b.roots, b.up = b.coming, nil, k.bundle(), true
	k.connect(b)
}

func (k *beings) connect(b *being) {
	k.t.Helper()
	if b.controller() {
		return
	}
	b.stream++
	k.must(k.fleet.Connected(ctx, b.report, "csm1", strconv.Itoa(b.stream)))
}

func (k *beings) stop(b *being) {
	k.t.Helper()
	b.up, b.coming = false, nil
	if !b.controller() {
		k.must(k.fleet.Disconnected(ctx, b.report.Uid, b.report.Incarnation, strconv.Itoa(b.stream)))
	}
}

func (k *beings) wake(b *being) {
	b.up = true
	k.connect(b)
}

// sign has the current root sign a leaf for b, without delivering it.
func (k *beings) sign(b *being) error {
	b.request++
	chain, _, err := k.door.IssueIdentity(ctx, b.id, b.csr, "test", fmt.Sprintf("b-%d", b.request))
	if err != nil {
		return err
	}
	b.coming, err = certificate.Parse(chain[0])
	return err
}

func (b *being) take() {
	if b.coming != nil {
		b.leaf, b.coming = b.coming, nil
		b.past = append(b.past, b.leaf)
	}
}

// due reports whether b is asked to renew.
func (k *beings) due(b *being) bool {
	k.t.Helper()
	w, err := k.DesiredRoots(ctx)
	k.must(err)
	who := b.name
	if !b.controller() {
		who = systemca.Agents
	}
	return b.live() && k.reachable(b) && w.Moves(who) && w.Due(b.id.String(), b.leaf)
}

// reachable reports whether b can reach a controller. A controller always can; an agent needs one that accepts it.
func (k *beings) reachable(b *being) bool {
	return b.controller() || k.witness(b) != nil
}

// witness returns another controller that can talk to b, or nil.
func (k *beings) witness(b *being) *being {
	for _, c := range k.all {
		if c != b && c.controller() && c.live() && b.leaf != nil && talks(b, c) {
			return c
		}
	}
	return nil
}

// follow loads the state's roots into b's verifier. An agent gets them from a controller, and refuses roots that do not
// verify its own leaf.
func (k *beings) follow(b *being) {
	k.t.Helper()
	roots := k.bundle()
	if b.controller() || k.witness(b) != nil && slices.ContainsFunc(roots, func(r *x509.Certificate) bool { return signed(b.leaf, r) }) {
		b.roots, b.behind = roots, false
	}
}

// seen reports a witness's sighting of b.
func (k *beings) seen(b *being) {
	k.t.Helper()
	c := k.witness(b)
	if b.controller() && !slices.ContainsFunc(k.all, func(x *being) bool { return x != b && x.controller() }) {
		c = b // the only controller
	}
	if c == nil || !b.live() {
		return
	}
	k.must(k.ReportSightings(ctx, c.id.Path, b.controller(),
		[]systemca.Sighting{{Identity: b.id.String(), Leaf: sha256.Sum256(b.leaf.Raw), Trusts: sums(b.roots)}}))
}

func sums(roots []*x509.Certificate) (out [][]byte) {
	for _, r := range roots {
		sum := certificate.Fingerprint(r.Raw)
		out = append(out, sum[:])
	}
	return out
}

// runAll lets each controller and agent do its work, and reports the identities seen.
func (k *beings) runAll() {
	k.t.Helper()
	k.log.Clock.Advance(6 * time.Second)
	for _, b := range k.all {
		if b.live() {
			b.take()
			k.follow(b)
			if k.due(b) {
				k.must(k.sign(b))
				b.take()
			}
		}
	}
	for _, b := range k.all {
		k.seen(b)
	}
}

func (k *beings) now() systemca.Rotation {
	k.t.Helper()
	r, err := k.Get(ctx, k.rotation)
	k.must(err)
	return r
}

func (k *beings) begin() {
	k.t.Helper()
	k.rotation = k.start().Name
	for _, b := range k.all {
		if leaf, roots := b.leaf, b.roots; leaf != nil {
			b.image = func() { b.leaf, b.roots, b.coming, b.behind = leaf, roots, nil, b.controller() }
		}
	}
}

// ready advances until nothing blocks phase p, and stops before the phase ends.
func (k *beings) ready(p fleetphases.Phase) {
	k.t.Helper()
	for range 60 {
		r := k.now()
		if k.runAll(); r.Phase == p && (r.Turn == systemca.Agents || p != fleetphases.Reissue && p != fleetphases.Undoing) {
			return
		}
		switch {
		case r.Phase == fleetphases.Reissued && (p == fleetphases.Undoing || p == fleetphases.Withdrawing):
			_, err := k.Control(ctx, k.rotation, "rollback", "test", "test")
			k.must(err)
		case r.Phase == fleetphases.Reissued:
			k.admin()
			k.must(k.retire(r))
		default:
			k.must(k.Watch(ctx))
		}
	}
	k.t.Fatalf("%s was not reached: %+v", p, k.now())
}

// broken describes two live parties that reject each other, or a party whose root is no longer trusted. It ignores
// excepted parties.
func (k *beings) broken() string {
	k.t.Helper()
	trusted := k.bundle()
	for i, a := range k.all {
		if !a.live() || a.named {
			continue
		}
		if !slices.ContainsFunc(trusted, func(r *x509.Certificate) bool { return signed(a.leaf, r) }) {
			return a.name + " has an identity of a root that is gone"
		}
		for _, b := range k.all[:i] {
			if b.live() && !b.named && (a.controller() && (b.controller() || !a.behind) || b.controller() && !b.behind) && !talks(a, b) {
				return a.name + " and " + b.name + " do not take each other"
			}
		}
	}
	return ""
}

// rootOf is the certificate of a root by its full name.
func (k *beings) rootOf(issuer string) *x509.Certificate {
	k.t.Helper()
	a, err := k.authorities.Get(ctx, authority.SystemName)
	k.must(err)
	for _, i := range a.Issuers {
		if i.Name == issuer {
			return i.Certificate
		}
	}
	k.t.Fatalf("no root %s", issuer)
	return nil
}

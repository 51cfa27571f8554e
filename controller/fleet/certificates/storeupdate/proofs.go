package storeupdate

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Present reports whether a node's agent has an open stream, as far as the caller knows. controller is the holder of
// the stream according to the state, or empty.
type Present func(node, controller string) bool

// MaxPresent limits the candidate probers in a command.
const MaxPresent = 16

// Neighbours holds the FROM and WHERE clauses that select the other nodes of a cluster that can act as probers. A
// neighbour's agent is active and in mode manage. It has a certificate to probe with: ours or, in an onboarded cluster,
// the one in use. It need not be connected, because an offline neighbour is no reason to accept a node's own proof.
const Neighbours = `FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
	WHERE n.cluster = ? AND n.name <> ? AND g.state = ? AND g.mode = ? AND EXISTS (SELECT 1 FROM stores s WHERE s.node = n.name AND (s.installed > 0 AND s.wanted_sha256 IS NOT NULL
		OR s.leaf_sha256 IS NOT NULL AND EXISTS (SELECT 1 FROM cluster_lives l WHERE l.cluster = n.cluster AND l.onboarded_ms > 0)))`

// NeighbourArgs returns the arguments of the query Neighbours.
func NeighbourArgs(node, cluster string) []any {
	return []any{cluster, node, fleetdb.Active, int(agentv1.Mode_MODE_MANAGE)}
}

func neighbourExists(a *state.Apply, n fleetdb.Node) (bool, error) {
	var exists bool
	err := a.QueryRow(`SELECT EXISTS (SELECT 1 `+Neighbours+`)`, NeighbourArgs(n.Name, n.Cluster)...).Scan(&exists)
	return exists, err
}

// ApplyAskProofs chooses a neighbour to probe each port of a moved store.
func (g AllGates) ApplyAskProofs(a *state.Apply, c *clusterv1.AskProofs) (*clusterv1.AskProofsReply, error) {
	n, err := fleetdb.ActiveAgent(a, c.Uid, c.Incarnation)
	if err != nil {
		return nil, err
	}
	m, err := fleetdb.ReadMove(a, c.Claim)
	if err != nil {
		return nil, err
	}
	switch {
	case m.Node != n.Name || m.Incarnation != n.Incarnation || m.Store != c.Store:
		return nil, fault.New(fault.Refused, "not-your-claim", "this claim is not that of store %.63q of %s", c.Store,
			resource.Short(n.Name))
	case m.State != fleetdb.MoveOpen || m.Expires <= a.Now.UnixMilli():
		return nil, fault.New(fault.Stale, "claim-closed", "this claim has ended").Do("claim again")
	case len(c.Tasks) != len(c.Ports):
		return nil, fault.New(fault.Invalid, "bad-tasks", "%d tasks for %d ports", len(c.Tasks), len(c.Ports))
	}
	exists, err := neighbourExists(a, n)
	if err != nil {
		return nil, err
	}
	prober, err := chooseProber(a, n, c.Claim, c.Present)
	if err == nil && prober == "" && !exists {
		prober, err = soleMember(a, n)
	}
	if err != nil || prober == "" {
		return &clusterv1.AskProofsReply{NeighbourExists: exists}, err
	}
	authorities, err := g.trustToProve(a, n.Name, m.Store)
	if err != nil {
		return nil, err
	}
	tasks, err := createTasks(a, proofRequest{node: n, move: m, prober: prober, leaf: c.LeafSha256, ports: c.Ports,
		ids: c.Tasks, authorities: authorities, ttl: c.TtlMs})
	return &clusterv1.AskProofsReply{Prober: prober, Tasks: tasks, NeighbourExists: exists}, err
}

// proofRequest is a request to one prober.
type proofRequest struct {
	node        fleetdb.Node
	move        fleetdb.Move
	prober      string
	leaf        []byte
	ports       []*agentv1.Port
	ids         []string // one task ID for each port
	authorities []string // full names of the authorities whose trust must be proved
	ttl         int64    // milliseconds
}

// maxAuthorities limits the authorities proved on a port at once, not counting the neighbour's own.
const maxAuthorities = 4

// createTasks creates a task for each port, and one more for each authority that the port must trust. The ID of such a task is
// the port's task ID with a numeric suffix.
func createTasks(a *state.Apply, q proofRequest) (tasks []string, err error) {
	if len(q.authorities) > maxAuthorities {
		return nil, fault.New(fault.Refused, "too-many-authorities",
			"%d authorities are to be trusted by store %s of %s, at most %d are proved at once", len(q.authorities),
			q.move.Store, resource.Short(q.node.Name), maxAuthorities).
			Do("finish a rotation first")
	}
	asks, err := clientAuthOf(a, q.node.Name)
	if err != nil {
		return nil, err
	}
	now := a.Now.UnixMilli()
	for i, p := range q.ports {
		prober, err := proberOf(a, q, p)
		if err != nil {
			return nil, err
		}
		if prober != q.prober {
			fleetdb.SignalProofs(a, prober)
		}

		offered := []string{""}
		if asks(p.GetKind()) {
			offered = append(offered, q.authorities...)
		}
		for k, authority := range offered {
			id := q.ids[i]
			if k > 0 {
				id = fmt.Sprintf("%s-%d", id, k)
			}
			if _, err := a.Exec(`INSERT INTO proof_tasks (task, claim, node, store, prober, kind, address, port, authority, leaf_sha256, asked, asked_ms, deadline_ms, recorded, verdict, took_ms, detail, time_ms)
				VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?,0,0,0,'',0)`, id, q.move.Claim, q.node.Name, q.move.Store, prober,
				int(p.GetKind()), p.GetAddress(), p.GetPort(), authority, q.leaf, a.Index, now, now+q.ttl); err != nil {
				return nil, err
			}
			tasks = append(tasks, id)
		}
	}
	if _, err := a.Exec(`UPDATE agents SET asked = ? WHERE uid = (SELECT uid FROM nodes WHERE name = ?) AND state = ?`,
		a.Index, q.prober, fleetdb.Active); err != nil {
		return nil, err
	}
	fleetdb.SignalProofs(a, q.prober)
	return tasks, nil
}

// proberOf returns the request's prober, or the node itself for a CQL port that its neighbours cannot check. chooseProber repeats a
// neighbour only after all others.
func proberOf(a *state.Apply, q proofRequest, p *agentv1.Port) (string, error) {
	failed, err := failedNeighbours(a, q.move, p)
	if len(failed) >= enoughNeighbours || slices.Contains(failed, q.prober) {
		return q.node.Name, err
	}
	return q.prober, err
}

// clientAuthOf returns a function that reports whether a kind of port asks for client certificates, according to the node's
// cassandra.yaml. An unknown setting counts as asking, so trust must be proved.
func clientAuthOf(a *state.Apply, node string) (func(agentv1.PortKind) bool, error) {
	var b []byte
	if err := a.QueryRow(`SELECT instance FROM nodes WHERE name = ?`, node).Scan(&b); err != nil {
		return nil, err
	}
	var i agentv1.InstanceFacts
	if err := proto.Unmarshal(b, &i); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", node)
	}
	return func(k agentv1.PortKind) bool { return asksForCertificate(&i, k) }, nil
}

func asksForCertificate(i *agentv1.InstanceFacts, k agentv1.PortKind) bool {
	s := i.GetInternode()
	if k == agentv1.PortKind_PORT_KIND_CQL {
		s = i.GetClient()
	}
	return s == nil || s.ClientAuth != "false"
}

// chooseProber picks the connected neighbour with the fewest tasks under this claim, and among those the least recently
// asked. A prober that did not answer is therefore tried last.
func chooseProber(a *state.Apply, n fleetdb.Node, claim string, present []string) (string, error) {
	type neighbour struct {
		name string
		here int // tasks under this claim
	}
	names, err := json.Marshal(present)
	if err != nil {
		return "", err
	}
	list, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (x neighbour, err error) { return x, r.Scan(&x.name) },
		`SELECT g.node `+Neighbours+` AND n.name IN (SELECT value FROM json_each(?)) ORDER BY g.asked, g.node`,
		append(NeighbourArgs(n.Name, n.Cluster), string(names))...)
	if err != nil {
		return "", err
	}
	tasks, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (x neighbour, err error) {
		return x, r.Scan(&x.name, &x.here)
	},
		`SELECT prober, count(*) FROM proof_tasks WHERE claim = ? GROUP BY prober`, claim)
	if err != nil {
		return "", err
	}
	asked := make(map[string]int, len(tasks))
	for _, t := range tasks {
		asked[t.name] = t.here
	}
	best := neighbour{}
	for _, x := range list {
		if x.here = asked[x.name]; best.name == "" || x.here < best.here {
			best = x
		}
	}
	return best.name, nil
}

// soleMember returns the node's name if it reports that it is the only member of its ring, and "" otherwise. Such a node may
// prove itself: there is no other prober, and no peer that could be cut off.
func soleMember(a *state.Apply, n fleetdb.Node) (string, error) {
	ring, err := ring.Of(a.Context(), a.Querier(), n.Cluster)
	if err != nil || len(ring.Doubts) > 0 || len(ring.Members) != 1 || ring.Members[0].Node != n.Name {
		return "", err
	}
	return n.Name, nil
}

// ApplyRecordProof records the verdict of a probe.
func ApplyRecordProof(a *state.Apply, c *clusterv1.RecordProof) (*clusterv1.Empty, error) {
	n, err := fleetdb.ActiveAgent(a, c.Uid, c.Incarnation)
	if err != nil {
		return nil, err
	}
	t, ok, err := readTask(a, c.Task)
	p := c.GetProof()
	switch {
	case err != nil:
		return nil, err
	case !ok || t.prober != n.Name:
		return nil, fault.New(fault.Refused, "not-your-task", "%s was not asked for this proof", resource.Short(n.Name))
	case t.recorded != 0:
		return &clusterv1.Empty{}, nil
	case p.GetVerdict() == agentv1.Verdict_VERDICT_UNSPECIFIED:
		return nil, fault.New(fault.Invalid, "no-verdict", "a proof needs a verdict")
	case p.GetVerdict() == agentv1.Verdict_VERDICT_ACCEPTED && !bytes.Equal(p.GetServedSha256(), t.leaf):
		return nil, fault.New(fault.Invalid, "proof-contradicts", "accepted, yet another leaf was served than the expected one")
	case p.GetVerdict() == agentv1.Verdict_VERDICT_ACCEPTED && p.GetAuthority() != t.authority:
		return nil, fault.New(fault.Invalid, "proof-contradicts",
			"accepted, yet the certificate that was offered is of another authority than the one asked for")
	case p.GetVerdict() == agentv1.Verdict_VERDICT_ACCEPTED && t.authority != "" && !p.GetAsked():
		return nil, fault.New(fault.Invalid, "proof-contradicts",
			"accepted, yet the port asked for no certificate: then nothing is said of trust")
	}
	if _, err := a.Exec(`UPDATE proof_tasks SET recorded = ?, verdict = ?, served_sha256 = ?, took_ms = ?, detail = ?, time_ms = ?, asks = ?, issuer_sha256 = ?, anchor_sha256 = ? WHERE task = ?`,
		a.Index, int(p.Verdict), p.ServedSha256, p.Took.AsDuration().Milliseconds(), p.Detail, a.Now.UnixMilli(),
		state.Flag(p.Asked), p.IssuerSha256, p.AnchorSha256, c.Task); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, t.node)
	fleetdb.SignalProofs(a, t.node)
	return &clusterv1.Empty{}, nil
}

// taskRow is a proof task.
type taskRow struct {
	claim, node, store, prober, authority string
	leaf                                  []byte
	recorded                              uint64
	deadline                              int64
	port                                  *agentv1.Port
}

func readTask(a *state.Apply, task string) (t taskRow, ok bool, err error) {
	t.port = &agentv1.Port{}
	ok, err = state.Found(a.QueryRow(`SELECT claim, node, store, prober, authority, leaf_sha256, recorded, deadline_ms, kind, address, port FROM proof_tasks WHERE task = ?`, task).
		Scan(&t.claim, &t.node, &t.store, &t.prober, &t.authority, &t.leaf, &t.recorded, &t.deadline, &t.port.Kind,
			&t.port.Address, &t.port.Port))
	return t, ok, err
}

// recordOwnProof stores a node's proof of itself next to its neighbours' proofs.
func recordOwnProof(a *state.Apply, n fleetdb.Node, m fleetdb.Move, i int, p *agentv1.Proof, leaf []byte) error {
	_, err := a.Exec(`INSERT INTO proof_tasks (task, claim, node, store, prober, kind, address, port, leaf_sha256, asked, asked_ms, deadline_ms, recorded, verdict, served_sha256, took_ms, detail, time_ms, asks, issuer_sha256, anchor_sha256)
		VALUES (?,?,?,?,?,?,?,?,?,?,?,0,?,?,?,?,?,?,?,?,?) ON CONFLICT DO NOTHING`, fmt.Sprintf("%s-own-%d", m.Claim, i),
		m.Claim, n.Name, m.Store, n.Name,
		int(p.GetPort().GetKind()), p.GetPort().GetAddress(), p.GetPort().GetPort(), leaf, a.Index, a.Now.UnixMilli(),
		a.Index, int(p.Verdict), p.ServedSha256,
		p.Took.AsDuration().Milliseconds(), p.Detail, a.Now.UnixMilli(), state.Flag(p.Asked), p.IssuerSha256, p.AnchorSha256)
	return err
}

// checkProofs refuses the outcome "proven" if a proof is missing. Each TLS port of the store needs a neighbour's proof of
// this leaf under this claim. A port that asks for client certificates also needs a proof for each authority that it
// must trust by now. A node without a neighbour proves its own leaf. If it is the whole ring, it also proves its own
// trust. The same holds for a CQL port that its neighbours cannot check.
func (g AllGates) checkProofs(a *state.Apply, n fleetdb.Node, c *clusterv1.CompleteMove, m fleetdb.Move, s fleetdb.Store,
	facts *agentv1.StoreFacts) error {
	ports, err := portsOf(a, s.Name, facts)
	if err != nil {
		return err
	}
	if len(ports) == 0 {
		return fault.New(fault.Refused, "nothing-to-prove", "store %s has no TLS port, so nothing can be proved of it", m.Store).
			Do("report it as unproven")
	}
	exists, err := neighbourExists(a, n)
	if err != nil {
		return err
	}
	self := ""
	if !exists {
		if self, err = soleMember(a, n); err != nil {
			return err
		}
	}
	authorities, err := g.trustToProve(a, n.Name, m.Store)
	if err != nil {
		return err
	}
	asks, err := clientAuthOf(a, n.Name)
	if err != nil {
		return err
	}
	for _, p := range ports {
		failed, err := failedNeighbours(a, m, p)
		if err != nil {
			return err
		}
		self := self
		if len(failed) > 0 {
			self = n.Name
		}

		switch {
		case exists:
			err = checkServedLeaf(a, n, m, p, c.AfterSha256, self)
		case !hasOwnProof(c.Proofs, p, c.AfterSha256):
			err = errNotProved(n, p, "no accepted proof of this leaf by the node itself")
		}
		if err != nil {
			return err
		}
		if !asks(p.Kind) || !exists && self == "" { // the ring has other members but no prober, so gates that need trust stay closed
			continue
		}
		for _, authority := range authorities {
			if good, err := hasAcceptedProof(a, m, p, c.AfterSha256, authority, self); err != nil {
				return err
			} else if !good {
				return errNotProved(n, p, "no accepted proof by a neighbour's certificate of "+authority)
			}
		}
	}
	return nil
}

// checkServedLeaf checks that a neighbour was served the leaf, with a chain that leads to the leaf's issuer. self is as
// for hasAcceptedProof.
func checkServedLeaf(a *state.Apply, n fleetdb.Node, m fleetdb.Move, p *agentv1.Port, leaf []byte, self string) error {
	if good, err := hasAcceptedProof(a, m, p, leaf, "", self); err != nil || !good {
		if err == nil {
			err = errNotProved(n, p, "no accepted proof of this leaf by a neighbour")
		}
		return err
	}
	if len(m.IssuerSum) == 0 || !bytes.Equal(leaf, m.Issued) {
		return nil
	}
	var other int
	if err := a.QueryRow(`SELECT count(*) FROM proof_tasks WHERE claim = ? AND kind = ? AND address = ? AND port = ? AND leaf_sha256 = ? AND verdict = ?
		AND issuer_sha256 IS NOT NULL AND length(issuer_sha256) > 0 AND issuer_sha256 <> ?`, m.Claim, int(p.Kind),
		p.Address, p.Port, leaf, int(agentv1.Verdict_VERDICT_ACCEPTED), m.IssuerSum).Scan(&other); err != nil || other == 0 {
		return err
	}
	return errNotProved(n, p, "its leaf with the chain of another issuer")
}

func errNotProved(n fleetdb.Node, p *agentv1.Port, what string) error {
	return fault.New(fault.Refused, "not-proved", "%s port %s:%d of %s has %s", fleetdb.PortName(p.Kind), p.Address, p.Port,
		resource.Short(n.Name), what).
		Do("ask for proofs and wait for them, or report the move as unproven")
}

// portsOf returns the store's recorded ports plus those in facts, so that omitting a port cannot skip its proof.
func portsOf(a *state.Apply, store string, facts *agentv1.StoreFacts) ([]*agentv1.Port, error) {
	var b []byte
	if err := a.QueryRow(`SELECT facts FROM stores WHERE name = ?`, store).Scan(&b); err != nil {
		return nil, err
	}
	var held agentv1.StoreFacts
	if err := proto.Unmarshal(b, &held); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", store)
	}
	ports := held.Ports
	for _, p := range facts.GetPorts() {
		if !hasPort(ports, p) {
			ports = append(ports, p)
		}
	}
	return ports, nil
}

func hasPort(all []*agentv1.Port, p *agentv1.Port) bool {
	for _, x := range all {
		if samePort(x, p) {
			return true
		}
	}
	return false
}

func samePort(x, y *agentv1.Port) bool {
	return x.GetKind() == y.GetKind() && x.GetAddress() == y.GetAddress() && x.GetPort() == y.GetPort()
}

// hasAcceptedProof reports whether the claim has an accepted proof of the leaf on port p, made with a certificate of authority. An
// empty authority means the prober's own certificate. The node's proof of itself counts only if self is its name.
func hasAcceptedProof(a *state.Apply, m fleetdb.Move, p *agentv1.Port, leaf []byte, authority, self string) (bool, error) {
	var n int
	err := a.QueryRow(`SELECT count(*) FROM proof_tasks WHERE claim = ? AND (prober <> ? OR prober = ?) AND kind = ? AND address = ? AND port = ? AND leaf_sha256 = ? AND verdict = ? AND authority = ?`,
		m.Claim, m.Node, self, int(p.Kind), p.Address, p.Port, leaf, int(agentv1.Verdict_VERDICT_ACCEPTED), authority).Scan(&n)
	return n > 0, err
}

func hasOwnProof(proofs []*agentv1.Proof, p *agentv1.Port, leaf []byte) bool {
	for _, x := range proofs {
		if samePort(x.GetPort(), p) && x.Verdict == agentv1.Verdict_VERDICT_ACCEPTED && bytes.Equal(x.ServedSha256, leaf) {
			return true
		}
	}
	return false
}

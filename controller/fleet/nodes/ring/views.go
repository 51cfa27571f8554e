// Package ring stores what the members of a Cassandra ring report about each other: membership, health, clients, and
// the internode connections that still use old certificates.
//
// The package makes no decisions about nodes. Gates read it, inside or outside Apply. It keeps this invariant: a report
// counts as evidence only if its agent is active and connected, and its Cassandra is running and sees itself in the
// ring.
package ring

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/netip"
	"slices"

	lru "github.com/hashicorp/golang-lru/v2"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ViewsSchema stores each distinct view once, however many nodes share it. "seen_ms" is when a node first reported it.
const ViewsSchema = `
CREATE TABLE ring_views (
	cluster TEXT NOT NULL,
	sha256 BLOB NOT NULL,
	view BLOB NOT NULL,
	PRIMARY KEY (cluster, sha256)
) STRICT, WITHOUT ROWID;
CREATE TABLE ring_seen (
	node TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	incarnation INTEGER NOT NULL,
	sha256 BLOB NOT NULL,
	host_id TEXT NOT NULL,
	seen_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX ring_seen_cluster ON ring_seen (cluster, sha256);
`

// Peer is a node of the ring as a peer's Cassandra sees it.
type Peer struct {
	HostID  string
	Address netip.Addr
	Up      bool
	state   agentv1.RingState
	port    uint16
	place   topology.Place
}

func (p Peer) isWell() bool { return p.Up && p.state == agentv1.RingState_RING_STATE_NORMAL }

// View is the ring as one node's Cassandra sees it.
type View struct {
	Node, hostID string
	// Counts is true if the view is evidence: the agent is active and connected, its Cassandra is running, and the view
	// is complete and contains the node itself.
	Counts  bool
	Members []Peer
	// failed is the node's error message if it could not list the ring.
	failed string
	// shared is the same for all nodes with the same view. It is nil if only Members was set.
	shared *sharedView
}

// sharedView is a member list that several nodes share, indexed by host ID.
type sharedView struct {
	members []Peer
	byID    map[string]Peer
	// roster is the hash of the members' host IDs and addresses. unwell has the host IDs of those that are not up and normal.
	roster [sha256.Size]byte
	unwell []string
	layout layout
}

// layout is the hash of a view's members and their places. It ignores which members are up.
type layout [sha256.Size]byte

func newSharedView(members []Peer) *sharedView {
	s, roster := &sharedView{members: members, byID: make(map[string]Peer, len(members))}, []byte(nil)
	places := sha256.New()
	for _, m := range members {
		_, _ = fmt.Fprintf(places, "%s %q %t", m.HostID, m.place, m.state == agentv1.RingState_RING_STATE_JOINING) // a hash never fails
		s.byID[m.HostID] = m
		roster = append(m.Address.AppendTo(append(roster, m.HostID...)), 0)
		if !m.isWell() {
			s.unwell = append(s.unwell, m.HostID)
		}
	}

	s.roster, s.layout = sha256.Sum256(roster), layout(places.Sum(nil))
	return s
}

// viewGroups lists the distinct views that count, each with the nodes that share it. A ring at rest has one or two. While a rack
// restarts, each of its nodes may have its own.
type viewGroups []*viewGroup

// agreement returns a function that reports whether all views list a member as up and normal. If the views differ in their
// members, isUniform is false, and so is each answer.
func (all viewGroups) agreement() (isWell func(hostID string) bool, isUniform bool) {
	unwell := map[string]bool{}
	for _, s := range all {
		if s.roster != all[0].roster {
			return func(string) bool { return false }, false
		}
		for _, id := range s.unwell {
			unwell[id] = true
		}
	}

	return func(id string) bool {
		if len(all) == 0 {
			return false
		}
		if id == "" { // a node that has never started
			return false
		}

		_, isListed := all[0].byID[id]
		return isListed && !unwell[id]
	}, true
}

// rosters returns views that together list every member, in their order.
func (all viewGroups) rosters() viewGroups {
	if _, isUniform := all.agreement(); isUniform {
		return all[:min(len(all), 1)]
	}
	return all
}

type viewGroup struct {
	*sharedView
	nodes []string
}

func groupViews(views []View) (out viewGroups) {
	at := map[*sharedView]*viewGroup{}
	for _, v := range views {
		if !v.Counts {
			continue
		}
		s := v.shared
		if s == nil {
			s = newSharedView(v.Members)
		}
		if at[s] == nil {
			at[s] = &viewGroup{sharedView: s}
			out = append(out, at[s])
		}
		at[s].nodes = append(at[s].nodes, v.Node)
	}
	return out
}

// nodesExcept returns the nodes that share the view, without the node named but.
func (s *viewGroup) nodesExcept(but string) []string {
	i, ok := slices.BinarySearch(s.nodes, but)
	if !ok {
		return s.nodes
	}
	return slices.Concat(s.nodes[:i], s.nodes[i+1:])
}

// hasNodeBesides reports whether the view has a node besides the one named but.
func (s *viewGroup) hasNodeBesides(but string) bool { return len(s.nodes) > 1 || s.nodes[0] != but }

// splitByMember splits the nodes into those that see the member id and those that do not. It skips the node named but. If
// no view lacks the member, see has at most one node.
func (all viewGroups) splitByMember(id, but string) (see, lack []string) {
	var with, without []*viewGroup
	for _, s := range all {
		if _, ok := s.byID[id]; ok {
			with = append(with, s)
		} else {
			without = append(without, s)
		}
	}
	if len(without) == 0 { // usual case: callers only need to know that some node sees it
		for _, s := range with {
			for _, n := range s.nodes {
				if n != but {
					return []string{n}, nil
				}
			}
		}
		return nil, nil
	}
	for _, s := range with {
		see = append(see, s.nodesExcept(but)...)
	}
	for _, s := range without {
		lack = append(lack, s.nodesExcept(but)...)
	}
	slices.Sort(see)
	slices.Sort(lack)
	return see, lack
}

func (v View) hasPeer(match func(Peer) bool) bool { return slices.ContainsFunc(v.Members, match) }

// Witnesses splits the nodes whose views count into those that see a matching member and those that do not. It skips
// the node named but. It is pure.
func Witnesses(views []View, but string, match func(Peer) bool) (see, lack []string) {
	for _, v := range views {
		switch {
		case !v.Counts || v.Node == but:
		case v.hasPeer(match):
			see = append(see, v.Node)
		default:
			lack = append(lack, v.Node)
		}
	}
	return see, lack
}

// Views reads the views of a cluster's nodes, sorted by node name. Equal views are decoded once.
func Views(ctx context.Context, q state.Querier, cluster string) ([]View, error) {
	rows, err := viewRows.Of(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	return withMembers(ctx, q, rows)
}

// ViewOf returns one node's view, or nil if it has reported none.
func ViewOf(ctx context.Context, q state.Querier, node string) (*View, error) {
	rows, err := readViewRows(ctx, q, node, node)
	if err != nil {
		return nil, err
	}
	views, err := withMembers(ctx, q, rows)
	if err != nil || len(views) == 0 {
		return nil, err
	}
	return &views[0], nil
}

// viewRow is a view that refers to its member list by hash.
type viewRow struct {
	view    View
	cluster string
	sum     []byte
}

var viewRows = derived.List[viewRow]{Name: "views", Read: readViewRows, Child: func(r *viewRow) string { return r.view.Node },
	From: map[string]string{"nodes": "name", "agents": "node", "ring_seen": "node"}}

func readViewRows(ctx context.Context, q state.Querier, first, last string) ([]viewRow, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (x viewRow, err error) {
		return x, r.Scan(&x.view.Node, &x.view.hostID, &x.view.Counts, &x.cluster, &x.sum)
	}, `SELECT s.node, s.host_id, n.running = 1 AND s.incarnation = n.incarnation AND g.state = 'active' AND g.connected = 1, s.cluster, s.sha256
		FROM ring_seen s JOIN nodes n ON n.name = s.node JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE s.node BETWEEN ? AND ? ORDER BY s.node`,
		first, last)
}

// withMembers loads each distinct member list once. Loading it per node would repeat up to 1,000 members in each row.
func withMembers(ctx context.Context, q state.Querier, rows []viewRow) ([]View, error) {
	if len(rows) == 0 {
		return []View{}, nil
	}
	held, err := heldViews(ctx, q, rows[0].cluster)
	if err != nil {
		return nil, fmt.Errorf("list the views of %s: %w", rows[0].cluster, err)
	}

	known := map[string]*decodedView{}
	out := make([]View, 0, len(rows))
	for _, x := range rows {
		d, ok := known[string(x.sum)]
		if !ok && held[string(x.sum)] {
			if d, err = readView(ctx, q, x); err != nil {
				return nil, err
			}
			known[string(x.sum)] = d
		}
		if d == nil {
			continue
		}
		x.view.shared, x.view.Members, x.view.failed = d.shared, d.shared.members, d.failed
		x.view.Counts = x.view.Counts && d.isEvidenceFrom(x.view.hostID)
		out = append(out, x.view)
	}
	return out, nil
}

// A decodedView is shared, and must not be modified.
type decodedView struct {
	shared *sharedView
	whole  bool
	failed string
}

// isEvidenceFrom reports whether the view says anything about the ring of the member that has reported it.
func (d *decodedView) isEvidenceFrom(hostID string) bool {
	if !d.whole { // it may lack any member
		return false
	}
	if hostID == "" { // the node owns no token, or has not joined
		return false
	}

	_, hasItself := d.shared.byID[hostID]
	return hasItself
}

// decodedViews holds recent views by their hash, because all nodes of a ring report the same one. An entry cannot be outdated.
// It has room for the views of a large rack that restarts.
var decodedViews, _ = lru.New[string, *decodedView](192) // fails only for a size below one

// heldViews returns the hashes of a cluster's views. A lookup of each would read the bodies that it passes, which are large.
func heldViews(ctx context.Context, q state.Querier, cluster string) (map[string]bool, error) {
	held := map[string]bool{}
	_, err := state.Collect(ctx, q, func(r state.Scanner) (sum []byte, err error) {
		err = r.Scan(&sum)
		held[string(sum)] = true
		return sum, err
	}, `SELECT sha256 FROM ring_views WHERE cluster = ?`, cluster)
	return held, err
}

// readView reads a view that the state holds.
func readView(ctx context.Context, q state.Querier, x viewRow) (*decodedView, error) {
	if d, isDecoded := decodedViews.Get(string(x.sum)); isDecoded {
		return d, nil
	}

	var encoded []byte
	if err := q.QueryRowContext(ctx, `SELECT view FROM ring_views WHERE cluster = ? AND sha256 = ?`, x.cluster, x.sum).Scan(&encoded); err != nil {
		return nil, fmt.Errorf("read the view of %s: %w", x.view.Node, err)
	}

	var v agentv1.RingView
	if err := proto.Unmarshal(encoded, &v); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "bad-row", "the ring that %s sees cannot be read", x.view.Node)
	}
	d := &decodedView{newSharedView(decodePeers(&v)), !v.Truncated && v.Error == "", v.Error}
	decodedViews.Add(string(x.sum), d)
	return d, nil
}

func decodePeers(v *agentv1.RingView) []Peer {
	out := slices.Grow([]Peer(nil), len(v.GetMembers()))
	for _, m := range v.GetMembers() {
		a, _ := netip.AddrFromSlice(m.Address)
		out = append(out, Peer{HostID: hostIDText(m.HostId), Address: a.Unmap(), Up: m.Up, state: m.State,
			port: uint16(m.Port), place: topology.Place{Datacenter: m.Datacenter, Rack: m.Rack}})
	}
	return out
}

// hostIDText formats a host ID as Cassandra does. It returns "" if b is not 16 bytes long.
func hostIDText(b []byte) string {
	if len(b) != 16 {
		return ""
	}
	h := hex.EncodeToString(b)
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

// EncodeView encodes the ring view into the command, separately from the facts that are stored with the node.
func EncodeView(c *clusterv1.AgentReported, i *agentv1.InstanceFacts) error {
	if i.GetRing() == nil {
		return nil
	}
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(i.Ring)
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-facts", "the ring cannot be encoded")
	}
	sum := sha256.Sum256(b)
	c.RingSha256, c.Ring = sum[:], b
	return nil
}

// HasView reports whether the state already has the report's view. The nodes of a ring usually share one view, so only one
// of them needs to send it.
func HasView(ctx context.Context, q state.Querier, c *clusterv1.AgentReported) (held bool, err error) {
	err = q.QueryRowContext(ctx,
		`SELECT EXISTS (SELECT 1 FROM ring_views v JOIN agents g ON g.uid = ? AND g.incarnation = ? JOIN nodes n ON n.name = g.node AND n.cluster = v.cluster WHERE v.sha256 = ?)`,
		c.Uid, c.Incarnation, c.RingSha256).Scan(&held)
	return held, err
}

// Reporter is a reporting node with its current incarnation.
type Reporter struct {
	Node, Cluster string
	Incarnation   uint64
}

// ReportView stores a node's view of its ring. wanted is true if the report has only the hash of a view that the state
// lacks. moved is true if the view changed.
func ReportView(a *state.Apply, n Reporter, c *clusterv1.AgentReported, hostID string) (wanted, moved bool, err error) {
	var was []byte
	var wasID string
	if _, err := state.Found(a.QueryRow(`SELECT sha256, host_id FROM ring_seen WHERE node = ? AND incarnation = ?`, n.Node, n.Incarnation).
		Scan(&was, &wasID)); err != nil {
		return false, false, err
	}
	if hostID == "" {
		hostID = wasID // a node that is down keeps its host ID
	}
	if len(c.RingSha256) == 0 || string(was) == string(c.RingSha256) && wasID == hostID {
		return false, false, nil
	}
	if len(c.Ring) > 0 {
		if sum := sha256.Sum256(c.Ring); string(sum[:]) != string(c.RingSha256) {
			return false, false, fault.New(fault.Invalid, "bad-facts", "the ring that was told is not the one that was named")
		}
		if _, err := a.Exec(`INSERT INTO ring_views (cluster, sha256, view) VALUES (?,?,?) ON CONFLICT DO NOTHING`,
			n.Cluster, c.RingSha256, c.Ring); err != nil {
			return false, false, err
		}
	}
	var held int
	if err := a.QueryRow(`SELECT count(*) FROM ring_views WHERE cluster = ? AND sha256 = ?`, n.Cluster, c.RingSha256).
		Scan(&held); err != nil || held == 0 {
		return err == nil, false, err
	}
	if _, err := a.Exec(`INSERT INTO ring_seen (node, cluster, incarnation, sha256, host_id, seen_ms) VALUES (?,?,?,?,?,?) ON CONFLICT (node) DO UPDATE SET
		incarnation = excluded.incarnation, sha256 = excluded.sha256, host_id = excluded.host_id, seen_ms = excluded.seen_ms`,
		n.Node, n.Cluster, n.Incarnation, c.RingSha256, hostID, a.Now.UnixMilli()); err != nil {
		return false, false, err
	}
	_, err = a.Exec(`DELETE FROM ring_views WHERE cluster = ? AND sha256 = ? AND NOT EXISTS (SELECT 1 FROM ring_seen s WHERE s.cluster = ring_views.cluster AND s.sha256 = ring_views.sha256)`,
		n.Cluster, was)
	return false, err == nil, err
}

// HostIDOf returns the host ID that a node last reported, or "" if its current incarnation has reported none.
func HostIDOf(ctx context.Context, q state.Querier, node string) (id string, err error) {
	_, err = state.Found(q.QueryRowContext(ctx,
		`SELECT s.host_id FROM ring_seen s JOIN nodes n ON n.name = s.node AND n.incarnation = s.incarnation WHERE s.node = ?`, node).
		Scan(&id))
	return id, err
}

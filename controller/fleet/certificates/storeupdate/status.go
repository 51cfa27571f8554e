package storeupdate

import (
	"bytes"
	"context"
	"sort"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// NodeStatus is the status of a node, for code that coordinates many nodes. Both Apply and readers may use it.
type NodeStatus struct {
	Node        string
	Incarnation uint64
	// Agent is fleetdb.Active, Suspended, Revoked or Pending. Mode and Hold come from the agent's last report.
	Agent, Mode, Hold string
	Connected         bool
	// Running is true if the agent reports that Cassandra is running.
	Running          bool
	Datacenter, Rack string
	// Met is true if this incarnation has ever reported being in a ring.
	Met bool
	// Internode and CQL are the TLS sections of cassandra.yaml, or nil if the agent reported none.
	Internode, CQL *agentv1.TLSSection
	// Version is Cassandra's release, and Migration the node's part in a migration. Migration is nil until the agent has read cassandra.yaml.
	Version   string
	Migration *agentv1.MigrationFacts
	// Connections counts the CQL clients at the last health check.
	Connections uint32
	// Waits is the time until which the node's move waits for Cassandra to poll its files, or zero.
	Waits  time.Time
	Stores []StoreStatus
	// Claim is the node's open move, or nil.
	Claim *ClaimStatus
}

// StoreStatus is the status of a store.
type StoreStatus struct {
	Store                 string
	Generation, Installed uint64
	State                 agentv1.InstallState
	// Move is the kind of the pending move. If it is unspecified, the agent decides.
	Move agentv1.MoveKind
	// Theirs is true if the leaf belongs to another CA.
	Theirs bool
	// Unproved is true if the store may be in service with a change that is not proved yet.
	Unproved bool
	// Proven is true if the installed leaf is the last one that was proved.
	Proven bool
	// Authority signs the store's next leaf. Named is the authority set by a move request, or empty for the cluster's.
	Authority, Named string
	// Kept is true if our leaf replaced another CA's leaf, which a rollback may restore.
	Kept bool
	// NotAfter is when the installed leaf expires, or zero if unknown.
	NotAfter time.Time
}

// ClaimStatus is an open move.
type ClaimStatus struct {
	Store        string
	Since, Until time.Time
}

// Connected reports whether the agent of this incarnation of a node is connected to a controller.
func Connected(ctx context.Context, q state.Querier, node string, incarnation uint64) (bool, error) {
	var n int
	err := q.QueryRowContext(ctx,
		`SELECT count(*) FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE n.name = ? AND n.incarnation = ? AND g.connected = 1`,
		node, incarnation).Scan(&n)
	return n > 0, err
}

// NodeStatuses reads the status of a cluster's nodes, sorted by name.
func NodeStatuses(ctx context.Context, q state.Querier, cluster string, now time.Time) ([]NodeStatus, error) {
	out, err := statuses.Of(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	type claimOf struct {
		node string
		ClaimStatus
	}
	claims, err := state.Collect(ctx, q, func(r state.Scanner) (c claimOf, err error) {
		var since, until int64
		err = r.Scan(&c.node, &c.Store, &since, &until)
		c.Since, c.Until = state.Time(since), state.Time(until)
		return c, err
	}, `SELECT node, store, opened_ms, expires_ms FROM moves INDEXED BY moves_open
		WHERE cluster = ? AND state = 'open' AND expires_ms > ? ORDER BY opened`,
		cluster, now.UnixMilli())
	for _, c := range claims {
		if n := StatusOf(out, c.node); n != nil {
			n.Claim = &c.ClaimStatus
		}
	}
	return out, err
}

// Claimants returns the nodes of a cluster that have an open claim.
func Claimants(ctx context.Context, q state.Querier, cluster string, now time.Time) ([]string, error) {
	return state.Collect(ctx, q, state.Text,
		`SELECT node FROM moves INDEXED BY moves_open WHERE cluster = ? AND state = 'open' AND expires_ms > ? ORDER BY opened`,
		cluster, now.UnixMilli())
}

// Placed returns the nodes that have joined, with their places.
func Placed(all []NodeStatus) []ring.Placement {
	nodes := make([]ring.Placement, 0, len(all))
	for i := range all {
		if all[i].Incarnation > 0 {
			nodes = append(nodes, all[i].Placed())
		}
	}
	return nodes
}

// Placed returns the node with its place.
func (s *NodeStatus) Placed() ring.Placement {
	return ring.Placement{Name: s.Node, Place: topology.Place{Datacenter: s.Datacenter, Rack: s.Rack}}
}

// StatusOf finds a node in the result of NodeStatuses. It returns nil if the node is absent.
func StatusOf(all []NodeStatus, node string) *NodeStatus {
	i, ok := sort.Find(len(all), func(i int) int { return strings.Compare(node, all[i].Node) })
	if !ok {
		return nil
	}
	return &all[i]
}

// statuses omits claims, because they expire without a command.
var statuses = derived.List[NodeStatus]{Name: "standings", Read: readStatuses, Child: func(s *NodeStatus) string { return s.Node },
	From: map[string]string{"clusters": "name", "nodes": "name", "agents": "node", "ring_seen": "node", "stores": "node"}}

func readStatuses(ctx context.Context, q state.Querier, first, last string) ([]NodeStatus, error) {
	out, err := state.Collect(ctx, q, scanStatus,
		`SELECT n.name, n.incarnation, n.running, n.instance, coalesce(g.state, ?), coalesce(g.mode, 0), coalesce(g.hold, ''), coalesce(g.connected, 0),
		EXISTS (SELECT 1 FROM ring_seen r WHERE r.node = n.name AND r.incarnation = n.incarnation) FROM nodes n LEFT JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE n.name BETWEEN ? AND ? ORDER BY n.name`,
		fleetdb.Pending, first, last)
	if err != nil {
		return nil, err
	}
	type storeOf struct {
		node string
		StoreStatus
	}
	stores, err := state.Collect(ctx, q, func(r state.Scanner) (s storeOf, err error) {
		row := fleetdb.Store{}
		var ends int64
		if err := r.Scan(&s.node, &row.Store, &row.Generation, &row.Installed, &row.State, &row.Wanted, &row.Leaf,
			&row.Proven, &row.Unproved, &s.Authority, &s.Named, &row.Kept, &row.KeptDone, &ends, &row.Move); err != nil {
			return s, err
		}
		s.Store, s.Generation, s.Installed, s.State, s.Theirs, s.Unproved = row.Store, row.Generation, row.Installed, row.State, row.Foreign(), row.Unproved
		if s.Installed < s.Generation {
			s.Move = row.Move
		}
		s.Kept = len(row.Kept) > 0 && !row.KeptDone && !s.Theirs
		if ends > 0 {
			s.NotAfter = state.Time(ends)
		}
		s.Proven = len(row.Leaf) > 0 && bytes.Equal(row.Leaf, row.Proven)
		return s, nil
	}, `SELECT s.node, s.store, s.generation, s.installed, s.state, s.wanted_sha256, s.leaf_sha256, s.proven_sha256, s.unproved, `+
		AuthorityOf+`, s.wish_authority, s.kept_sha256, s.kept_done, s.not_after_ms, s.wish_move
		FROM stores s JOIN nodes n ON n.name = s.node JOIN clusters c ON c.name = n.cluster WHERE s.node BETWEEN ? AND ? ORDER BY s.node, s.store`,
		first, last)
	if err != nil {
		return nil, err
	}
	for _, s := range stores {
		n := StatusOf(out, s.node)
		n.Stores = append(n.Stores, s.StoreStatus)
	}
	return out, nil
}

// DesiredGeneration returns the desired generation of a store.
func DesiredGeneration(ctx context.Context, q state.Querier, node, store string) (generation uint64, known bool, err error) {
	known, err = state.Found(q.QueryRowContext(ctx, `SELECT generation FROM stores WHERE node = ? AND store = ?`, node, store).
		Scan(&generation))
	return generation, known, err
}

func scanStatus(r state.Scanner) (s NodeStatus, err error) {
	var b []byte
	var mode agentv1.Mode
	if err := r.Scan(&s.Node, &s.Incarnation, &s.Running, &b, &s.Agent, &mode, &s.Hold, &s.Connected, &s.Met); err != nil {
		return s, err
	}
	var i agentv1.InstanceFacts
	if err := proto.Unmarshal(b, &i); err != nil {
		return s, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", s.Node)
	}
	if r := i.GetReload(); r.GetWaits() != "" && r.Until != nil {
		s.Waits = r.Until.AsTime()
	}
	s.Mode, s.Datacenter, s.Rack, s.Internode, s.CQL = fleetdb.ModeName(mode), i.Datacenter, i.Rack, i.Internode, i.Client
	s.Version, s.Migration, s.Connections = i.CassandraVersion, i.Migration, i.Clients.GetEncrypted()+i.Clients.GetPlaintext()
	return s, nil
}

// MeanDuration returns the mean time from claim to proof of the cluster's 20 newest proven moves, excluding first installs. It
// returns zero if there are none.
func MeanDuration(ctx context.Context, q state.Querier, cluster string) (time.Duration, error) {
	var ms float64
	err := q.QueryRowContext(ctx,
		`SELECT coalesce(avg(ms), 0) FROM (SELECT closed_ms - opened_ms AS ms FROM moves WHERE cluster = ? AND closed_ms > 0 AND outcome = ? AND kind <> ? ORDER BY closed_ms DESC LIMIT 20)`,
		cluster, int(agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN), int(agentv1.MoveKind_MOVE_KIND_FIRST)).Scan(&ms)
	return time.Duration(ms) * time.Millisecond, err
}

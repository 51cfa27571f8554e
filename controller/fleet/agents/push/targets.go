package push

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"net/netip"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/sshhost"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// TargetSpec describes how to reach a node.
type TargetSpec struct {
	Host sshhost.Host `json:"host"`
	// Names go into the certificates of a node that does not exist yet. The default is the name or address of Host.
	Names nodenames.Names `json:"names"`
	// CassandraYAML and AgentYAML are paths on the host. The agent chooses them if they are empty.
	CassandraYAML string `json:"cassandraYaml,omitempty"`
	AgentYAML     string `json:"agentYaml,omitempty"`
}

// Target is a node that the controllers reach over SSH.
type Target struct {
	Name, Cluster, Node string
	// Incarnation is 0 before the node's first join. MayJoin is set until the host has joined as this target.
	Incarnation uint64
	MayJoin     bool
	// AgentState is the state of the agent's identity. ConnectedSince is zero while the agent is not connected.
	AgentState     string
	ConnectedSince time.Time
	// Requested is the log index of the newest request, and Served that of the newest one whose push has ended.
	Requested, Served uint64
	InstallAgent      bool
	StayUntil         time.Time

	LastAttempt, LastSuccess time.Time
	// Failures counts the pushes since the last success. Reason, Message and Remedy describe the newest failure.
	Failures                int
	Reason, Message, Remedy string

	// dormant is set if the tenant is suspended or the cluster was released.
	dormant    bool
	nodeExists bool
	spec       []byte
}

// TargetName returns the resource name of a node's target.
func TargetName(cluster, node string) string { return cluster + "/pushTargets/" + node }

// Pending reports whether a request waits for its push to end.
func (t Target) Pending() bool { return t.Requested > t.Served }

// Connected reports whether a push is running and its agent has a stream. It compares with LastAttempt, because the
// state shows a stream as open for a moment after it has ended.
func (t Target) Connected() bool { return t.ConnectedSince.After(t.LastAttempt) }

// Spec decodes the target's TargetSpec.
func (t Target) Spec() (s TargetSpec, err error) { return s, json.Unmarshal(t.spec, &s) }

// SaveTarget creates or replaces a target. With rejoin, its next push replaces the identity that the node has now.
func (p *Pusher) SaveTarget(ctx context.Context, actor, cluster, node string, s TargetSpec, rejoin bool) (err error) {
	if err := cmp.Or(resource.CheckID("node", node), s.Host.Check(), checkPath(s.CassandraYAML), checkPath(s.AgentYAML)); err != nil {
		return err
	}
	if s.Names, err = s.Names.Normalise(); err != nil {
		return err
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return p.Propose(ctx, actor, cluster, &clusterv1.SetPushTarget{Name: TargetName(cluster, node), Spec: text, Rejoin: rejoin})
}

func (s TargetSpec) namesOfNewNode() nodenames.Names {
	if !s.Names.Empty() {
		return s.Names
	}
	host, _, _ := net.SplitHostPort(s.Host.Address)
	if _, err := netip.ParseAddr(host); err == nil {
		return nodenames.Names{IPs: []string{host}}
	}
	return nodenames.Names{DNS: []string{host}}
}

// ListTargets reads the targets of a cluster, or of all clusters for "", sorted by name.
func ListTargets(ctx context.Context, store state.Viewer, cluster string) ([]Target, error) {
	if cluster == "" {
		return selectTargets(ctx, store, `1`)
	}
	return selectTargets(ctx, store, `t.cluster = ?`, cluster)
}

// GetTarget reads one target.
func GetTarget(ctx context.Context, store state.Viewer, name string) (Target, error) {
	found, err := selectTargets(ctx, store, `t.name = ?`, name)
	if len(found) == 0 {
		return Target{}, cmp.Or(err, errNoTarget(name))
	}
	return found[0], nil
}

func selectTargets(ctx context.Context, store state.Viewer, where string, args ...any) ([]Target, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]Target, error) {
		return state.Collect(ctx, q, scanTarget, `SELECT t.name, t.cluster, t.node, coalesce(n.incarnation, 0),
			coalesce(n.incarnation, 0) = t.join_incarnation, coalesce(g.state, 'pending'), iif(g.connected, g.transition_ms, 0),
			t.requested, t.served, t.install_agent, t.stay_until_ms, t.attempt_ms, t.success_ms, t.failures, t.reason, t.message, t.remedy,
			EXISTS (SELECT 1 FROM tenants WHERE state <> 'active' AND instr(t.cluster, 'tenants/' || id || '/') = 1)
				OR EXISTS (SELECT 1 FROM cluster_lives l WHERE l.cluster = t.cluster AND l.released_ms > 0),
			n.name IS NOT NULL, t.spec
			FROM push_targets t LEFT JOIN nodes n ON n.name = t.node LEFT JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
			WHERE `+where+` ORDER BY t.name`, args...)
	})
}

func scanTarget(r state.Scanner) (t Target, err error) {
	var connected, stay, attempt, success int64
	err = r.Scan(&t.Name, &t.Cluster, &t.Node, &t.Incarnation, &t.MayJoin, &t.AgentState, &connected, &t.Requested, &t.Served,
		&t.InstallAgent, &stay, &attempt, &success, &t.Failures, &t.Reason, &t.Message, &t.Remedy, &t.dormant, &t.nodeExists, &t.spec)
	t.ConnectedSince, t.StayUntil, t.LastAttempt, t.LastSuccess = state.Time(connected), state.Time(stay), state.Time(attempt), state.Time(success)
	t.InstallAgent = t.InstallAgent && t.Pending()
	return t, err
}

func errNoTarget(name string) error {
	return fault.New(fault.NotFound, "no-push-target", "there is no push target %.100q", resource.Last(name)).
		Do("`csm node push list` shows them")
}

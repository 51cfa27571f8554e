package protection

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var loginsNeedBoth = health.Define(health.Kind{Type: "logins-need-both-nodes", Scope: health.Cluster, Severity: health.Warning,
	Advice: true, Check: health.CheckCassandra,
	Doc: "A data centre of two nodes reads roles at a quorum, so it answers no query while one node is down."})

// LoginsNeedQuorum reports whether a Cassandra of this version needs more than one replica to answer a login.
func LoginsNeedQuorum(level, version string) bool {
	return !authreads.ReadsOneReplica(ring.RoleReadLevel(level, version))
}

// DatacenterSizes returns, for each node, the number of nodes in its data centre.
func DatacenterSizes(nodes []storeupdate.NodeStatus) map[string]int {
	sizes := map[string]int{}
	for _, n := range NewCluster("", Declared{}, nodesOf(nodes), time.Time{}).Nodes {
		sizes[n.Name] = n.DatacenterSize
	}
	return sizes
}

// loginConditions outlasts a rollback, because the second replica of system_auth does.
func (c Cluster) loginConditions() []health.Condition {
	at := slices.IndexFunc(c.Nodes, func(n Report) bool {
		if !topology.IsPair(n.DatacenterSize) {
			return false
		}
		if n.isToldLocalLogins() { // its loss has a condition of its own
			return false
		}
		s := n.running()
		return s != nil && s.HasLogins() && LoginsNeedQuorum(s.AuthReads, n.Version)
	})
	if at < 0 || c.Declared.Time == 0 {
		return nil
	}

	condition := loginsNeedBoth.On(c.Name, "%s reads roles at a quorum of two replicas, so the loss of the other node is an outage at any consistency level",
		c.Nodes[at].id())
	if len(c.Required()) == 0 {
		return []health.Condition{condition.Do("set " + authreads.Key + ": " + authreads.OneReplica + " on both nodes, and restart them")}
	}
	return []health.Condition{condition.Fix("{} ends that with one rolling restart",
		"csm cluster secure "+resource.Last(c.Name)+" --add local-logins").Via(health.SecureCluster)}
}

// isToldLocalLogins reports whether TargetFor has bound the node, and its agent has answered.
func (n Report) isToldLocalLogins() bool {
	return slices.Contains(n.Facts.GetGuard().GetRequired(), nodeconfig.LocalLogins)
}

// isExempt reports whether a protection of the cluster does not bind this node.
func (n Report) isExempt(name string) bool {
	return name == nodeconfig.LocalLogins && !n.isToldLocalLogins()
}

// OutsideSmallDatacenters returns the protections that bind a node of a larger data centre.
func OutsideSmallDatacenters(required []string) []string {
	return without(required, []string{nodeconfig.LocalLogins})
}

// TargetFor returns what one node's agent is told. Only a node of a small data centre gets the level at which the others there read
// roles. A third node must not: it would refuse logins until its new replica is repaired.
func TargetFor(ctx context.Context, q state.Querier, cluster, node string, now time.Time) (*agentv1.ProtectionTarget, error) {
	declared, err := Read(ctx, q, cluster)
	if err != nil || declared.Model.AuthReads != authreads.OneReplica {
		return declared.Target(), err
	}

	own, err := readNode(ctx, q, node)
	if err != nil {
		return nil, fmt.Errorf("read the state of %s: %w", node, err)
	}

	var c Cluster
	if own.mayGetLocalLogins(declared) { // so that a change in a large ring does not read all nodes for each
		if c, err = ReadCluster(ctx, q, cluster, now); err != nil {
			return nil, err
		}
	}

	inherits := func(n Report) bool { return n.Name == node && !topology.SparesOne(n.DatacenterSize) }
	if !slices.ContainsFunc(c.Nodes, inherits) {
		declared.Required, declared.Model.AuthReads = OutsideSmallDatacenters(declared.Required), ""
	}
	return declared.Target(), nil
}

// mayGetLocalLogins is true for a node that has yet to start, and for one that has a level to keep.
func (n Report) mayGetLocalLogins(d Declared) bool {
	if !n.Running {
		return true
	}

	hasLevel := n.Facts.GetFile().GetAuthReads() == authreads.OneReplica
	return d.Requires(nodeconfig.LocalLogins) && (hasLevel || n.isToldLocalLogins())
}

func readNode(ctx context.Context, q state.Querier, name string) (Report, error) {
	n, instance := Report{Name: name}, &agentv1.InstanceFacts{}
	var encoded []byte
	if err := q.QueryRowContext(ctx, `SELECT running, instance FROM nodes WHERE name = ?`, name).Scan(&n.Running, &encoded); err != nil {
		return n, err
	}

	err := proto.Unmarshal(encoded, instance)
	n.Facts = instance.Migration
	return n, err
}

package pods

import (
	"bytes"
	"context"
	"crypto/rand"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Method is the value of join.method in agent.yaml.
const Method = "kubernetes"

// Join creates an identity for the pod that s.Token names. A short cluster name means a cluster of the default tenant.
// A token that no rule covers causes no command.
func (p Pods) Join(ctx context.Context, s joining.JoinSpec, requested nodenames.Names) (none joining.Joined, err error) {
	if !strings.Contains(s.Cluster, "/") {
		s.Cluster = resource.Cluster(resource.DefaultTenant, s.Cluster)
	}
	rules, err := Rules.Select(ctx, p.Store, `cluster = ?`, s.Cluster)
	if err != nil {
		return none, err
	}
	admitted, err := p.admit(ctx, s.Token, requested, rules)
	if err != nil {
		return none, err
	}
	rule, pod := admitted.rule, admitted.pod
	c := &clusterv1.JoinPod{Rule: rule.Name, RuleRevision: rule.Revision, Pod: pod.name, PodUid: pod.uid,
		IssuedMs: pod.issuedMs, KeySha256: s.Key[:], Names: admitted.names.Wire(), Peer: s.Peer}
	if c.Agent, c.Instance, err = fleetdb.EncodeFacts(s.Agent, s.Instance); err != nil {
		return none, err
	}
	if c.NodeUid, err = registry.NewID(rand.Reader); err != nil {
		return none, err
	}
	r, err := state.ReplyAs[*clusterv1.JoinNodeReply](registry.Propose(ctx, p.Log, s.Cluster, "joining:"+s.Peer, "pod rule "+resource.Last(rule.Name), c))
	if err != nil {
		return none, err
	}
	if err := state.DecodeFault(r.Refused); err != nil {
		return none, err
	}
	return joining.Joined{Node: r.Node, UID: r.Uid, Incarnation: r.Incarnation, Repeated: r.Repeated}, nil
}

// lastJoin describes how a node's current incarnation joined. It is zero unless the node joined by a pod rule.
type lastJoin struct {
	rule, podUID string
	issuedMs     int64
	key          []byte
}

func applyJoin(a *state.Apply, c *clusterv1.JoinPod) (*clusterv1.JoinNodeReply, error) {
	rule, err := Rules.Read(a.Context(), a.Querier(), c.Rule)
	if err != nil {
		return nil, err
	}
	if rule.Revision != c.RuleRevision {
		return nil, fault.New(fault.Unavailable, "pod-rule-changed", "the pod rule changed during the join").Do("try again")
	}
	name := resource.Parent(c.Rule) + "/nodes/" + c.Pod
	node, known, err := fleetdb.ScanNode(a.QueryRow(fleetdb.NodeColumns+` WHERE n.name = ?`, name))
	if err != nil {
		return nil, err
	}
	if !known {
		return enrolPod(a, c, fleetdb.Node{Name: name, UID: c.NodeUid}, nodeNames{}, state.Created)
	}
	var last lastJoin
	if _, err := state.Found(a.QueryRow(`SELECT rule, pod_uid, issued_ms, key_sha256 FROM pod_joins WHERE node = ? AND incarnation = ?`,
		name, node.Incarnation).Scan(&last.rule, &last.podUID, &last.issuedMs, &last.key)); err != nil {
		return nil, err
	}
	if inherits, err := inheritsNodes(a, rule, last.rule); err != nil {
		return nil, err
	} else if inherits {
		last.rule = rule.Name
	}
	if err := mayReplace(node, last, c); err != nil {
		return nil, err
	}
	switch {
	case last.podUID != c.PodUid:
		var previous nodeNames
		if last.rule != "" && node.Agent.State != fleetdb.Revoked { // a pod takes no names from a host or a removed node
			if previous, err = readNames(a, name); err != nil {
				return nil, err
			}
		}
		return enrolPod(a, c, node, previous, state.Updated)
	case bytes.Equal(last.key, c.KeySha256):
		return &clusterv1.JoinNodeReply{Node: name, Uid: node.UID, Incarnation: node.Incarnation, Repeated: true}, nil
	}
	// The refusal is part of the reply, so that the alarm is committed.
	refused := fault.New(fault.Refused, "pod-joined", "the pod %s has joined before, with another key", c.Pod).
		Do("delete the pod, so that a new one joins; if its agent did not lose its state, somebody else used its token")
	return &clusterv1.JoinNodeReply{Refused: state.EncodeFault(refused)},
		fleetdb.RaiseAlarm(a, "token-reused", name, "the token of a pod that has joined came with another key from "+c.Peer)
}

// inheritsNodes reports whether a rule may replace the nodes of a previous one: that was deleted, or is for the same account.
func inheritsNodes(a *state.Apply, rule PodRule, previous string) (bool, error) {
	if previous == "" {
		return false, nil
	}
	p, err := Rules.Read(a.Context(), a.Querier(), previous)
	if fault.Is(err, fault.NotFound) {
		return true, nil
	}
	return p.KeySource() == rule.KeySource() && p.Namespace == rule.Namespace && p.ServiceAccount == rule.ServiceAccount, err
}

// mayReplace decides whether a pod may take the place of an existing node. It is pure.
func mayReplace(node fleetdb.Node, last lastJoin, c *clusterv1.JoinPod) error {
	short, removed := resource.Short(node.Name), node.Agent.State == fleetdb.Revoked
	switch {
	case node.Agent.State == fleetdb.Suspended:
		return fault.New(fault.Refused, "agent-suspended", "the node %s is suspended", short).Do("run "+
			"`csm node resume %s --reason ...`", short)
	case removed && last.podUID == c.PodUid:
		return fault.New(fault.Refused, "agent-revoked", "the identity of this pod was revoked").Do("delete the pod, so that a new one joins")
	case !removed && node.Incarnation > 0 && last.rule != c.Rule:
		return fault.New(fault.Refused, "node-joined", "the node %s exists and did not join by the pod rule %s", short, resource.Last(c.Rule)).
			Do("if this pod replaces it, run `csm node remove %s --reason ...`", short)
	case last.podUID != c.PodUid && c.IssuedMs < last.issuedMs:
		return fault.New(fault.Refused, "pod-replaced", "a newer pod has joined as %s", short).Do("stop this pod")
	}
	return nil
}

// enrolPod sets the node's names and starts its next incarnation.
func enrolPod(a *state.Apply, c *clusterv1.JoinPod, node fleetdb.Node, previous nodeNames,
	verb state.Verb) (*clusterv1.JoinNodeReply, error) {
	var agent agentv1.AgentFacts
	var instance agentv1.InstanceFacts
	if proto.Unmarshal(c.Agent, &agent) != nil || proto.Unmarshal(c.Instance, &instance) != nil {
		return nil, fault.New(fault.Invalid, "bad-facts", "the agent's facts cannot be read")
	}
	cluster, now := resource.Parent(node.Name), a.Now.UnixMilli()
	if err := joining.SameRing(a, cluster, &instance); err != nil {
		return nil, err
	}
	if err := joining.RequireNewKey(a, c.KeySha256); err != nil {
		return nil, err
	}
	all, err := previous.replaceGrant(a, node.Name, nodenames.FromWire(c.Names))
	if err != nil {
		return nil, err
	}
	names, err := all.Column()
	if err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO nodes (name, cluster, uid, incarnation, names, running, changed, created_ms, updated_ms, revision)
		VALUES (?1,?2,?3,0,?4,0,?5,?6,?6,?5) ON CONFLICT (name) DO UPDATE SET names = ?4`, node.Name, cluster, node.UID, names, a.Index, now); err != nil {
		return nil, err
	}
	a.Touch(verb, node.Name)
	if _, err := a.Exec(`INSERT OR REPLACE INTO pod_joins VALUES (?,?,?,?,?,?)`,
		node.Name, node.Incarnation+1, c.Rule, c.PodUid, c.IssuedMs, c.KeySha256); err != nil {
		return nil, err
	}
	// The counter of the agent's starts lives on the volume, and begins again on a new one.
	keepsVolume := !previous.all.Empty() && agent.GenerationCounter > node.Agent.Counter
	return joining.Enrol(a, joining.Enrolment{Node: node.Name, UID: node.UID, Incarnation: node.Incarnation, Key: c.KeySha256,
		Facts: &agent, Agent: c.Agent, Instance: c.Instance, Running: instance.Running, KeepsVolume: keepsVolume})
}

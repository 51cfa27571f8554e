package joining

import (
	"context"
	"crypto/sha256"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Ways to join.
const (
	MethodToken      = "token"
	MethodPossession = "possession"
)

// JoinSpec is a token join that has passed every check that is possible outside Apply.
type JoinSpec struct {
	Token string
	// Key is the SHA-256 of the SubjectPublicKeyInfo whose possession was proved.
	Key [sha256.Size]byte
	// Cluster is the cluster that the agent names, by full name or ID.
	Cluster  string
	Agent    *agentv1.AgentFacts
	Instance *agentv1.InstanceFacts
	// Peer is the source address of the request.
	Peer string
	// Node is the short name that the host asks for. Only a network token uses it.
	Node string
}

// Joined is the identity to sign. Repeated is true if the same token and key have joined before.
type Joined struct {
	Node        string
	UID         string
	Incarnation uint64
	Token       string
	Repeated    bool
}

// Join redeems a token for a key. Repeating the same token and key returns the same result. If enough nodes report a
// view of the ring and they do not confirm the addresses, Join returns the fault "approval-pending". The agent then
// retries until an operator decides.
func (j *Joining) Join(ctx context.Context, s JoinSpec) (Joined, error) {
	sum, err := HashToken(s.Token)
	if err != nil {
		return Joined{}, err
	}
	agent, instance, err := fleetdb.EncodeFacts(s.Agent, s.Instance)
	if err != nil {
		return Joined{}, err
	}
	id, err := j.newID()
	if err != nil {
		return Joined{}, err
	}
	c := &clusterv1.JoinNode{TokenSha256: sum[:], KeySha256: s.Key[:], Cluster: s.Cluster, Method: MethodToken, Agent: agent,
		Instance: instance, Peer: s.Peer, Id: id}
	if err := j.describeHost(ctx, c, s); err != nil {
		return Joined{}, err
	}
	if err := j.answerTokenRetry(ctx, c); err != nil {
		return Joined{}, err
	}
	r, err := state.ReplyAs[*clusterv1.JoinNodeReply](j.propose(ctx, "", "joining:"+s.Peer, "", c))
	if err != nil {
		return Joined{}, err
	}
	if err := state.DecodeFault(r.Refused); err != nil {
		return Joined{}, err
	}
	return Joined{Node: r.Node, UID: r.Uid, Incarnation: r.Incarnation, Token: r.Token, Repeated: r.Repeated}, nil
}

type tokenRow struct {
	name, cluster, node, method string
	uses, used                  int
	rejoin, revoked, replaces   bool
	expires                     int64
}

// tokenOf reads the token of a join. A network token has a node only if the key has asked before.
func tokenOf(ctx context.Context, q state.Querier, c *clusterv1.JoinNode) (t tokenRow, known bool, err error) {
	known, err = state.Found(q.QueryRowContext(ctx,
		`SELECT name, cluster, node, method, uses, used, rejoin, revoked, replaces, expires_ms FROM node_tokens WHERE sha256 = ?`, c.TokenSha256).
		Scan(&t.name, &t.cluster, &t.node, &t.method, &t.uses, &t.used, &t.rejoin, &t.revoked, &t.replaces, &t.expires))
	if err == nil && t.method == MethodNetwork {
		t.node, err = nodeOfKey(ctx, q, t, c.KeySha256)
	}
	return t, known, err
}

func applyJoinNode(a *state.Apply, c *clusterv1.JoinNode) (*clusterv1.JoinNodeReply, error) {
	t, known, err := tokenOf(a.Context(), a.Querier(), c)
	if err != nil {
		return nil, err
	}
	if !known {
		return nil, UnknownToken()
	}
	if t.node == "" {
		if t.node, err = createHostNode(a, c, t); err != nil {
			return nil, err
		}
	}
	if again, err := joinedBefore(a, c, t); again != nil || err != nil {
		return again, err
	}
	approved, err := approvedToken(a, c, t)
	if err != nil {
		return nil, err
	}
	switch {
	case t.revoked:
		return nil, errTokenRevoked()
	case t.used >= t.uses:
		return alarmReused(a, c, t)
	case t.expires <= a.Now.UnixMilli() && !approved:
		return nil, t.errExpired()
	case t.method != c.Method:
		return nil, fault.New(fault.Refused, "token-method", "this join token is not for method %.32q", c.Method)
	case c.Cluster != t.cluster && c.Cluster != resource.Last(t.cluster):
		return nil, fault.New(fault.Refused, "token-cluster", "this join token is not for cluster %.100q", c.Cluster).
			Do("set cluster in agent.yaml to the one that the token was made for")
	}
	if held, err := heldByAnother(a, c, t); held != nil || err != nil {
		return held, err
	}
	return redeemToken(a, c, t)
}

// UnknownToken returns the error for a token that does not exist here.
func UnknownToken() error {
	return fault.New(fault.Unauthenticated, "token-unknown", "this join token is not known here").
		Do("check that it was copied whole and is of this system; make one with `csm cluster join-command`")
}

// joinedBefore answers a retry whose first reply was lost.
func joinedBefore(a *state.Apply, c *clusterv1.JoinNode, t tokenRow) (*clusterv1.JoinNodeReply, error) {
	var uid, agentState string
	var incarnation uint64
	ok, err := state.Found(a.QueryRow(`SELECT u.uid, u.incarnation, g.state FROM node_token_uses u JOIN agents g ON g.uid = u.uid AND g.incarnation = u.incarnation
		WHERE u.token = ? AND u.key_sha256 = ?`, t.name, c.KeySha256).Scan(&uid, &incarnation, &agentState))
	if !ok || err != nil {
		return nil, err
	}
	if agentState != fleetdb.Active {
		return nil, fault.New(fault.Refused, "agent-"+agentState, "the identity that this token made for %s is %s",
			resource.Short(t.node), agentState).
			Do("see `csm node get %s`", resource.Short(t.node))
	}
	return &clusterv1.JoinNodeReply{Node: t.node, Uid: uid, Incarnation: incarnation, Token: t.name, Repeated: true}, nil
}

// alarmReused refuses a used token that comes with another key, and raises an alarm. Either the token was copied, or
// the host lost its key before it received its identity. The refusal is part of the reply, so that the alarm is
// committed.
func alarmReused(a *state.Apply, c *clusterv1.JoinNode, t tokenRow) (*clusterv1.JoinNodeReply, error) {
	err := fleetdb.RaiseAlarm(a, "token-reused", t.node, "a used join token came again with another key from "+c.Peer)
	refused := fault.New(fault.Refused, "token-used", "this join token was used before, by another key").
		Do("if this host did not use it, somebody else did: check `csm node get %s`, revoke that agent, and make a new token",
			resource.Short(t.node))
	return &clusterv1.JoinNodeReply{Refused: state.EncodeFault(refused)}, err
}

// redeemToken redeems the token. It starts the node's next incarnation and revokes the previous identity.
func redeemToken(a *state.Apply, c *clusterv1.JoinNode, t tokenRow) (*clusterv1.JoinNodeReply, error) {
	var agent agentv1.AgentFacts
	var instance agentv1.InstanceFacts
	if err := proto.Unmarshal(c.Agent, &agent); err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the agent's facts cannot be read")
	}
	if err := proto.Unmarshal(c.Instance, &instance); err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the instance's facts cannot be read")
	}
	if err := SameRing(a, t.cluster, &instance); err != nil {
		return nil, err
	}
	var uid string
	var incarnation uint64
	if err := a.QueryRow(`SELECT uid, incarnation FROM nodes WHERE name = ?`, t.node).Scan(&uid, &incarnation); err != nil {
		return nil, err
	}
	if incarnation > 0 && !t.rejoin {
		return nil, fault.New(fault.Refused, "node-joined", "the node %s has joined already by another token", resource.Short(t.node)).
			Do("use `csm node rejoin %s` if its host was replaced", resource.Short(t.node))
	}
	if err := checkHostID(a, t, instance.HostId); err != nil {
		return nil, err
	}
	if err := RequireNewKey(a, c.KeySha256); err != nil {
		return nil, err
	}
	how, waits, err := confirmTokenJoin(a, c, t, &instance)
	if waits != nil || err != nil {
		return waits, err
	}
	if err := closeRequest(a, c.KeySha256); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE node_tokens SET used = used + 1, revision = ? WHERE name = ?`, a.Index, t.name); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO node_token_uses (token, key_sha256, uid, incarnation, used_ms, confirmed) VALUES (?,?,?,?,?,?)`,
		t.name, c.KeySha256, uid, incarnation+1, a.Now.UnixMilli(), how); err != nil {
		return nil, err
	}
	if instance.Running {
		if err := markForRunningRing(a, t); err != nil {
			return nil, err
		}
	}
	a.Touch(state.Updated, t.name)
	// A suspension revokes the node's tokens, so this one was made later by a caller who may lift it.
	if err := restriction.Suspension.Forget(a, t.node); err != nil {
		return nil, err
	}
	reply, err := Enrol(a,
		Enrolment{Node: t.node, UID: uid, Incarnation: incarnation, Key: c.KeySha256, Facts: &agent, Agent: c.Agent,
			Instance: c.Instance, Running: instance.Running, Replaces: t.replaces})
	if err != nil {
		return nil, err
	}
	reply.Token = t.name
	return reply, nil
}

func errKeyReused() error {
	return fault.New(fault.Refused, "key-reused", "this key is already the identity of another agent").
		Do("let the agent make a new key: one state folder for each Cassandra")
}

// RequireNewKey refuses a key that an agent already has.
func RequireNewKey(a *state.Apply, key []byte) error {
	var n int
	err := a.QueryRow(`SELECT count(*) FROM agents WHERE key_sha256 = ?`, key).Scan(&n)
	if err == nil && n > 0 {
		return errKeyReused()
	}
	return err
}

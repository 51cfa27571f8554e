package joining

import (
	"bytes"
	"context"
	"crypto/sha256"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// challengeKept is how long a used challenge is remembered. It far exceeds the lifetime of the connection that the
// challenge is bound to.
const challengeKept = 24 * time.Hour

// PossessionSpec is a proof of possession whose signature and chain were checked.
type PossessionSpec struct {
	// Anchor is the external anchor that the chain was verified against. It determines the cluster.
	Anchor trust.Anchor
	// Key and CassandraKey are the SHA-256 of the SubjectPublicKeyInfo of the new key and of Cassandra's current key.
	Key, CassandraKey [sha256.Size]byte
	// Challenge binds the signature to the connection.
	Challenge [sha256.Size]byte
	// NotAfter and Attested are the expiry and the names of Cassandra's current certificate.
	NotAfter time.Time
	Attested nodenames.Names
	// Node and Names are what the agent asks for.
	Node  string
	Names nodenames.Names
	// Agent, Instance and Peer are as in JoinSpec.
	Agent    *agentv1.AgentFacts
	Instance *agentv1.InstanceFacts
	Peer     string
}

// JoinByPossession creates an identity for the holder of Cassandra's key. Either the anchor's rule and the gossip of
// two peers must cover the names, or an operator must approve the join. Otherwise it returns the fault
// "approval-pending" with the reasons, and the agent retries.
func (j *Joining) JoinByPossession(ctx context.Context, s PossessionSpec) (Joined, error) {
	c, err := j.possessionCommand(s)
	if err != nil {
		return Joined{}, err
	}
	// An agent that waits for approval retries often. Answer without a command while nothing has changed.
	waits, err := state.Read(ctx, j.read, func(ctx context.Context, q state.Querier) (error, error) {
		return answerPossessionRetry(ctx, q, c, j.clock.Now())
	})
	if err != nil {
		return Joined{}, err
	}
	if waits != nil {
		return Joined{}, waits
	}
	r, err := state.ReplyAs[*clusterv1.JoinNodeReply](j.propose(ctx, c.Cluster, "joining:"+s.Peer, "", c))
	if err != nil {
		return Joined{}, err
	}
	if err := state.DecodeFault(r.Refused); err != nil {
		return Joined{}, err
	}
	return Joined{Node: r.Node, UID: r.Uid, Incarnation: r.Incarnation, Repeated: r.Repeated}, nil
}

func (j *Joining) possessionCommand(s PossessionSpec) (*clusterv1.JoinByPossession, error) {
	if err := resource.CheckID("node", s.Node); err != nil {
		return nil, err
	}
	names, err := s.Names.Normalise()
	if err != nil {
		return nil, err
	}
	if names.Empty() {
		return nil, fault.New(fault.Invalid, "no-names", "the agent's request contains no name").
			Do("check listen_address in cassandra.yaml")
	}
	agent, instance, err := fleetdb.EncodeFacts(s.Agent, s.Instance)
	if err != nil {
		return nil, err
	}
	id, err := j.newID()
	if err != nil {
		return nil, err
	}
	uid, err := j.newID()
	if err != nil {
		return nil, err
	}
	return &clusterv1.JoinByPossession{KeySha256: s.Key[:], Challenge: s.Challenge[:], Cluster: s.Anchor.Cluster,
		Anchor: s.Anchor.Name, CassandraKeySha256: s.CassandraKey[:],
		NotAfterMs: s.NotAfter.UnixMilli(), Attested: s.Attested.Wire(), Node: s.Node, Names: names.Wire(), Agent: agent,
		Instance: instance, Peer: s.Peer, Id: id, NodeUid: uid}, nil
}

func applyJoinByPossession(a *state.Apply, c *clusterv1.JoinByPossession) (*clusterv1.JoinNodeReply, error) {
	rule, err := anchorInForce(a, c)
	if err != nil {
		return nil, err
	}
	if again, err := joinedByPossessionBefore(a, c); again != nil || err != nil {
		return again, err
	}
	if refused, err := useChallenge(a, c); refused != nil || err != nil {
		return refused, err
	}
	if c.NotAfterMs <= a.Now.UnixMilli() {
		return nil, errLeafExpired(state.Time(c.NotAfterMs))
	}
	var instance agentv1.InstanceFacts
	if err := proto.Unmarshal(c.Instance, &instance); err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the instance's facts cannot be read")
	}
	if instance.ClusterName == "" {
		return nil, fault.New(fault.Invalid, "no-cluster-name", "the agent does not know the cluster_name of its Cassandra").
			Do("let it read cassandra.yaml: `csm-agent inspect`")
	}
	if err := SameRing(a, c.Cluster, &instance); err != nil {
		return nil, err
	}
	if err := RequireNewKey(a, c.KeySha256); err != nil {
		return nil, err
	}
	req, asked, err := requestOfKey(a.Context(), a.Querier(), c.KeySha256)
	if err != nil {
		return nil, err
	}
	if asked && req.state == requestDenied {
		return nil, req.errDenied()
	}
	x, err := possessionAttempt(c)
	if err != nil {
		return nil, err
	}
	if !asked || !req.approves(x, a.Now) {
		why, err := doubtsOf(a.Context(), a.Querier(), c, rule)
		if err != nil {
			return nil, err
		}
		if len(why) > 0 {
			return queueRequest(a, x, req, why)
		}
	}
	return enrolByPossession(a, c, &instance)
}

// answerPossessionRetry returns the answer to a retry that would change nothing.
func answerPossessionRetry(ctx context.Context, q state.Querier, c *clusterv1.JoinByPossession, now time.Time) (error, error) {
	x, err := possessionAttempt(c)
	if err != nil {
		return nil, err
	}
	var rule string
	if ok, err := state.Found(q.QueryRowContext(ctx, `SELECT rule FROM external_anchors WHERE name = ?`, c.Anchor).
		Scan(&rule)); err != nil || !ok {
		return nil, err
	}
	parsed, err := nodenames.RuleFromColumn(rule)
	if err != nil {
		return nil, err
	}
	return stillPending(ctx, q, x, now, func() ([]string, error) { return doubtsOf(ctx, q, c, parsed) })
}

// anchorInForce returns the anchor's rule. It refuses an anchor whose registration was removed or has expired.
func anchorInForce(a *state.Apply, c *clusterv1.JoinByPossession) (nodenames.Rule, error) {
	var rule string
	var expires int64
	ok, err := state.Found(a.QueryRow(`SELECT rule, expires_ms FROM external_anchors WHERE name = ? AND cluster = ?`, c.Anchor, c.Cluster).
		Scan(&rule, &expires))
	switch {
	case err != nil:
		return nodenames.Rule{}, err
	case !ok:
		return nodenames.Rule{}, trust.NoAnchor(c.Anchor)
	case expires <= a.Now.UnixMilli():
		return nodenames.Rule{}, errAnchorExpired(c.Anchor, state.Time(expires))
	}
	return nodenames.RuleFromColumn(rule)
}

func errAnchorExpired(name string, end time.Time) error {
	return fault.New(fault.Refused, "anchor-expired", "the registration of the anchor %.12s ended at %s",
		resource.Last(name), end.Format(time.RFC3339)).
		Do("register it again with `csm cluster trust add-anchor`, or join by a token")
}

func errLeafExpired(end time.Time) error {
	return fault.New(fault.Refused, "leaf-expired", "the certificate that Cassandra uses expired at %s, so it proves nothing",
		end.Format(time.RFC3339)).
		Do("join this node by a token: `csm cluster join-command`")
}

// joinedByPossessionBefore answers a retry whose first reply was lost. A retry has the same new key and the same Cassandra key.
func joinedByPossessionBefore(a *state.Apply, c *clusterv1.JoinByPossession) (*clusterv1.JoinNodeReply, error) {
	var uid, node, st string
	var incarnation uint64
	var key []byte
	ok, err := state.Found(a.QueryRow(`SELECT p.uid, p.incarnation, p.node, p.cassandra_key_sha256, g.state FROM possessions p JOIN agents g ON g.uid = p.uid AND g.incarnation = p.incarnation
		WHERE p.key_sha256 = ?`, c.KeySha256).Scan(&uid, &incarnation, &node, &key, &st))
	switch {
	case err != nil || !ok:
		return nil, err
	case !bytes.Equal(key, c.CassandraKeySha256):
		return nil, errKeyReused()
	case st != fleetdb.Active:
		return nil, fault.New(fault.Refused, "agent-"+st, "the identity that this key got for %s is %s", resource.Short(node), st).
			Do("see `csm node get %s`", resource.Short(node))
	}
	return &clusterv1.JoinNodeReply{Node: node, Uid: uid, Incarnation: incarnation, Repeated: true}, nil
}

// useChallenge records the challenge of a proof. The same challenge with another key is a replay, which it refuses with
// an alarm.
func useChallenge(a *state.Apply, c *clusterv1.JoinByPossession) (*clusterv1.JoinNodeReply, error) {
	if len(c.Challenge) != sha256.Size {
		return nil, fault.New(fault.Invalid, "no-challenge", "the evidence is bound to nothing")
	}
	var key []byte
	used, err := state.Found(a.QueryRow(`SELECT key_sha256 FROM join_challenges WHERE challenge = ?`, c.Challenge).Scan(&key))
	switch {
	case err != nil:
		return nil, err
	case used && bytes.Equal(key, c.KeySha256):
		return nil, nil
	case used:
		refused := fault.New(fault.Refused, "evidence-replayed", "this proof of possession was used before, for another key").
			Do("an agent makes a new one at each attempt; if it was not yours, look at who asked from %s", c.Peer)
		return &clusterv1.JoinNodeReply{Refused: state.EncodeFault(refused)}, fleetdb.RaiseAlarm(a, "evidence-replayed",
			c.Cluster, "a proof of possession came again with another key from "+c.Peer)
	}
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`DELETE FROM join_challenges WHERE challenge IN (SELECT challenge FROM join_challenges WHERE used_ms < ? ORDER BY used_ms, challenge LIMIT 10)`,
		a.SteadyNow().Add(-challengeKept).UnixMilli()); err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT INTO join_challenges (challenge, key_sha256, used_ms) VALUES (?,?,?)`, c.Challenge, c.KeySha256, now)
	return nil, err
}

// nodeWithKey returns another node of the tenant that joined with a Cassandra key, or "".
func nodeWithKey(ctx context.Context, q state.Querier, node string, key []byte) (other string, _ error) {
	within := resource.Tenant(resource.Segment(node, "tenants"))
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT node FROM possessions WHERE `+state.Below("node")+`
		AND cassandra_key_sha256 = ?2 AND node <> ?3 ORDER BY node LIMIT 1`, within, key, node).Scan(&other))
	return other, err
}

// doubtsOf reads the facts about a join by possession, and returns the reasons why an operator must decide.
func doubtsOf(ctx context.Context, q state.Querier, c *clusterv1.JoinByPossession, rule nodenames.Rule) ([]string, error) {
	node := c.Cluster + "/nodes/" + c.Node
	w := claimant{names: nodenames.FromWire(c.Names), attested: nodenames.FromWire(c.Attested), peer: c.Peer, taken: map[string]string{}}
	var recorded string
	known, err := state.Found(q.QueryRowContext(ctx, `SELECT names, incarnation FROM nodes WHERE name = ?`, node).
		Scan(&recorded, &w.incarnation))
	if err != nil {
		return nil, err
	}
	if known {
		if w.recorded, err = nodenames.FromColumn(recorded); err != nil {
			return nil, err
		}
	}
	if w.sharedWith, err = nodeWithKey(ctx, q, node, c.CassandraKeySha256); err != nil {
		return nil, err
	}
	if err := takenNames(ctx, q, c.Cluster, node, w.taken); err != nil {
		return nil, err
	}
	var instance agentv1.InstanceFacts
	if err := proto.Unmarshal(c.Instance, &instance); err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the instance's facts cannot be read")
	}
	if w.enrolled, w.seenBy, err = ring.CountGossip(ctx, q, c.Cluster, node, instance.HostId, w.names.IPs); err != nil {
		return nil, err
	}
	return possessionDoubts(rule, w), nil
}

func takenNames(ctx context.Context, q state.Querier, cluster, node string, taken map[string]string) error {
	rows, err := q.QueryContext(ctx, `SELECT name, names FROM nodes WHERE cluster = ? AND name <> ? ORDER BY name`, cluster, node)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var name, column string
		if err := rows.Scan(&name, &column); err != nil {
			return err
		}
		n, err := nodenames.FromColumn(column)
		if err != nil {
			return err
		}
		for _, x := range n.All() {
			taken[x] = name
		}
	}
	return rows.Err()
}

// enrolByPossession creates the identity. It also creates the node if it is new, and closes the agent's join request.
func enrolByPossession(a *state.Apply, c *clusterv1.JoinByPossession, instance *agentv1.InstanceFacts) (*clusterv1.JoinNodeReply, error) {
	var agent agentv1.AgentFacts
	if err := proto.Unmarshal(c.Agent, &agent); err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-facts", "the agent's facts cannot be read")
	}
	node, now := c.Cluster+"/nodes/"+c.Node, a.Now.UnixMilli()
	column, err := nodenames.FromWire(c.Names).Column()
	if err != nil {
		return nil, err
	}
	uid, incarnation := c.NodeUid, uint64(0)
	known, err := state.Found(a.QueryRow(`SELECT uid, incarnation FROM nodes WHERE name = ?`, node).Scan(&uid, &incarnation))
	switch {
	case err != nil:
		return nil, err
	case !known:
		_, err = a.Exec(`INSERT INTO nodes (name, cluster, uid, incarnation, names, running, changed, created_ms, updated_ms, revision) VALUES (?,?,?,0,?,0,?,?,?,?)`,
			node, c.Cluster, uid, column, a.Index, now, now, a.Index)
		a.Touch(state.Created, node)
	default: // the requested names are among the recorded ones, or an operator approved them
		_, err = a.Exec(`UPDATE nodes SET names = ? WHERE name = ?`, column, node)
	}
	if err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO possessions (key_sha256, uid, incarnation, node, cassandra_key_sha256, anchor, joined_ms) VALUES (?,?,?,?,?,?,?)`,
		c.KeySha256, uid, incarnation+1, node, c.CassandraKeySha256, c.Anchor, now); err != nil {
		return nil, err
	}
	if err := closeRequest(a, c.KeySha256); err != nil {
		return nil, err
	}
	return Enrol(a, Enrolment{Node: node, UID: uid, Incarnation: incarnation, Key: c.KeySha256, Facts: &agent,
		Agent: c.Agent, Instance: c.Instance, Running: instance.Running})
}

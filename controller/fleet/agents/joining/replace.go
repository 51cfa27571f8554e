package joining

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"io"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Replace gives a node's name to another host. It revokes the old identity now, sets the new host's names if any are
// given, and creates a token for it. One command does all of this atomically.
func (j *Joining) Replace(ctx context.Context, node string, names nodenames.Names, ttl time.Duration,
	reason, actor string) (secret string, t Token, err error) {
	if reason == "" {
		return "", Token{}, fault.NoReason()
	}
	names, err = names.Normalise()
	if err != nil {
		return "", Token{}, err
	}
	cluster := resource.Parent(node)
	secret, c, err := j.tokenCommand(cluster, TokenSpec{Node: resource.Last(node), Names: names, TTL: ttl, Rejoin: true})
	if err != nil {
		return "", Token{}, err
	}
	res, err := j.propose(ctx, node, actor, reason, &clusterv1.ReplaceNode{Token: c, Reason: reason})
	if err != nil {
		return "", Token{}, err
	}
	t, err = j.readCreated(ctx, c, res, actor)
	return secret, t, err
}

// tokenCommand generates a token's secret and the command that registers the token.
func (j *Joining) tokenCommand(cluster string, spec TokenSpec) (secret string, c *clusterv1.CreateNodeToken, err error) {
	if spec.TTL == 0 {
		spec.TTL = DefaultTokenTTL
	}
	if spec.TTL < time.Minute || spec.TTL > MaxTokenTTL {
		return "", nil, fault.New(fault.Invalid, "bad-ttl", "the lifetime of a join token is 1m to %d days, not %s",
			MaxTokenTTL/(24*time.Hour), spec.TTL)
	}
	if spec.Uses == 0 {
		spec.Uses = 1
	}
	most := 100
	if len(spec.Networks) > 0 {
		most = maxNetworkUses
	}
	if spec.Uses < 0 || spec.Uses > most {
		return "", nil, fault.New(fault.Invalid, "bad-uses", "a join token is used 1 to %d times, not %d", most, spec.Uses)
	}
	raw := make([]byte, tokenBytes)
	if _, err := io.ReadFull(j.rand, raw); err != nil {
		return "", nil, fault.Wrap(err, fault.Internal, "no-randomness", "cannot read random bytes")
	}
	secret = tokenPrefix + base64.RawURLEncoding.EncodeToString(raw)
	sum := sha256.Sum256([]byte(secret))
	id, err := j.newID()
	if err != nil {
		return "", nil, err
	}
	uid, err := j.newID()
	if err != nil {
		return "", nil, err
	}
	return secret, &clusterv1.CreateNodeToken{Cluster: cluster, Id: id, Sha256: sum[:], Node: spec.Node, NodeUid: uid,
		Names: spec.Names.Wire(),
		TtlMs: spec.TTL.Milliseconds(), Uses: uint32(spec.Uses), Method: MethodToken, Rejoin: spec.Rejoin}, nil
}

func applyReplaceNode(a *state.Apply, c *clusterv1.ReplaceNode) (*clusterv1.Empty, error) {
	t := c.GetToken()
	node := t.GetCluster() + "/nodes/" + t.GetNode()
	incarnation, err := fleetdb.Incarnation(a, node)
	if err != nil {
		return nil, err
	}
	if incarnation == 0 {
		return nil, fault.New(fault.NotFound, "no-agent", "no agent has ever joined for %s: there is nothing to replace",
			resource.Short(node)).
			Do("let it join: `csm cluster join-command %s`", resource.Short(node))
	}
	if names := nodenames.FromWire(t.Names); !names.Empty() {
		column, err := names.Column()
		if err != nil {
			return nil, err
		}
		if _, err := a.Exec(`UPDATE nodes SET names = ?, changed = ? WHERE name = ?`, column, a.Index, node); err != nil {
			return nil, err
		}
	}
	t.Names, t.Rejoin = &agentv1.Names{}, true
	if _, err := applyCreateNodeToken(a, t); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`UPDATE node_tokens SET replaces = 1 WHERE name = ?`, resource.JoinToken(t.Cluster, t.Id)); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, registry.EndIdentity(a, node, "its host is replaced: "+c.Reason)
}

// checkHostID compares the joining node's host ID with that of the previous incarnation, if both are known. A rejoin must
// have the same host ID, and a replacement a different one.
func checkHostID(a *state.Apply, t tokenRow, hostID string) error {
	was, err := ring.HostIDOf(a.Context(), a.Querier(), t.node)
	if err != nil || was == "" || hostID == "" || !t.rejoin {
		return err
	}
	switch {
	case t.replaces && was == hostID:
		return fault.New(fault.Refused, "same-host", "this Cassandra is the one with host id %s that %s was before", hostID,
			resource.Short(t.node)).
			Do("it is rebuilt, not replaced: `csm node rejoin %s`", resource.Short(t.node))
	case !t.replaces && was != hostID:
		return fault.New(fault.Refused, "other-host", "this Cassandra has host id %s, %s had %s", hostID, resource.Short(t.node), was).
			Do("if it takes that node's place: `csm node replace %s`", resource.Short(t.node))
	}
	return nil
}

package joining

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// runningRings marks the network tokens that have admitted a running Cassandra. Such a token is for a ring that exists. Any other
// builds or extends one, which looks complete after each new node.
var runningRings = state.Alteration{Number: 10261, Opens: "join tokens that end when their ring is complete",
	SQL: `ALTER TABLE node_tokens ADD COLUMN for_running_ring INTEGER NOT NULL DEFAULT 0`}

func markForRunningRing(a *state.Apply, t tokenRow) error {
	if t.method != MethodNetwork || !a.InForce(state.Release13) {
		return nil
	}

	_, err := a.Exec(`UPDATE node_tokens SET for_running_ring = 1 WHERE name = ?`, t.name)
	return err
}

// EndSpareTokens revokes the network tokens of each ring whose members have all joined. Every host keeps a copy of such a token.
func (j *Joining) EndSpareTokens(ctx context.Context) error {
	spare, err := state.Read(ctx, j.read, j.readSpareTokens)
	if err != nil {
		return fmt.Errorf("find the join tokens of complete rings: %w", err)
	}

	for _, name := range spare {
		p := state.Proposal{ID: rand.Text(), Actor: "system", Tenant: resource.Segment(name, "tenants"),
			Reason: "every member of the ring has joined", Command: &clusterv1.RevokeNodeToken{Name: name}}
		if _, err := j.log.Propose(ctx, p); err != nil {
			return fmt.Errorf("revoke %s: %w", name, err)
		}
	}
	return nil
}

func (j *Joining) readSpareTokens(ctx context.Context, q state.Querier) (spare []string, err error) {
	if known, err := state.InForce(ctx, q, state.Release13); err != nil || !known {
		return nil, err
	}
	open, err := state.Collect(ctx, q, state.Text,
		`SELECT name FROM node_tokens WHERE for_running_ring AND NOT revoked AND used < uses AND expires_ms > ? ORDER BY name`,
		j.clock.Now().UnixMilli())
	if err != nil {
		return nil, err
	}

	for _, name := range open {
		members, err := ring.Of(ctx, q, resource.Parent(name))
		if err != nil {
			return nil, err
		}
		if isComplete(members) {
			spare = append(spare, name)
		}
	}
	return spare, nil
}

func isComplete(r ring.Membership) bool {
	if len(r.Members) == 0 || len(r.Doubts) > 0 {
		return false
	}
	return !slices.ContainsFunc(r.Members, func(m ring.Member) bool { return m.Node == "" })
}

package rotation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/fleet/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// This file holds what Apply does for an automatic rotation: one of the kind Peer that the leader starts, to evict former peers.

// The audit events of StartEviction and StopEviction.
var (
	EvictionStarted = events.Type{Name: "rotation.evict", Severity: events.Medium, Doc: "CSM began to replace a peer CA, to shut out former nodes."}
	EvictionStopped = events.Type{Name: "rotation.stop", Severity: events.Info, Doc: "CSM stopped its own rotation, because no node is left."}
)

// isAutomatic reports whether the leader has started the rotation. Only then does a routine one retire by itself.
func (r row) isAutomatic() bool { return !r.emergency && slices.Contains(r.relaxed, relaxByHand) }

// automaticNote completes a refusal that an automatic rotation causes.
func (r row) automaticNote() string {
	if !r.isAutomatic() {
		return ""
	}
	return "; CSM started it to " + r.reason + ". It ends by itself, and an emergency rotation takes its place"
}

func automatic(cluster string) Wanted {
	return Wanted{Cluster: cluster, Peers: true, isAutomatic: true}
}

// applyStartEviction starts an automatic rotation, or gives the running one another pace and reason.
func (m machine) applyStartEviction(a *state.Apply, c *clusterv1.StartEviction) (*clusterv1.StartRotationReply, error) {
	bake := time.Duration(c.BakeMs) * time.Millisecond
	r, isRunning, err := runningRotation(a.Context(), a.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}
	if isRunning && r.isAutomatic() {
		return &clusterv1.StartRotationReply{Name: r.name}, m.setBake(a, r, bake, c.Reason)
	}

	p, r, err := m.planStart(a, automatic(c.Cluster))
	if err != nil {
		return nil, err
	}
	r.reason, r.planHash, r.bake = c.Reason, p.computeHash(), bake
	return m.start(a, r, nil)
}

func (m machine) setBake(a *state.Apply, r row, bake time.Duration, reason string) error {
	if _, err := a.Exec(`UPDATE rotations SET bake_ms = ?, reason = ?, updated_ms = ?, revision = ? WHERE name = ?`,
		bake.Milliseconds(), reason, a.Now.UnixMilli(), a.Index, r.name); err != nil {
		return fmt.Errorf("change the pace of %s: %w", r.name, err)
	}

	if r.hasWaves() {
		if err := m.waves.SetBake(a, r.rollout, bake); err != nil {
			return fmt.Errorf("change the pace of %s: %w", r.rollout, err)
		}
	}
	return addEvent(a, r, fmt.Sprintf("the pause between waves is now %s: %s", bake, reason))
}

const noNodesLeft = "the cluster has no node that CSM manages"

func (m machine) applyStopEviction(a *state.Apply, c *clusterv1.StopEviction) (*clusterv1.Empty, error) {
	r, err := getRow(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	if r.phase.Ended() {
		return nil, errEnded(r)
	}
	if !r.isAutomatic() {
		return nil, fault.New(fault.Refused, "not-automatic", "an operator has started the rotation %s", shortName(r.name)).
			Do("finish it, or roll it back")
	}
	return &clusterv1.Empty{}, m.abandon(a, r, noNodesLeft)
}

// abandon ends an automatic rotation where it stands. That is safe in each phase, because all members trust every CA that still has
// a leaf in service. The next rotation withdraws all peer CAs that a store has, or takes up the one on standby.
func (m machine) abandon(a *state.Apply, r row, why string) error {
	if err := m.controlWaves(a, r, "abort", why); err != nil {
		return err
	}
	if err := m.pinAuthority(a, r, ""); err != nil {
		return err
	}

	// The next rotation changes these members too, and would otherwise be refused because they have missed this one.
	if _, err := a.Exec(`DELETE FROM rotation_asides WHERE rotation = ?`, r.name); err != nil {
		return fmt.Errorf("forget the members that %s has set aside: %w", r.name, err)
	}
	return enterPhase(a, r, phases.RolledBack, "stopped in phase "+string(r.phase)+": "+why)
}

// giveWay abandons a cluster's automatic rotation for an emergency.
func (m machine) giveWay(a *state.Apply, cluster string) error {
	r, isRunning, err := runningRotation(a.Context(), a.Querier(), cluster)
	if err != nil || !isRunning || !r.isAutomatic() {
		return err
	}
	return m.abandon(a, r, "an emergency rotation takes its place")
}

// forgetEvicted drops the revoked members that were set aside. They never catch up: a host that joins again gets new stores.
func forgetEvicted(a *state.Apply, r row) error {
	_, err := a.Exec(`DELETE FROM rotation_asides WHERE rotation = ? AND NOT EXISTS (SELECT 1 FROM nodes n
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.name = rotation_asides.node AND n.incarnation = rotation_asides.incarnation AND g.state <> ?) AND node <> ''`, r.name, record.Revoked)
	return err
}

// excludeRevoked lets an automatic rotation go on without the members that it is to shut out. While such a member serves, the ring
// would lose a replica, so an operator must set it aside.
//
// That includes a replaced host whose successor has joined. Otherwise the gates would refuse the successor its first certificate.
func (s *viewLoader) excludeRevoked(members []Member) error {
	if !s.r.isAutomatic() {
		return nil
	}
	endedHosts, err := removal.EndedHosts(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return fmt.Errorf("read the former hosts of %s: %w", s.r.cluster, err)
	}

	for i := range members {
		m := &members[i]
		if n := move.StandingOf(s.standings, m.Node); n != nil {
			m.isRevoked = n.Agent == record.Revoked
		} else {
			m.isRevoked = slices.Contains(endedHosts, m.HostID)
		}

		switch {
		case !m.isRevoked:
		case m.Aside != "":
			m.Up = false
		case !m.Up:
			m.Aside = "its agent is revoked"
		}
	}
	return nil
}

// hasAgents reports whether a node of the cluster has an agent that is not revoked.
func hasAgents(ctx context.Context, q state.Querier, cluster string) (yes bool, _ error) {
	err := q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.cluster = ? AND g.state <> ?)`, cluster, record.Revoked).Scan(&yes)
	return yes, err
}

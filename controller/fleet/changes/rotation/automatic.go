package rotation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// This file decides the commands of an automatic rotation: one of the kind Peer that the leader starts, to evict former peers.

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

// decideStartEviction starts an automatic rotation, or gives the running one another pace and reason.
func (m machine) decideStartEviction(in *state.Deciding, c *clusterv1.StartEviction) (*result, error) {
	bake := time.Duration(c.BakeMs) * time.Millisecond
	r, _, err := runningRotation(in.Context(), in.Querier(), c.Cluster)
	if err != nil {
		return nil, err
	}

	if r.isAutomatic() {
		r.bake, r.reason = bake, c.Reason
		d := m.newDecider(in, r)
		d.saveRow()
		if r.hasWaves() {
			d.add(&effect{Kind: &resultsv1.RotationEffect_WavesBakeMs{WavesBakeMs: c.BakeMs}})
		}
		d.addEvent("the pause between waves is now %s: %s", bake, c.Reason)
		return d.result, nil
	}

	p, r, err := m.planStart(in, automatic(c.Cluster))
	if err != nil {
		return nil, err
	}
	r.reason, r.planHash, r.bake = c.Reason, p.computeHash(), bake
	return m.start(in, r, nil)
}

const noNodesLeft = "the cluster has no node that CSM manages"

func (m machine) decideStopEviction(in *state.Deciding, c *clusterv1.StopEviction) (*result, error) {
	d, err := m.deciderOfRunning(in, c.Name)
	if err != nil {
		return nil, err
	}
	if !d.r.isAutomatic() {
		return nil, fault.New(fault.Refused, "not-automatic", "an operator has started the rotation %s", shortName(c.Name)).
			Do("finish it, or roll it back")
	}

	d.result.Abandonment = &resultsv1.RotationResult_Abandonment{Rotation: c.Name, Why: noNodesLeft}
	return d.result, nil
}

// replaceAutomatic abandons the cluster's automatic rotation for an emergency.
func (d *decider) replaceAutomatic() error {
	r, _, err := runningRotation(d.in.Context(), d.in.Querier(), d.r.cluster)
	if r.isAutomatic() {
		d.result.Abandonment = &resultsv1.RotationResult_Abandonment{Rotation: r.name, Why: "an emergency rotation takes its place"}
	}
	return err
}

// forgetEvicted drops the revoked members that were set aside. They never catch up: a host that joins again gets new stores.
func (d *decider) forgetEvicted() error {
	hosts, err := state.Collect(d.in.Context(), d.in.Querier(), state.Text, `SELECT host_id FROM rotation_asides x WHERE rotation = ? AND node <> ''
		AND NOT EXISTS (SELECT 1 FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		WHERE n.name = x.node AND n.incarnation = x.incarnation AND g.state <> ?) ORDER BY host_id`, d.r.name, fleetdb.Revoked)
	for _, host := range hosts {
		d.add(&effect{Kind: &resultsv1.RotationEffect_IncludedHost{IncludedHost: host}})
	}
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
		if n := storeupdate.StatusOf(s.statuses, m.Node); n != nil {
			m.isRevoked = n.Agent == fleetdb.Revoked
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
		WHERE n.cluster = ? AND g.state <> ?)`, cluster, fleetdb.Revoked).Scan(&yes)
	return yes, err
}

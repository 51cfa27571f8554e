package pods

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// awayFor is longer than an agent's pause between two lists of its ring. So no list is from before the pod joined that ring.
const awayFor = 12 * time.Minute

// The actor and the reason of a removal. The reason also marks the nodes that are still to be deleted.
const (
	watchActor = "pod watch"
	leftReason = "the pod has left the ring"
)

// An absentPod has been in a ring, and its agent has been disconnected for awayFor.
type absentPod struct{ node, hostID string }

// RemoveLeft removes and deletes the nodes of pods that a scale-down has taken out of their ring. The leader calls it.
func (p Pods) RemoveLeft(ctx context.Context) error {
	return errors.Join(p.revokeLeft(ctx), p.deleteLeft(ctx))
}

func (p Pods) revokeLeft(ctx context.Context) error {
	left, err := state.Read(ctx, p.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return findLeft(ctx, q, p.Clock.Now())
	})
	if err != nil {
		return fmt.Errorf("find the pods that have left their ring: %w", err)
	}

	var failures []error
	for _, node := range left {
		remove := &clusterv1.SetAgentState{Node: node, State: fleetdb.Revoked, Reason: leftReason}
		if _, err := registry.Propose(ctx, p.Log, node, watchActor, leftReason, remove); err != nil {
			failures = append(failures, fmt.Errorf("remove %s: %w", node, err))
		}
	}
	return errors.Join(failures...)
}

// deleteLeft tries again at its next call if a rollout or a rotation still counts the node.
func (p Pods) deleteLeft(ctx context.Context) error {
	revoked, err := state.Read(ctx, p.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return state.Collect(ctx, q, state.Text, `SELECT n.name FROM pod_joins j
			JOIN nodes n ON n.name = j.node AND n.incarnation = j.incarnation
			JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
			WHERE g.state = ? AND g.reason = ? ORDER BY n.name`, fleetdb.Revoked, leftReason)
	})
	if err != nil {
		return fmt.Errorf("list the removed pods: %w", err)
	}

	var failures []error
	for _, node := range revoked {
		_, err := registry.Propose(ctx, p.Log, node, watchActor, leftReason, &clusterv1.Forget{Name: node, Reason: leftReason})
		if err != nil && !fault.Is(err, fault.Refused) {
			failures = append(failures, fmt.Errorf("delete %s: %w", node, err))
		}
	}
	return errors.Join(failures...)
}

func findLeft(ctx context.Context, q state.Querier, now time.Time) (left []string, _ error) {
	absent, err := readAbsent(ctx, q, now)
	if err != nil || len(absent) == 0 {
		return nil, err
	}
	freezes, err := freeze.ListAt(ctx, q, now)
	if err != nil {
		return nil, fmt.Errorf("read the freezes: %w", err)
	}

	for _, pod := range absent {
		views, err := ring.Views(ctx, q, resource.Parent(pod.node))
		if err != nil {
			return nil, fmt.Errorf("read the ring of %s: %w", pod.node, err)
		}

		see, lack := ring.Witnesses(views, pod.node, func(p ring.Peer) bool { return p.HostID == pod.hostID })
		if hasLeft := len(see) == 0 && len(lack) > 0; hasLeft && freezes.On(pod.node) == nil {
			left = append(left, pod.node)
		}
	}
	return left, nil
}

func readAbsent(ctx context.Context, q state.Querier, now time.Time) ([]absentPod, error) {
	scan := func(r state.Scanner) (pod absentPod, err error) {
		err = r.Scan(&pod.node, &pod.hostID)
		return pod, err
	}
	return state.Collect(ctx, q, scan, `SELECT n.name, s.host_id FROM pod_joins j
		JOIN nodes n ON n.name = j.node AND n.incarnation = j.incarnation
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		JOIN ring_seen s ON s.node = n.name AND s.incarnation = n.incarnation
		WHERE g.state = ? AND g.connected = 0 AND g.transition_ms <= ? AND s.host_id <> '' ORDER BY n.name`,
		fleetdb.Active, now.Add(-awayFor).UnixMilli())
}

package pods

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// awayFor is longer than an agent's pause between two lists of its ring. So no list is from before the pod joined that ring.
const awayFor = 12 * time.Minute

// An absentPod has been in a ring, and its agent has been disconnected for awayFor.
type absentPod struct{ node, hostID string }

// RemoveLeft removes the nodes of pods that a scale-down has taken out of their ring. The leader calls it.
func (p Pods) RemoveLeft(ctx context.Context) error {
	left, err := state.Read(ctx, p.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return findLeft(ctx, q, p.Clock.Now())
	})
	if err != nil {
		return fmt.Errorf("find the pods that have left their ring: %w", err)
	}

	const reason = "the pod has left the ring"
	var failures []error
	for _, node := range left {
		remove := &clusterv1.SetAgentState{Node: node, State: record.Revoked, Reason: reason}
		if _, err := fleet.Propose(ctx, p.Log, node, "pod watch", reason, remove); err != nil {
			failures = append(failures, fmt.Errorf("remove %s: %w", node, err))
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
	if hasTables, err := state.InForce(ctx, q, fleet.SchemaPods); !hasTables {
		return nil, err
	}

	scan := func(r state.Scanner) (pod absentPod, err error) {
		err = r.Scan(&pod.node, &pod.hostID)
		return pod, err
	}
	return state.Collect(ctx, q, scan, `SELECT n.name, s.host_id FROM pod_joins j
		JOIN nodes n ON n.name = j.node AND n.incarnation = j.incarnation
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		JOIN ring_seen s ON s.node = n.name AND s.incarnation = n.incarnation
		WHERE g.state = ? AND g.connected = 0 AND g.transition_ms <= ? AND s.host_id <> '' ORDER BY n.name`,
		record.Active, now.Add(-awayFor).UnixMilli())
}

package rotation

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
)

// Every controller runs this file, so it changes only behind a gate. commands.go and advance.go have the leader's part.

func (m machine) storeStart(a *state.Apply, res *result) (*clusterv1.StartRotationReply, error) {
	return &clusterv1.StartRotationReply{Name: res.Rotation}, m.store(a, res)
}

func (m machine) storeAdvance(a *state.Apply, res *result) (*clusterv1.AdvanceRotationReply, error) {
	return &clusterv1.AdvanceRotationReply{Action: res.Action}, m.store(a, res)
}

func (m machine) storeChange(a *state.Apply, res *result) (*clusterv1.Empty, error) {
	return &clusterv1.Empty{}, m.store(a, res)
}

// store writes what the leader has decided.
func (m machine) store(a *state.Apply, res *result) error {
	if x := res.Abandonment; x != nil {
		if err := m.abandon(a, x.Rotation, x.Why); err != nil {
			return err
		}
	}
	if res.Start != nil {
		if err := insertRow(a, res.Rotation, res.Start); err != nil {
			return err
		}
	}

	r, err := getRow(a.Context(), a.Querier(), res.Rotation)
	for _, e := range res.Effects {
		if err == nil {
			err = m.write(a, r, e)
		}
	}
	return err
}

func (m machine) write(a *state.Apply, r row, e *effect) (err error) {
	switch x := e.Kind.(type) {
	case *resultsv1.RotationEffect_Event:
		err = addEvent(a, r, x.Event)
	case *resultsv1.RotationEffect_Entry_:
		err = enterPhase(a, r, phases.Phase(x.Entry.Phase), x.Entry.Event)
	case *resultsv1.RotationEffect_Progress_:
		p := x.Progress
		_, err = a.Exec(`UPDATE rotations SET paused = ?, rollout = ?, canary = ?, rounds = ?, bake_ms = ?, reason = ?, updated_ms = ?, revision = ?
			WHERE name = ?`, p.Paused, p.Rollout, p.Canary, p.Rounds, p.BakeMs, p.Reason, a.Now.UnixMilli(), a.Index, r.name)
	case *resultsv1.RotationEffect_Exception_:
		_, err = a.Exec(`INSERT INTO rotation_exceptions (rotation, client, reason, actor) VALUES (?,?,?,?) ON CONFLICT DO NOTHING`,
			r.name, x.Exception.Name, x.Exception.Reason, a.Envelope.GetActor())

	case *resultsv1.RotationEffect_Aside_:
		_, err = a.Exec(`INSERT INTO rotation_asides (rotation, host_id, node, incarnation, reason, actor, time_ms) VALUES (?,?,?,?,?,?,?)
			ON CONFLICT (rotation, host_id) DO UPDATE SET incarnation = excluded.incarnation, node = excluded.node, reason = excluded.reason, actor = excluded.actor, time_ms = excluded.time_ms`,
			r.name, x.Aside.HostId, x.Aside.Node, x.Aside.Incarnation, x.Aside.Reason, a.Envelope.GetActor(), a.Now.UnixMilli())
	case *resultsv1.RotationEffect_IncludedHost:
		_, err = a.Exec(`DELETE FROM rotation_asides WHERE rotation = ? AND host_id = ?`, r.name, x.IncludedHost)
	case *resultsv1.RotationEffect_CaughtUpHost:
		_, err = a.Exec(`DELETE FROM rotation_asides WHERE host_id = ? AND `+earlierRotations, x.CaughtUpHost, r.cluster, r.name, r.created.UnixMilli())

	case *resultsv1.RotationEffect_StoreAuthority:
		err = pinAuthority(a, r.cluster, x.StoreAuthority)
	case *resultsv1.RotationEffect_ClusterAuthority:
		err = trust.SetClusterAuthority(a, r.cluster, x.ClusterAuthority)
	case *resultsv1.RotationEffect_AddedAnchors:
		_, err = trust.AddAnchors(a, r.cluster, x.AddedAnchors.Values)
	case *resultsv1.RotationEffect_WithdrawnAnchors:
		err = trust.WithdrawAnchors(a, r.trust, x.WithdrawnAnchors.Values)
	case *resultsv1.RotationEffect_WithdrawnPeers:
		err = withdrawPeers(a, r, x.WithdrawnPeers.Values)
	case *resultsv1.RotationEffect_Standby:
		err = authority.SetStandby(a, r.successor, x.Standby)
	case *resultsv1.RotationEffect_ForgetsPreviousLeaves:
		err = storeupdate.ForgetPreviousLeaves(a, r.cluster)
	case *resultsv1.RotationEffect_Requests_:
		err = m.raiseStores(a, r, x.Requests)

	case *resultsv1.RotationEffect_LinkWithdrawal:
		err = registry.WithdrawLinkRequest(a, x.LinkWithdrawal)
	case *resultsv1.RotationEffect_LinkCycle_:
		_, err = registry.RequestLinkCycle(a, x.LinkCycle.Node, x.LinkCycle.Reason)
	case *resultsv1.RotationEffect_LinkStage_:
		for _, node := range x.LinkStage.Nodes {
			if err == nil {
				err = registry.OrderLinkStage(a, node, x.LinkStage.Reason, ring.LinkStage(x.LinkStage.Stage), x.LinkStage.Orders)
			}
		}

	case *resultsv1.RotationEffect_Waves:
		err = m.waves.Begin(a, x.Waves)
	case *resultsv1.RotationEffect_WavesVerb:
		err = m.waves.Set(a, r.rollout, x.WavesVerb.Verb, x.WavesVerb.Reason)
	case *resultsv1.RotationEffect_WavesExcused:
		err = m.waves.Excuse(a, r.rollout, x.WavesExcused.Values)
	case *resultsv1.RotationEffect_WavesWaived:
		err = m.waves.Waive(a, r.rollout, x.WavesWaived.Values)
	case *resultsv1.RotationEffect_WavesBakeMs:
		err = m.waves.SetBake(a, r.rollout, time.Duration(x.WavesBakeMs)*time.Millisecond)
	default:
		err = fmt.Errorf("store %s: unknown effect", r.name)
	}
	return err
}

func (m machine) raiseStores(a *state.Apply, r row, all *requests) (err error) {
	if !a.InForce(state.Release13) { // the same command may just have taken a store out of the waves
		all, err = state.DecideInApply(a, func(in *state.Deciding) (*requests, error) {
			return withoutHeld(in.Context(), in.Querier(), m.waves, r.cluster, all)
		})
	}

	for _, x := range all.GetRequests() {
		if err == nil {
			_, err = storeupdate.RaiseStore(a, toMoveRequest(x))
		}
	}
	return err
}

func toMoveRequest(x *resultsv1.RotationEffect_Request) storeupdate.Request {
	return storeupdate.Request{Node: x.Node, Store: x.Store, Move: x.Move, Authority: x.Authority, TakeOver: x.TakeOver, Reason: x.Reason}
}

// pinAuthority sets the authority of each existing store, so that the cluster's own authority applies only to nodes that join.
func pinAuthority(a *state.Apply, cluster, authority string) error {
	statuses, err := storeupdate.NodeStatuses(a.Context(), a.Querier(), cluster, a.Now)
	if err != nil {
		return err
	}
	for _, n := range statuses {
		for _, s := range n.Stores {
			if err := storeupdate.SetAuthority(a, n.Node, s.Store, authority); err != nil {
				return err
			}
		}
	}
	return nil
}

// withdrawPeers makes the nodes drop peer CAs, and retires those that the state has.
func withdrawPeers(a *state.Apply, r row, sums [][]byte) error {
	known, err := newViewLoader(a.Context(), a.Querier(), a.Now, r).knownPeers(sums)
	if err != nil {
		return err
	}

	for _, peer := range known {
		if err := authority.RetirePeer(a, peer.Name); err != nil {
			return err
		}
	}
	return trust.WithdrawPeers(a, r.cluster, sums)
}

// abandon ends an automatic rotation where it stands. That is safe in each phase, because all members trust every CA that still has
// a leaf in service. The next rotation withdraws all peer CAs that a store has, or takes up the one on standby.
func (m machine) abandon(a *state.Apply, name, why string) error {
	r, err := getRow(a.Context(), a.Querier(), name)
	if err == nil && r.hasWaves() {
		err = m.waves.Set(a, r.rollout, "abort", why)
	}
	if err != nil {
		return err
	}
	if err := pinAuthority(a, r.cluster, ""); err != nil {
		return err
	}

	// The next rotation changes these members too, and would otherwise be refused because they have missed this one.
	if _, err := a.Exec(`DELETE FROM rotation_asides WHERE rotation = ?`, r.name); err != nil {
		return fmt.Errorf("forget the members that %s has set aside: %w", r.name, err)
	}
	return enterPhase(a, r, phases.RolledBack, "stopped in phase "+string(r.phase)+": "+why)
}

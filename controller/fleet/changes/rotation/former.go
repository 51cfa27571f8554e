package rotation

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// This file tells operators about former peers. Only readers use it.

var (
	formerPeer = health.Define(health.Kind{Type: "former-peer", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckSafety, Advice: true, Exposes: true,
		Doc: "The key of a removed or replaced node may still work on the internode port."})
	stolenPeer = health.Define(health.Kind{Type: "stolen-peer", Scope: health.Cluster, Severity: health.Error,
		Check: health.CheckSafety, Runbook: "node-stolen", Exposes: true, Urgent: true,
		Doc: "The stolen key of a node may still work on the internode port."})
)

// Conditions reports the former peers of each cluster, and what their eviction waits for.
func (x *Evictor) Conditions(ctx context.Context) ([]health.Condition, error) {
	return state.Read(ctx, x.Rotations.read, func(ctx context.Context, q state.Querier) (out []health.Condition, _ error) {
		all, err := readEvictions(ctx, q, x.Rotations.clock.Now())
		if err != nil {
			return nil, err
		}

		for _, e := range all {
			if !e.isManaged || len(e.former) == 0 {
				continue
			}

			progress, err := x.explain(ctx, q, e)
			if err != nil {
				return nil, fmt.Errorf("read the rotation of %s: %w", e.cluster, err)
			}
			out = append(out, e.condition(progress))
		}
		return out, nil
	})
}

// condition names only the stolen keys if there are any. The same rotation ends the others.
func (e eviction) condition(progress Reason) health.Condition {
	kind, former := formerPeer, e.former
	if e.hasTheft() {
		kind, former = stolenPeer, slices.DeleteFunc(slices.Clone(former), func(p peers.FormerPeer) bool { return !isStolen(p) })
	}

	access := "the internode port may still have open connections of "
	if slices.ContainsFunc(former, func(p peers.FormerPeer) bool { return p.IsTrusted }) {
		access = "the internode port still accepts the key of "
	}

	first := slices.MinFunc(former, func(a, b peers.FormerPeer) int { return a.Since.Compare(b.Since) })
	c := kind.On(e.cluster, "%s%s; %s", access, listFormer(former), progress.Message).From(first.Since).Do(progress.Remedy)
	c.Command, c.Affected = progress.Command, len(former)
	return c
}

// explain says how far the eviction is, and what an operator can do.
func (x *Evictor) explain(ctx context.Context, q state.Querier, e eviction) (Reason, error) {
	if e.isRunning() && (e.newest.isAutomatic() || e.newest.emergency) {
		r, err := x.Rotations.withDetails(ctx, q, e.newest)
		return e.worded(cause.Cause{Code: cause.EvictionRuns, State: string(r.Phase)}, fromMainWait(r.Reasons)...), err
	}
	if wait := e.whyNotNow(); wait != nil {
		return e.worded(*wait), nil
	}
	if failure := x.recentFailure(e); failure != "" {
		return e.worded(cause.Cause{Code: cause.EvictionFailed, Detail: failure}), nil
	}

	p, err := x.Rotations.planEviction(ctx, q, e)
	if len(p.Blockers) > 0 {
		return e.worded(cause.Cause{Code: cause.EvictionBlocked}, rollout.Worded(e.cluster, p.Blockers)...), err
	}
	return e.worded(cause.Cause{Code: cause.EvictionDue}), err
}

// fromMainWait skips to a member that holds everything up, because the waves only wait for it.
func fromMainWait(reasons []Reason) []Reason {
	at := slices.IndexFunc(reasons, func(x Reason) bool { return slices.Contains([]string{"frozen", "enrolled", "up", "settled"}, x.Code) })
	return reasons[max(at, 0):]
}

// worded words a cause of the eviction. The first of the rotation's waits, if it has any, gives the detail and the remedy.
func (e eviction) worded(why cause.Cause, waits ...Reason) Reason {
	remedy, command := why.Remedy(e.cluster), why.Command(e.cluster)
	if len(waits) > 0 {
		why.Detail, remedy, command = sentence(waits[0]), waits[0].Remedy, cmp.Or(waits[0].Command, command)
	}
	return Reason{Cause: why, Message: why.Message(), Remedy: remedy, Command: command}
}

func sentence(r Reason) string { return strings.TrimSpace(r.Node + " " + r.Message) }

// DescribeEnd says, for a plan, how a node loses its place among the peers if its access ends now.
func (r *Rotations) DescribeEnd(ctx context.Context, node string, incarnation uint64, why removal.Cause) ([]string, error) {
	cluster, now := resource.Parent(node), r.clock.Now()
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) ([]string, error) {
		hasPeerCA, err := peers.HasStores(ctx, q, cluster)
		if err != nil {
			return nil, fmt.Errorf("read the stores of %s: %w", cluster, err)
		}
		if !hasPeerCA {
			return []string{"the cluster has no peer CA, so Cassandra accepts the node's certificates until they expire or you rotate to a new root"}, nil
		}

		e, err := readEviction(ctx, q, cluster, []removal.End{{Node: node, Incarnation: incarnation, Cause: why, Time: now}}, now)
		if err != nil || len(e.former) == 0 {
			return nil, err
		}
		members, err := ring.Of(ctx, q, cluster)
		if err != nil {
			return nil, fmt.Errorf("read the ring of %s: %w", cluster, err)
		}

		isServing := slices.ContainsFunc(members.Members, func(m ring.Member) bool { return m.Node == node && m.Up })
		return e.describe(shortName(node), isServing), nil
	})
}

// describe is pure.
func (e eviction) describe(id string, isServing bool) []string {
	when := cmp.Or(e.whyNotNow(), &cause.Cause{Code: cause.EvictsNow})

	lines := []string{
		when.Message() + ", and then closes the connections of non-members; no query or stream fails",
		"until then the internode port accepts the old key; the rotation waits for streams, freezes and other nodes that are down"}
	if isServing {
		lines = append(lines, "the ring sees "+id+" up, so the rotation also waits until it has joined again, stopped or left")
	}
	if !e.hasTheft() {
		return lines
	}

	return append(lines, "to force it: `csm rotation resume --except streams --reason ...` can fail a running stream or repair",
		"or `csm rotation set-aside "+id+" --reason ...`, which costs the ring that replica until its agent is back")
}

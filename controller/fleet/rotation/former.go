package rotation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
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
	c.Affected = len(former)
	return c
}

// explain says how far the eviction is, and what an operator can do.
func (x *Evictor) explain(ctx context.Context, q state.Querier, e eviction) (Reason, error) {
	if e.isRunning() && (e.newest.isAutomatic() || e.newest.emergency) {
		r, err := x.Rotations.withDetails(ctx, q, e.newest)
		return explainRunning(r), err
	}
	if wait := e.whyNotNow(); wait != nil {
		return Reason{Message: "CSM replaces the peer CA " + wait.Message, Remedy: wait.Remedy}, nil
	}
	if cause := x.recentFailure(e); cause != "" {
		return Reason{Message: "CSM cannot create the next peer CA: " + cause, Remedy: "correct the cause; CSM tries again every minute"}, nil
	}

	p, err := x.Rotations.planEviction(ctx, q, e)
	if blockers := rollout.Worded(e.cluster, p.Blockers); len(blockers) > 0 {
		return Reason{Message: "CSM cannot replace the peer CA: " + sentence(blockers[0]), Remedy: blockers[0].Remedy}, err
	}
	return Reason{Message: "CSM is about to replace the peer CA", Remedy: "wait; after a restore, run `csm backup resume`"}, err
}

// explainRunning prefers a member that holds everything up to the waves that wait for it.
func explainRunning(r Rotation) Reason {
	out := Reason{Message: "CSM is replacing the peer CA (phase " + string(r.Phase) + ")", Remedy: "follow it with `csm rotation status`"}

	at := slices.IndexFunc(r.Reasons, func(x Reason) bool { return slices.Contains([]string{"frozen", "enrolled", "up", "settled"}, x.Code) })
	if at = max(at, 0); at < len(r.Reasons) {
		out.Message, out.Remedy = out.Message+": "+sentence(r.Reasons[at]), r.Reasons[at].Remedy
	}
	return out
}

func sentence(r Reason) string { return strings.TrimSpace(r.Node + " " + r.Message) }

// DescribeEnd says, for a plan, how a node loses its place among the peers if its access ends now.
func (r *Rotations) DescribeEnd(ctx context.Context, node string, incarnation uint64, cause removal.Cause) ([]string, error) {
	cluster, now := resource.Parent(node), r.clock.Now()
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) ([]string, error) {
		hasPeerCA, err := peers.HasStores(ctx, q, cluster)
		if err != nil {
			return nil, fmt.Errorf("read the stores of %s: %w", cluster, err)
		}
		if !hasPeerCA {
			return []string{"the cluster has no peer CA, so Cassandra accepts the node's certificates until they expire or you rotate to a new root"}, nil
		}

		e, err := readEviction(ctx, q, cluster, []removal.End{{Node: node, Incarnation: incarnation, Cause: cause, Time: now}}, now)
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
	when := "now"
	if wait := e.whyNotNow(); wait != nil {
		when = wait.Message
	}

	lines := []string{
		"CSM replaces the peer CA " + when + ", and then closes the connections of non-members; no query or stream fails",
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

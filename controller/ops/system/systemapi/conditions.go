package systemapi

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// conditions returns the conditions that the status shows: those of upgrades, regions and addresses, and those of all
// other features.
func (d Deps) conditions(ctx context.Context, members []consensus.MemberStatus, regions []Region) ([]health.Condition, error) {
	u, err := d.Members.Upgrade(ctx)
	if err != nil {
		return nil, err
	}
	return slices.Concat(upgradeConditions(u, d.Env.Clock.Now()), d.Health.Conditions(ctx),
		regionConditions(regions, members), movedConditions(members), consensus.FillingDisks(members)), nil
}

// ownConditions returns what only this controller can see.
func (d Deps) ownConditions(context.Context) ([]health.Condition, error) {
	return append(d.Members.Health().StallConditions(d.Env.Controller), d.Outages.Conditions()...), nil
}

// Observe returns every condition that the doctor would report, for alerts.
func (d Deps) Observe(ctx context.Context) (o health.Observation, err error) {
	status, err := d.Members.Status(ctx)
	if err != nil {
		return o, err
	}
	regions, err := d.regions(ctx, status.Members)
	if err != nil {
		return o, err
	}
	local, err := d.conditions(ctx, status.Members, regions)
	if err != nil {
		return o, err
	}
	slow, unanswered := d.slowConditions(ctx, status.Members, local)
	o.Conditions, o.Unanswered = slices.Concat(status.Conditions, local, slow), unanswered
	if o.Nodes, err = d.Fleet.NodeConditions(ctx); err != nil {
		return o, err
	}
	frozen, err := d.freezeConditions(ctx, o.Nodes)
	if err != nil {
		return o, err
	}
	o.Conditions = append(o.Conditions, frozen...)

	steps, err := d.Fleet.Steps(ctx)
	o.Planned = slices.DeleteFunc(slices.Concat(o.Conditions, o.Nodes), func(c health.Condition) bool { return !steps.Explains(c) })
	o.Conditions, o.Nodes = steps.Unexplained(o.Conditions), steps.Unexplained(o.Nodes)
	return o, err
}

// freezeConditions reports the freezes that need attention.
func (d Deps) freezeConditions(ctx context.Context, ofNodes []health.Condition) (out []health.Condition, err error) {
	expiring := map[string]bool{}
	for _, c := range ofNodes {
		if c.Is(health.LeafExpires) {
			expiring[c.Resource] = true
		}
	}
	nodes := slices.Sorted(maps.Keys(expiring))
	freezes, err := d.Fleet.ListFreezes(ctx)
	for _, z := range freezes {
		if c := doctor.JudgeFreeze(freezeFacts(z), nodes, d.Env.Clock.Now()); c.Severity != health.Info {
			out = append(out, c)
		}
	}
	return out, err
}

// MissingVoters reports whether this controller is a member without a leader, and which voters it then cannot reach.
func (d Deps) MissingVoters(ctx context.Context) (missing []string, leaderless bool) {
	if h := d.Members.Health(); h.Leader != "" || h.Excluded != nil || h.Stalled != nil { // a stall has its own alert
		return nil, false
	}
	status, _ := d.Members.Status(ctx) // the alert is useful without the names
	for _, m := range status.Members {
		if m.Voter && !m.Reachable {
			missing = append(missing, m.Name)
		}
	}
	return missing, true
}

// CannotWrite returns a problem of this controller's disk that must be announced without a write, or nil.
func (d Deps) CannotWrite() *fault.Error { return d.Members.Health().CannotWrite }

var controllerMoved = health.Define(health.Kind{Type: "controller-moved", Scope: health.Controller,
	Severity: health.Warning, Check: health.CheckControllers, Runbook: "controller-moved", Observer: health.Peers,
	Doc: "A controller advertises another address than the recorded one."})

// movedConditions report controllers that advertise another address than the one recorded for them.
func movedConditions(members []consensus.MemberStatus) (out []health.Condition) {
	for _, m := range members {
		if m.RecordedAddress == "" {
			continue
		}
		out = append(out, controllerMoved.On(resource.Controller(m.Name),
			"%s has advertise %s, but the controllers have recorded it at %s", m.Name, m.Address, m.RecordedAddress).
			Do(fmt.Sprintf("if this lasts a minute, check that the other controllers reach %s and that nothing answers at %s",
				m.Address, m.RecordedAddress)))
	}
	return out
}

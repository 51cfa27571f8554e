package consensus

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var (
	controllerPending = health.Define(health.Kind{Type: "controller-pending", Scope: health.Controller,
		Severity: health.Info, Check: health.CheckControllers, Observer: health.Peers, WaitsFor: "controller:approve",
		Doc: "A new controller waits for approval."})
	controllerUnreachable = health.Define(health.Kind{Type: "controller-unreachable", Scope: health.Controller,
		Severity: health.Warning, Worst: health.Error, Check: health.CheckControllers, Runbook: "controller-lost",
		Observer: health.Peers, Doc: "A controller does not answer. For a voter, it is an error after 15 minutes."})
	controllerBehind = health.Define(health.Kind{Type: "controller-behind", Scope: health.Controller,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "The controller that answers reaches a quorum, but its state is old. It may not know of a problem."})
	clocksDiffer = health.Define(health.Kind{Type: "clock-offset", Scope: health.Controller, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "clock-wrong",
		Doc: "The clock of a controller differs from that of the one that answers."})
	ownClockWrong = health.Define(health.Kind{Type: "clock-wrong", Scope: health.Controller, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "clock-wrong", Doc: "A controller does not trust its own clock."})
	stateClockAhead = health.Define(health.Kind{Type: "state-clock-ahead", Scope: health.Controller,
		Severity: health.Warning, Check: health.CheckControllers, Runbook: "clock-wrong",
		Doc: "An earlier leader dated writes in the future."})
	clockGap = health.Define(health.Kind{Type: "clock-gap", Scope: health.System, Severity: health.Info,
		Check: health.CheckControllers, Runbook: "clock-wrong",
		Doc: "The time has jumped, or all controllers were off. What cannot be undone waits for a day, or for a confirmation."})
	leaderUnreachable = health.Define(health.Kind{Type: "leader-unreachable", Scope: health.Controller, Severity: health.Warning,
		Check: health.CheckControllers, Observer: health.Peers,
		Doc: "A controller follows the leader, but cannot connect to it. It takes no writes."})
	diskLow = health.Define(health.Kind{Type: "disk-low", Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, Runbook: "disk-full",
		Doc: "A controller has too little disk space to take writes as a leader."})
	schemaChangeWaits = health.Define(health.Kind{Type: "schema-change-waits", Scope: health.Controller,
		Severity: health.Warning, Check: health.CheckControllers,
		Doc: "The leader cannot change the schema of the state."})
)

// longAbsence is longer than a restart takes. If a voter is away that long, the next failure may lose the quorum.
const longAbsence = 15 * time.Minute

// problems describes the conditions that need an administrator's attention.
func (n *Node) problems(ctx context.Context, s Status) (out []health.Condition) {
	self := resource.Controller(s.Name)
	if !s.Quorum {
		out = append(out, health.NoQuorum.On(self, "%v", n.noQuorum()))
	}
	if s.Quorum && staleness.IsOld(s.Age) {
		out = append(out, controllerBehind.On(self, "%s", staleness.Describe(s.Name, s.Age)).
			Do("ask another controller until this one has caught up"))
	}
	for _, m := range s.Members {
		out = append(out, n.memberProblems(m)...)
	}

	if now := n.cfg.Clock.Now(); n.store.IsStuckAhead(now) && n.store.Now().Sub(now) > MaxClockOffset {
		out = append(out, stateClockAhead.On(self,
			"the clock of the state is %s ahead of the clock of %s: an earlier leader dated writes in the future",
			n.store.Now().Sub(now).Round(time.Second), s.Name).
			Fix("check the clocks of all controllers; if they are right, {} sets it back", "csm system finalize-upgrade --reason WHY"))
	}
	if g := n.store.Gap(); g.IsOpen() {
		out = append(out, clockGap.On("system",
			"the time has jumped since %s; pruning, archiving and disabling idle users wait until the clocks have agreed for a day",
			g.Before.Format(time.RFC3339)).From(g.Stepped).Fix("if the clocks are right, {} ends the wait", "csm system confirm-clock --reason WHY"))
	}
	if f := n.clockWrong(); f != nil {
		out = append(out, ownClockWrong.On(self, "%s", f.Message).Do(f.Remedy))
	}
	if waits := n.schemaProblem(ctx); waits != "" {
		out = append(out, schemaChangeWaits.On(self, "%s", waits).Fix("see {}", "csm system plan-upgrade"))
	}
	return out
}

func (n *Node) memberProblems(m MemberStatus) (out []health.Condition) {
	name := resource.Controller(m.Name)
	switch {
	case m.State == string(members.Pending):
		return []health.Condition{controllerPending.On(name, "%s waits for approval", m.Name).
			Fix("compare its key "+m.KeyFingerprint+" with its console, then {}; if it is not yours, `csm system remove "+m.Name+" --reason ...`",
				"csm system approve "+m.Name+" --fingerprint ...")}
	case !m.Reachable && n.excluded.Load() != nil: // the lost quorum explains it
	case !m.Reachable:
		away := time.Since(cmp.Or(n.contacts.get(m.ID).at, n.began))
		out = append(out, controllerUnreachable.On(name, "%s (%s) does not answer %s", m.Name, m.Address, n.cfg.Name).
			WorstIf(m.Voter && away >= longAbsence).Do("start csm-controller there, or mend the network on port 9642"))
	case m.ClockOffset.Abs() > MaxClockOffset:
		out = append(out, clocksDiffer.On(name, "the clock of %s is off by %s against %s",
			m.Name, m.ClockOffset.Round(time.Second), n.cfg.Name).Do("set it (chrony, systemd-timesyncd)"))
	}

	if m.Reachable && n.isCutOff(m.ID) {
		out = append(out, leaderUnreachable.On(name, "%s cannot connect to the leader %s, so it takes no writes", m.Name, n.Leader()).
			Do("open port 9642 of the leader for it"))
	}
	if m.Reachable && m.DiskFree < m.DiskLimit {
		out = append(out, diskLow.On(name, "the disk of %s has %.1f %% free", m.Name, m.DiskFree*100).
			Do(fmt.Sprintf("below %.2g %% it takes no writes as a leader, except revocations at first; free or add disk space there",
				m.DiskLimit*100)))
	}
	return out
}

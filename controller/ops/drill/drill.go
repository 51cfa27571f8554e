// Package drill briefly simulates the failure of a part of the control plane, and measures the impact.
//
// It owns drill runs and the marks (small test writes) that they make. One replicated command starts a run. It is
// refused during another run, a rollout, a rotation or a freeze, and if its plan is outdated. A controller simulates
// only a fault that a run in the state assigns to it. The fault ends on its own after a bounded time, even if the
// coordinator is killed. The controllers that a drill does not affect are always a majority of the voters.
package drill

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The drills.
const (
	LeaderLost   = "leader-lost"
	RegionLost   = "region-lost"
	RegionCutOff = "region-cut-off"
	OneWay       = "one-way-partition"
	SlowLink     = "slow-link"
	FullDisk     = "full-disk"
	ClockJump    = "clock-jump"
	TokenLost    = "hsm-token-lost"
	Restore      = "restore"
)

// The kinds of target that a drill can have.
const (
	aController = "controller"
	aRegion     = "region"
	aToken      = "token"
)

// Kind describes a drill.
type Kind struct {
	Name    string `json:"name"`
	Summary string `json:"summary"`
	// Target is the kind of thing that fails.
	Target string `json:"target" enum:"controller,region,token"`
	// lasts is the default duration of the fault.
	lasts time.Duration
	// away means that the target drops out of the quorum during the fault.
	away bool
}

// Kinds are all drills.
var Kinds = []Kind{
	{LeaderLost, "The leader falls silent, for controllers and for clients", aController, 15 * time.Second, true},
	{RegionLost, "All controllers of a region fall silent, for controllers and for clients", aRegion, 30 * time.Second, true},
	{RegionCutOff, "Controllers of a region and those of the others do not reach each other; agents and clients reach both",
		aRegion, 30 * time.Second, true},
	{OneWay, "The other regions do not hear the controllers of a region, which hear them", aRegion, 30 * time.Second, true},
	{SlowLink, "Messages between the controllers of a region and of the others come late", aRegion, 30 * time.Second, false},
	{FullDisk, "A controller takes its disk for full: leadership moves", aController, 15 * time.Second, false},
	{ClockJump, "The clock of a controller jumps back by 20 minutes: leadership moves", aController, 15 * time.Second, true},
	{TokenLost, "A controller cannot use an HSM token: the CAs whose keys it holds sign by others", aToken, 15 * time.Second, false},
	{Restore, "The newest backup is restored into a system of its own, which then signs; nothing fails", aController, restoreWithin, false},
}

// restoreWithin bounds a restore.
const restoreWithin = 30 * time.Minute

const (
	// usualDelay and longestDelay are the default and maximum one-way delay of a slow link. Beyond the maximum, even
	// `timers: wan` causes constant elections.
	usualDelay   = 100 * time.Millisecond
	longestDelay = 500 * time.Millisecond
	// clockJump exceeds the skew that controllers accept. It is negative because a future time that got into a write
	// would end credentials early.
	clockJump = -20 * time.Minute
)

func kindOf(name string) (Kind, error) {
	if i := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Name == name }); i >= 0 {
		return Kinds[i], nil
	}
	return Kind{}, fault.New(fault.NotFound, "no-drill", "there is no drill %.40q", name).Do("`csm system drill list` shows them")
}

// Scenario says what one run does.
type Scenario struct {
	Drill string `json:"drill"`
	// Controller or Region is the target, depending on the kind of drill.
	Controller string `json:"controller,omitempty"`
	Region     string `json:"region,omitempty"`
	Token      string `json:"token,omitempty" doc:"HSM token of the controller"`
	FaultMs    int64  `json:"faultMs" doc:"how long it fails; restore: how long it may take"`
	DelayMs    int64  `json:"delayMs,omitempty" doc:"slow-link: how late each message comes"`
	HandOver   bool   `json:"handOver,omitempty" doc:"the leader hands over, and nothing fails"`
}

func (s Scenario) lasts() time.Duration { return time.Duration(s.FaultMs) * time.Millisecond }

func (s Scenario) proto() *clusterv1.DrillScenario {
	return &clusterv1.DrillScenario{Drill: s.Drill, Controller: s.Controller, Region: s.Region, Token: s.Token,
		FaultMs: uint32(s.FaultMs), DelayMs: uint32(s.DelayMs), HandOver: s.HandOver}
}

func scenarioOf(p *clusterv1.DrillScenario) Scenario {
	return Scenario{Drill: p.GetDrill(), Controller: p.GetController(), Region: p.GetRegion(), Token: p.GetToken(),
		FaultMs: int64(p.GetFaultMs()), DelayMs: int64(p.GetDelayMs()), HandOver: p.GetHandOver()}
}

// check validates the scenario. It is pure.
func (s Scenario) check() error {
	k, err := kindOf(s.Drill)
	if err != nil {
		return err
	}
	delay, longest := time.Duration(s.DelayMs)*time.Millisecond, simulate.Longest
	if s.Drill == Restore {
		longest = restoreWithin
	}
	switch {
	case s.lasts() < time.Second || s.lasts() > longest:
		return fault.New(fault.Invalid, "bad-fault-time", "%s cannot last for %s", s.Drill, s.lasts()).
			Do("let it last from 1s to %s", longest)
	case (k.Target == aRegion) != (s.Region != "") || (k.Target == aToken) != (s.Token != "") ||
		(k.Target != aRegion) != (s.Controller != ""):
		return fault.New(fault.Invalid, "bad-target", "the drill %s needs a %s", s.Drill, k.Target).
			Do("add --%s NAME, and no other target", k.Target)
	case s.HandOver && s.Drill != LeaderLost:
		return fault.New(fault.Invalid, "no-hand-over", "%s has no hand-over", s.Drill).Do("leave --hand-over out")
	case (s.Drill == SlowLink) != (delay > 0) || delay > longestDelay:
		return fault.New(fault.Invalid, "bad-delay", "%s cannot delay messages by %s", s.Drill, delay).
			Do("delays of up to %s belong to slow-link", longestDelay)
	}
	return nil
}

package drill

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// DrillPlan is what a run would do.
type DrillPlan struct {
	Scenario Scenario `json:"scenario"`
	Duties   []Duty   `json:"duties" doc:"what each controller does"`
	// Effects describes each effect of the run.
	Effects  []string  `json:"effects"`
	Blockers []Blocker `json:"blockers" doc:"why the run would be refused now"`
	Hash     string    `json:"hash"`
}

// Blocker is why a drill must not begin now.
type Blocker struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Remedy  string `json:"remedy"`
}

func blocked(err error) Blocker {
	f := fault.From(err)
	return Blocker{f.Reason, f.Message, f.Remedy}
}

// effects describes what the operator agrees to by confirming the plan. It is pure.
func effects(s Scenario, all []Duty) (out []string) {
	var away, serve []string
	for _, p := range all {
		if p.Writes && p.Away {
			away = append(away, p.Region)
		} else if p.Writes {
			serve = append(serve, p.Region)
		}
	}
	slices.Sort(away)
	slices.Sort(serve)
	switch {
	case s.HandOver:
		out = append(out, s.Controller+" hands leadership over; nothing fails")
	case s.Drill == LeaderLost:
		out = append(out, fmt.Sprintf("%s leads now, and hears neither controllers nor clients and agents for %s", s.Controller, s.lasts()))
	case s.Drill == RegionLost:
		out = append(out, fmt.Sprintf("the controllers of %s hear neither other controllers nor clients and agents for %s",
			s.Region, s.lasts()))
	case s.Drill == RegionCutOff:
		out = append(out, fmt.Sprintf("controllers of %s and those of other regions do not hear each other for %s; agents and clients reach both",
			s.Region, s.lasts()))
	case s.Drill == OneWay:
		out = append(out, fmt.Sprintf("the other regions do not hear the controllers of %s for %s, which hear them", s.Region, s.lasts()))
	case s.Drill == SlowLink:
		out = append(out, fmt.Sprintf("messages between the controllers of %s and of other regions come %d ms later, each way, for %s",
			s.Region, s.DelayMs, s.lasts()))
	case s.Drill == FullDisk:
		out = append(out, fmt.Sprintf("%s takes its disk for full for %s, and leads no more", s.Controller, s.lasts()))
	case s.Drill == ClockJump:
		out = append(out, fmt.Sprintf("the clock by which %s dates writes is wrong by %s for %s; it leads no more",
			s.Controller, clockJump, s.lasts()))
	case s.Drill == TokenLost:
		out = append(out, fmt.Sprintf("%s cannot use its HSM token %s for %s; what it signs is signed by other tokens and controllers, or waits",
			s.Controller, s.Token, s.lasts()))
	case s.Drill == Restore:
		return []string{
			fmt.Sprintf("%s restores the newest backup into a folder of its own, in which a separate system of one controller starts and signs revocation lists",
				s.Controller),
			"it needs about three times the size of the state on the disk of " + s.Controller + ", and removes it at the end",
		}
	}
	if !s.HandOver {
		out = append(out, "the fault is simulated inside the controllers: no host, network, disk, clock or HSM is touched")
	}
	if len(away) > 0 {
		out = append(out, "no writes meanwhile in "+strings.Join(away, ", ")+": what is asked there is refused or waits")
		out = append(out, "another controller that fails meanwhile may stop all writes until the drill has ended")
	}
	out = append(out, fmt.Sprintf("%s go on; each region writes a mark every %s", strings.Join(serve, ", "), markEvery))
	return append(out, "everything is put back after that time even if no controller reaches another, and at once by `csm system drill abort`")
}

// controller holds the facts that risks needs about one controller.
type controller struct {
	name                      string
	voter, reachable, pending bool
	clock                     time.Duration
	lag                       uint64
}

// facts holds the inputs of risks that do not come from the replicated state.
type facts struct {
	controllers []controller
	quorum      bool
	// upgrading means that the newest release's schema is not yet in force.
	upgrading bool
	// backup is when the last backup was verified.
	backup, now time.Time
}

const (
	// doubtful is how far the clocks of two controllers may differ.
	doubtful = time.Minute
	// oldBackup is the age at which the last verified backup is too old to start a drill.
	oldBackup = 7 * 24 * time.Hour
	// behind is how many entries a controller may lag.
	behind = 10_000
)

// risks returns the reasons not to start a drill, most serious first. It is pure.
func risks(s Scenario, f facts) (out []Blocker) {
	refuse := func(reason, remedy, format string, args ...any) {
		out = append(out, Blocker{reason, fmt.Sprintf(format, args...), remedy})
	}
	if !f.quorum {
		refuse("no-quorum", "see `csm status`", "this controller reaches no quorum")
	}
	for _, c := range f.controllers {
		switch {
		case !c.reachable:
			refuse("controller-away", "start csm-controller there or mend the network, then drill: `csm status`",
				"%s does not answer: the system has lost a controller already", c.name)
		case c.pending:
			continue
		case !c.voter:
			refuse("no-voter", "wait until it votes: `csm status`", "%s does not vote yet", c.name)
		case c.clock.Abs() > doubtful:
			refuse("clock-doubt", "set the clocks (chrony, systemd-timesyncd)", "the clock of %s is off by %s", c.name,
				c.clock.Round(time.Second))
		case c.lag > behind:
			refuse("controller-behind", "wait until it has caught up: `csm status`", "%s is %d entries behind the leader", c.name, c.lag)
		}
	}
	if f.upgrading {
		refuse("upgrading", state.NotFinalized, "the upgrade of the controllers is not finished")
	}
	if !s.HandOver && s.Drill != Restore && f.now.Sub(f.backup) > oldBackup {
		if f.backup.IsZero() {
			refuse("backup-old", "run `csm backup create --wait`", "there is no verified backup")
		} else {
			refuse("backup-old", "run `csm backup create --wait`", "the last verified backup is of %s", f.backup.Format(time.DateOnly))
		}
	}
	return out
}

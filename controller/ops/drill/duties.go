package drill

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Duty is what one controller does in a run.
type Duty struct {
	Controller string `json:"controller"`
	Region     string `json:"region"`
	// Writes means that this controller writes its region's marks. Away means that they are expected to fail during the
	// fault.
	Writes bool `json:"writes,omitempty" doc:"measures by small writes whether its region can write"`
	Away   bool `json:"away,omitempty" doc:"its region cannot write while the fault lasts"`
	// The following fields describe this controller's fault.
	Deaf     []string `json:"deaf,omitempty" doc:"controllers whose messages do not arrive here, or late by delayMs"`
	DelayMs  int64    `json:"delayMs,omitempty"`
	Clients  bool     `json:"clients,omitempty" doc:"nothing arrives from agents and clients either"`
	DiskFull bool     `json:"diskFull,omitempty" doc:"it takes its disk for full"`
	ClockMs  int64    `json:"clockMs,omitempty" doc:"by which its clock is wrong"`
	HandOver bool     `json:"handOver,omitempty" doc:"it hands leadership over"`
	Token    string   `json:"token,omitempty" doc:"HSM token that it cannot use"`
	// Works means that this controller runs the drill's Work.
	Works bool `json:"works,omitempty" doc:"it does the work of the drill: restore, or sign without the token"`
}

// fails returns the fault that the controller simulates, and false if there is none.
func (p Duty) fails() (simulate.Fault, bool) {
	f := simulate.Fault{Deaf: p.Deaf, Delay: time.Duration(p.DelayMs) * time.Millisecond, Clients: p.Clients,
		DiskFull: p.DiskFull, Clock: time.Duration(p.ClockMs) * time.Millisecond, Token: p.Token}
	return f, len(f.Deaf) > 0 || f.Clients || f.DiskFull || f.Clock != 0 || f.Token != ""
}

// duties computes each controller's duty, and refuses a scenario that would leave no majority. It is pure, so that
// Apply and the plan agree.
func duties(s Scenario, all []members.Member) ([]Duty, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(slices.Clone(all), func(m members.Member) bool { return !m.Trusted() })
	if !slices.ContainsFunc(all, func(m members.Member) bool { return s.hits(m.Name, m.Region) }) {
		return nil, fault.New(fault.NotFound, "no-target", "there is no controller %s%s", s.Controller, inRegion(s.Region)).
			Do("list them: `csm system controllers`")
	}
	if err := majority(all, s); err != nil {
		return nil, err
	}
	var out []Duty
	for _, m := range all {
		out = append(out, s.duty(m, all))
	}
	if s.Drill != Restore {
		chooseWriters(out, s)
	}
	return out, nil
}

// duty returns the duty of one controller. It is pure.
func (s Scenario) duty(m members.Member, all []members.Member) Duty {
	d := Duty{Controller: m.Name, Region: m.Region}
	hit := s.hits(m.Name, m.Region)
	if s.HandOver {
		d.HandOver = hit
		return d
	}
	for _, o := range all {
		other := s.hits(o.Name, o.Region)
		deaf := false
		switch s.Drill {
		case LeaderLost, RegionLost:
			deaf = hit || other
		case RegionCutOff, SlowLink:
			deaf = hit != other
		case OneWay:
			deaf = !hit && other
		}
		if deaf && o.Name != m.Name {
			d.Deaf = append(d.Deaf, o.Name)
		}
	}
	d.DelayMs = s.DelayMs
	if hit {
		d.Clients = s.Drill == LeaderLost || s.Drill == RegionLost
		d.DiskFull = s.Drill == FullDisk
		if s.Drill == ClockJump {
			d.ClockMs = clockJump.Milliseconds()
		}
		d.Token, d.Works = s.Token, s.Drill == TokenLost || s.Drill == Restore
	}
	return d
}

// hits reports whether a controller is a target of the drill.
func (s Scenario) hits(name, region string) bool {
	return s.Controller != "" && name == s.Controller || s.Region != "" && region == s.Region
}

// loses reports whether the target drops out of the quorum during the fault.
func (s Scenario) loses() bool {
	k, err := kindOf(s.Drill)
	return err == nil && k.away && !s.HandOver
}

func inRegion(region string) string {
	if region == "" {
		return ""
	}
	return "in region " + region
}

// majority refuses a drill that would leave too few voters to write.
func majority(all []members.Member, s Scenario) error {
	voters, rest := 0, 0
	for _, m := range all {
		if m.Voter && m.State == members.Unsealed {
			voters++
			if !s.loses() || !s.hits(m.Name, m.Region) {
				rest++
			}
		}
	}
	switch {
	case s.Drill == Restore || s.Drill == TokenLost: // these do not affect the quorum
		return nil
	case voters < 2:
		return fault.New(fault.Refused, "one-controller", "the system has one controller that votes: nothing could take over from it").
			Do("add two more controllers in other regions, then drill")
	case rest < voters/2+1:
		return fault.New(fault.Refused, "no-majority",
			"the drill would leave %d of %d voters, and %d must reach each other to write", rest, voters, voters/2+1).
			Do("spread the controllers over three regions or more, or drill a smaller part")
	}
	return nil
}

// chooseWriters picks one controller in each region to write marks, preferring one that is not a target.
func chooseWriters(all []Duty, s Scenario) {
	hit := func(d Duty) bool { return s.hits(d.Controller, d.Region) }
	chosen := map[string]int{}
	for i, d := range all {
		if old, have := chosen[d.Region]; !have || hit(all[old]) && !hit(d) {
			chosen[d.Region] = i
		}
	}
	for _, i := range chosen {
		all[i].Writes, all[i].Away = true, s.loses() && s.Drill != ClockJump && hit(all[i])
	}
}

const (
	// lead is how long marks are written before the fault begins. It gives a baseline, and time for every controller to
	// learn of the run.
	lead = 2 * time.Second
	// settle is how long after the fault the regions may need until their writes are acknowledged again.
	settle = 30 * time.Second
)

// ends returns the maximum duration of a run.
func (s Scenario) ends() time.Duration { return lead + s.lasts() + settle }

// fails returns the time from the start of a run to the end of its fault.
func (s Scenario) fails() time.Duration {
	if s.Drill == Restore {
		return 0
	}
	return lead + s.lasts()
}

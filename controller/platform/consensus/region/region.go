// Package region works out what each region of controllers can currently do, and since when. It only reports and
// persists nothing. Each controller uses the others' latest ping responses, and after a restart learns from them when
// each region's ability began.
package region

import (
	"cmp"
	"slices"
	"time"
)

// Ability is the most that the controllers of a region can do together.
type Ability string

// The abilities, the least first.
const (
	// None means that no controller in the region answers.
	None Ability = "unreachable"
	// Read means that they serve their local state, including revocation lists, but reach no leader that can write.
	Read Ability = "read-only"
	// Write means that they accept writes but cannot use an issuing CA's key.
	Write Ability = "writing"
	// Issue means that they also sign certificates.
	Issue Ability = "issuing"
)

var order = []Ability{None, Read, Write, Issue}

// Less says whether a region with this ability can do less than one with the other.
func (a Ability) Less(o Ability) bool { return slices.Index(order, a) < slices.Index(order, o) }

// Controller is the last reported status of one controller.
type Controller struct {
	Name, Region string
	Leader       bool
	// Answers means that it responded recently. Leader and the fields below count only if it did.
	Answers bool
	// Writes means that it is in contact with a leader that can write. Issues means that it can use an issuing CA's key.
	Writes, Issues bool
	// LeaderRTT is its round trip to the leader; negative when unknown.
	LeaderRTT time.Duration
}

func (c Controller) ability() Ability {
	switch {
	case !c.Answers:
		return None
	case !c.Writes:
		return Read
	case !c.Issues:
		return Write
	}
	return Issue
}

// Region summarises the controllers of one region.
type Region struct {
	Name    string
	Ability Ability
	// Controllers is how many controllers the region has. Answering is how many of them respond.
	Controllers, Answering int
	// Leader is the name of the controller that leads, when it is one of the region.
	Leader string
	// LeaderRTT is the shortest round trip of its controllers to the leader; negative when unknown.
	LeaderRTT time.Duration
}

// Judge sums controllers up by region, sorted by name.
func Judge(all []Controller) []Region {
	var out []Region
	for _, c := range all {
		k := slices.IndexFunc(out, func(r Region) bool { return r.Name == c.Region })
		if k < 0 {
			k = len(out)
			out = append(out, Region{Name: c.Region, Ability: None, LeaderRTT: -1})
		}
		r := &out[k]
		r.Controllers++
		if !c.Answers {
			continue
		}
		r.Answering++
		if a := c.ability(); r.Ability.Less(a) {
			r.Ability = a
		}
		if c.Leader {
			r.Leader = c.Name
		}
		if c.LeaderRTT >= 0 && (r.LeaderRTT < 0 || c.LeaderRTT < r.LeaderRTT) {
			r.LeaderRTT = c.LeaderRTT
		}
	}
	slices.SortFunc(out, func(a, b Region) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

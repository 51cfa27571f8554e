// Package region judges what each region of controllers can do now, and remembers since when. It decides nothing and stores nothing:
// each controller judges by what the others answered a moment ago, and one that was restarted learns from them since when a region
// has been as it is.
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
	// None: no controller of the region answers.
	None Ability = "unreachable"
	// Read: they serve what they know, revocation lists too, and take no writes: they reach no leader.
	Read Ability = "read-only"
	// Write: they take writes, and reach no key of an issuing CA.
	Write Ability = "writing"
	// Issue: they sign certificates too.
	Issue Ability = "issuing"
)

var order = []Ability{None, Read, Write, Issue}

// Less says whether a region with this ability can do less than one with the other.
func (a Ability) Less(o Ability) bool { return slices.Index(order, a) < slices.Index(order, o) }

// Controller is one controller as it was last heard.
type Controller struct {
	Name, Region string
	Leader       bool
	// Answers says that it was heard just now. The rest counts only then.
	Answers bool
	// Writes: it hears a leader. Issues: it can use the key of an issuing CA.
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

// Region is what its controllers can do.
type Region struct {
	Name    string
	Ability Ability
	// Controllers of it, and how many of them answer.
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

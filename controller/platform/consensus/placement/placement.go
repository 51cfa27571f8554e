// Package placement chooses which controllers vote. It is a pure function of the leader's view of the controllers, and
// proposes one change at a time.
//
// The voters should survive the loss of any one region, and of as many controllers as their number allows. A voter is
// demoted for only three reasons: it is a reader, it is lost and has a replacement, or another set of voters would
// survive the loss of any region and the current set would not.
package placement

import (
	"cmp"
	"slices"
)

// Controller is the leader's view of one controller.
type Controller struct {
	ID, Region string
	Voter      bool
	// Leader marks the leader, which is never demoted if another choice is as good.
	Leader bool
	// Reader means that it must never vote.
	Reader bool
	// Fit means that it is reachable, has its keys and has caught up, so it may be promoted now.
	Fit bool
	// Away means that it is unreachable. Lost means that it has been unreachable for longer than a restart takes.
	Away, Lost bool
}

// Change is one step; the zero Change is none. At most one of its fields is set.
type Change struct {
	// Promote gives a vote, Demote takes one away.
	Promote, Demote string
	// HandOver names the voter that should take over, because the leader is about to be demoted.
	HandOver string
}

// Wanted returns how many of the eligible controllers should vote.
func Wanted(eligible int) int {
	switch {
	case eligible >= 5:
		return 5
	case eligible >= 3:
		return 3
	}
	return eligible
}

// Survives returns the regions whose loss would leave these voters without a majority. An empty result means that they
// survive the loss of any one region. Voters marked Lost count as already down.
func Survives(voters []Controller) (critical []string) {
	alive := map[string]int{}
	total := 0
	for _, v := range voters {
		n := alive[v.Region]
		if !v.Lost {
			n++
			total++
		}
		alive[v.Region] = n // keep regions whose voters are all lost
	}
	for r, n := range alive {
		if total-n < len(voters)/2+1 {
			critical = append(critical, r)
		}
	}
	slices.Sort(critical)
	return critical
}

// Next is the next step towards a better set of voters.
func Next(all []Controller) Change {
	voters := slices.DeleteFunc(slices.Clone(all), func(c Controller) bool { return !c.Voter })
	if !majority(voters) {
		return Change{} // raft could not commit it
	}
	target := choose(all)
	if !needed(voters, target) {
		return Change{}
	}
	in := func(set []Controller, c Controller) bool {
		return slices.ContainsFunc(set, func(o Controller) bool { return o.ID == c.ID })
	}
	// Promote before demoting, so that the set never shrinks below its target size.
	if len(voters) <= len(target) {
		for _, c := range target {
			if !in(voters, c) {
				return Change{Promote: c.ID}
			}
		}
	}
	extra := slices.DeleteFunc(slices.Clone(voters), func(c Controller) bool { return in(target, c) })
	slices.SortStableFunc(extra, func(a, b Controller) int {
		return cmp.Or(-compareBool(a.Lost, b.Lost), -compareBool(a.Away, b.Away), compareBool(a.Leader, b.Leader),
			-compareBool(a.Reader, b.Reader), cmp.Compare(a.ID, b.ID))
	})
	if len(extra) == 0 {
		return Change{}
	}
	left := slices.DeleteFunc(slices.Clone(voters), func(c Controller) bool { return c.ID == extra[0].ID })
	switch {
	case !majority(left):
		return Change{}
	case extra[0].Leader:
		next := slices.IndexFunc(target, func(c Controller) bool { return c.Voter && !c.Away })
		if next < 0 {
			return Change{}
		}
		return Change{HandOver: target[next].ID}
	}
	return Change{Demote: extra[0].ID}
}

// majority says whether enough voters answer.
func majority(voters []Controller) bool {
	n := 0
	for _, v := range voters {
		if !v.Away {
			n++
		}
	}
	return n >= len(voters)/2+1
}

// needed reports whether there is a reason to change the voters.
func needed(voters, target []Controller) bool {
	if len(target) == 0 {
		return false
	}
	in := func(c Controller) bool {
		return slices.ContainsFunc(target, func(o Controller) bool { return o.ID == c.ID })
	}
	replaced := slices.ContainsFunc(voters, func(c Controller) bool { return (c.Reader || c.Lost) && !in(c) })
	return replaced || len(voters) < len(target) || len(Survives(voters)) > 0 && len(Survives(target)) == 0
}

// choose returns the largest set of voters, up to Wanted, that survives the loss of any region. If there is none, it
// returns a set of size Wanted.
func choose(all []Controller) []Controller {
	may := slices.DeleteFunc(slices.Clone(all), func(c Controller) bool { return c.Reader || !c.Voter && !c.Fit })
	if len(may) == 0 {
		return nil
	}
	wanted := Wanted(len(may))
	for n := wanted; n >= 3; n -= 2 {
		if set := spread(may, n); len(Survives(set)) == 0 {
			return set
		}
	}
	return spread(may, wanted)
}

// spread picks n controllers, each from the region with the fewest picks so far. Ties favour reachable controllers,
// then the leader, then current voters. Lost controllers come last.
func spread(may []Controller, n int) (set []Controller) {
	taken := map[string]int{}
	rest := slices.Clone(may)
	for len(set) < n {
		best := slices.MinFunc(rest, func(a, b Controller) int {
			return cmp.Or(compareBool(a.Lost, b.Lost), cmp.Compare(taken[a.Region], taken[b.Region]),
				compareBool(a.Away, b.Away), -compareBool(a.Leader, b.Leader), -compareBool(a.Voter, b.Voter), cmp.Compare(a.ID, b.ID))
		})
		set = append(set, best)
		taken[best.Region]++
		rest = slices.DeleteFunc(rest, func(c Controller) bool { return c.ID == best.ID })
	}
	return set
}

// compareBool orders false before true.
func compareBool(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

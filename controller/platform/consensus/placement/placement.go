// Package placement chooses which controllers vote. It is a pure function of what the leader knows of all controllers, and it proposes one
// change at a time.
//
// The voters should survive the loss of any one region, and of as many controllers as their number allows. A vote is taken away for three
// reasons only: its controller is a reader, it is lost and another one votes in its place, or the loss of one region would stop writes and
// another set of voters prevents that. What is not better for one of these reasons stays as it is.
package placement

import (
	"cmp"
	"slices"
)

// Controller is what the leader knows of one.
type Controller struct {
	ID, Region string
	Voter      bool
	// Leader is never demoted while another choice is as good.
	Leader bool
	// Reader: it is never to vote.
	Reader bool
	// Fit: it answers, has its keys and has caught up, so it may get a vote now.
	Fit bool
	// Away: it does not answer. Lost: it has not for so long that it is no restart.
	Away, Lost bool
}

// Change is one step; the zero Change is none. At most one of its fields is set.
type Change struct {
	// Promote gives a vote, Demote takes one away.
	Promote, Demote string
	// HandOver names the voter that is to lead, because the leader is to lose its vote.
	HandOver string
}

// Wanted is how many controllers should vote of so many that may.
func Wanted(eligible int) int {
	switch {
	case eligible >= 5:
		return 5
	case eligible >= 3:
		return 3
	}
	return eligible
}

// Survives says whether a majority of these voters is left when any one region is lost. It names the regions whose loss stops writes. Voters
// that are lost already count as such.
func Survives(voters []Controller) (critical []string) {
	alive := map[string]int{}
	total := 0
	for _, v := range voters {
		n := alive[v.Region]
		if !v.Lost {
			n++
			total++
		}
		alive[v.Region] = n // also where none is left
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
	// Promote first: only then may the set be larger than it should be.
	if len(voters) <= len(target) {
		for _, c := range target {
			if !in(voters, c) {
				return Change{Promote: c.ID}
			}
		}
	}
	extra := slices.DeleteFunc(slices.Clone(voters), func(c Controller) bool { return in(target, c) })
	slices.SortStableFunc(extra, func(a, b Controller) int {
		return cmp.Or(-compareBool(a.Lost, b.Lost), -compareBool(a.Away, b.Away), compareBool(a.Leader, b.Leader), -compareBool(a.Reader, b.Reader), cmp.Compare(a.ID, b.ID))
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

// needed says whether a set of voters is to be changed at all.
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

// choose gives the best set of voters: the largest wanted one that survives the loss of any region; where none does, the wanted number.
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

// spread takes so many controllers, each from the region that has the fewest yet. Voters stay where the choice is free, the leader first, and
// lost ones are taken last of all.
func spread(may []Controller, n int) (set []Controller) {
	taken := map[string]int{}
	rest := slices.Clone(may)
	for len(set) < n {
		best := slices.MinFunc(rest, func(a, b Controller) int {
			return cmp.Or(compareBool(a.Lost, b.Lost), cmp.Compare(taken[a.Region], taken[b.Region]), compareBool(a.Away, b.Away), -compareBool(a.Leader, b.Leader), -compareBool(a.Voter, b.Voter), cmp.Compare(a.ID, b.ID))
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

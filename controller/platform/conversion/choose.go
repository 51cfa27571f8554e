package conversion

import (
	"cmp"
	"slices"
	"time"
)

// Voter is what a leader knows of a voter, itself included.
type Voter struct {
	Name string
	// IsSilent leaves the fields below empty.
	IsSilent bool
	// IsOlder means that it runs a program of an earlier release. IsAtFloor then has no meaning.
	IsOlder   bool
	IsAtFloor bool
	// Applied is the index of its state, or 0 if it has none.
	Applied uint64
}

// Action is what a leader without a state at the floor does next.
type Action int

// The actions.
const (
	// Convert makes the leader convert its own state.
	Convert Action = iota
	// HandOver gives the leadership to the named voter.
	HandOver
	// AwaitVoter waits for the named voter, whose state may be further.
	AwaitVoter
	// GiveUp means that no voter has a state, or none near the end of the log. Today's handlers cannot replay an old log faithfully.
	GiveUp
)

// Patience is how long a leader waits for a silent voter, before it lets today's handlers apply the tail.
const Patience = 2 * time.Minute

// MaxTail is the most commands that go through today's handlers. A crash leaves a few. Many more mean that the old program
// went on elsewhere, so one run of it here is the faithful way.
const MaxTail = 1000

// Choose decides for the leader self. tail counts the commands in its log that its state lacks.
//
// Each command must meet the rules of the release that acknowledged it, if any controller has applied it under those.
// So an older program leads while one runs, and afterwards the furthest state is converted.
func Choose(self Voter, others []Voter, tail int, waited time.Duration) (_ Action, voter string) {
	if i := slices.IndexFunc(others, func(v Voter) bool { return v.IsOlder || v.IsAtFloor }); i >= 0 {
		return HandOver, others[i].Name
	}

	furthest := slices.MaxFunc(append([]Voter{self}, others...), func(a, b Voter) int { return cmp.Compare(a.Applied, b.Applied) })
	if furthest.Applied > self.Applied {
		return HandOver, furthest.Name
	}

	silent := slices.IndexFunc(others, func(v Voter) bool { return v.IsSilent })
	switch {
	case self.Applied == 0 || tail > MaxTail:
		return GiveUp, ""
	case tail > 0 && silent >= 0 && waited < Patience:
		return AwaitVoter, others[silent].Name
	}
	return Convert, ""
}

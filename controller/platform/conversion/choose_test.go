package conversion

import (
	"testing"
	"time"
)

func TestTheFurthestStateIsConverted(t *testing.T) {
	silent := Voter{Name: "silent", IsSilent: true}
	for name, c := range map[string]struct {
		applied uint64
		others  []Voter
		tail    int
		waited  time.Duration
		want    Action
		voter   string
	}{
		"alone":                        {applied: 9, tail: 1, want: Convert},
		"as far as the others":         {applied: 9, others: []Voter{{Name: "b", Applied: 9}, {Name: "c", Applied: 5}}, want: Convert},
		"behind":                       {applied: 5, others: []Voter{{Name: "b", Applied: 7}, {Name: "c", Applied: 9}}, want: HandOver, voter: "c"},
		"beside an older program":      {applied: 9, others: []Voter{{Name: "b", IsOlder: true, Applied: 5}}, want: HandOver, voter: "b"},
		"beside a converted state":     {applied: 9, others: []Voter{{Name: "b", IsAtFloor: true, Applied: 9}}, want: HandOver, voter: "b"},
		"a silent voter and no tail":   {applied: 9, others: []Voter{silent}, want: Convert},
		"a silent voter and a tail":    {applied: 9, others: []Voter{silent}, tail: 1, want: AwaitVoter, voter: "silent"},
		"a voter that stays silent":    {applied: 9, others: []Voter{silent}, tail: 1, waited: Patience, want: Convert},
		"no state here, one elsewhere": {others: []Voter{{Name: "b", Applied: 5}}, tail: 1, want: HandOver, voter: "b"},
		"far from the end of the log":  {applied: 9, others: []Voter{silent}, tail: MaxTail + 1, waited: Patience, want: GiveUp},
		"no state anywhere":            {others: []Voter{{Name: "b"}}, tail: 1, want: GiveUp},
	} {
		if got, voter := Choose(Voter{Applied: c.applied}, c.others, c.tail, c.waited); got != c.want || voter != c.voter {
			t.Errorf("%s: got action %d for %q, want %d for %q", name, got, voter, c.want, c.voter)
		}
	}
}

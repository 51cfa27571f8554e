package topology

import (
	"fmt"
	"testing"
)

func TestAFactorIsReadWithItsTransientReplicas(t *testing.T) {
	for text, want := range map[string]Factor{"3": {Replicas: 3}, "3/1": {Replicas: 3, Transient: 1}, "0": {}} {
		if got, err := ParseFactor(text); got != want || err != nil {
			t.Errorf("%q: got %v and %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "-1", "3/x", "SimpleStrategy"} {
		if got, err := ParseFactor(text); err == nil {
			t.Errorf("%q: got %v, want an error", text, got)
		}
	}
}

// test/model/replicas judges Lost by Cassandra's own classes, so the rules for a size alone must agree with it.
func TestASizeAloneIsJudgedAsItsRingIs(t *testing.T) {
	var members []Member
	for size := 1; size <= 6; size++ {
		members = append(members, Member{HostID: fmt.Sprint(size), Place: Place{"dc", "rack"}, State: Normal, OwnsTokens: true})
		lost := map[Level]bool{}
		for _, l := range New(members).WithReplicatedAuth().Lost("1").Losses {
			lost[l.Level] = true
		}

		if got, want := SparesOne(size), !lost[LocalQuorum]; got != want {
			t.Errorf("SparesOne(%d): got %t, want %t", size, got, want)
		}
		if got, want := IsPair(size), lost[LocalQuorum] && !lost[LocalOne]; got != want {
			t.Errorf("IsPair(%d): got %t, want %t", size, got, want)
		}
	}
}

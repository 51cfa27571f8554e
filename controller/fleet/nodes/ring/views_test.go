package ring

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestManyViewsGiveTheVerdictsThatEachOfThemWould(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ids := []string{"1", "2", "3", "4", "5", "6", "7", "8", "9"}
		known := knownAs(ids...)

		var views []View
		for _, n := range known[:rapid.IntRange(1, len(ids)).Draw(t, "views")] {
			var peers []Peer
			for _, id := range ids {
				switch rapid.IntRange(0, 60).Draw(t, "state") {
				case 57, 58, 59:
					peers = append(peers, down(normal(id)))
				case 60:
				default:
					peers = append(peers, normal(id))
				}
			}
			views = append(views, gossipOf(n.name, n.hostID, peers...))
		}

		members := ringFrom(views, known).Members
		each, merged := indexWitnesses(views, nil), indexWitnesses(views, nil)
		merged.mergeViews()

		for _, got := range members {
			at := slices.Index(ids, got.HostID)
			want, _ := memberFrom(Member{HostID: got.HostID, Address: got.Address}, len(members), groupViews(views), known[at:at+1])
			if got != want {
				t.Fatalf("got the member %+v, want %+v", got, want)
			}

			m := MemberHealth{Node: got.Node, HostID: got.HostID}
			few, all := merged.witnessesOf(m), each.witnessesOf(m)
			if got, want := fmt.Sprint(min(len(few), 2), m.reportProblems(few, nil)), fmt.Sprint(min(len(all), 2), m.reportProblems(all, nil)); got != want {
				t.Fatalf("the witnesses of %s: got %s, want %s", m.Node, got, want)
			}
		}
	})
}

package systemapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
)

func TestARegionThatCanDoLessThanAnotherSaysWhatToDo(t *testing.T) {
	all := []Region{{Name: "system/regions/ap", State: "unreachable"}, {Name: "system/regions/eu", State: "issuing"},
		{Name: "system/regions/me", State: "writing"}, {Name: "system/regions/us", State: "read-only"}}
	addRegionConditions(all)
	for _, r := range all {
		if want := r.State != "issuing"; want != (len(r.Conditions) == 1) {
			t.Errorf("%s: %+v", r.Name, r.Conditions)
		} else if want && (r.Conditions[0].Type != "region-"+r.State || r.Conditions[0].Remedy == "") {
			t.Errorf("%s: %+v", r.Name, r.Conditions)
		}
	}
	without := []Region{{State: "writing"}, {State: "writing"}}
	if addRegionConditions(without); len(without[0].Conditions) > 0 {
		t.Errorf("a system without a CA lost nothing: %+v", without)
	}
}

func TestVotersThatOneRegionCanStopAreNamed(t *testing.T) {
	for _, c := range []struct{ voters, others, want string }{
		{"eu", "", ""},
		{"eu eu eu", "", ""},
		{"eu us ap", "", ""},
		{"eu eu us", "", "info eu"},
		{"eu eu us", "ap", "warning eu"},
		{"eu us ap-", "", "warning eu or us"},
	} {
		var members []consensus.MemberStatus
		regions := map[string]bool{}
		add := func(words, state string, votes bool) {
			for k, r := range strings.Fields(words) {
				m := consensus.MemberStatus{ID: fmt.Sprint(state, k), Region: strings.TrimSuffix(r, "-"), State: state,
					Voter: votes, Reachable: !strings.HasSuffix(r, "-")}
				members = append(members, m)
				regions[m.Region] = true
			}
		}
		add(c.voters, "voter", true)
		add(c.others, "non-voter", false)
		got := regionConditions(make([]Region, len(regions)), members)
		severity, critical, _ := strings.Cut(c.want, " ")
		switch {
		case c.want == "" && len(got) == 0:
		case len(got) == 1 && got[0].Severity == severity && strings.Contains(got[0].Message, "region "+critical+" would"):
		default:
			t.Errorf("%s: %+v, want %q", c.voters, got, c.want)
		}
	}
}

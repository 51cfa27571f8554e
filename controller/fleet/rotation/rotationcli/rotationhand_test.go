package rotationcli

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestARetireWaitsOnlyForConnectionsThatCSMIsClosing(t *testing.T) {
	links := []api.Reason{{Code: "links", Node: "n1"}, {Code: "by-hand"}}

	for name, c := range map[string]struct {
		rotation api.Rotation
		except   []string
		want     bool
	}{
		"CSM closes them":              {api.Rotation{ClosesLinks: true, Reasons: links}, nil, true},
		"an operator must end them":    {api.Rotation{Reasons: links}, nil, false},
		"this command accepts them":    {api.Rotation{ClosesLinks: true, Reasons: links}, []string{"links"}, false},
		"an earlier one accepted them": {api.Rotation{ClosesLinks: true, Reasons: links[1:]}, nil, false},
	} {
		if got := (rotationView{Rotation: c.rotation}).awaitedLinks(c.except) != ""; got != c.want {
			t.Errorf("%s: got waiting %t, want %t", name, got, c.want)
		}
	}
}

func TestTheRetireOfATakeOverSaysWhatIsLost(t *testing.T) {
	got := rotationView{Rotation: api.Rotation{Kind: "takeover"}}.retireText(api.RetirePlan{Hash: strings.Repeat("0", 64)}, nil)
	if want := "deletes the previous keystores"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q in it", got, want)
	}
}

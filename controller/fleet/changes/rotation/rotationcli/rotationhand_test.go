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

func TestADryRunDoesNotRefuseWhatItsExceptionsWaive(t *testing.T) {
	for name, c := range map[string]struct {
		reason    api.Reason
		except    string
		isRefused bool
	}{
		"the client":        {api.Reason{Code: "clients", Except: "3f9a"}, "3f9a", false},
		"another client":    {api.Reason{Code: "clients", Except: "3f9a"}, "77aa", true},
		"all bundles":       {api.Reason{Code: "bundles", Except: "orders-1"}, "bundles", false},
		"old connections":   {api.Reason{Code: "links", Node: "n1"}, "links", false},
		"invisible clients": {api.Reason{Code: "seen", Except: "unseen"}, "seen", true},
		"a stopped node":    {api.Reason{Code: "up", Node: "n1"}, "n1", true},
	} {
		plan := api.RetirePlan{Hash: strings.Repeat("0", 64), Reasons: []api.Reason{c.reason}}
		text := rotationView{}.retireText(plan, []string{c.except})
		if got := strings.Contains(text, "is refused"); got != c.isRefused {
			t.Errorf("%s: got refused %t, want %t", name, got, c.isRefused)
		}
	}
}

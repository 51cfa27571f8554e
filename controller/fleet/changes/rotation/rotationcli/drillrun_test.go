package rotationcli

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestOnlyRegisteredClientsChangeADrillsPlan(t *testing.T) {
	d := drill{own: []string{"0123abcd"}}
	before := api.RotationPlan{Clients: []api.PlanClient{{Name: "unseen", Seen: true}, {Name: "gone"}, {Name: "stays"}}}
	after := api.RotationPlan{Clients: []api.PlanClient{{Name: "seen-1", Seen: true}, {Name: "0123"}, {Name: "stays"}, {Name: "new"}}}
	if got := differences(d.gist(before), d.gist(after)); !slices.Equal(got, []string{"client gone", "client new"}) {
		t.Errorf("differences: %q", got)
	}
}

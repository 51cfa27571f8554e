package alert

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

func TestAnAlertHasTheCommandOfTheConditionThatItQuotes(t *testing.T) {
	const cluster, kind = "tenants/a/clusters/prod", "gave-up"
	on := func(node string) health.Condition {
		return health.KindOf(kind).On(cluster+"/nodes/"+node, "it failed").Run("csm node renew prod/" + node).Via(health.RenewNode)
	}
	open := Alert{Name: nameOf(kind, cluster), Type: kind, Resource: cluster, Remedy: on("n2").Remedy}
	commandWith := func(nodes ...health.Condition) *health.RemedyCommand {
		observe := func(context.Context) (health.Observation, error) { return health.Observation{Nodes: nodes}, nil }
		finder := NewCommandFinder(observe)
		finder.Learn(t.Context(), []Alert{open})
		return finder.CommandOf(open)
	}

	if got, want := commandWith(on("n1"), on("n2")), cluster+"/nodes/n2"; got == nil || got.Resource != want {
		t.Errorf("got the command %+v, want one on %s", got, want)
	}
	if got := commandWith(on("n1")); got != nil {
		t.Errorf("after its condition ended: got the command %+v, want none", got)
	}
}

func TestTheSystemIsObservedOnceForEachRemedy(t *testing.T) {
	const cluster, kind = "tenants/a/clusters/prod", "gave-up"
	c := health.KindOf(kind).On(cluster+"/nodes/n1", "it failed").Do("repair it")
	observations := 0
	finder := NewCommandFinder(func(context.Context) (health.Observation, error) {
		observations++
		return health.Observation{Nodes: []health.Condition{c}}, nil
	})

	for _, c.Remedy = range []string{"repair it", "repair it", "replace it"} {
		finder.Learn(t.Context(), []Alert{{Name: nameOf(kind, cluster), Type: kind, Resource: cluster, Remedy: c.Remedy}})
	}
	if observations != 2 {
		t.Errorf("got %d observations, want 2", observations)
	}
}

func TestNothingIsObservedForTheCommandOfAnExpiry(t *testing.T) {
	open := Alert{Name: "tenants/a/alerts/1", Type: ServedExpiry, Resource: "tenants/a/scans/dmz"}

	finder := NewCommandFinder(nil)
	finder.Learn(t.Context(), []Alert{open})
	if got := finder.CommandOf(open); !got.Is(health.OpenScans) {
		t.Errorf("got the command %+v, want that of the scans", got)
	}
}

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
		return Commands(t.Context(), []Alert{open}, observe)[open.Name]
	}

	if got, want := commandWith(on("n1"), on("n2")), cluster+"/nodes/n2"; got == nil || got.Resource != want {
		t.Errorf("got the command %+v, want one on %s", got, want)
	}
	if got := commandWith(on("n1")); got != nil {
		t.Errorf("after its condition ended: got the command %+v, want none", got)
	}
}

func TestNothingIsObservedForTheCommandOfAnExpiry(t *testing.T) {
	open := Alert{Name: "tenants/a/alerts/1", Type: ServedExpiry, Resource: "tenants/a/scans/dmz"}

	if got := Commands(t.Context(), []Alert{open}, nil)[open.Name]; !got.Is(health.OpenScans) {
		t.Errorf("got the command %+v, want that of the scans", got)
	}
}

package pods_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/pods"
)

func TestRulesOverlapIfOnlyTheirNamesDecideBetweenThem(t *testing.T) {
	dc1 := pods.PodRule{Name: "dc1", RuleSpec: pods.RuleSpec{Issuer: "https://k8s", Namespace: "db", ServiceAccount: "cassandra",
		Domain: "dc1.db.svc", Networks: []string{"10.244.0.0/16"}}}

	for name, c := range map[string]struct {
		change func(*pods.PodRule)
		want   int
	}{
		"another domain":        {func(*pods.PodRule) {}, 1},
		"another Service":       {func(r *pods.PodRule) { r.Domain, r.Services = dc1.Domain, []string{"cql"} }, 1},
		"a part of the network": {func(r *pods.PodRule) { r.Networks = []string{"10.1.0.0/16", "10.244.7.0/24"} }, 1},
		"the same names":        {func(r *pods.PodRule) { r.Domain = dc1.Domain }, 0},
		"another network":       {func(r *pods.PodRule) { r.Networks = []string{"10.245.0.0/16"} }, 0},
		"a longer prefix":       {func(r *pods.PodRule) { r.PodPrefix = "dc2-" }, 0},
		"another account":       {func(r *pods.PodRule) { r.ServiceAccount = "dc2" }, 0},
		"another issuer":        {func(r *pods.PodRule) { r.Issuer = "https://other" }, 0},
	} {
		dc2 := dc1
		dc2.Name, dc2.Domain = "dc2", "dc2.db.svc"
		c.change(&dc2)

		if got := dc2.Overlaps([]pods.PodRule{dc1, dc2}); len(got) != c.want {
			t.Errorf("%s: got the warnings %q, want %d", name, got, c.want)
		}
	}
}

package op

import (
	"encoding/json"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const cluster = "tenants/default/clusters/prod"

func TestANameOfAnotherKindIsRefused(t *testing.T) {
	for name, fits := range map[string]bool{
		cluster + "/nodes/n1":          true,
		cluster:                        false,
		cluster + "/nodes/n1/moves":    false,
		cluster + "/rollouts/n1":       false,
		cluster + "/nodes/n1?watch=no": false,
	} {
		if err := GetNode(name).Err; fault.Is(err, fault.NotFound) == fits {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestABodyHasItsRequiredFieldsAndNoNulls(t *testing.T) {
	for want, call := range map[string]Call{
		`{}`:            PlanRollout(cluster, api.RolloutBody{}).Call,
		`{"canary":0}`:  PlanRollout(cluster, api.RolloutBody{Canary: new(0)}).Call,
		`{"reason":""}`: FreezeCluster(cluster, api.Why{}).Call,
		`{"id":"","issuer":"","keys":"","namespace":"","networks":[],"serviceAccount":""}`: SetPodRule(cluster, api.PodRuleBody{}).Call,
	} {
		if got, err := json.Marshal(call.Body); err != nil || string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestAQueryLeavesOutEmptyValuesAndDoesNotChangeItsOrigin(t *testing.T) {
	all := ListBundles("tenants/default", ListBundlesQuery{Cluster: "prod"})
	if got := all.With(Filter(""), Paged(5, "")).Query.Encode(); got != "cluster=prod&pageSize=5" {
		t.Errorf("the page's query is %s", got)
	}
	if got := all.Query.Encode(); got != "cluster=prod" {
		t.Errorf("the list's query is %s", got)
	}
}

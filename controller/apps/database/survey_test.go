package database

import (
	"context"
	"errors"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestOnlyASurveyOfAllNodesShowsThatABundleWasReplaced(t *testing.T) {
	t.Parallel()
	log := statetest.New(t, registry.Module(), Module())
	log.Must(t, &clusterv1.CreateCluster{Name: prod, Uid: "prod", Authority: "tenants/default/authorities/main", Anchors: [][]byte{{1}}})
	log.Must(t, connect("csm"))

	b := bundle.Bundle{Versions: []bundle.Version{{Number: 1, Role: "v1"}, {Number: 2, Role: "v2"}}}
	b.Cluster = prod
	partial, err := judge([]nodeSettings{{}, {err: errors.New("no route to the second data centre")}})
	if err != nil {
		t.Fatal(err)
	}

	for name, tt := range map[string]struct {
		status Status
		want   bool
	}{
		"all nodes answer":  {Status{}, true},
		"a node is silent":  {Status{Capabilities: partial}, false},
		"the survey failed": {Status{Problem: "timeout"}, false},
	} {
		log.Must(t, &clusterv1.ReportDatabase{Cluster: prod, Status: encode(tt.status), UsedRoles: []string{"v2"}})
		uses, err := state.Read(t.Context(), log.Store, func(ctx context.Context, q state.Querier) (bundle.Uses, error) {
			return bundle.ReadUses(ctx, q, b)
		})
		if err != nil {
			t.Fatal(err)
		}
		if got := uses.Replaced(b.Versions[0], b.Versions[1:]); got != tt.want {
			t.Errorf("%s: replaced is %t, want %t", name, got, tt.want)
		}
	}
}

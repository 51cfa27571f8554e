package registry_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestANodeIsForgottenAfterItWasRemovedAndAClusterAfterItsNodes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	r := w.ring("n1", "n2")
	forget := func(name string) error { return w.Forget(ctx, name, "decommissioned", ann) }
	wantReason(t, forget(r["n1"].name), "node-not-removed")
	wantReason(t, forget(cluster), "cluster-has-nodes")
	for _, m := range r {
		m.must(w.Revoke(ctx, m.name, "decommissioned", ann))
		m.must(forget(m.name))
		wantReason(t, forget(m.name), "no-node")
		if _, err := w.GetNode(ctx, m.name); !fault.Is(err, fault.NotFound) {
			t.Errorf("it is still there: %v", err)
		}
		if err := m.say(); err == nil {
			t.Error("the agent of a forgotten node is heard")
		}
	}
	if err := forget(cluster); err != nil {
		t.Fatal(err)
	}
	if all, _, err := w.ListClusters(ctx, "default", registry.Page{}); err != nil || len(all) != 0 {
		t.Errorf("%d clusters, %v", len(all), err)
	}
	if _, err := w.CreateCluster(ctx, registry.ClusterSpec{Name: cluster, Authority: "tenants/default/authorities/internal"},
		ann); err != nil {
		t.Errorf("its name is not free: %v", err)
	}
	if n := w.joined("n3"); n.incarnation != 1 {
		t.Errorf("a new node begins at incarnation %d", n.incarnation)
	}
}

package tenant_test

import (
	"crypto/rand"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/test/harness/fleettables"
)

func released(t *testing.T) (*statetest.Log, *tenant.Tenants) {
	log := statetest.Released(t, fleettables.Complete(registry.Module(rollout.Gate{}, rotation.Guard()), authority.Module(), rules.Module(),
		ledger.Module(authority.Issuers{}), tenant.Module())...)
	return log, tenant.New(log.Store, log, log.Clock)
}

func createCluster(t *testing.T, log *statetest.Log, in, authorityOf string) error {
	_, err := log.Propose(t.Context(), state.Proposal{Actor: "test", Command: &clusterv1.CreateCluster{Name: resource.Cluster(in, "prod"),
		Uid: rand.Text(), Authority: resource.Authority(authorityOf, "main"), Anchors: [][]byte{{1}}}})
	return err
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTheFirstResourceCreatesItsTenant(t *testing.T) {
	log, tenants := released(t)
	if _, found, _ := tenants.Find(t.Context(), "acme"); found {
		t.Fatal("acme exists before its first resource")
	}
	must(t, createCluster(t, log, "acme", "acme"))

	all, err := tenants.List(t.Context())
	must(t, err)
	if len(all) != 2 || all[0].ID != "acme" || !all[0].CreateTime.Equal(statetest.Start) || all[1].ID != "default" {
		t.Errorf("got %+v, want acme and default", all)
	}
	if acme, found, err := tenants.Find(t.Context(), "acme"); !found || acme.State != tenant.Active {
		t.Errorf("got %+v, %v, want an active tenant", acme, err)
	}
	must(t, tenants.SetState(t.Context(), "acme", tenant.Suspended, "test", "test"))
}

func TestATenantStaysWhileAClusterOfAnotherUsesItsCA(t *testing.T) {
	log, tenants := released(t)
	must(t, createCluster(t, log, "acme", "shared"))
	log.Upgrade(t)
	for _, id := range []string{"shared", "acm"} {
		must(t, tenants.Create(t.Context(), id, "", tenant.Quota{}, "test"))
		must(t, tenants.SetState(t.Context(), id, tenant.Suspended, "test", "test"))
	}
	if err := tenants.SetState(t.Context(), "shared", tenant.Deleted, "test", "test"); !fault.HasReason(err, "tenant-has-clusters") {
		t.Errorf("%v", err)
	}
	must(t, tenants.SetState(t.Context(), "acm", tenant.Deleted, "a prefix of acme", "test"))
	if err := createCluster(t, log, "acm", "acm"); !fault.HasReason(err, "tenant-deleted") {
		t.Errorf("a command that was under way creates a resource in a deleted tenant: %v", err)
	}
}

package bundleapi_test

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/jit"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (f *fixture) newest(id string) bundle.Version {
	f.Helper()
	b, err := f.service.Get(f.Context(), bundle.Name("default", id))
	f.must(err)
	return b.Newest()
}

func (f *fixture) wantRevokedCertificate(v bundle.Version, want bool) {
	f.Helper()
	sum, err := hex.DecodeString(resource.Last(v.Certificate))
	f.must(err)

	got, err := state.Read(f.Context(), f.service.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		return lookup.IsRevoked(ctx, q, sum)
	})
	f.must(err)
	if got != want {
		f.Errorf("the certificate is revoked: got %t, want %t", got, want)
	}
}

// revokeWithRole revokes a new bundle whose role the ring has.
func (f *fixture) revokeWithRole() {
	f.secure()
	f.create(f.alice, nil, 201)

	role := f.newest("orders-prod").Role
	f.world.Log.Must(f.T, &clusterv1.SetDatabaseRoles{Cluster: f.cluster, Changes: []*clusterv1.DatabaseRoleChange{
		{Role: role, Source: database.FromBundle, Spec: fmt.Appendf(nil, `{"role":%q}`, role)}}})
	f.post(f.alice, orders+":revoke", fields{}, 200)
}

// Cassandra reads no revocation list, so the file works for as long as its role does.
func TestAVersionHasEndedOnlyWhenItsRoleHas(t *testing.T) {
	f := newFixture(t)
	f.revokeWithRole()

	f.after(time.Minute, orders, "ending: ending")
	f.wantRevokedCertificate(f.newest("orders-prod"), true)

	f.world.Tamper(`UPDATE database_roles SET state = 'ended'`)
	f.after(0, orders, "revoked: revoked")
}

func TestARoleThatCannotBeReadFailsTheSweep(t *testing.T) {
	f := newFixture(t)
	f.revokeWithRole()
	f.world.Tamper(`UPDATE database_roles SET spec = '[]'`)

	if f.service.Sweep(t.Context()) == nil {
		t.Error("got no error, want one")
	}
}

func TestAVersionHasEndedOnlyWhenItsCertificateIsRevoked(t *testing.T) {
	f := newFixture(t)
	f.create(f.alice, nil, 201)
	f.post(f.alice, orders+":revoke", fields{}, 200)

	f.world.Log.Fail(errors.New("the disk is full"))
	if err := f.service.Sweep(t.Context()); err == nil || f.newest("orders-prod").State != bundle.Ending {
		t.Errorf("got %v and a version that is %s, want an error and one that is ending", err, f.newest("orders-prod").State)
	}

	f.after(0, orders, "revoked: revoked")
	f.wantRevokedCertificate(f.newest("orders-prod"), true)
}

func TestAVersionEndsAlthoughTheLedgerHasLostItsCertificate(t *testing.T) {
	f := newFixture(t)
	f.create(f.alice, nil, 201)
	f.post(f.alice, orders+":revoke", fields{}, 200)

	f.world.Tamper(`UPDATE bundle_versions SET certificate = ?`, "tenants/default/certificates/"+strings.Repeat("0", 64))
	f.after(0, orders, "revoked: revoked")
}

func TestAnExpiredVersionLosesItsCertificateOnlyIfThatIsStillValid(t *testing.T) {
	f := newFixture(t)
	f.create(f.alice, nil, 201)
	f.download(f.alice, orders)
	_, err := f.service.CreateTemporary(t.Context(), jit.Temporary{ID: "access-1", Cluster: f.cluster, Owner: "certificate:bob",
		Expires: f.service.Clock.Now().Add(time.Minute)}, "ada")
	f.must(err)

	f.after(time.Minute, tenant+"/bundles/access-1", "expired: expired")
	f.wantRevokedCertificate(f.newest("access-1"), true)

	f.after(f.service.Clock.Until(f.newest("orders-prod").NotAfter), orders, "expired: expired")
	f.wantRevokedCertificate(f.newest("orders-prod"), false)
}

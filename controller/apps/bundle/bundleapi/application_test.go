package bundleapi_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestANewApplicationInheritsNoBundleAndNoKey(t *testing.T) {
	f := newFixture(t)
	ada := f.world.Ada
	issue := fields{"authority": "internal", "serverKey": "P-384", "subject": "orders"}
	nameIn := func(answer []byte) string { return "/v1/" + decode[struct{ Name string }](f, answer).Name }
	take := fields{"keystore": true}
	f.create(f.alice, nil, 201)
	waiting := nameIn(f.post(f.alice, tenant+"/certificates:issue", issue, 201))
	f.post(ada, "/v1/system/users", fields{"username": "ci"}, 201)
	apiKey := nameIn(f.post(ada, "/v1/system/users/ci/apiKeys", fields{"label": "ci", "scope": "tenants/default/applications/orders"}, 201))

	f.post(ada, tenant+"/applications/orders:delete", nil, 204)
	f.world.Pass(time.Second)
	f.post(ada, tenant+"/applications", fields{"id": "orders", "owners": []string{"certificate:bob"}}, 201)

	f.send(&ada, "DELETE", apiKey, nil, 404, "no-api-key")
	f.post(f.bob, waiting+":takeKey", take, 403)
	f.get(f.bob, orders, 403)
	for _, verb := range []string{":download", ":link", ":renew"} {
		f.post(f.bob, orders+verb, fields{}, 403)
	}
	f.after(0, orders, "revoked: revoked")
	f.post(ada, orders+":renew", fields{}, 409, "is revoked")
	f.post(f.bob, nameIn(f.post(f.bob, tenant+"/certificates:issue", issue, 201))+":takeKey", take, 200)
	f.create(f.bob, nil, 201)
	f.download(f.bob, orders)
}

func TestDeletingAnApplicationRevokesItsCertificatesAndNoOthers(t *testing.T) {
	f := newFixture(t)
	ada := f.world.Ada
	issue := func(subject string) string {
		answer := f.post(ada, tenant+"/certificates:issue", fields{"authority": "internal", "serverKey": "P-384", "subject": subject}, 201)
		return "/v1/" + decode[struct{ Name string }](f, answer).Name
	}
	f.create(f.alice, nil, 201)
	own, others := issue("orders"), issue("billing")

	f.post(ada, tenant+"/applications/orders:delete?planOnly=true", nil, 200, "prod: ends the bundle orders-prod", "certificates are revoked: 1")
	f.post(ada, tenant+"/applications/orders:delete", nil, 204)
	f.post(ada, tenant+"/applications", fields{"id": "orders"}, 201)
	successors := issue("orders")

	f.world.RunLoop("revoke the certificates of deleted applications")
	f.get(ada, own, 200, `"state":"revoked"`)
	f.get(ada, others, 200, `"state":"active"`)
	f.get(ada, successors, 200, `"state":"active"`)
}

// secure records what a survey finds after `csm cluster secure`: logins that CSM owns, but has not declared.
func (f *fixture) secure(logins ...string) {
	status := database.Status{Passwords: map[string]database.SeenPassword{}}
	for _, name := range logins {
		status.Passwords[name] = database.SeenPassword{IsOwned: true}
	}
	encoded, err := json.Marshal(status)
	f.must(err)

	f.world.Log.Must(f.T, &clusterv1.ConnectDatabase{Cluster: f.cluster, Role: "csm", SealedPassword: []byte("sealed")})
	f.world.Log.Must(f.T, &clusterv1.ReportDatabase{Cluster: f.cluster, Status: encoded})
}

func TestAnApplicationTakesItsLoginWithItButNoneOfAnother(t *testing.T) {
	f := newFixture(t)
	ada := f.world.Ada
	const ending = tenant + "/clusters/prod/databaseRoles?state=ending"
	f.secure("orders", "billing")
	f.create(f.alice, nil, 201)
	f.create(ada, fields{"application": "billing", "roles": []string{"orders"}}, 201)

	f.post(ada, tenant+"/applications/orders:delete", nil, 409, "also gives access to the bundle billing-prod")
	f.after(0, orders, "active: waiting")

	f.post(ada, tenant+"/applications/billing:delete", nil, 204)
	if got := string(f.get(ada, ending, 200)); strings.Contains(got, "billing") {
		t.Errorf("a login that merely has the application's name ends: %s", got)
	}

	f.post(ada, tenant+"/applications/orders:delete", nil, 204)
	f.get(ada, ending, 200, "the deletion of the application orders")
}

func TestABundleWhoseRoleIsDroppedHasNoAccess(t *testing.T) {
	f := newFixture(t)
	f.secure()
	f.create(f.alice, nil, 201)
	f.world.Log.Must(t, &clusterv1.SetDatabaseRoles{Cluster: f.cluster, Changes: []*clusterv1.DatabaseRoleChange{
		{Role: "orders", Source: database.FromAPI, Spec: []byte(`{"role":"orders"}`)}, {Role: "orders", Source: database.FromAPI}}})
	f.get(f.alice, tenant+"/bundles", 200, `"noAccess":true`)
}

func TestTheDoctorListsTheLoginOfAnApplicationThatRelease12Deleted(t *testing.T) {
	f := startFixture(t, true)
	f.secure("orders", "billing")
	f.create(f.alice, nil, 201)
	f.post(f.alice, orders+":revoke", fields{}, 200)
	f.post(f.world.Ada, tenant+"/applications/orders:delete", nil, 204)

	f.world.Log.Upgrade(t)
	f.get(f.world.Ada, tenant+"/diagnosis", 200, `can still get in with the login orders"`, "csm db revoke --role orders")
}

func TestTheDoctorListsTheBundleOfAnApplicationThatRelease12Deleted(t *testing.T) {
	f := startFixture(t, true)
	ada := f.world.Ada
	const diagnosis, orphan = tenant + "/diagnosis", "a deleted application can still get in with the bundle orders-prod"
	f.create(f.alice, nil, 201)
	f.post(ada, tenant+"/applications/orders:delete?planOnly=true", nil, 200, "the upgrade is not finalized")
	f.post(ada, tenant+"/applications/orders:delete", nil, 204)

	f.world.Log.Upgrade(t)
	f.after(time.Second, orders, "active: waiting")
	f.post(ada, tenant+"/applications", fields{"id": "orders"}, 201)
	f.get(ada, diagnosis, 200, orphan)
	f.post(ada, orders+":renew", fields{}, 404, "a new one has its name")

	f.post(ada, orders+":revoke", fields{}, 200)
	if strings.Contains(string(f.get(ada, diagnosis, 200)), orphan) {
		t.Error("the revoked bundle is still listed")
	}
}

func TestACertificateStaysItsApplicationsWhenTheAddressChanges(t *testing.T) {
	f := newFixture(t)
	ada, identity := f.world.Ada, []string{"spiffe://example.org/orders"}
	update := func(dns string) {
		f.post(ada, tenant+"/applications/orders:update", fields{"owners": []string{"certificate:alice"}, "dns": []string{dns}, "uris": identity}, 200)
	}
	update("old.example.org")
	answer := f.post(f.alice, tenant+"/certificates:issue",
		fields{"authority": "internal", "serverKey": "P-384", "dns": []string{"old.example.org"}, "uris": identity}, 201)
	name := decode[struct{ Name string }](f, answer).Name

	update("new.example.org")
	const list = tenant + "/certificates?filter=application%3Dorders"
	f.get(f.alice, list, 200, name, `"application":"tenants/default/applications/orders"`)
	f.get(ada, list, 200, name)
	if got := string(f.get(f.bob, list, 200)); strings.Contains(got, name) {
		t.Errorf("the owner of another application sees it: %s", got)
	}
	f.post(f.alice, "/v1/"+name+":takeKey", fields{"keystore": true}, 403)
}

func TestACSRMayHaveFurtherNamesOfItsApplication(t *testing.T) {
	f := newFixture(t)
	identity := []string{"spiffe://example.org/orders"}
	f.post(f.world.Ada, tenant+"/applications/orders:update",
		fields{"owners": []string{"certificate:alice"}, "dns": []string{"*.orders.example.org"}, "uris": identity}, 200)

	for host, status := range map[string]int{"a.orders.example.org": 201, "billing.example.org": 403} {
		f.post(f.alice, tenant+"/certificates:issue", fields{"authority": "internal", "uris": identity, "csr": f.request(host)}, status, host)
	}
}

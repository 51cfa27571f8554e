package bundleapi_test

import (
	"crypto/rand"
	"crypto/tls"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundleapi"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/apps/jit"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const day = 24 * time.Hour

func TestADeveloperGetsOnlyTheRoleAndTheBundlesOfTheirApplication(t *testing.T) {
	f := newFixture(t)
	f.create(f.bob, nil, 403)
	f.create(f.alice, fields{"roles": []string{"billing"}}, 403, "bundle:grant")
	f.create(f.alice, nil, 201, `"roles":["orders"]`, `"owner":"certificate:alice"`)
	for _, verb := range []string{":download", ":link", ":renew", ":revoke"} {
		f.post(f.bob, orders+verb, fields{}, 403)
	}
	f.get(f.bob, orders, 403)
	f.get(f.bob, tenant+"/bundles", 200, `"items":[]`)
	f.get(f.alice, tenant+"/bundles?application=orders", 200, "orders-prod")
	viewer, _, _ := f.world.Viewer("vera")
	f.get(viewer, orders, 200)
	f.post(viewer, orders+":download", fields{}, 403)

	identity := f.after(0, orders, "active: waiting").Versions[0].Identity
	f.post(f.world.Ada, tenant+"/certificates:issue", fields{"authority": "internal", "csr": f.world.CSR(), "uris": []string{identity}}, 403,
		"reserved-identity")
}

func TestABadRequestRecordsNothing(t *testing.T) {
	f := newFixture(t)
	for _, c := range []struct {
		more   fields
		status int
		word   string
	}{
		{fields{"allowUnrevocable": false}, 403, "AllowAllAuthenticator"},
		{fields{"application": "shop"}, 404, "no-application"},
		{fields{"cluster": "test"}, 404, "no-cluster"},
		{fields{"cluster": "tenants/other/clusters/prod"}, 403, "wrong-tenant"},
		{fields{"id": "a/b"}, 400, "bundle"},
		{fields{"keyspace": "shop\n[ssl]"}, 400, "bad-keyspace"},
		{fields{"gateway": "other"}, 400, "no-gateway"},
		{fields{"datacenter": "dc9"}, 400, "data centre"},
		{fields{"validity": "1h"}, 400, "validity-too-short"},
		{fields{"owner": "bob"}, 400, "bob"},
		{fields{"csr": f.world.CSR("other.example")}, 403, "name-not-allowed"},
	} {
		f.create(f.world.Ada, c.more, c.status, c.word)
	}
	f.post(f.alice, tenant+"/bundles?validateOnly=true", fields{"application": "orders", "cluster": "prod", "allowUnrevocable": true}, 201)
	f.get(f.world.Ada, tenant+"/bundles", 200, `"items":[]`)
}

func TestAFileIsDownloadedOnce(t *testing.T) {
	f := newFixture(t)
	f.key = "first"
	f.create(f.alice, nil, 201)
	f.create(f.alice, nil, 201, `"version":1`)
	if strings.Contains(string(f.post(f.alice, orders+":download?validateOnly=true", fields{}, 200)), "archive") {
		t.Error("a dry run returned the file")
	}
	archive := f.download(f.alice, orders)
	f.post(f.alice, orders+":download", fields{}, 409, "already-downloaded")
	f.key = ""
	f.create(f.alice, nil, 409, "bundle-exists")

	if _, err := tls.X509KeyPair(f.file(archive, "cert"), f.file(archive, "key")); err != nil {
		t.Error(err)
	}
	if c := decode[bundlefile.Config](f, f.file(archive, "config.json")); c.Host != "cql.example" || c.Port != 29080 || c.LocalDC != "dc1" {
		t.Errorf("config.json: %+v", c)
	}
}

func TestALinkWorksOnceUntilItExpiresOrIsReplaced(t *testing.T) {
	f := newFixture(t)
	f.create(f.alice, nil, 201)
	link := func() string {
		return decode[bundleapi.BundleLink](f, f.post(f.alice, orders+":link", fields{}, 200)).Path
	}
	expired := link()
	f.world.Pass(time.Hour)
	f.send(nil, "GET", expired, nil, 404, "has expired")
	replaced, current := link(), link()
	f.send(nil, "GET", replaced, nil, 404)
	f.send(nil, "HEAD", current, nil, 405)
	if f.file(f.send(nil, "GET", current, nil, 200), "identity.jks") == nil {
		t.Error("the file has no keystore")
	}
	f.send(nil, "GET", current, nil, 404)
	f.post(f.alice, orders+":link", fields{}, 409, "already-downloaded")
}

func TestAKeyOfTheClientIsAddedByTheClient(t *testing.T) {
	f := newFixture(t)
	key, err := algorithm.Generate(algorithm.Default, rand.Reader)
	f.must(err)
	request, err := certificate.NewRequest(key, certificate.Names{})
	f.must(err)
	f.create(f.alice, fields{"csr": string(certificate.EncodeRequest(request))}, 201)
	archive := f.download(f.alice, orders)
	if f.file(archive, "key") != nil || f.file(archive, "identity.jks") != nil {
		t.Error("the controller's file has a key")
	}
	other, _ := algorithm.Generate(algorithm.Default, rand.Reader)
	if _, err := bundlefile.AddKey(archive, other); err == nil {
		t.Error("another key was added")
	}
	archive, err = bundlefile.AddKey(archive, key)
	f.must(err)
	_, err = tls.X509KeyPair(f.file(archive, "cert"), f.file(archive, "key"))
	f.must(err)
}

func TestATenantsApprovalRulesCoverBundles(t *testing.T) {
	f := newFixture(t)
	f.create(f.alice, nil, 201)
	f.post(f.world.Ada, tenant+"/approvalRules:set", fields{"templates": []string{"application"}, "actions": []string{"export-key"}}, 200)
	f.create(f.alice, fields{"id": "second"}, 403, "approval-required")
	for _, verb := range []string{":renew", ":download", ":link"} {
		f.post(f.alice, orders+verb, fields{}, 403, "approval-required")
	}
	f.after(0, orders, "active: waiting")
}

func TestVersionsOverlapFromTheDownloadAndThenExpire(t *testing.T) {
	f := newFixture(t)
	f.create(f.alice, fields{"validity": "10d"}, 201)
	f.download(f.alice, orders)
	f.post(f.alice, orders+":renew", fields{"overlap": "1h"}, 200)
	f.after(day, orders, "active: active expired")

	f.post(f.alice, orders+":renew", fields{"overlap": "1h"}, 200)
	f.after(2*time.Hour, orders, "active: active expired waiting")
	f.download(f.alice, orders)
	f.after(time.Hour-time.Second, orders, "active: active expired active")
	b := f.after(time.Second, orders, "active: expired expired active")
	f.get(f.world.Ada, "/v1/"+b.Versions[0].Certificate, 200, `"state":"revoked"`)

	if b.RenewalDue || !f.after(8*day, orders, "active: expired expired active").RenewalDue {
		t.Error("the renewal must become due between the download and the expiry")
	}
	f.get(f.world.Ada, "/v1/system", 200, "bundle-expires", "certificate:alice")
	f.after(2*day, orders, "expired: expired expired expired")
	f.post(f.alice, orders+":renew", fields{}, 200, `"version":4`)
}

func TestARevokedBundleStaysRevokedAndIsForgottenLater(t *testing.T) {
	f := newFixture(t)
	f.create(f.alice, nil, 201)
	for range 3 {
		f.post(f.alice, orders+":renew", fields{}, 200)
	}
	f.post(f.alice, orders+":renew", fields{}, 429, "too-many-versions")
	f.post(f.alice, orders+":revoke", fields{"version": 9}, 404)
	f.post(f.alice, orders+":revoke", fields{"version": 2}, 200)
	f.after(0, orders, "active: waiting revoked waiting waiting")
	f.post(f.alice, orders+":revoke", fields{}, 200, `"state":"ending"`)
	if b := f.after(0, orders, "revoked: revoked revoked revoked revoked"); !strings.Contains(b.Versions[0].Detail, "may not have ended") {
		t.Errorf("on a ring without logins: %q", b.Versions[0].Detail)
	}
	f.post(f.alice, orders+":download", fields{}, 409, "bundle-ended")
	f.post(f.alice, orders+":renew", fields{}, 409, "bundle-revoked")

	f.world.Pass(90 * day)
	f.world.RunLoop("end bundles")
	if _, err := f.service.Get(t.Context(), bundle.Name("default", "orders-prod")); !fault.Is(err, fault.NotFound) {
		t.Errorf("after 90 days: %v", err)
	}
}

func TestATemporaryBundleIsItsHoldersAloneAndEndsOnTime(t *testing.T) {
	f := newFixture(t)
	const path = tenant + "/bundles/access-1"
	grant := jit.Temporary{ID: "access-1", Cluster: f.cluster, Owner: "certificate:bob", MemberOf: []string{"support"},
		Expires: f.service.Clock.Now().Add(2 * time.Hour)}
	f.ring.down = fault.New(fault.Unavailable, "role-pending", "dc2 is down")
	if _, err := f.service.CreateTemporary(t.Context(), grant, "ada"); !fault.HasReason(err, "role-pending") {
		t.Fatal(err)
	}
	f.after(0, path, "failed: failed")
	f.ring.down = nil
	for range 2 {
		_, err := f.service.CreateTemporary(t.Context(), grant, "ada")
		f.must(err)
	}
	f.post(f.world.Ada, path+":download", fields{}, 403, "not-the-holder")
	f.post(f.world.Ada, path+":renew", fields{}, 403, "bundle-temporary")
	config, login := decode[bundlefile.Config](f, f.file(f.download(f.bob, path), "config.json")), f.ring.logins[1]
	if config.Username != login.Role || config.Password != login.Password || !login.Expires.Equal(grant.Expires) ||
		!slices.Equal(login.MemberOf, grant.MemberOf) || login.Role == f.ring.logins[0].Role {
		t.Errorf("the file logs in as %s, and the ring got %+v", config.Username, f.ring.logins)
	}
	f.after(2*time.Hour-time.Second, path, "active: failed active")
	f.after(time.Second, path, "expired: failed expired")
}

func TestAVersionThatAStoppedControllerBeganIsEnded(t *testing.T) {
	f := newFixture(t)
	f.create(f.alice, nil, 201)
	_, err := f.world.Log.Propose(t.Context(), state.Proposal{Actor: "alice",
		Command: &clusterv1.BeginBundleVersion{Name: bundle.Name("default", "orders-prod"), Role: "half", Login: "password"}})
	f.must(err)
	f.after(time.Minute, orders, "active: waiting creating")
	f.after(5*time.Minute, orders, "active: waiting failed")
}

func TestABundleThatAnOperatorCreatesBelongsToTheApplicationsOwner(t *testing.T) {
	f := newFixture(t)
	f.create(f.world.Ada, nil, 201, `"owner":"certificate:alice"`)
}

func TestABundlesCertificateOpensOnlyItsOwnRenewal(t *testing.T) {
	f := newFixture(t)
	f.post(f.world.Ada, tenant+"/applications/orders:update", fields{"selfRenewal": true}, 200)
	f.post(f.world.Ada, tenant+"/applications/orders:update", fields{}, 200, `"selfRenewal":true`)
	f.create(f.world.Ada, nil, 201)
	archive := f.download(f.world.Ada, orders)
	own, err := tls.X509KeyPair(f.file(archive, "cert"), f.file(archive, "key"))
	f.must(err)
	name := "/v1/" + f.after(0, orders, "active: active").Versions[0].Certificate
	f.get(own, name+"/renewal", 200, `"due":false`)
	f.get(f.world.Ada, name+"/renewal", 403)
	for _, other := range []string{name, orders, tenant + "/certificates/" + strings.Repeat("0", 64) + "/renewal"} {
		f.get(own, other, 401)
	}
	f.post(own, name+"/renewal:issue", fields{"csr": f.world.CSR()}, 400, "not-a-renewal")
}

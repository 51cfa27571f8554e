package guarantees

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// limits holds how many resources a collection takes at most, by the operation that creates one.
var limits = map[string]int{
	"createAuthority": quota, "createCluster": quota,
	"createGateway": 16, "setPodRule": 32, "addAnchor": 32, "createSystemChannel": 50, "createTenantChannel": 50,
	"createApiKey": 100, "createAcmeDirectory": 100, "createScan": 100, "placeLegalHold": 100, "placeSystemLegalHold": 100,
	"createSystemSilence": 100, "createTenantSilence": 100,
	"createAcmeKey": 1000, "createTrustRule": 1000, "setPushTarget": 1000, "createBundle": 5000,
	"createTenant": 10_000, "createUser": 10_000, "createApplication": 10_000, "createJoinToken": 10_000,
	"createSystemRole": 10_000, "createTenantRole": 10_000,
}

// cachedRows fills the collections that a controller reads whole after each change. By requests alone that takes over an hour.
var cachedRows = map[string]string{
	"createTenant":     `tenants (id, create_ms) SELECT 'filler' || i, 0`,
	"createSystemRole": `custom_roles SELECT 'system/roles/filler' || i, 'system', '', '[]', '[]', 0, 1`,
	"createTenantRole": `custom_roles SELECT 'tenants/r1/roles/filler' || i, 'tenants/r1', '', '[]', '[]', 0, 1`,
	"createApplication": `applications (name, scope, description, owners, dns, ips, uris, authority, templates,
		create_time, update_time, revision)
		SELECT 'tenants/r1/applications/filler' || i, 'tenants/r1', '', '[]', '[]', '[]', '[]', '', '[]', 0, 0, 1`,
}

const deleteFillers = `DELETE FROM tenants WHERE id LIKE 'filler%'; DELETE FROM custom_roles WHERE name LIKE '%/filler%';
	DELETE FROM applications WHERE name LIKE '%/filler%'`

// quota is what the test allows its tenant. Without a quota, a tenant's authorities and clusters are unlimited.
const quota = 4

var limitNotReached = exceptions{
	"createOwnApiKey": "it shares the limit of createApiKey",
	"grantSystemRole grantTenantRole grantClusterRole":             "it takes as many users as bindings; see package access",
	"createControllerJoinToken":                                    "only an administrator of the system creates them, and they expire",
	"createDatabaseRole createAccessRequest createAccessReview":    "it takes a ring; a request is limited by its database role",
	"addCrossCertificate":                                          "it takes an external CA that signs one of ours",
	"createIssuer":                                                 "unlimited: renewals create issuers, and must never be refused",
	"setTemplate setPolicy":                                        "names are limited; versions are not, as certificates refer to them",
	"startRotation startSystemRotation startDrillRun createBackup": "one runs at a time",
}

func TestEveryCreatableCollectionHasALimit(t *testing.T) {
	f := newFixture(t)
	f.mustCall("setTenantQuota", 1, object{"clusters": quota, "authorities": quota})
	for _, op := range slices.Backward(f.writes()) { // parents last, so that the paths of their children stay the same
		if !f.creates(op) {
			continue
		}
		limit, limited := limits[op.ID]
		f.demand(op, limited, limitNotReached, "has no limit")
		if !limited || limit > 100 && !tier.IsFull() {
			continue
		}
		var r response
		first := 3
		rows, cached := cachedRows[op.ID]
		if cached {
			first = limit - 10
			f.world.Tamper(`WITH RECURSIVE n(i) AS (SELECT 3 UNION ALL SELECT i+1 FROM n WHERE i+1 < ?) INSERT INTO `+rows+` FROM n`, first)
		}
		for n := first; n <= limit+1 && r.ok(); n++ {
			r = f.call(op, n, nil)
		}
		if cached {
			f.world.Tamper(deleteFillers)
		}
		if reason, _ := r.reason().(string); r.ok() || r.status != 429 && !strings.HasPrefix(reason, "too-many") {
			t.Errorf("%s beyond its limit of %d: %d %.300s", op.ID, limit, r.status, r.text)
		}
	}
}

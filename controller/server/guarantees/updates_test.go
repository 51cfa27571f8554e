package guarantees

import (
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest/spec"
)

var notUpdated = exceptions{
	"createApiKey createOwnApiKey createJoinToken createControllerJoinToken createAcmeKey": "a credential never gains rights or time",
	"createIssuer addCrossCertificate createBundle":                                        "it is a certificate; renewal replaces it",
	"createSystemSilence createTenantSilence":                                              "it never gains scope or time; another one may overlap it",
	"startRotation startSystemRotation startDrillRun createBackup":                         "it is the record of a run",
	"createAccessRequest createAccessReview placeLegalHold placeSystemLegalHold":           "it is evidence",
	"grantSystemRole grantTenantRole grantClusterRole":                                     "its subject and role are its identity",
	"setTemplate setPolicy":              "each change is a new version",
	"setPodRule setPushTarget addAnchor": "the same POST replaces it in place",
}

func TestWhatCanBeCreatedCanBeChangedInPlace(t *testing.T) {
	f := newFixture(t)
	updated := map[string]bool{}
	for _, op := range f.writes() {
		if strings.HasSuffix(op.Path, "}:update") {
			updated[op.Path[:strings.LastIndexByte(op.Path, '/')]] = true
		}
	}
	for _, op := range f.writes() {
		if f.creates(op) {
			f.demand(op, updated[op.Path], notUpdated, "creates what no :update changes")
		}
	}
}

func TestAnUpdateKeepsTheFieldsThatItLeavesOut(t *testing.T) {
	f := newFixture(t)
	for id, changes := range map[string][]object{
		"updateTenant":    {{"displayName": "ACME"}, {}},
		"updateAuthority": {{"displayName": "Payments"}, {}},
		"updateUser":      {{"displayName": "Ada L."}, {"email": "ada@example.org"}, {"displayName": ""}},
		"updateCluster":   {{"cassandraName": "Prod EU"}, {"region": "us"}, {"cassandraName": ""}},
	} {
		op := f.operation(id)
		want := f.settings(op)
		for _, change := range changes {
			f.mustCall(id, 1, change)
			maps.Copy(want, change)
			maps.DeleteFunc(want, func(_ string, value any) bool { return value == "" })
			if got := f.settings(op); !reflect.DeepEqual(got, want) {
				t.Errorf("%s with %v:\n got %v\nwant %v", id, change, got, want)
			}
		}
	}
	if r := f.call(f.operation("updateUser"), 1, object{"email": "Ada <ada@example.org>"}); r.reason() != "bad-email" {
		t.Errorf("a malformed address: %d %s", r.status, r.text)
	}
}

// settings reads the target of an operation, without empty fields and those that every write changes.
func (f *fixture) settings(op *spec.Operation) object {
	fields := f.get(f.fill(target(op.Path))).body
	maps.DeleteFunc(fields, func(name string, value any) bool { return value == "" || name == "etag" || name == "revision" })
	return fields
}

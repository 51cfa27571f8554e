package guarantees

import (
	"reflect"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/resttest/spec"
)

func (f *fixture) lists() []*spec.Operation {
	return slices.DeleteFunc(slices.Clone(f.ops), func(op *spec.Operation) bool { return !f.doc.Lists(op) })
}

var notPaged = exceptions{
	"listTemplateVersions listPolicyVersions": "it shows a bounded number of the newest",
	"listCRLs":                          "an issuer has a fixed number of shards",
	"listTokenKeys listTokenOperations": "an HSM answers it in one piece",
}

func TestEveryListPages(t *testing.T) {
	f := newFixture(t)
	walked := 0
	for _, op := range f.lists() {
		f.demand(op, op.Takes("pageSize"), notPaged, "has no pages")
		url := f.fill(op.Path)
		want := f.get(url).items()
		if want = want[:min(len(want), 5)]; len(want) < 2 || !op.Takes("pageSize") {
			continue
		}
		walked++
		var got []any
		for token := ""; len(got) < len(want); {
			page := f.get(url + "?pageSize=1&pageToken=" + token)
			if got = append(got, page.items()...); len(page.items()) > 1 {
				t.Errorf("%s ignores pageSize", op.ID)
			}
			if token, _ = page.body["nextPageToken"].(string); token == "" {
				break
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the pages hold\n%.600v\nbut the list begins with\n%.600v", op.ID, got, want)
		}
	}
	if walked < 35 {
		t.Errorf("only %d lists had several items", walked)
	}
}

var notWatched = exceptions{
	"listOwnApiKeys listUserApiKeys listOwnSessions listUserSessions": "a view of system/apiKeys or system/sessions, which have watches",
	"searchCertificates listInventory listFoundCertificates":          "the result of a query over several sources",
	"listExpiringItems":                                   "a view of many collections, which also changes with time",
	"listKeyLocations":                                    "a view of many collections",
	"listAuditEntries listTenantAuditEntries":             "channels deliver audit events",
	"listAuditActions listDrills listIdentityProviders":   "the program or its configuration defines the items",
	"listRegions listKeks listVaults listTokens":          "controllers report it when they are asked",
	"listTokenKeys listTokenOperations":                   "an HSM reports it when it is asked",
	"listCRLs":                                            "each controller builds them",
	"listCrossCertificates listOrders listIssuerRequests": "a change is one of the authority",
	"listTemplateVersions listPolicyVersions":             "a change is one of the template or policy",
	"listMoves listProofs":                                "a change is one of the node",
	"listAccessReviewItems":                               "a change is one of the review",
	"listScanEndpoints":                                   "a change is one of the scan",
	"listAccessRequests":                                  "its state is that of its database role, which has a watch",
	"listRequestableRoles":                                "a view of database roles, which have a watch",
	"listScanRanges":                                      "the name of a range holds a slash",
	"listEffectiveRoles":                                  "a view of users, groups and role bindings, which have watches",
}

func TestEveryStoredCollectionCanBeWatched(t *testing.T) {
	f := newFixture(t)
	for _, op := range f.lists() {
		_, watchable := op.Responses["200"].Content["text/event-stream"]
		f.demand(op, watchable, notWatched, "cannot be watched")
		url := f.fill(op.Path)
		if !watchable {
			if r := f.get(url + "?watch=true"); r.ok() {
				t.Errorf("%s ignores watch=true", op.ID)
			}
			continue
		}
		names := f.created[op.Path]
		if len(names) == 0 {
			continue
		}
		seen := f.replay(url)
		for _, name := range names {
			if len(seen[name]) < 2 {
				t.Errorf("the watch of %s shows %s as %v", op.ID, name, seen[name])
			}
		}
	}
}

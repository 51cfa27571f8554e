package review

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	prod = "tenants/default/clusters/prod"
	q4   = prod + "/accessReviews/q4"
)

func TestAReviewListsEveryLoginOfTheRingWithItsSource(t *testing.T) {
	t.Parallel()
	login, owner := roles.Actual{Login: true}, []string{"ALTER", "DROP"}
	ring := &roles.Ring{Manager: "csm", Authorizer: true,
		Roles: map[string]roles.Actual{"csm": login, "legacy": login, "ending": login, "ended": login, "recreated": login, "reader": {},
			"root": {Login: true, Superuser: true}, "shop": {Login: true, MemberOf: []string{"reader"}}},
		Permissions: map[string]map[string][]string{"reader": {"data/shop": {"SELECT"}},
			"csm": {"roles/shop": owner, "roles/reader": owner, "roles/ending": owner}}}
	var recorded []database.Role
	for name, state := range map[string]string{"shop": database.Active, "reader": database.Active, "recreated": database.Active,
		"missing": database.Pending, "ending": database.Ending, "ended": database.Ended} {
		recorded = append(recorded, database.Role{Spec: roles.Spec{Name: name, Owner: "user:ada"}, Source: database.FromFile, State: state})
	}
	all := logins(ring, database.Reading{Ring: ring, Recorded: recorded}.Holders(), map[string]time.Time{"legacy": statetest.Start})
	var got []string
	for _, l := range all {
		got = append(got, strings.TrimSpace(l.Role+" "+l.Source+" "+l.Holder+l.Owner))
	}
	if want := []string{"csm csm CSM", "ended foreign", "ending file user:ada", "legacy foreign", "recreated foreign", "root foreign",
		"shop file user:ada"}; !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	if legacy, root, shop := all[3], all[5], all[6]; !legacy.LastUseTime.Equal(statetest.Start) ||
		!slices.Equal(root.Access, []string{"SUPERUSER"}) || !slices.Equal(shop.Access, []string{`SELECT ON KEYSPACE "shop", through reader`}) {
		t.Errorf("%+v", all)
	}
}

// fixture is an open review of the role shop, which CSM has a record of.
type fixture struct {
	*statetest.Log
	service Service
	login   Login
	bundle  bundle.Bundle
	revoked []uint32
}

func (f *fixture) Get(context.Context, string) (bundle.Bundle, error) { return f.bundle, nil }

func (f *fixture) RevokeVersion(_ context.Context, _ string, number uint32, _, _ string) error {
	f.revoked = append(f.revoked, number)
	return nil
}

func newFixture(t *testing.T, recordedAs, listedAs string) *fixture {
	f := &fixture{Log: statetest.New(t, registry.Module(), database.Module(), Module()),
		login: Login{Role: "shop", Source: listedAs, Holder: "tenants/default/bundles/shop"}}
	f.bundle.Versions = []bundle.Version{{Number: 1, Role: "shop", State: bundle.Active}, {Number: 2, Role: "shop2", State: bundle.Active}}
	f.service = Service{Database: database.New(feature.Env{Store: f.Store, Log: f.Log, Clock: f.Clock}, database.Deps{}), Bundles: f}
	f.Must(t, &clusterv1.CreateCluster{Name: prod, Uid: "prod", Authority: "tenants/default/authorities/main", Anchors: [][]byte{{1}}})
	f.Must(t, &clusterv1.ConnectDatabase{Cluster: prod, Role: "csm", SealedPassword: []byte("sealed")})
	f.Must(t, declare(recordedAs))
	f.Must(t, start("q4", fmt.Appendf(nil, `{"role":"shop","source":%q}`, listedAs)))
	return f
}

func declare(source string) *clusterv1.SetDatabaseRoles {
	return &clusterv1.SetDatabaseRoles{Cluster: prod,
		Changes: []*clusterv1.DatabaseRoleChange{{Role: "shop", Source: source, Spec: []byte(`{"role":"shop","login":true}`)}}}
}

func start(id string, items ...[]byte) *clusterv1.StartAccessReview {
	return &clusterv1.StartAccessReview{Name: Name(prod, id), Title: id, Items: items, Complete: true}
}

func decide(role, decision string) *clusterv1.DecideAccessReview {
	return &clusterv1.DecideAccessReview{Name: q4, Role: role, Decision: decision, Decider: "user:ada"}
}

func (f *fixture) shop(t *testing.T) database.Role {
	t.Helper()
	r, err := f.service.Database.Role(t.Context(), prod, "shop")
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestWhatADecisionDoesDependsOnTheSourceOfTheRole(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		recordedAs, listedAs, decision string
		live                           bool
		outcome, redeclared            string
		bundles                        int
	}{
		{"file", "file", Revoke, false, "ending", "role-revoked", 0},
		{"group", "group", Revoke, false, "ending", "role-revoked", 0},
		{"api", "api", Revoke, false, "ending", "role-ending", 0},
		{"bundle", "bundle", Revoke, false, "ending", "role-ending", 1},
		{"file", Foreign, Revoke, true, "manual", "", 0},
		{"file", "file", Keep, true, "", "", 0},
		{"bundle", "bundle", Keep, true, "", "", 0},
	} {
		t.Run(c.decision+" "+c.listedAs, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, c.recordedAs, c.listedAs)
			if err := f.service.Decide(t.Context(), q4, f.login, c.decision, "", "user:ada", "ada"); err != nil {
				t.Fatal(err)
			}
			item, err := f.service.Item(t.Context(), q4, "shop")
			if err != nil || item.Decision != c.decision || item.Outcome != c.outcome || f.shop(t).Live() != c.live ||
				len(f.revoked) != c.bundles {
				t.Errorf("%+v, %v; the role is %s; revoked versions %v", item, err, f.shop(t).State, f.revoked)
			}
			f.Expect(t, c.redeclared, declare(c.recordedAs))
		})
	}
}

func TestARevocationIsFinalAndAClosedReviewNeverChanges(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "file", "file")
	f.Expect(t, "bad-decision", decide("shop", "maybe"))
	f.Expect(t, "no-review-item", decide("other", Revoke))
	f.Must(t, decide("shop", Keep))
	f.Must(t, decide("shop", Revoke))
	f.Must(t, decide("shop", Revoke))
	f.Expect(t, "already-revoked", decide("shop", Keep))
	f.Must(t, &clusterv1.CloseAccessReview{Name: q4})
	f.Expect(t, "review-not-open", decide("shop", Revoke))
	f.Expect(t, "review-not-open", &clusterv1.CloseAccessReview{Name: q4})
	f.Expect(t, "review-exists", start("q4"))
	if r, err := f.service.Get(t.Context(), q4); err != nil || r.Revoked != 1 || r.Kept+r.Undecided != 0 {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestAnUndecidedRoleKeepsItsAccess(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "file", "file")
	f.Must(t, &clusterv1.CloseAccessReview{Name: q4})
	if r, err := f.service.Get(t.Context(), q4); err != nil || r.Undecided != 1 || !f.shop(t).Live() {
		t.Errorf("%+v, %v; the role is %s", r, err, f.shop(t).State)
	}
}

func TestARevocationThatCSMCanNoLongerFinishIsManual(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "file", "file")
	f.Must(t, decide("shop", Revoke))
	f.Must(t, &clusterv1.DisconnectDatabase{Cluster: prod})
	if item, err := f.service.Item(t.Context(), q4, "shop"); err != nil || item.Outcome != "manual" {
		t.Errorf("%+v, %v", item, err)
	}
}

func TestOldClosedReviewsMakeRoomAndOpenOnesStay(t *testing.T) {
	t.Parallel()
	f := newFixture(t, "file", "file")
	for i := range 52 {
		f.Clock.Advance(time.Hour)
		f.Must(t, start(fmt.Sprint("closed", i)))
		f.Must(t, &clusterv1.CloseAccessReview{Name: Name(prod, fmt.Sprint("closed", i))})
	}
	for i := range maxOpen - 1 {
		f.Must(t, start(fmt.Sprint("open", i)))
	}
	f.Expect(t, "too-many-reviews", start("more"))
	for id, kept := range map[string]bool{"q4": true, "closed1": false, "closed2": true, "closed51": true} {
		if _, err := f.service.Get(t.Context(), Name(prod, id)); (err == nil) != kept {
			t.Errorf("%s: %v", id, err)
		}
	}
}

func TestRevokingABundlesLoginEndsOnlyTheVersionsThatItNames(t *testing.T) {
	t.Parallel()
	first, second := []byte(`{"role":"shop","source":"bundle"}`), []byte(`{"role":"shop2","source":"bundle"}`)
	for name, c := range map[string]struct {
		items   [][]byte
		created time.Time
		named   int
		revoked []uint32
	}{
		"renewed during the review":          {items: [][]byte{first}, named: 2, revoked: []uint32{0}},
		"the newer version has its own item": {items: [][]byte{first, second}, named: 1, revoked: []uint32{1}},
		"another bundle has its name":        {items: [][]byte{first}, created: statetest.Start.Add(time.Hour)},
	} {
		f := newFixture(t, "bundle", "bundle")
		f.bundle.CreateTime = c.created
		f.Must(t, start("q1", c.items...))
		losses, err := f.service.Losses(t.Context(), Name(prod, "q1"), f.login)
		if err == nil {
			err = f.service.Decide(t.Context(), Name(prod, "q1"), f.login, Revoke, "", "user:ada", "ada")
		}
		if err != nil || len(losses) != c.named || !slices.Equal(f.revoked, c.revoked) {
			t.Errorf("%s: names %q and revokes %v: %v", name, losses, f.revoked, err)
		}
	}
}

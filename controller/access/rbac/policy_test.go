package rbac_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	acme   = "tenants/acme"
	prod   = acme + "/clusters/prod"
	orders = acme + "/applications/orders"
)

var catalogue = rest.Permissions{
	"node:get":          rest.Readers,
	"node:renew":        rest.Operator,
	"certificate:issue": rest.Operator | rest.OwningDeveloper,
	"template:list":     rest.Readers | rest.Developer,
	"role:create":       rest.AdministratorOnly,
}

func bind(subject, role, scope string) rbac.Binding {
	return rbac.Binding{Subject: subject, Role: role, Scope: scope}
}

func policy(bindings ...rbac.Binding) *rbac.Policy {
	return rbac.NewPolicy(rbac.Facts{Roles: rbac.BuiltInRoles(catalogue), Bindings: bindings,
		Owners:  map[string][]string{orders: {"user:alice"}, "tenants/other/applications/shop": {"user:alice"}},
		Members: map[string][]string{"group:dbas": {"user:bob"}}})
}

func TestARoleHoldsOnlyInItsScope(t *testing.T) {
	for _, c := range []struct {
		role, scope, permission, name string
		want                          bool
	}{
		{"operator", "system", "node:renew", prod + "/nodes/n1", true},
		{"operator", "system", "role:create", "system/roles", false},
		{"operator", acme, "node:renew", prod + "/nodes/n1", true},
		{"operator", acme, "node:renew", "tenants/acme2/clusters/prod/nodes/n1", false},
		{"operator", acme, "node:get", "tenants/-/clusters/-/nodes", false},
		{"operator", prod, "node:renew", prod + "-eu/nodes/n1", false},
		{"operator", prod, "node:get", acme + "/trustDomains/prod/anchors", true},
		{"operator", prod, "node:get", acme + "/trustDomains/prod-eu", false},
		{"operator", prod, "template:list", acme + "/templates", false},
		{"administrator", acme, "role:create", acme + "/roles", true},
		{"administrator", acme, "role:create", "system/roles", false},
		{"administrator", "system", "not:declared", "system", false},
		{"viewer", "system", "node:renew", prod, false},
		{"developer", acme, "certificate:issue", orders, true},
		{"developer", acme, "certificate:issue", acme + "/certificates", false},
		{"developer", acme, "certificate:issue", acme + "/applications/billing", false},
		{"developer", acme, "certificate:issue", "tenants/other/applications/shop", false},
		{"developer", acme, "template:list", acme + "/templates", true},
		{"viewer", acme, "certificate:issue", orders, false},
		{"tenants/acme/roles/deleted", acme, "node:get", prod, false},
	} {
		rights := policy(bind("user:alice", c.role, c.scope)).RightsOf(&rest.Principal{Subject: "user:alice"})
		if got := rights.Reach(c.permission).Covers(c.name); got != c.want {
			t.Errorf("%s on %s: %s on %s is %t", c.role, c.scope, c.permission, c.name, got)
		}
	}
}

func TestSubjectsOfDifferentKindsAndSourcesShareNothing(t *testing.T) {
	p := policy(bind("user:alice", "administrator", "system"), bind("group:dbas", "administrator", "system"))
	for _, who := range []*rest.Principal{{}, {Subject: "user:corp/alice"}, {Subject: "certificate:alice"},
		{Subject: "user:Alice"},
		{Subject: "user:corp/eve", Groups: []string{rest.GroupSubject("corp", "dbas")}}} {
		if reach := p.RightsOf(who).Reach("node:get"); len(reach) > 0 {
			t.Errorf("%q may read %v", who.Subject, reach)
		}
	}
	if !p.RightsOf(&rest.Principal{Subject: "user:bob"}).Reach("node:get").Everything() {
		t.Error("the member of a local group does not have its role")
	}
}

func TestAnAPIKeyHasItsOwnRolesBesideThoseOfItsUser(t *testing.T) {
	p := policy(bind("user:alice", "viewer", acme), bind("apikey:k1", "operator", prod))
	for key, renews := range map[string]bool{"apikey:k1": true, "apikey:k2": false} {
		rights := p.RightsOf(&rest.Principal{Subject: "user:alice", Actor: key, Method: rest.ByAPIKey})
		if !rights.Reach("node:get").Covers(acme) || rights.Reach("node:renew").Covers(prod) != renews {
			t.Errorf("%s has %v", key, rights.Bindings)
		}
	}
}

func TestOneOfTwoThousandGroupsGivesItsRole(t *testing.T) {
	who := &rest.Principal{Subject: rest.UserSubject("corp", "o'brien")}
	for i := range 2000 {
		who.Groups = append(who.Groups, rest.GroupSubject("corp", fmt.Sprintf("Prüfer, (%d)*", i)))
	}
	rights := policy(bind("group:corp/Prüfer, (1999)*", "operator", prod)).RightsOf(who)
	if got := rights.Reach("node:renew"); !slices.Equal(got, rest.Reach{prod}) {
		t.Fatal(got)
	}
}

func TestALimitNeverAddsARight(t *testing.T) {
	p := policy(bind("user:alice", "operator", acme))
	for _, c := range []struct {
		limit      rest.Limit
		permission string
		want       rest.Reach
	}{
		{rest.Limit{}, "node:renew", rest.Reach{acme}},
		{rest.Limit{Permissions: []string{"*:get"}}, "node:get", rest.Reach{acme}},
		{rest.Limit{Permissions: []string{"*:get"}}, "node:renew", nil},
		{rest.Limit{Permissions: []string{"*"}}, "role:create", nil},
		{rest.Limit{Scopes: []string{prod}}, "node:renew", rest.Reach{prod}},
		{rest.Limit{Scopes: []string{"system"}}, "node:renew", rest.Reach{acme}},
		{rest.Limit{Scopes: []string{"tenants/other"}}, "node:renew", nil},
		{rest.Limit{Roles: []string{"administrator"}}, "role:create", nil},
		{rest.Limit{Roles: []string{"developer"}}, "certificate:issue", rest.Reach{orders}},
		{rest.Limit{Roles: []string{"unknown"}}, "node:get", nil},
	} {
		got := p.RightsOf(&rest.Principal{Subject: "user:alice", Limit: &c.limit}).Reach(c.permission)
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: %s on %v, want %v", c.limit, c.permission, got, c.want)
		}
	}
}

func TestNoOnePassesOnMoreThanTheyHold(t *testing.T) {
	p := policy(bind("user:alice", "operator", prod), bind("user:alice", "developer", acme), bind("group:dbas", "viewer",
		acme))
	alice := p.RightsOf(&rest.Principal{Subject: "user:alice"})
	for _, c := range []struct {
		role, scope string
		want        bool
	}{{"operator", prod, true}, {"viewer", prod, true}, {"operator", acme, false}, {"administrator", prod,
		false}, {"developer", acme, false}} {
		role, _ := p.Role(c.role)
		if err := alice.MayPassOn(role, c.scope); (err == nil) != c.want {
			t.Errorf("%s on %s: %v", c.role, c.scope, err)
		}
	}
	if err := alice.MayChangeGroup("group:dbas"); !fault.Is(err, fault.Refused) {
		t.Errorf("alice could join a group that sees the whole tenant: %v", err)
	}
}

func TestExplainGivesEachBindingItsReason(t *testing.T) {
	p := policy(bind("user:alice", "viewer", acme), bind("user:alice", "operator", prod), bind("user:alice", "developer",
		acme),
		bind("user:alice", "operator", "system"))
	rights := p.RightsOf(&rest.Principal{Subject: "user:alice", Limit: &rest.Limit{Scopes: []string{prod}}})
	verdicts := rights.Explain("certificate:issue",
		func(r rest.Reach) bool { return r.Covers(acme + "/applications/billing") })
	for i, want := range []string{"lacks", "outside the scope", "only on applications", "limited"} {
		if v := verdicts[i]; v.Allows || !strings.Contains(v.Reason, want) {
			t.Errorf("%+v, want %q", v, want)
		}
	}
}

func TestPatternsExpandToDeclaredPermissions(t *testing.T) {
	declared := []string{"cluster:get", "node:get", "node:renew"}
	if got, err := rbac.Expand([]string{"node:*", "*:get"}, declared); err != nil || !slices.Equal(got, declared) {
		t.Fatal(got, err)
	}
	for _, pattern := range []string{"node:renw", "node", "", ":", "Node:get", "node:get "} {
		if _, err := rbac.Expand([]string{pattern}, declared); !fault.HasReason(err, "bad-permission") {
			t.Errorf("%q: %v", pattern, err)
		}
	}
}

func TestSubjectsAreChecked(t *testing.T) {
	for _, good := range []string{"user:alice", "user:corp/Jürgen O'Brien", "group:corp/CN=a\\, b (x)*/y", "apikey:k1",
		"certificate:ada"} {
		if _, err := rbac.ParseSubject(good); err != nil {
			t.Error(err)
		}
	}
	for _, bad := range []string{"", "alice", "user:", "users:alice", "user:/alice", "user:corp/", "user:alice ", "user:a\nb",
		"user:corp/a\u202eb", "user:\xff", "apikey:corp/k", "group:DBAs", "user:" + strings.Repeat("a", 600)} {
		if _, err := rbac.ParseSubject(bad); !fault.HasReason(err, "bad-subject") {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

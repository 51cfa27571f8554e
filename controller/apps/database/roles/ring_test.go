package roles

import (
	"slices"
	"strings"
	"testing"
)

func TestCSMOwnsARoleWhileItHoldsAlterAndDropOnThatRole(t *testing.T) {
	t.Parallel()
	holds := func(resource string, permissions ...string) func(*Ring) {
		return func(r *Ring) { r.Permissions["csm"][resource] = permissions }
	}
	for name, c := range map[string]struct {
		change func(*Ring)
		want   bool
	}{
		"both permissions":             {holds("roles/legacy", "ALTER", "DROP"), true},
		"only ALTER":                   {holds("roles/legacy", "ALTER", "AUTHORIZE"), false},
		"only DROP":                    {holds("roles/legacy", "DROP"), false},
		"both on all roles":            {holds("roles", "ALTER", "DROP"), false},
		"CSM is a superuser":           {func(r *Ring) { r.Roles["csm"] = Actual{Superuser: true} }, false},
		"only a record":                {func(r *Ring) { r.Recorded = map[string]bool{"legacy": true} }, false},
		"no authorizer, and a record":  {func(r *Ring) { r.Authorizer, r.Recorded = false, map[string]bool{"legacy": true} }, true},
		"no authorizer, and no record": {func(r *Ring) { r.Authorizer = false }, false},
		"the role that CSM logs in with": {func(r *Ring) {
			r.Manager, r.Authorizer, r.Recorded = "legacy", false, map[string]bool{"legacy": true}
		}, false},
		"both permissions on a longer name": {holds("roles/legacy2", "ALTER", "DROP"), false},
	} {
		ring := testRing()
		if c.change(ring); ring.Owns("legacy") != c.want {
			t.Errorf("%s: Owns is %t", name, !c.want)
		}
	}
}

func TestWithoutAnAuthorizerCSMAsksForNoGrant(t *testing.T) {
	t.Parallel()
	ring := testRing()
	ring.Authorizer = false

	plan := Diff(ring, parse(t, reader), nil)
	if len(plan.Needs) > 0 {
		t.Errorf("got the needs %q, want none", plan.Needs)
	}
	if len(plan.Problems) != 1 || !strings.Contains(plan.Problems[0].Message, "cannot tell whether it owns") {
		t.Errorf("got the problems %v, want one that says that the owner is unknown", plan.Problems)
	}
}

func TestAccessListsOwnAndInheritedPermissions(t *testing.T) {
	t.Parallel()
	ring := testRing()
	ring.Roles["nested"] = Actual{MemberOf: []string{"app"}}
	ring.Roles["a"], ring.Roles["b"] = Actual{MemberOf: []string{"b"}}, Actual{MemberOf: []string{"a", "reader"}}
	ring.Permissions["app"] = map[string][]string{"data/shop": {"SELECT", "MODIFY"}}
	ring.Permissions["legacy"] = map[string][]string{"data": {"SELECT"}, "data/shop/*": {"ALTER"}, "functions": {"EXECUTE"}}
	for role, want := range map[string]string{
		"reader":  `SELECT ON KEYSPACE "shop"`,
		"nested":  `MODIFY, SELECT ON KEYSPACE "shop"`,
		"a":       `SELECT ON KEYSPACE "shop"`,
		"legacy":  `SELECT ON ALL KEYSPACES|ALTER ON ALL TABLES IN KEYSPACE "shop"|EXECUTE ON ALL FUNCTIONS`,
		"admins":  "SUPERUSER",
		"unknown": "",
	} {
		if got := strings.Join(ring.Access(role), "|"); got != want {
			t.Errorf("%s: got %q, want %q", role, got, want)
		}
	}
}

func TestCSMPassesOnOnlyWhatItHolds(t *testing.T) {
	t.Parallel()
	const table = "{name: x, grants: [{keyspace: shop, table: orders, permissions: [MODIFY]}]}"
	const need = ` ON TABLE "shop"."orders" TO 'csm'`
	both := []string{"AUTHORIZE", "MODIFY"}
	for name, c := range map[string]struct {
		holder, resource string
		permissions      []string
		needs            string
	}{
		"on the table":            {"csm", "data/shop/orders", both, ""},
		"on all tables":           {"csm", "data/shop/*", both, ""},
		"on the keyspace":         {"csm", "data/shop", both, ""},
		"on all keyspaces":        {"csm", "data", both, ""},
		"through another role":    {"delegate", "data/shop", both, ""},
		"on another table":        {"csm", "data/shop/carts", both, "GRANT AUTHORIZE, MODIFY" + need},
		"on a similar keyspace":   {"csm", "data/sho", both, "GRANT AUTHORIZE, MODIFY" + need},
		"without AUTHORIZE":       {"csm", "data/shop", []string{"MODIFY"}, "GRANT AUTHORIZE" + need},
		"with nothing but it":     {"csm", "data/shop", []string{"AUTHORIZE"}, "GRANT MODIFY" + need},
		"held by a role of CSM's": {"reader", "data/shop", both, "GRANT AUTHORIZE, MODIFY" + need},
	} {
		ring := testRing()
		ring.Roles["csm"], ring.Permissions["delegate"] = Actual{MemberOf: []string{"delegate"}}, map[string][]string{}
		delete(ring.Permissions["csm"], "data/shop")
		ring.Permissions[c.holder][c.resource] = c.permissions
		plan := Diff(ring, parse(t, table), nil)
		granted := slices.ContainsFunc(plan.Statements, func(s RoleStatement) bool { return strings.HasPrefix(s.CQL, "GRANT") })
		if got := strings.Join(plan.Needs, "|"); got != c.needs || granted != (c.needs == "") {
			t.Errorf("%s: needs %q and sends %v, want %q", name, got, plan.Statements, c.needs)
		}
	}
}

func TestAPlanGrantsNothingThatIsImpossible(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		role    string
		change  func(*Ring)
		problem string
	}{
		"a change of CSM's own role": {role: "{name: csm, member_of: [reader]}", problem: "CSM logs in with this role"},
		"a role that became a superuser": {role: "{name: app, member_of: [reader]}", problem: "superuser",
			change: func(r *Ring) { r.Roles["app"] = Actual{Superuser: true} }},
		"membership in a superuser": {role: "{name: x, member_of: [root]}", problem: "never passes on"},
		"membership in CSM's role":  {role: "{name: x, member_of: [csm]}", problem: "never passes on"},
		"membership in a member of CSM's role": {role: "{name: x, member_of: [reader]}", problem: "never passes on",
			change: func(r *Ring) { r.Roles["reader"] = Actual{MemberOf: []string{"csm"}} }},
		"membership without AUTHORIZE": {role: "{name: x, member_of: [legacy]}", problem: "GRANT AUTHORIZE ON ROLE 'legacy' TO 'csm'"},
		"a new role without CREATE": {role: "{name: x, member_of: [reader]}", problem: "GRANT CREATE ON ALL ROLES TO 'csm'",
			change: func(r *Ring) { delete(r.Permissions["csm"], "roles") }},
		"a keyspace in other capitals": {role: "{name: x, grants: [{keyspace: Shop, permissions: [SELECT]}]}", problem: "does not exist"},
		"a missing table": {role: "{name: x, grants: [{keyspace: shop, table: carts, permissions: [SELECT]}]}",
			problem: "does not exist"},
		"masking before 5.0": {role: "{name: x, grants: [{keyspace: shop, permissions: [UNMASK]}]}", problem: "needs Cassandra 5.0",
			change: func(r *Ring) { r.Version5 = false }},
	} {
		ring := testRing()
		if c.change != nil {
			c.change(ring)
		}
		plan := Diff(ring, parse(t, c.role), nil)
		if len(plan.Problems) != 1 || !strings.Contains(plan.Problems[0].Message, c.problem) {
			t.Errorf("%s: problems %v, want %q", name, plan.Problems, c.problem)
		}
		if slices.ContainsFunc(plan.Statements, func(s RoleStatement) bool { return strings.HasPrefix(s.CQL, "GRANT") }) {
			t.Errorf("%s: sends %v", name, plan.Statements)
		}
	}
}

func TestARoleKeepsAPasswordThatAnAdministratorSet(t *testing.T) {
	t.Parallel()
	ring := testRing()
	ring.Roles["app"] = Actual{Login: true, MemberOf: []string{"reader"}, PasswordHash: "$2a$set"}
	want := parse(t, app)
	for hash, statements := range map[string]int{"": 0, "$2a$set": 0, "$2a$other": 1} {
		want[0].PasswordHash = hash
		if got := Diff(ring, want, nil).Statements; len(got) != statements {
			t.Errorf("with the hash %q: sends %v", hash, got)
		}
	}
}

func TestPermissionsOnFunctionsAreReportedAndStay(t *testing.T) {
	t.Parallel()
	ring := testRing()
	ring.Permissions["reader"]["functions/shop"] = []string{"EXECUTE"}
	if plan := Diff(ring, parse(t, reader), nil); len(plan.Unmanaged) != 1 || len(plan.Statements)+len(plan.Problems) > 0 {
		t.Errorf("%+v", plan)
	}
}

package firstroles

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var testOwn = []database.OwnRole{{Name: "csm", PasswordHash: "own", Permissions: grants{"roles": {"CREATE"}}}}

// chosenRing has only what its operator chose.
func chosenRing() (*roles.Ring, map[string]database.Choice) {
	actual := &roles.Ring{Resources: map[string]bool{"data/shop": true, "data/payroll": true}, Identities: map[string]string{},
		Roles: map[string]roles.Actual{"csm": {Login: true, PasswordHash: "own"}, "shop": {Login: true, PasswordHash: "app"},
			"admin": {Login: true, Superuser: true, PasswordHash: "person"}},
		Permissions: map[string]grants{"csm": ownership("shop"), "shop": {"data/shop": {"SELECT"}}, "admin": {"data/payroll": {"DROP"}}}}
	return actual, map[string]database.Choice{"shop": {PasswordHash: "app", Keyspaces: []string{"shop"}},
		"admin": {PasswordHash: "person", Superuser: true}}
}

func TestAllAccessThatNoOneChoseIsTaken(t *testing.T) {
	for name, c := range map[string]struct {
		write func(*roles.Ring)
		want  []correction
	}{
		"nothing": {func(*roles.Ring) {}, nil},
		"a login": {func(r *roles.Ring) { r.Roles["x"] = roles.Actual{Login: true} }, []correction{{role: "x", disables: true}}},
		"a superuser that hides its login": {func(r *roles.Ring) { r.Roles["x"] = roles.Actual{Superuser: true} },
			[]correction{{role: "x", disables: true}}},
		"grants without a role": {func(r *roles.Ring) { r.Permissions["x"] = grants{"data": {"SELECT"}} },
			[]correction{{role: "x", grants: grants{"data": {"SELECT"}}}}},
		"a password of an application": {func(r *roles.Ring) { r.Roles["shop"] = roles.Actual{Login: true, PasswordHash: "theirs"} },
			[]correction{{role: "shop", hash: "app"}}},
		"a password of the superuser": {func(r *roles.Ring) { r.Roles["admin"] = roles.Actual{Login: true, Superuser: true} },
			[]correction{{role: "admin", hash: "person", superuser: true}}},
		"CSM as a superuser": {func(r *roles.Ring) { r.Roles["csm"] = roles.Actual{Login: true, Superuser: true, PasswordHash: "own"} },
			[]correction{{role: "csm", hash: "own"}}},
		"a membership": {func(r *roles.Ring) {
			r.Roles["shop"] = roles.Actual{Login: true, PasswordHash: "app", MemberOf: []string{"admin"}}
		}, []correction{{role: "shop", memberOf: []string{"admin"}}}},
		"another keyspace": {func(r *roles.Ring) { r.Permissions["shop"]["data/payroll"] = []string{"SELECT"} },
			[]correction{{role: "shop", grants: grants{"data/payroll": {"SELECT"}}}}},
		"an identity": {func(r *roles.Ring) { r.Identities["spiffe://x/y"] = "admin" },
			[]correction{{role: "admin", identities: []string{"spiffe://x/y"}}}},
		"the spared role": {func(r *roles.Ring) { r.Roles["cassandra"] = roles.Actual{Login: true} }, nil},
	} {
		actual, choices := chosenRing()
		c.write(actual)

		got := corrections(actual, allowedRoles(actual, testOwn, choices, nil), "cassandra")
		if diff := cmp.Diff(fmt.Sprintf("%+v", c.want), fmt.Sprintf("%+v", got)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestADeclaredLoginKeepsOnlyAChosenPassword(t *testing.T) {
	actual, choices := chosenRing()
	actual.Roles["shop"] = roles.Actual{Login: true, PasswordHash: "theirs"}
	delete(actual.Permissions, "shop")
	recorded := []database.Role{{Spec: roles.Spec{Name: "shop", Login: true}, State: database.Active}}

	for _, want := range []correction{{role: "shop", hash: "app"}, {role: "shop", clearsPassword: true}} {
		got := corrections(actual, allowedRoles(actual, testOwn, choices, recorded), "")
		if diff := cmp.Diff(fmt.Sprintf("%+v", []correction{want}), fmt.Sprintf("%+v", got)); diff != "" {
			t.Errorf("with the choices %v (-want +got):\n%s", choices, diff)
		}
		delete(choices, "shop")
	}
}

func TestAnApplicationGetsAStrangersPasswordOnlyIfTheOperatorKeepsIt(t *testing.T) {
	actual, _ := chosenRing()
	w := securing.RoleWork{WasOpen: true, IsFirst: true}

	w.Applications = loginsOf("shop")
	if _, err := missingRows(w, actual, testOwn, nil); !fault.HasReason(err, "role-exists") {
		t.Errorf("as a new application: got %v, want role-exists", err)
	}

	w.Applications, w.Keep = nil, []string{"shop"}
	p, err := missingRows(w, actual, testOwn, nil)
	if diff := cmp.Diff(map[string]database.Choice{"shop": {PasswordHash: "app"}}, p.choices); err != nil || diff != "" {
		t.Errorf("as a kept login: got %v and (-want +got):\n%s", err, diff)
	}
}

func TestALoginKeepsTheKeyspacesThatAreNamedOrExist(t *testing.T) {
	actual, _ := chosenRing()
	all, execute := dataPermissions(actual), []string{"EXECUTE"}

	for _, c := range []struct {
		role  string
		named []string
		want  grants
	}{
		{"shop", nil, grants{"data": {"CREATE"}, "data/shop": all, "functions/shop": execute, "data/payroll": all, "functions/payroll": execute}},
		{"shop", []string{"shop", "dropped"}, grants{"data/shop": all, "functions/shop": execute}},
		{"shop", []string{"CREATE"}, grants{"data": {"CREATE"}}},
		{"medusa", nil, grants{"data": all, "functions": execute}},
	} {
		if diff := cmp.Diff(c.want, lastingAccess(actual, c.role, c.named)); diff != "" {
			t.Errorf("%s with %q (-want +got):\n%s", c.role, c.named, diff)
		}
	}

	for _, keyspace := range []string{"Shop", "system_auth"} {
		if _, err := namedKeyspaces(actual, []securing.RingGrant{{Role: "shop", Keyspaces: []string{keyspace}}}); !fault.HasReason(err, "bad-login") {
			t.Errorf("%s: got %v, want bad-login", keyspace, err)
		}
	}
}

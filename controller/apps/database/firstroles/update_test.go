package firstroles

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func loginsOf(names ...string) (logins []securing.RingLogin) {
	for _, name := range names {
		logins = append(logins, securing.RingLogin{Role: name, Password: "the new password"})
	}
	return logins
}

func TestAnUpdateWritesWhatIsMissingAndTheSuperuserLast(t *testing.T) {
	hash, err := hashPassword("the new password")
	if err != nil {
		t.Fatalf("hash the password: %v", err)
	}
	actual := &roles.Ring{Roles: map[string]roles.Actual{"admin": {Login: true, Superuser: true}, "orders": {Login: true},
		"done": {Login: true, PasswordHash: hash}}}
	changes := LoginChanges{Add: loginsOf("spark"), Change: loginsOf("admin", "done", "orders")}

	rows, err := updatedRows(changes, actual, "csm", "admin")
	if err != nil {
		t.Fatalf("got %v, want no error", err)
	}

	var got []string
	for _, r := range rows {
		got = append(got, r.role)
		if want := r.role == "admin"; r.superuser != want {
			t.Errorf("%s: got superuser %t, want %t", r.role, r.superuser, want)
		}
	}
	if want := []string{"csm", "spark", "orders", "admin"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnUpdateLeavesOtherRolesAlone(t *testing.T) {
	actual := &roles.Ring{Roles: map[string]roles.Actual{"csm": {Login: true}, "csm_agents": {Login: true}, "bundle_x": {Login: true},
		"csm_superuser": {Login: true}, "orders": {Login: true}, "retired": {}}}

	for _, name := range []string{"csm", "csm_agents", "csm_superuser", "bundle_x", "retired", "dropped"} {
		if _, err := updatedRows(LoginChanges{Change: loginsOf(name)}, actual, "csm", "admin"); !fault.HasReason(err, "bad-login") {
			t.Errorf("change %s: got %v, want bad-login", name, err)
		}
	}
	if _, err := updatedRows(LoginChanges{Add: loginsOf("orders")}, actual, "csm", "admin"); !fault.HasReason(err, "role-exists") {
		t.Errorf("add orders: got %v, want role-exists", err)
	}
}

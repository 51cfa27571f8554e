package access_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

type fixture struct {
	*testing.T
	log        *statetest.Log
	people     *access.People
	authorizer *access.Authorizer
}

// forgetting stands in for the commands that delete users and tenants.
var forgetting = state.Module{Name: "forgetting", Commands: func(r *state.Registry) {
	state.Handle(r, func(a *state.Apply, c *clusterv1.TermStart) (*clusterv1.Empty, error) {
		if c.Term == 1 {
			return &clusterv1.Empty{}, a.DeleteTenant(c.Leader)
		}
		return &clusterv1.Empty{}, access.ForgetSubject(a, c.Leader)
	})
}}

func newFixture(t *testing.T) fixture {
	log := statetest.New(t, access.Module(), person.Module(nil), login.Module(login.Hooks{}), forgetting)
	catalogue := rest.Permissions{"node:get": rest.Readers, "node:renew": rest.Operator,
		"certificate:issue": rest.OwningDeveloper}
	return fixture{t, log, access.New(log.Store, log), access.NewAuthorizer(log.Store, log.Clock, catalogue)}
}

// run proposes a command that must be refused for a reason, or succeed if the reason is empty.
func (f fixture) run(reason string, command proto.Message) {
	f.Helper()
	_, err := f.log.Propose(f.Context(), state.Proposal{Actor: "test", Command: command})
	f.want(reason, err)
}

func (f fixture) want(reason string, err error) {
	f.Helper()
	if reason == "" && err != nil || reason != "" && !fault.HasReason(err, reason) {
		f.Fatalf("%v, want %q", err, reason)
	}
}

func (f fixture) may(want bool, subject, permission, name string) {
	f.Helper()
	reach, err := f.authorizer.Reach(f.Context(), &rest.Principal{Subject: subject}, permission)
	if err != nil || reach.Covers(name) != want {
		f.Fatalf("%s has %s on %v, %v; want %t on %s", subject, permission, reach, err, want, name)
	}
}

func grant(subject, role, scope string) proto.Message {
	return &clusterv1.GrantRole{Subject: subject, Role: role, Scope: scope}
}

func revoke(subject, role, scope string) proto.Message {
	return &clusterv1.RevokeRole{Subject: subject, Role: role, Scope: scope}
}

func TestAHolderKeepsItsRoleWithANewCertificate(t *testing.T) {
	f := newFixture(t)
	_, err := f.people.AddPerson(t.Context(), "nagios", access.Viewer, leaf("k", "c"), "local")
	f.want("", err)
	f.want("", f.people.Reissue(t.Context(), "nagios", leaf("k2", "c2"), "local"))
	f.may(true, "certificate:nagios", "node:get", "system")
	f.may(false, "certificate:nagios", "node:renew", "tenants/default")
	if a, err := f.people.Admin(t.Context(), "nagios"); err != nil || a.Role != access.Viewer || !a.Renews {
		t.Fatal(a, err)
	}

	f.run("", &clusterv1.AddAdmin{Name: "gone", CertificateSha256: sum("gone")})
	f.run("", &clusterv1.RevokeAdmin{Name: "gone"})
	f.may(false, "certificate:gone", "node:get", "tenants/default")
	f.want("", f.people.Reissue(t.Context(), "gone", leaf("g", "g"), "local"))
	f.may(true, "certificate:gone", "node:renew", "system")
}

func TestAHolderWithoutABindingHasNoRights(t *testing.T) {
	f := newFixture(t)
	f.want("", f.people.Reissue(t.Context(), "ci", leaf("k", "c"), "local"))
	f.may(false, "certificate:ci", "node:get", "tenants/default")
	f.run("", grant("certificate:ci", "operator", "tenants/default"))
	f.want("", f.people.Reissue(t.Context(), "ci", leaf("k2", "c2"), "local"))
	f.may(true, "certificate:ci", "node:renew", "tenants/default")
	f.may(false, "certificate:ci", "node:get", "system")

	f.run("", &clusterv1.RevokeAdmin{Name: "ci"})
	f.may(false, "certificate:ci", "node:get", "tenants/default")
	_, err := f.people.AddPerson(t.Context(), "ci", access.Viewer, leaf("k3", "c3"), "local")
	f.want("", err)
	f.may(false, "certificate:ci", "node:renew", "tenants/default")
}

func TestAViewerThatMayChangeSomethingNoLongerRenews(t *testing.T) {
	f := newFixture(t)
	_, err := f.people.AddPerson(t.Context(), "nagios", access.Viewer, leaf("k", "c"), "local")
	f.want("", err)
	f.run("", grant("group:dbas", "operator", "tenants/default"))
	f.want("", f.people.Renewed(t.Context(), "nagios", leaf("k", "first"), leaf("k", "second"), "nagios"))
	f.run("", &clusterv1.ChangeGroup{Id: "dbas", Add: []string{"certificate:nagios"}})
	if a, err := f.people.Admin(t.Context(), "nagios"); err != nil || a.Renews {
		t.Fatal(a, err)
	}
}

func TestTheLastAdministratorStays(t *testing.T) {
	f := newFixture(t)
	f.run("", &clusterv1.AddAdmin{Name: "ada", CertificateSha256: sum("ada")})
	f.run("", &clusterv1.AddAdmin{Name: "gone", CertificateSha256: sum("gone")})
	f.run("", &clusterv1.RevokeAdmin{Name: "gone"})
	f.run("", grant("apikey:k1", "administrator", "system"))
	f.run("", grant("group:admins", "administrator", "system"))
	f.run("", grant("user:alice", "administrator", "tenants/default"))
	f.run("last-administrator", revoke("certificate:ada", "administrator", "system"))
	f.may(true, "certificate:ada", "node:renew", "system")

	f.run("", &clusterv1.ChangeGroup{Id: "admins", Add: []string{"user:bob"}})
	f.run("", grant("group:crop/admins", "administrator", "system"))
	f.run("last-administrator", revoke("certificate:ada", "administrator", "system"))
	f.run("", &clusterv1.CreateUser{Id: "bob", Username: "bob", PasswordHash: "x"})
	f.run("", revoke("certificate:ada", "administrator", "system"))
	f.may(false, "certificate:ada", "node:get", "tenants/default")
	f.run("last-administrator", &clusterv1.ChangeGroup{Id: "admins", Remove: []string{"user:bob"}})
	f.run("last-administrator", &clusterv1.TermStart{Leader: "user:bob"})
	f.may(true, "user:bob", "node:renew", "system")
}

func TestACustomRoleStaysInItsTenant(t *testing.T) {
	f := newFixture(t)
	const night = "tenants/acme/roles/night"
	f.run("no-role", grant("user:alice", night, "tenants/acme"))
	f.run("", &clusterv1.SetRole{Name: night, Permissions: []string{"node:renew"}})
	revision := f.log.Store.Applied()
	f.run("exists", &clusterv1.SetRole{Name: night})
	f.run("built-in-role", &clusterv1.SetRole{Name: "tenants/acme/roles/viewer"})
	f.run("no-role", grant("user:alice", night, "tenants/other"))
	f.run("no-role", grant("user:alice", night, "system"))
	f.run("bad-name", grant("user:alice", "viewer", "tenants/-"))
	f.run("bad-scope", grant("user:alice", "viewer", "tenants/acme/authorities/main"))
	f.run("", grant("user:alice", night, "tenants/acme/clusters/prod"))
	f.may(true, "user:alice", "node:renew", "tenants/acme/clusters/prod")
	f.run("role-in-use", &clusterv1.DeleteRole{Name: night})
	f.run("etag", &clusterv1.SetRole{Name: night, Revision: revision - 1})
	f.run("", &clusterv1.SetRole{Name: night, Permissions: []string{"node:get"}, Revision: revision})
	f.may(false, "user:alice", "node:renew", "tenants/acme/clusters/prod")
}

func TestANewUserOrTenantOfAnOldNameInheritsNothing(t *testing.T) {
	f := newFixture(t)
	const orders = "tenants/acme/applications/orders"
	f.run("", &clusterv1.SetApplication{Name: orders, Owners: []string{"user:alice", "user:bob"}, Dns: []string{"o.example"}})
	f.run("name-taken", &clusterv1.SetApplication{Name: "tenants/acme/applications/shop", Dns: []string{"O.example"}})
	f.run("", &clusterv1.SetApplication{Name: "tenants/acme2/applications/shop", Dns: []string{"o.example"}})
	f.run("", &clusterv1.ChangeGroup{Id: "dbas", Add: []string{"user:alice"}})
	f.run("", grant("group:dbas", "operator", "tenants/acme/clusters/prod"))
	f.run("", grant("user:alice", "developer", "tenants/acme"))
	f.run("", grant("user:bob", "developer", "system"))
	f.run("", grant("user:bob", "viewer", "tenants/acme/clusters/prod"))
	f.run("", grant("user:bob", "viewer", "tenants/acme2"))
	f.may(true, "user:alice", "certificate:issue", orders)

	f.run("", &clusterv1.TermStart{Leader: "user:alice"})
	f.run("", grant("user:alice", "developer", "tenants/acme"))
	f.may(false, "user:alice", "certificate:issue", orders)
	f.may(false, "user:alice", "node:renew", "tenants/acme/clusters/prod")
	f.may(true, "user:bob", "certificate:issue", orders)

	f.run("", &clusterv1.TermStart{Term: 1, Leader: "acme"})
	f.may(false, "user:bob", "certificate:issue", orders)
	f.may(false, "user:bob", "node:get", "tenants/acme/clusters/prod")
	f.may(true, "user:bob", "node:get", "tenants/acme2")
}

func TestACachedDecisionFollowsEachChange(t *testing.T) {
	f := newFixture(t)
	session := &rest.Principal{Subject: "user:alice"}
	for round := range 20 {
		for i, change := range []proto.Message{grant("user:alice", "viewer", "system"), revoke("user:alice", "viewer",
			"system")} {
			f.run("", change)
			for range 2 {
				if reach, err := f.authorizer.Reach(t.Context(), session, "node:get"); err != nil || reach.Everything() != (i == 0) {
					t.Fatalf("round %d, change %d: %v, %v", round, i, reach, err)
				}
			}
		}
	}
}

func TestEachChangeOfRolesIsOneSecurityEvent(t *testing.T) {
	f := newFixture(t)
	before := len(f.log.Events(t))
	f.run("", grant("user:alice", "administrator", "system"))
	f.run("", grant("user:alice", "administrator", "system"))
	f.run("", &clusterv1.SetRole{Name: "tenants/acme/roles/night", Permissions: []string{"node:renew"}})
	f.run("", grant("user:bob", "viewer", "tenants/acme"))
	f.run("", revoke("user:bob", "viewer", "tenants/acme"))
	f.run("last-administrator", revoke("user:alice", "administrator", "system"))
	var got []string
	for _, e := range f.log.Events(t)[before:] {
		if !e.Security || e.Severity < events.Medium || e.Actor != "test" {
			t.Errorf("%+v", e)
		}
		got = append(got, fmt.Sprint(e.Type, " ", e.Severity, " ", e.Result, " ", e.Tenant, " ", e.Details["subject"],
			e.Details["addedPermissions"]))
	}
	want := []string{"role.grant high ok  user:alice", "role.set medium ok acme node:renew",
		"role.grant medium ok acme user:bob",
		"role.revoke medium ok acme user:bob", "role.revoke medium refused  "}
	if !slices.Equal(got, want) {
		t.Fatalf("%q", got)
	}
}

func TestAGrantDoesNotHideARevocationOrAnExpiry(t *testing.T) {
	f := newFixture(t)
	f.may(false, "user:ann", "node:get", "system")
	f.run("", grant("user:ann", "viewer", "system"))
	f.may(true, "user:ann", "node:get", "system")

	f.run("", revoke("user:ann", "viewer", "system"))
	f.run("", grant("user:bob", "viewer", "system"))
	f.may(false, "user:ann", "node:get", "system")

	f.log.Clock.Advance(time.Second)
	f.run("", &clusterv1.GrantRole{Subject: "user:bob", Role: "operator", Scope: "system", LifetimeMs: 60_000})
	f.may(true, "user:bob", "node:renew", "system")

	f.log.Clock.Advance(time.Hour)
	f.run("", grant("user:eve", "viewer", "system"))
	f.may(false, "user:bob", "node:renew", "system")
	f.may(true, "user:bob", "node:get", "system")
}

func TestTheListOfBindingsFollowsEachChange(t *testing.T) {
	f := newFixture(t)
	f.want("", f.people.Reissue(t.Context(), "ci", leaf("k", "c"), "local"))

	for _, step := range []struct {
		command proto.Message
		want    []string
	}{
		{grant("user:alice", "viewer", "system"), []string{"user:alice"}},
		{grant("certificate:ci", "viewer", "tenants/default"), []string{"user:alice", "certificate:ci"}},
		{&clusterv1.GrantRole{Subject: "user:alice", Role: "viewer", Scope: "system", LifetimeMs: 1000},
			[]string{"user:alice expires", "certificate:ci"}},
		{&clusterv1.RevokeAdmin{Name: "ci"}, []string{"user:alice expires", "certificate:ci inactive"}},
		{revoke("user:alice", "viewer", "system"), []string{"certificate:ci inactive"}},
	} {
		f.run("", step.command)
		all, err := f.authorizer.BindingsByName(t.Context())
		f.want("", err)

		var got []string
		for _, b := range all {
			switch {
			case b.Inactive:
				got = append(got, b.Subject+" inactive")
			case !b.ExpireTime.IsZero():
				got = append(got, b.Subject+" expires")
			default:
				got = append(got, b.Subject)
			}
		}
		if !slices.Equal(got, step.want) {
			t.Errorf("after %T: got %q, want %q", step.command, got, step.want)
		}
	}
}

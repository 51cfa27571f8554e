package roles

import "testing"

func TestTheSuperuserGrantsOnlyOnTheKeyspacesOfApplications(t *testing.T) {
	ring := &Ring{Manager: "csm", Authorizer: true, HasSuperuser: true, Roles: map[string]Actual{"csm": {}, "app": {}},
		Resources:   map[string]bool{"data/shop": true, "data/new": true, "data/system_auth": true},
		Permissions: map[string]map[string][]string{"csm": {"roles/app": {"ALTER", "DROP"}, "data/shop": {"AUTHORIZE", "SELECT"}}}}

	for _, c := range []struct {
		grant DataGrant
		want  string
	}{
		{DataGrant{Keyspace: "shop"}, "csm"},
		{DataGrant{Keyspace: "new"}, "the superuser"},
		{DataGrant{Keyspace: "system_auth"}, "no one"},
		{DataGrant{MBean: wildcard}, "no one"},
	} {
		c.grant.Permissions = []string{"SELECT"}
		got := "no one"
		for _, s := range Diff(ring, []Role{{Spec: Spec{Name: "app", Grants: []DataGrant{c.grant}}}}, nil).Statements {
			got = map[bool]string{false: "csm", true: "the superuser"}[s.BySuperuser]
		}
		if got != c.want {
			t.Errorf("%s: got it sent by %s, want %s", c.grant.On(), got, c.want)
		}
	}
}

func TestANarrowedKeyspaceTakesWhatTheRoleAndItsLoginsCreatedThere(t *testing.T) {
	owned, table := []string{"ALTER", "DROP"}, applicable("data/k/t", false)
	ring := &Ring{Manager: "csm", Authorizer: true, HasSuperuser: true, Resources: map[string]bool{"data/k": true, "data/k/t": true},
		Roles: map[string]Actual{"csm": {}, "app": {}, "v1": {Login: true, MemberOf: []string{"app"}}},
		Permissions: map[string]map[string][]string{"csm": {"roles/app": owned, "roles/v1": owned},
			"app": {"data": {"CREATE"}, "data/k": {"SELECT"}, "data/k/t": table}, "v1": {"data/k/t": table}}}

	create := DataGrant{Keyspace: wildcard, Permissions: []string{"CREATE"}}
	before := Spec{Name: "app", Grants: []DataGrant{create, {Keyspace: "k", Permissions: []string{"SELECT"}}}}
	want := Role{Spec: Spec{Name: "app", Grants: []DataGrant{create}}}
	want.Narrowed = ring.NarrowedKeyspaces(before, want.Spec)

	if lacking := Diff(ring, []Role{want}, nil).after.Rights().Lacks("v1", []string{"SELECT"}, "data/k/t"); len(lacking) == 0 {
		t.Error("got a login that still reads the table, want none")
	}
}

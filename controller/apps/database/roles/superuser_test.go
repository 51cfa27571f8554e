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

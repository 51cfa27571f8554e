//go:build linux && components

package ldap

import (
	"slices"
	"testing"

	harness "github.com/cassandra-security-manager/csm/test/harness/directory"
)

func TestMembersIncludeNestedGroupsAndNoStrangers(t *testing.T) {
	s := startServer(t)
	must(t, s.AddUser("Bob (x)*", password), s.AddUser("carol", password),
		s.AddGroup("staff", harness.UserDN("Bob (x)*"), harness.UserDN("deleted"), harness.GroupDN("dbas"), harness.GroupDN("staff")))
	for directOnly, want := range map[bool][]string{false: {"alice", "bob (x)*"}, true: {"bob (x)*"}} {
		got, err := open(t, s, func(c *Config) { c.Groups.DirectOnly = directOnly }).Members(t.Context(), "staff")
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("direct_only %t: got %q, %v", directOnly, got, err)
		}
	}
	_, err := open(t, s).Members(t.Context(), "sta*")
	wantReason(t, err, "no-group")
}

func TestALookupConfirmsWhoHasLeftAGroup(t *testing.T) {
	s := startServer(t)
	must(t, s.AddUser("carol", password))
	d := open(t, s)

	for user, want := range map[string]bool{"alice": false, "carol": true, "deleted": true} {
		if got, err := d.HasLeft(t.Context(), user, "DBAs"); err != nil || got != want {
			t.Errorf("%s has left: got %t, %v, want %t", user, got, err, want)
		}
	}
}

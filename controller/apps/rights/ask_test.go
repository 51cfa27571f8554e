package rights

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func shop() Cluster {
	login := func(memberOf ...string) Role { return Role{Login: true, PasswordHash: "hash", MemberOf: memberOf} }
	return Cluster{TakesPasswords: true, Views: []View{{"shop", "by_day", "orders"}},
		Roles: Roles{Authorizer: true,
			ByName: map[string]Role{"reader": {}, "team": {MemberOf: []string{"reader"}}, "gods": {Superuser: true}, "alice": login("team"),
				"heir": login("gods"), "wide": login(), "items": login(), "view": login(), "manager": login(), "stranger": login(),
				"passwordless": {Login: true, MemberOf: []string{"reader"}}, "locked": {MemberOf: []string{"reader"}}},
			Permissions: map[string]map[string][]string{"reader": {"data/shop": {"SELECT"}}, "wide": {"data": {"SELECT", "MODIFY"}},
				"items": {"data/shop/items": {"SELECT"}}, "view": {"data/shop/by_day": {"SELECT"}}, "manager": {"roles/team": {"AUTHORIZE"}},
				"stranger": {"data/shop2": {"SELECT"}}}},
		Logins: map[string]Login{"locked": {Sessions: 1}, "alice": {Holder: AccessHolder{Kind: Person, Name: "user:alice"}, HasJMX: true},
			"dropped": {HasEnded: true}},
		Openings: []Opening{{Port: Internode, Holder: AccessHolder{Kind: Node, Name: "n3"}, HasEnded: true}}}
}

func describe(entries []AccessEntry) (lines []string) {
	for _, e := range entries {
		for _, r := range e.Rights {
			lines = append(lines, strings.Join(strings.Fields(fmt.Sprint(e.Port, " ", e.Login, " ", r.By, " ", r.Resource, " ", r.Through)), " "))
		}
	}
	return lines
}

func TestAnAnswerHasEachWayInWithItsPath(t *testing.T) {
	got := describe(shop().Ask(Question{Permission: "SELECT", Resource: "data/shop"}))

	want := []string{"cql alice grant data/shop [team reader]", "jmx alice unchecked []", "cql heir superuser [gods]",
		"cql items grant data/shop/items []", "cql locked grant data/shop [reader]", "cql manager takeover [team]", "cql wide grant data []",
		"cql dropped cached []", "internode unchecked []"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestWhoHasAPermission(t *testing.T) {
	for name, c := range map[string]struct {
		question Question
		edit     func(*Cluster)
		want     string
	}{
		"a view has the readers of its table": {Question{"SELECT", "data/shop/by_day", nil}, nil, "alice heir locked manager wide"},
		"all keyspaces lack system_auth":      {Question{"MODIFY", "data/system_auth/roles", nil}, nil, "heir"},
		"a release with CVE-2025-23015": {Question{"MODIFY", "data/system_auth/roles", nil},
			func(c *Cluster) { c.AllKeyspacesHasSystem = true }, "heir wide"},
		"every login reads the schema": {Question{"SELECT", "data/system_schema", nil}, nil, "alice heir items locked manager stranger view wide"},
		"a ring without an authorizer": {Question{"DROP", "data/shop", nil},
			func(c *Cluster) { c.Authorizer = false }, "alice heir items locked manager stranger view wide"},
		"a certificate needs no password": {Question{"SELECT", "data/shop/orders", nil},
			func(c *Cluster) { c.TakesPasswords = false }, "alice heir locked manager passwordless wide"},
		"one holder": {Question{IsHolder: func(h AccessHolder) bool { return h.Kind == Person }}, nil, "alice"},
	} {
		cluster := shop()
		if c.edit != nil {
			c.edit(&cluster)
		}

		var logins []string
		for _, e := range cluster.Ask(c.question) {
			if e.Port == CQL && !e.HasEnded {
				logins = append(logins, e.Login)
			}
		}
		if got := strings.Join(logins, " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAMembershipCycleEnds(t *testing.T) {
	r := Roles{ByName: map[string]Role{"a": {MemberOf: []string{"b"}}, "b": {MemberOf: []string{"a"}}}}
	if diff := cmp.Diff([]string{"a", "b"}, r.Inherited("a")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestANodeWithoutAReportIsUnknown(t *testing.T) {
	if _, isComplete := OpeningsOf(nil, shop().ReadTime); isComplete {
		t.Error("got a complete list of ports, want unknown")
	}
}

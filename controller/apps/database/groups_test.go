package database

import (
	"maps"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

var testGroups = []roles.Group{{Directory: "corp", Group: "analysts", MemberOf: []string{"reader"}},
	{Directory: "corp", Group: "admins", MemberOf: []string{"writer"}}}

// access lists the people who have a live role, each with the initials of the roles that it inherits.
func (f *fixture) access() string {
	f.t.Helper()
	all, err := f.service.Roles(f.t.Context(), prod)
	f.check(err)
	var people []string
	for _, r := range all {
		if r.Live() {
			person := strings.TrimSuffix(r.Name, "@corp") + ":"
			for _, parent := range r.MemberOf {
				person += parent[:1]
			}
			people = append(people, person)
		}
	}
	return strings.Join(people, " ")
}

func TestAccessFollowsTheDirectoryUnlessItsAnswerIsDoubtful(t *testing.T) {
	t.Parallel()
	const unchanged, held, failed = "a:rw b:r c:r d:r", "group-removal-held error", "group-not-synced warning"
	for name, c := range map[string]struct {
		answer             directory
		access, conditions string
	}{
		"no change":                    {directory{"analysts": "abcd", "admins": "a"}, unchanged, ""},
		"one joins":                    {directory{"analysts": "abcd", "admins": "ae"}, unchanged + " e:w", ""},
		"one leaves":                   {directory{"analysts": "abc", "admins": "a"}, "a:rw b:r c:r", ""},
		"one leaves one of two groups": {directory{"analysts": "bcd", "admins": "a"}, "a:w b:r c:r d:r", ""},
		"half leave":                   {directory{"analysts": "ab", "admins": "a"}, "a:rw b:r", ""},
		"most leave":                   {directory{"analysts": "a", "admins": "a"}, unchanged, held},
		"most are replaced":            {directory{"analysts": "axyz", "admins": "a"}, unchanged, held},
		"the last member leaves":       {directory{"analysts": "abcd", "admins": ""}, "a:r b:r c:r d:r", ""},
		"a lookup contradicts that":    {directory{"analysts": "abcd", "admins": "", "doubted": "a"}, unchanged, held},
		"a large group is empty":       {directory{"analysts": "", "admins": "a"}, unchanged, held},
		"the directory is down":        {directory{}, unchanged, failed},
		"one group is missing":         {directory{"analysts": "abc"}, "a:rw b:r c:r", failed},
		"a name that cannot be a role": {directory{"analysts": "abcd'", "admins": "a"}, unchanged, failed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.Must(t, &clusterv1.SetDatabaseRoles{Cluster: prod, Groups: encode(testGroups)})
			for _, answer := range []directory{{"analysts": "abcd", "admins": "a"}, c.answer} {
				clear(f.directory)
				maps.Copy(f.directory, answer)
				f.check(f.service.SyncGroups(t.Context(), prod))
			}
			if f.access() != c.access || f.conditions() != c.conditions {
				t.Errorf("access %q with %q, want %q with %q", f.access(), f.conditions(), c.access, c.conditions)
			}
		})
	}
}

func TestASyncThatReadOlderGroupsGrantsNothing(t *testing.T) {
	t.Parallel()
	f, late := newFixture(t), declare(FromGroup)
	late.GroupsRevision = f.Must(t, &clusterv1.SetDatabaseRoles{Cluster: prod, Groups: encode(testGroups)}).Index
	f.Must(t, &clusterv1.SetDatabaseRoles{Cluster: prod, Groups: []byte("[]")})
	f.Expect(t, "groups-changed", late)
}

func TestADisabledPersonLosesHerRoleAndEnablingRevivesNothing(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Must(t, &clusterv1.SetDatabaseRoles{Cluster: prod, Groups: encode(testGroups)})
	sync := func(analysts, want string) {
		t.Helper()
		f.directory["analysts"], f.directory["admins"] = analysts, ""
		f.check(f.service.SyncGroups(t.Context(), prod))
		if got := f.access(); got != want {
			t.Fatalf("with the members %q, access is %q, want %q", analysts, got, want)
		}
	}
	id := func(name string) string { return username.ID("corp", name) }
	for _, name := range []string{"a", "b", "c"} {
		f.Must(t, &clusterv1.SyncUser{Uid: name, Id: id(name), Source: "corp", ExternalId: name, Username: name})
	}
	sync("ab", "a:r b:r")

	f.Must(t, &clusterv1.EndPerson{Subject: "user:corp/a"})
	f.Must(t, &clusterv1.EndPerson{Subject: "user:corp/c"})
	sync("abc", "b:r")

	f.Must(t, &clusterv1.ChangeUser{Id: id("a"), Action: clusterv1.ChangeUser_ACTION_ENABLE})
	sync("abc", "b:r")

	renamed := f.Must(t, &clusterv1.SyncUser{Uid: "b", Id: id("b"), Source: "corp", ExternalId: "b", Username: "b", DisplayName: "B"})
	f.Must(t, &clusterv1.DisableLeaver{Id: id("b"), Revision: renamed.Index, Cause: "absence"})
	sync("abc", "b:r")
}

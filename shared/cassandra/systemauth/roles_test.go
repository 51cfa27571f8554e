package systemauth

import (
	"encoding/json"
	"fmt"
	"testing"

	"golang.org/x/crypto/bcrypt"
)

func TestTheDefaultPasswordIsReadFromItsHash(t *testing.T) {
	hash := func(password string) string {
		h, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		if err != nil {
			t.Fatal(err)
		}
		return string(h)
	}

	for name, c := range map[string]struct {
		role Role
		want string
	}{
		"default":    {Role{Login: true, PasswordHash: hash("cassandra")}, "true"},
		"changed":    {Role{Login: true, PasswordHash: hash("other")}, "false"},
		"disabled":   {Role{PasswordHash: hash("cassandra")}, "false"},
		"other hash": {Role{Login: true, PasswordHash: "$6$abc"}, "null"},
		"too costly": {Role{Login: true, PasswordHash: "$2a$31" + hash("cassandra")[6:]}, "null"},
	} {
		if got, err := json.Marshal(HasDefaultPassword(c.role)); err != nil || string(got) != c.want {
			t.Errorf("%s: got %s, %v, want %s", name, got, err, c.want)
		}
	}
}

func TestMembersOfASuperuserAreSuperusers(t *testing.T) {
	s := Summarize(map[string]Role{"admin": {Superuser: true}, "dba": {MemberOf: []string{"admin", "cassandra"}},
		"cassandra": {MemberOf: []string{"dba"}}, "app": {}, "reader": {}},
		map[string][]string{"app": {"MODIFY"}, "reader": {"SELECT"}, "admin": {"DROP"}})

	got := fmt.Sprint(s.DefaultSuperuser, s.Superusers, s.InheritedSuperusers, s.BroadRoles)
	if want := "true [admin cassandra dba] [cassandra dba] [app]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

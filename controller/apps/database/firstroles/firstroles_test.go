package firstroles

import (
	"context"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestWorkOutlastsItsRequest(t *testing.T) {
	release, runs := make(chan struct{}), 0
	all := &jobs{write: func(ctx context.Context, _ securing.RoleWork) ([]string, error) {
		<-release
		runs++
		return nil, ctx.Err()
	}, repaired: func(string) (int, bool) { return 37, true }}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := all.await(ended, securing.RoleWork{}); !fault.Is(err, fault.Unavailable) || !fault.HasReason(err, "auth-repairing") {
		t.Fatalf("first try: got %v, want a timeout with the repair's progress", err)
	}

	close(release)
	for want := 1; want <= 2; want++ { // a result serves only one try
		if _, err := all.await(t.Context(), securing.RoleWork{}); err != nil || runs != want {
			t.Errorf("got %d runs and error %v, want %d and none", runs, err, want)
		}
	}
}

func TestASuperuserIsCheckedAgainstItsHash(t *testing.T) {
	hash, err := hashPassword("right")
	if err != nil {
		t.Fatal(err)
	}
	actual := &roles.Ring{Roles: map[string]roles.Actual{"dba": {Login: true, Superuser: true, PasswordHash: hash},
		"shop": {Login: true, PasswordHash: hash}}}

	for login, want := range map[string]bool{"dba right": false, "dba wrong": true, "shop right": true, "absent right": true} {
		role, password, _ := strings.Cut(login, " ")
		if got := fault.HasReason(checkSuperuser(actual, securing.RingLogin{Role: role, Password: password}), "superuser-needed"); got != want {
			t.Errorf("%s: got refused %t, want %t", login, got, want)
		}
	}
}

func TestNoRoleOfTheRingIsTakenOver(t *testing.T) {
	actual := &roles.Ring{Roles: map[string]roles.Actual{"dba": {Login: true, Superuser: true}, "shop": {Login: true}, "group": {}}}
	for _, c := range []struct{ superuser, app, own, created, want string }{
		{"admin", "new", "csm", "", "csm+password admin+password csm+access new+password+access shop+access"},
		{"dba", "shop", "csm", "dba shop", "csm+password dba+password"},
		{"dba", "new", "csm", "", "role-exists"},
		{"admin", "shop", "csm", "", "role-exists"},
		{"shop", "new", "csm", "shop", "role-exists"},
		{"admin", "csm", "csm", "", "role-exists"},
		{"admin", "new", "shop", "", "role-exists"},
	} {
		w := securing.RoleWork{KeepAccess: true, Created: strings.Fields(c.created), Covered: strings.Fields(c.created)}
		w.Superuser, w.Applications = &securing.RingLogin{Role: c.superuser}, []securing.RingLogin{{Role: c.app}}
		p, err := missingRows(w, actual, []database.OwnRole{{Name: c.own, PasswordHash: "hash"}}, nil)
		var got []string
		for _, r := range p.rows {
			got = append(got, r.role+map[bool]string{true: "+password"}[r.hash != ""]+map[bool]string{true: "+access"}[r.grants != nil])
		}
		if err != nil {
			got = append(got, fault.From(err).Reason)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

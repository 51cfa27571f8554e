package firstroles

import (
	"context"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestReplacingTheSuperusersPasswordIsAWarning(t *testing.T) {
	hash, err := hashPassword("first")
	if err != nil {
		t.Fatal(err)
	}
	actual := &roles.Ring{Roles: map[string]roles.Actual{"admin": {Login: true, Superuser: true, PasswordHash: hash}}}

	for password, want := range map[string]bool{"first": false, "changed": true} {
		w := securing.RoleWork{Created: []string{"admin"}}
		w.Superuser = &securing.RingLogin{Role: "admin", Password: password}
		p, err := missingRows(w, actual, nil, nil)
		if err != nil {
			t.Fatal(err)
		}

		if got := slices.ContainsFunc(p.rows, func(r row) bool { return r.warning != "" }); got != want {
			t.Errorf("%s: got a warning %t, want %t", password, got, want)
		}
	}
}

func TestAnOlderFileReplacesNoPassword(t *testing.T) {
	hashes := map[string]string{}
	for _, password := range []string{"newest", "intruder"} {
		hash, err := hashPassword(password)
		if err != nil {
			t.Fatal(err)
		}
		hashes[password] = hash
	}

	for name, test := range map[string]struct {
		wasOpen              bool
		inRing, chosen, sent string
		isRefused            bool
	}{
		"the newest file":                      {inRing: "newest", sent: "newest"},
		"an older file":                        {inRing: "newest", sent: "older", isRefused: true},
		"an older file, on an open ring":       {wasOpen: true, inRing: "newest", chosen: "newest", sent: "older", isRefused: true},
		"the newest file undoes an intruder":   {wasOpen: true, inRing: "intruder", chosen: "newest", sent: "newest"},
		"the first file displaces an intruder": {wasOpen: true, inRing: "intruder", sent: "newest"},
	} {
		actual := &roles.Ring{Roles: map[string]roles.Actual{"admin": {Login: true, Superuser: true, PasswordHash: hashes[test.inRing]}}}
		w := securing.RoleWork{Created: []string{"admin"}, WasOpen: test.wasOpen, RolesWritten: true}
		w.Superuser, w.FromFile = &securing.RingLogin{Role: "admin", Password: test.sent}, true

		_, err := missingRows(w, actual, nil, map[string]database.Choice{"admin": {PasswordHash: hashes[test.chosen]}})
		if got := fault.HasReason(err, "passwords-outdated"); got != test.isRefused || err != nil && !got {
			t.Errorf("%s: got %v, want a refusal: %t", name, err, test.isRefused)
		}
	}
}

func TestARetryGetsTheWarningsOfTheJobThatItJoins(t *testing.T) {
	proceed := make(chan struct{})
	all := &jobs{write: func(_ context.Context, w securing.RoleWork) ([]string, error) {
		<-proceed
		w.Warn("replaced")
		return nil, nil
	}, repaired: func(string) (int, bool) { return 0, false }}

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := all.await(ended, securing.RoleWork{Warn: func(string) { t.Error("got a warning for an ended request") }}); err == nil {
		t.Fatal("the first request: got no error, want a timeout")
	}

	close(proceed)
	var got []string
	if _, err := all.await(t.Context(), securing.RoleWork{Warn: func(text string) { got = append(got, text) }}); err != nil {
		t.Fatal(err)
	}
	if want := []string{"replaced"}; !slices.Equal(got, want) {
		t.Errorf("got the warnings %q, want %q", got, want)
	}
}

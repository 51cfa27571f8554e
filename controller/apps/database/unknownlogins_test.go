package database

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
)

func TestALongListOfUnknownLoginsSaysThatItIsCut(t *testing.T) {
	choices := map[string]Choice{"zed": {IsUnconfirmed: true}}
	actual := &roles.Ring{Roles: map[string]roles.Actual{"zed": {Login: true, Superuser: true}}}
	for i := range maxUnknown {
		name := fmt.Sprint("app", i)
		choices[name], actual.Roles[name] = Choice{IsUnconfirmed: true}, roles.Actual{Login: true}
	}

	c := Connection{Cluster: "tenants/default/clusters/shop", Status: Status{UnknownLogins: firstUnknown(choices, actual)}}

	if got := len(c.Status.UnknownLogins); got != maxUnknown {
		t.Errorf("got %d logins, want %d", got, maxUnknown)
	}
	message := c.securingConditions()[1].Message
	if want := "others may appear"; !strings.Contains(message, want) {
		t.Errorf("got %q, want %q in it", message, want)
	}
}

func TestOnlyAKnownSuperuserRaisesNoAlert(t *testing.T) {
	super := roles.Actual{Login: true, Superuser: true}
	seen := Reading{Sessions: map[string]int{"locked": 1}, Ring: &roles.Ring{Manager: "csm", HasSuperuser: true, Roles: map[string]roles.Actual{
		"admin": super, "alice_k3": super, "csm_superuser": super, "dba2": super, "unconfirmed": super, "app": {Login: true},
		"gods": {Superuser: true}, "heir": {Login: true, MemberOf: []string{"gods"}}, "locked": {Superuser: true}, "taker": {Login: true},
		"writer": {Login: true}}, Permissions: map[string]map[string][]string{"taker": {"roles/admin": {"ALTER"}},
		"writer": {"data/system_auth": {"MODIFY"}}, "app": {"data": {"MODIFY"}}}}}
	known := map[string]bool{firstReading: true, "admin": true, "unconfirmed": true, "dropped": true}

	present := superusersOf(seen, []Role{{Spec: roles.Spec{Name: "alice_k3"}}})
	unknown, gone := compareSuperusers(present, known, map[string]Choice{"unconfirmed": {IsUnconfirmed: true}})

	if diff := cmp.Diff([]string{"dba2", "heir", "locked", "taker", "unconfirmed", "writer"}, unknown); diff != "" {
		t.Errorf("unknown superusers (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"dropped"}, gone); diff != "" {
		t.Errorf("forgotten superusers (-want +got):\n%s", diff)
	}
}

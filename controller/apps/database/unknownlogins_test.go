package database

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
)

func TestALongListOfUnknownLoginsShowsItsSuperuserAndSaysThatItIsCut(t *testing.T) {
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
	for _, want := range []string{`"zed" (superuser)`, "others may appear"} {
		if !strings.Contains(message, want) {
			t.Errorf("got %q, want %q in it", message, want)
		}
	}
}

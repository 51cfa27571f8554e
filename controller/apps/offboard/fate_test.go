package offboard

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

const (
	prod   = "tenants/default/clusters/prod"
	orders = "tenants/default/applications/orders"
)

func TestOnlyARoleThatWasMadeForAnApplicationGoesWithIt(t *testing.T) {
	var app access.Application
	app.Name, app.URIs = orders, []string{"spiffe://x/orders"}

	named := func(source string, s roles.Spec) role { return role{roles.Role{Spec: s}, source} }
	granted := named(database.FromAPI, roles.Spec{Name: "orders"})
	secured := role{roles.Role{Spec: roles.Spec{Name: "Orders", Login: true}, FromSecuring: true}, database.FromAPI}
	bundleOf := func(application, owner string, state bundle.State) bundle.Bundle {
		return bundle.Bundle{Spec: bundle.Spec{Cluster: prod, Application: application, Owner: owner, Roles: []string{"orders", "Orders"}},
			Versions: []bundle.Version{{State: state}}}
	}
	own, others := bundleOf(orders, "", bundle.Revoked), bundleOf("tenants/default/applications/billing", "", bundle.Active)

	for name, c := range map[string]struct {
		role    role
		bundles []bundle.Bundle
		want    fate
	}{
		"granted":                          {granted, nil, dropped},
		"of the roles file":                {named(database.FromFile, roles.Spec{Name: "orders"}), nil, dropped},
		"another name":                     {named(database.FromAPI, roles.Spec{Name: "reader"}), nil, unrelated},
		"only its identity":                {named(database.FromFile, roles.Spec{Name: "w", Identities: app.URIs}), nil, dropped},
		"also another identity":            {named(database.FromFile, roles.Spec{Name: "w", Identities: append([]string{"x"}, app.URIs...)}), nil, unrelated},
		"adopted":                          {role{roles.Role{Spec: granted.Spec, Adopted: true}, database.FromFile}, []bundle.Bundle{own}, foreign},
		"a login that merely has its name": {secured, nil, foreign},
		"the login of its ended bundle":    {secured, []bundle.Bundle{own}, dropped},
		"used by another application":      {granted, []bundle.Bundle{others}, shared},
		"once used by another":             {granted, []bundle.Bundle{bundleOf(others.Application, "", bundle.Expired)}, dropped},
		"a login that another uses":        {secured, []bundle.Bundle{own, others}, sharedLogin},
		"used by a node":                   {secured, []bundle.Bundle{own, bundleOf("", prod+"/nodes/n1", bundle.Active)}, ofNodes},
	} {
		if got, _ := fateOf(app, c.role, []role{c.role}, c.bundles); got != c.want {
			t.Errorf("%s: got the fate %d, want %d", name, got, c.want)
		}
	}

	member := named(database.FromGroup, roles.Spec{Name: "ada@corp", MemberOf: []string{"orders"}})
	if got, who := fateOf(app, granted, []role{granted, member}, nil); got != shared {
		t.Errorf("with a member: got the fate %d because of %q, want shared", got, who)
	}
}

func TestAPasswordIsKnownUntilItIsReplaced(t *testing.T) {
	event := func(kind, actor, roles, superuser string) events.Event {
		return events.Event{Type: kind, Actor: actor, Resource: prod + "/database", Details: events.Values{"roles": roles, "superuser": superuser}}
	}
	secured := event(passwordsSent, "spiffe://x.csm/admin/bob", "admin orders", "")

	for name, c := range map[string]struct {
		newestFirst []events.Event
		want        []string
	}{
		"secured by him":           {[]events.Event{secured}, []string{"admin", "orders"}},
		"sent again by another":    {[]events.Event{event(passwordsSent, "user:ada", "admin", ""), secured}, []string{"admin", "orders"}},
		"replaced by another":      {[]events.Event{event(passwordsSet, "user:ada", "admin", "admin"), secured}, []string{"orders"}},
		"added with the superuser": {[]events.Event{event(passwordsSet, "user:bob", "shop", "admin")}, []string{"admin", "shop"}},
		"secured by another":       {[]events.Event{event(passwordsSent, "user:corp/bob", "admin", "")}, nil},
	} {
		if got := knownPasswords(prod, []string{"user:bob", "certificate:bob"}, c.newestFirst); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

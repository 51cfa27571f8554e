package offboard

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A fate is what the deletion of an application means for a database role.
type fate int

const (
	unrelated fate = iota
	dropped
	// foreign is a role with the application's name that was not made for it.
	foreign
	// ofNodes is a role through which the nodes' own bundles have their access.
	ofNodes
	// shared is a role of the application that has other members. It gives the application nothing once its bundles have ended.
	shared
	// sharedLogin is shared, but can log in. It can neither stay nor go without a person's decision.
	sharedLogin
)

// A role is what fateOf needs to know of one that CSM owns.
type role struct {
	roles.Role
	source string
}

// fateOf decides about one of a cluster's live roles. bundles are those of the cluster, ended ones included.
// member is another role or bundle that has its access through this one.
func fateOf(app access.Application, r role, all []role, bundles []bundle.Bundle) (_ fate, member string) {
	if r.source != database.FromAPI && r.source != database.FromFile {
		return unrelated, ""
	}

	isOthers := func(identity string) bool { return !slices.Contains(app.URIs, identity) }
	hasItsIdentity := len(r.Identities) > 0 && !slices.ContainsFunc(r.Identities, isOthers)
	if !hasItsIdentity && nodeconfig.ApplicationID(r.Name) != resource.Last(app.Name) {
		return unrelated, ""
	}

	if r.Adopted || r.HandBack {
		return foreign, ""
	}

	// Securing also takes over the logins that a ring already had, so owning such a role proves nothing.
	isUsed := slices.ContainsFunc(bundles, func(b bundle.Bundle) bool { return b.Application == app.Name && slices.Contains(b.Roles, r.Name) })
	if r.FromSecuring && !isUsed && !hasItsIdentity && app.Description != access.RegisteredBySecuring {
		return foreign, ""
	}

	for _, b := range bundles {
		if len(b.Live()) == 0 || b.Application == app.Name || b.Temporary() || !slices.Contains(b.Roles, r.Name) {
			continue
		}
		if b.IsOfNode() {
			return ofNodes, ""
		}
		member = "the bundle " + resource.Last(b.Name)
	}
	for _, other := range all {
		if other.source != database.FromBundle && slices.Contains(other.MemberOf, r.Name) {
			member = "the role " + other.Name
		}
	}

	switch {
	case member == "":
		return dropped, ""
	case r.Login:
		return sharedLogin, member
	}
	return shared, member
}

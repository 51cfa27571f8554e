package database

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Holders ties the roles of one reading to those who hold them.
type Holders struct {
	ring *roles.Ring
	// Records holds the roles that CSM manages or watches.
	Records map[string]*Role
	// bundles are by full name.
	bundles map[string]rights.AccessHolder
	// applications are the IDs of the tenant's, and secured the roles that securing has written.
	applications, secured map[string]bool
}

// Holders knows only the records of the reading itself.
func (seen Reading) Holders() Holders {
	h := Holders{ring: seen.Ring, Records: map[string]*Role{}, bundles: map[string]rights.AccessHolder{}, applications: map[string]bool{}}
	for i, r := range seen.Recorded {
		_, exists := seen.Ring.Roles[r.Name]
		isManaged := seen.Ring.Owns(r.Name) || !seen.Ring.Authorizer || r.Source == FromShell || !exists
		isWatched := r.Live() && r.Adopted()
		if isCurrent := r.State != Ended && isManaged; isCurrent || isWatched {
			h.Records[r.Name] = &seen.Recorded[i]
		}
	}
	return h
}

// ReadHolders reads what CSM knows about the roles of a reading.
func (s *Service) ReadHolders(ctx context.Context, cluster string, seen Reading) (h Holders, err error) {
	h = seen.Holders()

	applications, err := access.ApplicationNames(ctx, s.Store, resource.Parent(cluster))
	if err != nil {
		return h, fmt.Errorf("read the applications: %w", err)
	}
	for _, name := range applications {
		h.applications[resource.Last(name)] = true
	}

	h.secured, err = state.SelectSet(ctx, s.Store, `SELECT value FROM ring_migrations, json_each(run, '$.Secure.Created') WHERE cluster = ?
		AND type = 'text'`, cluster)
	if err != nil {
		return h, fmt.Errorf("read the roles that securing has written: %w", err)
	}

	_, err = state.Select(ctx, s.Store, func(row state.Scanner) (name string, err error) {
		var application, owner string
		err = row.Scan(&name, &application, &owner)
		h.bundles[name] = holderOfBundle(name, application, owner)
		return name, err
	}, `SELECT name, application, owner FROM bundles WHERE cluster = ?`, cluster)
	return h, err
}

func holderOfBundle(name, application, owner string) rights.AccessHolder {
	h := rights.AccessHolder{Kind: rights.Person, Name: owner, Bundle: resource.Last(name)}
	if application != "" {
		h.Kind, h.Name, h.Owner = rights.Application, resource.Last(application), owner
	} else if node := resource.Segment(owner, "nodes"); node != "" {
		h.Kind, h.Name = rights.Node, node
	}
	return h
}

// Of returns the holder of a role.
func (h Holders) Of(role string) rights.AccessHolder {
	r := cmp.Or(h.Records[role], &Role{})
	switch {
	case role == roles.AgentRole(h.ring.Manager):
		return rights.AccessHolder{Kind: rights.Nodes}
	case role == h.ring.Manager, role == roles.SuperuserRole(h.ring.Manager) && h.ring.HasSuperuser:
		return rights.AccessHolder{Kind: rights.CSM}
	case r.Source == FromBundle:
		return cmp.Or(h.bundles[r.Holder], rights.AccessHolder{Kind: rights.UnknownHolder, Bundle: resource.Last(r.Holder)})
	case slices.Contains([]string{FromShell, FromGroup}, r.Source):
		return rights.AccessHolder{Kind: rights.Person, Name: r.Holder, Owner: r.Owner}
	case h.ring.Owns(role) && h.applications[nodeconfig.ApplicationID(role)]:
		return rights.AccessHolder{Kind: rights.Application, Name: nodeconfig.ApplicationID(role), Owner: r.Owner}
	case h.secured[role] && h.ring.Roles[role].Superuser, r.desired.FromSecuring, h.IsUndeclared(role):
		return rights.AccessHolder{Kind: rights.PasswordsFile, Owner: r.Owner}
	}
	return rights.AccessHolder{Kind: rights.UnknownHolder, Owner: r.Owner}
}

// IsUndeclared reports whether CSM owns a role without a record of it, as it does after `csm cluster secure --app`.
func (h Holders) IsUndeclared(role string) bool {
	return h.Records[role] == nil && h.ring.Owns(role) && !h.ring.IsSuperuser(role)
}

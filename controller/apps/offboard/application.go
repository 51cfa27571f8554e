package offboard

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// clusterAccess is what an application has in one cluster.
type clusterAccess struct {
	cluster string
	// bundles are the live ones.
	bundles []bundle.Bundle
	roles   []relatedRole
}

// relatedRole has any fate but unrelated.
type relatedRole struct {
	database.Role
	fate   fate
	member string
}

// readAccess returns what an application has in each cluster of its tenant, by name. Apply runs it too.
func readAccess(ctx context.Context, q state.Querier, app access.Application) (all []clusterAccess, _ error) {
	clusters, err := state.Collect(ctx, q, state.Text, `SELECT cluster FROM databases WHERE instr(cluster, ?1) = 1
		UNION SELECT cluster FROM bundles WHERE application = ?2 ORDER BY 1`, resource.Parent(app.Name)+"/", app.Name)
	if err != nil {
		return nil, fmt.Errorf("list the clusters of %s: %w", app.Name, err)
	}

	for _, cluster := range clusters {
		bundles, err := bundle.OfCluster(ctx, q, cluster)
		if err != nil {
			return nil, fmt.Errorf("read the bundles of %s: %w", cluster, err)
		}
		owned, err := database.ReadOwnedRoles(ctx, q, cluster)
		if err != nil {
			return nil, err
		}

		c := clusterAccess{cluster: cluster, roles: relatedRoles(app, owned, bundles)}
		c.bundles = slices.DeleteFunc(bundles, func(b bundle.Bundle) bool { return b.Application != app.Name || len(b.Live()) == 0 })
		if len(c.bundles)+len(c.roles) > 0 {
			all = append(all, c)
		}
	}
	return all, nil
}

func relatedRoles(app access.Application, owned []database.Role, bundles []bundle.Bundle) (related []relatedRole) {
	all := make([]role, len(owned))
	for i, r := range owned {
		all[i] = role{r.Declaration(), r.Source}
	}

	for i, r := range all {
		if f, member := fateOf(app, r, all, bundles); f != unrelated {
			related = append(related, relatedRole{owned[i], f, member})
		}
	}
	return related
}

// checkSeparable refuses a deletion that would either cut off another application, or leave this one a login.
func checkSeparable(all []clusterAccess) error {
	for _, c := range all {
		for _, r := range c.roles {
			if id := resource.Last(c.cluster); r.fate == sharedLogin {
				return fault.New(fault.Conflict, "role-shared", "the application's login %q in %s also gives access to %s", r.Name, id, r.member).
					Do("give that a role of its own with `csm db grant`, or drop the login for both with `csm db revoke -c %s --role %s`", id,
						shell.Join(r.Name))
			}
		}
	}
	return nil
}

// EndApplication is the access.ApplicationHook that ends an application's bundles and roles. Its certificates are left to the leader,
// because Apply cannot read sealed names or a ledger on Cassandra.
func EndApplication(a *state.Apply, app access.Application) error {
	if !a.InForce(state.Release13) {
		return nil
	}
	all, err := readAccess(a.Context(), a.Querier(), app)
	if err != nil {
		return err
	}
	if err := checkSeparable(all); err != nil {
		return err
	}

	for _, c := range all {
		if err := c.end(a, "the deletion of the application "+resource.Last(app.Name)); err != nil {
			return err
		}
	}

	app.Owners = nil
	names, err := json.Marshal(app.Application)
	if err != nil {
		return err
	}
	a.Touch(state.Signalled, deletedSignal)
	_, err = a.Exec(`INSERT OR REPLACE INTO deleted_applications VALUES (?, ?, ?)`, app.Name, int64(a.Index), string(names))
	return err
}

func (c clusterAccess) end(a *state.Apply, cause string) error {
	for _, b := range c.bundles {
		if err := bundle.Revoke(a, b.Name, database.End); err != nil {
			return fmt.Errorf("revoke %s: %w", b.Name, err)
		}
	}

	for _, r := range c.roles {
		if r.fate != dropped {
			continue
		}
		if err := database.RevokeOwned(a, r.Role, cause); err != nil {
			return fmt.Errorf("end %s: %w", r.FullName, err)
		}
	}
	return nil
}

package fleetdb

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// LoginSubject returns the common name of the certificates with which the controllers log in to a cluster.
func LoginSubject(cluster string) string { return fmt.Sprintf("csm-db.%.56s", resource.Last(cluster)) }

// UnaffectedLogins returns the common names of the controllers' logins that keep working when a cluster stops trusting an
// authority. A login follows its cluster's CA, unless its connection names an authority.
func UnaffectedLogins(ctx context.Context, q state.Querier, cluster, authority string) (map[string]bool, error) {
	clusters, err := state.Collect(ctx, q, state.Text, `SELECT name FROM clusters ORDER BY name`)
	if err != nil {
		return nil, fmt.Errorf("list the clusters: %w", err)
	}
	subjects := make(map[string]bool, len(clusters))
	for _, name := range clusters {
		subjects[LoginSubject(name)] = true
	}

	var follows bool
	if err := q.QueryRowContext(ctx, `SELECT count(*) = 0 FROM databases WHERE cluster = ? AND authority = ?`, cluster, authority).
		Scan(&follows); err != nil {
		return nil, fmt.Errorf("read the connection of %s: %w", cluster, err)
	}
	subjects[LoginSubject(cluster)] = follows
	return subjects, nil
}

// ForgetFormerRoles deletes CSM's former database roles with their cluster. On a new cluster of the same name, such a role may
// belong to a person.
func ForgetFormerRoles(a *state.Apply, cluster string) error {
	_, err := a.Exec(`DELETE FROM database_former_roles WHERE cluster = ?`, cluster)
	return err
}

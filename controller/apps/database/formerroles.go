package database

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// maxFormerRoles limits the roles of one cluster to those that CSM left last. An older one counts as a person's role again.
const maxFormerRoles = 16

// formerRolesTable holds the roles with whose password CSM has logged in on an earlier connection. No person knows such a
// password, so replacing it locks out no user.
const formerRolesTable = `
CREATE TABLE database_former_roles (
  cluster TEXT NOT NULL,
  role TEXT NOT NULL,
  revision INTEGER NOT NULL,
  PRIMARY KEY (cluster, role)
) STRICT, WITHOUT ROWID;`

// leaveRole runs before a connection changes to the role next, which is empty if the connection ends.
func leaveRole(a *state.Apply, cluster, next string) error {
	if _, err := a.Exec(`INSERT OR REPLACE INTO database_former_roles SELECT cluster, role, ? FROM databases
		WHERE cluster = ? AND role <> ? AND json_extract(status, '$.login') = ? AND cluster IN (SELECT name FROM clusters)`,
		a.Index, cluster, next, LoginPassword); err != nil {
		return fmt.Errorf("remember the role of %s: %w", cluster, err)
	}
	if _, err := a.Exec(`DELETE FROM database_former_roles WHERE cluster = ?1 AND role NOT IN
		(SELECT role FROM database_former_roles WHERE cluster = ?1 ORDER BY revision DESC, role LIMIT ?2)`,
		cluster, maxFormerRoles); err != nil {
		return fmt.Errorf("limit the former roles of %s: %w", cluster, err)
	}

	// The previous role's login proves nothing about the next one.
	_, err := a.Exec(`UPDATE databases SET status = json_remove(status, '$.login') WHERE cluster = ? AND role <> ?`, cluster, next)
	return err
}

// ownsPassword reports whether a role is CSM's own by its name or from an earlier connection.
func (s *Service) ownsPassword(ctx context.Context, cluster, role string) (bool, error) {
	if role == DefaultRole {
		return true, nil
	}

	found, err := state.Select(ctx, s.Store, state.Text,
		`SELECT role FROM database_former_roles WHERE cluster = ? AND role = ?`, cluster, role)
	if err != nil {
		return false, fmt.Errorf("read the former roles of %s: %w", cluster, err)
	}
	return len(found) > 0, nil
}

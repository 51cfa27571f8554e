package trust

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const (
	// lastValidity is the longest lifetime that a template can allow.
	lastValidity = 398 * 24 * time.Hour
	// leastLife is how long each certificate must last after a release, so that the new owner has time to replace it.
	leastLife = 180 * 24 * time.Hour
	// departureLapse ends the long lifetimes in a cluster whose release was given up.
	departureLapse = 24 * time.Hour
)

// DeparturesTable holds the clusters that are about to be released.
var DeparturesTable = state.Migration{Number: 10290, Opens: "last certificates for a cluster that leaves CSM (csm cluster release)", SQL: `
CREATE TABLE cluster_departures (
	cluster TEXT PRIMARY KEY,
	since_ms INTEGER NOT NULL,
	until_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;`}

// ReleasePrepared is the audit event of PrepareRelease.
var ReleasePrepared = events.Type{Name: "cluster.prepare-release", Severity: events.Medium, Security: true,
	Doc: "For one day, the nodes and bundles of a cluster are renewed with the longest life that is allowed."}

// A Departure is the time before a release in which a cluster gets its last certificates. It is zero at any other time.
type Departure struct{ Since time.Time }

// DepartureOf returns the departure of a cluster that is in force now.
func DepartureOf(ctx context.Context, q state.Querier, cluster string, now time.Time) (d Departure, err error) {
	row := q.QueryRowContext(ctx, `SELECT since_ms FROM cluster_departures WHERE cluster = ? AND until_ms > ?`, cluster, now.UnixMilli())
	if _, err := state.Found(row.Scan(state.Millis(&d.Since))); err != nil {
		return d, fmt.Errorf("read the departure of %s: %w", cluster, err)
	}
	return d, nil
}

// Validity returns the lifetime to prefer for a certificate of the cluster, or 0 for the usual one.
func (d Departure) Validity() time.Duration {
	if d.Since.IsZero() {
		return 0
	}
	return lastValidity
}

// Horizon returns the time that each certificate of the cluster should outlast.
func (d Departure) Horizon() time.Time { return d.Since.Add(leastLife) }

// Outdates reports whether a certificate needs a last successor. One that a rule has kept short gets no second successor.
func (d Departure) Outdates(created, notAfter time.Time) bool {
	return created.Before(d.Since) && notAfter.Before(d.Horizon())
}

// CheckManaged refuses a released cluster.
func CheckManaged(ctx context.Context, q state.Querier, cluster string) error {
	l, err := LifecycleOf(ctx, q, cluster)
	if err == nil && l.Released > 0 {
		return l.Refusal(cluster)
	}
	return err
}

// applyPrepareRelease starts again at each request, so that a corrected template reaches the files that it has kept short.
func applyPrepareRelease(a *state.Apply, c *clusterv1.PrepareRelease) (*clusterv1.Empty, error) {
	if err := fleetdb.ScopeExists(a, c.Cluster); err != nil {
		return nil, err
	}
	if err := CheckManaged(a.Context(), a.Querier(), c.Cluster); err != nil {
		return nil, err
	}

	a.Record(ReleasePrepared.On(c.Cluster))
	_, err := a.Exec(`INSERT OR REPLACE INTO cluster_departures VALUES (?, ?, ?)`, c.Cluster, a.Now.UnixMilli(), a.Now.Add(departureLapse).UnixMilli())
	return &clusterv1.Empty{}, err
}

// ForgetDeparture deletes the departure of a cluster. It runs in Apply.
func ForgetDeparture(a *state.Apply, cluster string) error {
	if !a.InForce(state.Release13) {
		return nil
	}

	_, err := a.Exec(`DELETE FROM cluster_departures WHERE cluster = ?`, cluster)
	return err
}

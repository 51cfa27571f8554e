package restore

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

const (
	// askWithin limits the wait for rings, and that for the backups' store.
	askWithin     = 5 * time.Second
	parallelRings = 16
)

// compareRoles reads the roles of each connected ring. A ring that cannot be read is a finding.
func (s Service) compareRoles(ctx context.Context) ([]RestoreFinding, error) {
	clusters, err := state.Select(ctx, s.Store, state.Text, `SELECT cluster FROM databases ORDER BY 1`)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	found := make([][]RestoreFinding, len(clusters))
	var group panics.ErrGroup
	group.SetLimit(parallelRings)
	for i, cluster := range clusters {
		group.Go(func() error {
			found[i] = s.roleFindings(ctx, cluster)
			return nil
		})
	}
	err = group.Wait()
	return slices.Concat(found...), err
}

func (s Service) roleFindings(ctx context.Context, cluster string) []RestoreFinding {
	ring := displayName(cluster)
	d, err := s.Database.Compare(ctx, cluster)
	if err != nil {
		return []RestoreFinding{{health.Warning, ring + ": its database roles cannot be read, so they are unknown", "`csm doctor` shows why"}}
	}
	const applyNewest = "apply your newest file of roles. Without -f, `csm db apply` returns to the backup's roles"
	found := appendNamed(nil, health.Warning, ring+": database roles of CSM that the backup does not know", d.Unknown,
		"CSM does not end them. Apply your newest file of roles, and drop those that should not stay. "+
			"Keep those of `csm cluster secure --app NAME`, which no backup lists")
	found = appendNamed(found, health.Warning, ring+": database roles that the ring no longer has", d.Dropped,
		"revoke their bundles and delete single roles again; then "+applyNewest)
	return appendNamed(found, health.Warning, ring+": database roles that differ on the ring", d.Changed, applyNewest)
}

// newerBackups finds backups from the lost period. It searches all destinations, because the settings may have changed in that period.
func (s Service) newerBackups(ctx context.Context, status restored.Status) (found []RestoreFinding) {
	if target, err := s.Backups.Target(ctx); err == nil && target.To == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, askWithin)
	defer cancel()
	for _, to := range s.Backups.Destinations() {
		files, err := backup.Search(ctx, s.Backups.S3, to)
		if err != nil {
			found = append(found, RestoreFinding{health.Warning, to + " cannot be read, so it is unknown whether a newer backup exists",
				"`csm-controller backup list " + to + "` shows why"})
		}
		var newer []string
		for _, f := range files {
			h := f.Header
			isLater := h.Index > status.SourceIndex() && status.Source != "backup "+h.ID
			if h.SystemID == s.SystemID && isLater && h.Index < status.Index {
				newer = append(newer, h.ID)
			}
		}
		found = appendNamed(found, health.Warning, "newer backups exist", newer,
			"unless you chose the older state, restore the newest of them from "+to)
	}
	return found
}

// storeFindings returns the conditions of the ledger's keyspace and of the archive.
func (s Service) storeFindings(ctx context.Context) (found []RestoreFinding) {
	for _, c := range s.Health.Conditions(ctx) {
		if c.Kind().OfRecords || c.Type == health.CheckFailed {
			found = append(found, RestoreFinding{c.Severity, c.Message, c.Remedy})
		}
	}
	return found
}

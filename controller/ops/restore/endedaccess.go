package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// repeatWithoutRecord is for the time that the record of ended access does not cover.
var repeatWithoutRecord = []string{
	"revocations beyond the record: `csm certificate revoke --from FILE --dry-run` reads a saved CRL or audit export; " +
		"`csm system ledger verify --wait` reads the ledger's keyspace",
	"beyond the record, also removals and suspensions of users, administrators' certificates, API keys, role bindings, join tokens, " +
		"applications, bundles and nodes, and changed passwords",
}

// addEndedAccess adds what the restore has stored about the record.
func (s Service) addEndedAccess(ctx context.Context, status restored.Status, to *RestoreReport) error {
	r, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (ended.Report, error) {
		return ended.ReadReport(ctx, q, status.Index)
	})
	if err != nil {
		return fmt.Errorf("read what the restore has ended: %w", err)
	}

	reach := RestoreFinding{health.Info, r.Reach(), "repeat what was ended later"}
	if !r.IsComplete() {
		reach.Severity = health.Warning
		reach.Next = "restore again with the files *.csmended of a controller's folder beside the backup, or repeat the missing changes"
	}
	to.EndedAccessTime, to.EndedAccess = r.Time, []RestoreFinding{reach}
	to.Repeat = slices.Concat(repeatWithoutRecord, to.Repeat)

	for _, problem := range r.Problems {
		to.EndedAccess = append(to.EndedAccess, RestoreFinding{health.Warning, problem, "check that this access has ended"})
	}
	for _, g := range r.Groups {
		finding := RestoreFinding{health.Info, g.String(), cmp.Or(g.Next, "nothing: the restore has ended them again")}
		if g.IsManual {
			finding.Severity = health.Warning
		}
		to.EndedAccess = append(to.EndedAccess, finding)
	}
	return nil
}

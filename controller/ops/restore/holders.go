package restore

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
)

// holderFindings compares the holders of application certificates with the backup.
func (s Service) holderFindings(ctx context.Context, status restored.Status) ([]RestoreFinding, error) {
	all, err := holder.All(ctx, s.Store)
	var unheard, failing, ahead []string
	for _, h := range slices.DeleteFunc(all, holder.Holder.IsRevoked) {
		switch {
		case h.ContactTime.Before(status.Time):
			unheard = append(unheard, h.ShortName())
		case h.ProblemCode != "":
			failing = append(failing, h.ShortName())
		case h.LedgerState == "":
			ahead = append(ahead, h.ShortName())
		}
	}

	found := appendNamed(nil, health.Warning, "holders that cannot renew", failing, "`csm app holder list -T - -o wide` shows why")
	found = appendNamed(found, health.Info, "holders that renewed after the backup", ahead,
		"they renew again, because the ledger lacks their certificates. Repeat lost revocations and removals of users first")
	return appendNamed(found, health.Info, "holders without contact since the restore, whose certificates are unknown", unheard,
		"`csm app refresh` reports at its next check"), err
}

package issuance

import (
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// sayWhenCapOpens adds to a refusal by the hourly cap when a retry can succeed. Apply cannot say it: the outcome that it stores has
// no place for a time span, and must stay the same in every release.
func sayWhenCapOpens(err error, now time.Time) error {
	if !fault.HasReason(err, "hourly-cap") {
		return err
	}
	return fault.From(err).After(now.Truncate(time.Hour).Add(time.Hour).Sub(now))
}

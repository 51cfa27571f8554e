package issuance

import (
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// addCapRetryAfter adds the retry time to a refusal by the hourly cap. Apply cannot do that: the outcome that it stores
// has no field for a duration, and must stay the same in every release.
func addCapRetryAfter(err error, now time.Time) error {
	if !fault.HasReason(err, "hourly-cap") {
		return err
	}
	return fault.From(err).After(now.Truncate(time.Hour).Add(time.Hour).Sub(now))
}

package term

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// never is the NotAfter of a certificate that does not expire (RFC 5280, 4.1.2.5).
var never = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)

// Ago formats t relative to now, such as "4m ago" or "in 62d". It returns "" for the zero time, and "never" for the
// NotAfter of a certificate that does not expire.
func Ago(now, t time.Time) string {
	switch {
	case t.IsZero() || t.Unix() == 0:
		return ""
	case t.Equal(never):
		return "never"
	}
	if days := (t.Unix() - now.Unix()) / 86400; days > 100_000 { // time.Duration overflows at 292 years
		return fmt.Sprintf("in %dd", days)
	}
	d := now.Sub(t)
	if d < 0 {
		return "in " + duration.Short(-d)
	}
	if d < time.Second {
		return "now"
	}
	return duration.Short(d) + " ago"
}

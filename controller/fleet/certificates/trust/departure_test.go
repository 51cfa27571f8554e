package trust_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
)

func TestOnlyAnEarlierShortCertificateNeedsALastSuccessor(t *testing.T) {
	const day = 24 * time.Hour
	since := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

	for name, c := range map[string]struct {
		departure        trust.Departure
		created, expires time.Duration
		want             bool
	}{
		"short":                {trust.Departure{Since: since}, -day, 179 * day, true},
		"long":                 {trust.Departure{Since: since}, -day, 180 * day, false},
		"kept short by a rule": {trust.Departure{Since: since}, time.Second, 30 * day, false},
		"no departure":         {trust.Departure{}, -day, day, false},
	} {
		if got := c.departure.Outdates(since.Add(c.created), since.Add(c.expires)); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

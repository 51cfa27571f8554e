package duration_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

func TestFormatWritesWhatParseReads(t *testing.T) {
	for _, want := range []string{"0s", "1.5s", "1m30s", "6h", "47h", "2d", "90d1s"} {
		d, err := duration.Parse(want)
		if err != nil {
			t.Fatal(err)
		}
		if got := duration.Format(d); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestATimeIsWrittenInUTC(t *testing.T) {
	at := time.Date(2027, 1, 9, 17, 4, 59, 0, time.FixedZone("CET", 3600))
	if got, want := duration.FormatTime(at), "2027-01-09 16:04 UTC"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

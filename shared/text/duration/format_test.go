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

func TestADurationIsWrittenInOneUnit(t *testing.T) {
	for _, c := range []struct {
		d                          time.Duration
		short, words, about, whole string
	}{
		{d: 850 * time.Millisecond, short: "850ms", words: "0 seconds", about: "1 second", whole: "850ms"},
		{d: 119 * time.Second, short: "119s", words: "119 seconds", about: "119 seconds", whole: "119s"},
		{d: 170 * time.Minute, short: "2h", words: "2 hours", about: "3 hours", whole: "170m"},
		{d: duration.Day, short: "24h", words: "24 hours", about: "24 hours", whole: "1d"},
		{d: 71 * time.Hour, short: "2d", words: "2 days", about: "3 days", whole: "71h"},
	} {
		got := [...]string{duration.Short(c.d), duration.Words(c.d), duration.About(c.d), duration.Whole(c.d)}
		want := [...]string{c.short, c.words, c.about, c.whole}
		if got != want {
			t.Errorf("%v: got %q, want %q", c.d, got, want)
		}
	}
}

package duration

import (
	"errors"
	"testing"
	"time"
)

func TestParseReadsGoNotationDaysAndWords(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "0d": 0, "1h0m0s": time.Hour, "1.2345s": 1234500 * time.Microsecond, "5us": 5 * time.Microsecond, "-2h": -2 * time.Hour,
		"7d": 7 * Day, "+7d": 7 * Day, "-7d": -7 * Day, "007d": 7 * Day, "36499d": 36499 * Day, "1.5d": 36 * time.Hour,
		"1d12h": 36 * time.Hour, "-1d12h": -36 * time.Hour, "1 day 12 Hours": 36 * time.Hour, "2 weeks": 14 * Day, "1y": 365 * Day,
	} {
		if got, err := Parse(text); got != want || err != nil {
			t.Errorf("Parse(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestParseRefusesWhatIsUnclearOrTooLong(t *testing.T) {
	for text, tooLong := range map[string]bool{
		"": false, "-": false, "7": false, "d": false, "6M": false, "1 month": false, "1.000d": false, "1d-2h": false, "--1d": false,
		"1d12": false, "2027-01-31": false, "293y": true, "-999999d": true,
	} {
		if got, err := Parse(text); err == nil || errors.Is(err, ErrTooLong) != tooLong {
			t.Errorf("Parse(%q) = %v, %v", text, got, err)
		}
	}
}

func TestAFlagKeepsItsValueAfterAMistake(t *testing.T) {
	var d time.Duration
	f := Flag(&d, time.Hour)
	if err := f.Set("soon"); err == nil || f.String() != "1h0m0s" {
		t.Errorf("after a mistake: %s, %v", f, err)
	}
	if err := f.Set("2d"); err != nil || d != 2*Day {
		t.Errorf("after 2d: %s, %v", d, err)
	}
}

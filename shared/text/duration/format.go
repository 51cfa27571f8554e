package duration

import (
	"fmt"
	"time"
)

// Format writes a duration as flags take it: "90d", "1h30m". It keeps every second, because the duration may be a limit.
func Format(d time.Duration) (text string) {
	if d < time.Minute {
		return d.Round(time.Millisecond).String()
	}
	left := int64(d.Round(time.Second) / time.Second)
	for i, seconds := range []int64{86400, 3600, 60, 1} {
		if left >= seconds && (i > 0 || d >= 48*time.Hour) {
			text += fmt.Sprintf("%d%c", left/seconds, "dhms"[i])
			left %= seconds
		}
	}
	return text
}

// FormatTime writes a time for a sentence, such as "2027-01-09 16:04 UTC". Fields that programs read use RFC 3339.
func FormatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

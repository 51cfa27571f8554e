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

// A unit is one step of the scale on which Short and Words round.
type unit struct {
	length       time.Duration
	symbol, name string
}

// scale lists the units, the longest first.
var scale = []unit{{Day, "d", "day"}, {time.Hour, "h", "hour"}, {time.Minute, "m", "minute"}, {time.Second, "s", "second"}}

// unitFor returns the longest unit of which d holds at least two, so that cutting off the rest loses less than a third.
func unitFor(d time.Duration) unit {
	for _, u := range scale {
		if d >= 2*u.length {
			return u
		}
	}
	return scale[len(scale)-1]
}

// Short writes a duration in one unit, and cuts off the rest: "850ms", "12s", "5m", "3h", "62d".
func Short(d time.Duration) string {
	if d < time.Second {
		return fmt.Sprintf("%dms", d.Milliseconds())
	}
	u := unitFor(d)
	return fmt.Sprintf("%d%s", d/u.length, u.symbol)
}

// Words is like Short, for a sentence: "12 seconds", "3 hours".
func Words(d time.Duration) string {
	u := unitFor(d)
	if d/u.length == 1 {
		return "1 " + u.name
	}
	return fmt.Sprintf("%d %ss", d/u.length, u.name)
}

// About is like Words, but rounds to the nearest unit, as an estimate should.
func About(d time.Duration) string { return Words(d.Round(unitFor(d).length)) }

// Whole writes a duration exactly, in the longest unit that divides it: "1d", "36h", "90m".
func Whole(d time.Duration) string {
	for _, u := range scale {
		if d%u.length == 0 {
			return fmt.Sprintf("%d%s", d/u.length, u.symbol)
		}
	}
	return d.String()
}

// FormatTime writes a time for a sentence, such as "2027-01-09 16:04 UTC". Fields that programs read use RFC 3339.
func FormatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

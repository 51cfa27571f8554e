// Package duration reads and writes a length of time. Flags, configuration keys and REST fields all use its one notation.
package duration

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Day is 24 hours, also across a change of daylight saving time.
const Day = 24 * time.Hour

// ErrTooLong is the cause of an error about more than 292 years, the limit of time.Duration.
var ErrTooLong = errors.New("too long")

// units leaves out months, which differ in length.
var units = map[string]time.Duration{
	"ms": time.Millisecond,
	"s":  time.Second, "sec": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": Day, "day": Day, "days": Day,
	"w": 7 * Day, "week": 7 * Day, "weeks": 7 * Day,
	"y": 365 * Day, "year": 365 * Day, "years": 365 * Day,
}

// part allows two decimals, because 1.000d may mean a thousand days.
var part = regexp.MustCompile(`^\+?(\d+(?:\.\d\d?)?) ?([a-zA-Z]+) ?`)

// Parse reads what time.ParseDuration reads, and also 7d, 1d12h and "2 weeks". The result may be zero or negative.
// It refuses a capital M, which may mean months or minutes.
func Parse(text string) (time.Duration, error) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, nil
	}
	rest, negative := strings.CutPrefix(text, "-")
	var sum float64
	for first := true; first || rest != ""; first = false {
		m := part.FindStringSubmatch(rest)
		if m == nil || m[2] == "M" || units[strings.ToLower(m[2])] == 0 {
			return 0, fmt.Errorf("%.40q is not a time span: write it like 30s, 12h or 7d", text)
		}
		n, _ := strconv.ParseFloat(m[1], 64) // too many digits give +Inf, which is refused below
		sum, rest = sum+n*float64(units[strings.ToLower(m[2])]), rest[len(m[0]):]
	}
	if sum >= math.MaxInt64 {
		return 0, fmt.Errorf("%.40q is %w", text, ErrTooLong)
	}
	if negative {
		sum = -sum
	}
	return time.Duration(sum), nil
}

// Value is the value of a flag. It replaces pflag's duration, which knows no days.
type Value time.Duration

// Flag sets *p to a default and returns it as the value of a flag:
//
//	flags.Var(duration.Flag(&ttl, time.Hour), "ttl", "token lifetime")
func Flag(p *time.Duration, standard time.Duration) *Value {
	*p = standard
	return (*Value)(p)
}

// Set reads the flag.
func (v *Value) Set(text string) error {
	d, err := Parse(text)
	if err == nil {
		*v = Value(d)
	}
	return err
}

// String uses Go's notation, which controllers of every release read.
func (v *Value) String() string { return time.Duration(*v).String() }

// Type names the value in the help.
func (v *Value) Type() string { return "duration" }

package cli

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Span is a duration flag that also accepts days, as filters do: 720h or 30d.
type Span time.Duration

// ParseSpan reads a length of time like 30d or 720h.
func ParseSpan(s string) (time.Duration, error) {
	if days, ok := strings.CutSuffix(s, "d"); ok {
		if n, err := strconv.Atoi(days); err == nil && n > 0 && n < 36500 {
			return time.Duration(n) * 24 * time.Hour, nil
		}
	}
	d, err := time.ParseDuration(s)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("%.40q is not a time span: write it like 30d or 720h", s)
	}
	return d, nil
}

// Set reads the flag.
func (v *Span) Set(s string) error {
	if s == "" || s == "0" || s == "0s" { // the default, given explicitly
		*v = 0
		return nil
	}
	d, err := ParseSpan(s)
	if err == nil {
		*v = Span(d)
	}
	return err
}

// String returns the value in the form that REST accepts, or "" if the flag was not given.
func (v *Span) String() string {
	if *v == 0 {
		return ""
	}
	return time.Duration(*v).String()
}

// Type names the value in the help.
func (v *Span) Type() string { return "span" }

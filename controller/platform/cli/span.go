package cli

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Span is a flag for an optional, positive duration. A flag with a default uses duration.Flag.
type Span time.Duration

// ParseSpan reads a positive duration.
func ParseSpan(s string) (time.Duration, error) {
	d, err := duration.Parse(s)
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
func (v *Span) Type() string { return "duration" }

// Package staleness says when the state of a controller counts as old, and how its age is written in the header CSM-Age.
// The controller and csm share it, so that they cannot disagree.
package staleness

import (
	"math"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

const (
	// Header carries the age of the state that a response was read from.
	Header = "CSM-Age"
	// Unknown is the age of a state that no leader has confirmed since startup. It is greater than every other age.
	Unknown = time.Duration(math.MaxInt64)
	// OldAfter is longer than an election takes.
	OldAfter = 5 * time.Second
)

// IsOld reports whether a user must be told of an age.
func IsOld(age time.Duration) bool { return age > OldAfter }

// Format returns the value of the header: seconds, or "unknown".
func Format(age time.Duration) string {
	if age == Unknown {
		return "unknown"
	}
	return strconv.FormatFloat(max(age, 0).Seconds(), 'f', 3, 64)
}

// Parse reads the value of the header. A response without it does not depend on the state, so its age is 0.
func Parse(value string) time.Duration {
	if value == "" {
		return 0
	}

	age, err := time.ParseDuration(value + "s")
	if err != nil {
		return Unknown
	}
	return age
}

// Describe returns a clause about the state of a controller.
func Describe(controller string, age time.Duration) string {
	if age == Unknown {
		return "the state of " + controller + " has an unknown age, because no leader has confirmed it since its start"
	}
	return "the state of " + controller + " is " + duration.Short(age) + " old"
}

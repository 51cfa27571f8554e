package cli

import (
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Given returns value if the flag was given, and otherwise kept.
func Given[T any](s *Session, flag string, value, kept T) T {
	if s.Cmd.Flags().Changed(flag) {
		return value
	}
	return kept
}

// RefuseZero refuses a 0 typed for these flags. A request leaves a zero out, so the controller would apply its default.
func (s *Session) RefuseZero(flags ...string) error {
	for _, name := range flags {
		if flag := s.Cmd.Flag(name); flag.Changed && flag.Value.String() == "0" {
			return fault.New(fault.Invalid, "bad-request", "--%s must be at least 1", name).Do("leave it out for the default")
		}
	}
	return nil
}

package cli

import "github.com/cassandra-security-manager/csm/shared/fault"

// MayHaveActed reports whether a change may have been made although its request failed. A controller can fail after its write, as
// when it reads the result. A command must then keep whatever that change depends on.
func MayHaveActed(err error) bool {
	if err == nil {
		return false
	}

	switch fault.From(err).Code {
	case fault.Internal, fault.Unavailable, fault.Unknown, fault.Partial:
		return true
	}
	return false
}

package algorithm

import (
	"crypto/fips140"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// CheckFIPS returns a fault with reason "not-fips" if the program runs in FIPS mode. Call it before using an algorithm
// that Go's FIPS 140-3 module lacks. instead is the remedy.
func CheckFIPS(name, instead string) error {
	if !fips140.Enabled() {
		return nil
	}
	return fault.New(fault.Refused, "not-fips", "this program runs in FIPS 140-3 mode, and %s is not in the FIPS module", name).
		Do("%s", instead)
}

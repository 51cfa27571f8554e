// Package peerca recognises a peer CA: a self-signed CA that takes the place of one root on the internode ports of one cluster.
package peerca

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"slices"
)

// Unit is the organizational unit of a peer CA. The serial number in its subject is the SHA-256 of its root.
const Unit = "CSM peer CA"

// RootOf returns the SHA-256 of the root that c stands for, or nil if c is no peer CA.
func RootOf(c *x509.Certificate) []byte {
	sum, err := hex.DecodeString(c.Subject.SerialNumber)
	if err != nil || len(sum) != sha256.Size || !c.IsCA || !slices.Contains(c.Subject.OrganizationalUnit, Unit) {
		return nil
	}
	return sum
}

package probe

import (
	"crypto/tls"
	"slices"
	"strings"
)

// CipherSuites are the suites that the agent offers to Cassandra. They include RSA key exchange and CBC, which Go does not
// offer by default, because cassandra.yaml may list nothing else. Go still prefers the strong ones.
func CipherSuites() (ids []uint16) {
	for _, s := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if !strings.Contains(s.Name, "_RC4_") && !strings.Contains(s.Name, "_3DES_") { // Java has disabled both
			ids = append(ids, s.ID)
		}
	}
	return ids
}

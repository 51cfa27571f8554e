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

// An Offer limits the versions and suites of a probe. The zero value offers all that the agent supports.
type Offer struct {
	NoTLS12, NoTLS13 bool
	// Suites are those for TLS 1.2, or nil for all. Go cannot limit the suites of TLS 1.3.
	Suites []uint16
}

func (o Offer) limit(c *tls.Config) *tls.Config {
	if o.NoTLS12 {
		c.MinVersion = tls.VersionTLS13
	}
	if o.NoTLS13 {
		c.MaxVersion = tls.VersionTLS12
	}
	if o.Suites != nil {
		c.CipherSuites = o.Suites
	}
	return c
}

package acme

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Window is when a client should renew a certificate (RFC 9773, 4.2).
type Window struct {
	Start time.Time `json:"start"`
	End   time.Time `json:"end"`
}

// RenewalWindow returns 2% of the certificate's lifetime around its recorded renewal time. It returns a window in the
// past, which means "now", if the certificate is revoked or not valid yet, its issuer is no longer active, or another authority signs
// for the directory by now.
func RenewalWindow(c *ledger.Certificate, issuerActive bool, authority string, now time.Time) Window {
	if c.State == ledger.Revoked || now.Before(c.NotBefore) || !issuerActive || resource.Parent(c.Issuer) != authority {
		now = now.UTC().Truncate(time.Hour)
		return Window{now.Add(-2 * time.Hour), now.Add(-time.Hour)}
	}
	margin := (c.NotAfter.Sub(c.NotBefore) / 100).Truncate(time.Second)
	return Window{c.RenewAt.Add(-margin), c.RenewAt.Add(margin)}
}

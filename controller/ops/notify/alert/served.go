package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// served returns the certificates that scans saw on the network, once for each tenant. A certificate that CSM issued is
// among them, because a server may still use it after its successor was issued.
func (t *ExpiryTracker) served(ctx context.Context, w window) (out []Certificate, err error) {
	type row struct {
		tenant, address string
		ownedScan       string
		ports           int
		der             []byte
	}
	rows, err := state.Select(ctx, t.Store, func(s state.Scanner) (r row, err error) {
		err = s.Scan(&r.tenant, &r.address, &r.ownedScan, &r.ports, &r.der)
		return r, err
	}, `SELECT tenant, min(address), coalesce(min((SELECT name FROM scans WHERE name = x.scan AND owner <> '')), ''),
		count(DISTINCT address), (SELECT der FROM served_bodies WHERE sha256 = x.sha256)
		FROM served_certificates x WHERE not_after <= ? GROUP BY not_after, sha256, tenant`, w.to.UnixMilli())
	for _, r := range rows {
		cert, err := probe.ParseCertificate(r.der)
		if err != nil {
			return nil, err
		}
		application, err := t.Application(ctx, r.tenant, cert)
		if err != nil {
			return nil, err
		}
		label := fit(cert.Subject.String(), 120) + " at " + r.address
		if r.ports > 1 {
			label += fmt.Sprintf(" (%d ports)", r.ports)
		}
		out = append(out, Certificate{Type: ServedExpiry, Group: cmp.Or(application, r.ownedScan, resource.Tenant(r.tenant)),
			Label: label, SHA256: sha256.Sum256(r.der), NotBefore: cert.NotBefore, NotAfter: cert.NotAfter})
	}
	return out, err
}

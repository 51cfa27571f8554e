package cafinder

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/appcerts"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxCertificates bounds the certificates that one answer lists.
const maxCertificates = 100

// unreplaced returns, for each subject and template, the newest valid certificate of the tenant if this authority signed it.
// The last to expire is first. Nodes, gateways and the controllers' database logins follow their cluster or database, and are left out.
func (f *Finder) unreplaced(ctx context.Context, authority string) ([]appcerts.Certificate, error) {
	now := f.Env.Clock.Now()
	newest, err := f.AppCerts.Last(ctx, resource.Segment(authority, "tenants"), appcerts.ByIssuance,
		func(c *appcerts.Certificate) bool { return c.IsValidAt(now) })
	if err != nil {
		return nil, err
	}

	own, err := state.Select(ctx, f.Env.Store, state.Text, `SELECT sha256 FROM issuers WHERE authority = ?`, authority)
	if err != nil {
		return nil, fmt.Errorf("read the CAs of %s: %w", authority, err)
	}
	gateways, err := state.Read(ctx, f.Env.Store, appcerts.ReadGateways)
	if err != nil {
		return nil, err
	}

	issuers := authority + "/issuers/"
	newest = slices.DeleteFunc(newest, func(c appcerts.Certificate) bool {
		if !strings.HasPrefix(c.Issuer(), issuers) || slices.Contains(own, string(c.SHA256[:])) {
			return true
		}
		return isDatabaseLogin(&c) || len(gateways.Named(&c)) > 0
	})
	slices.SortFunc(newest, func(a, b appcerts.Certificate) int { return appcerts.ByExpiry(&b, &a) })
	return newest, nil
}

func isDatabaseLogin(c *appcerts.Certificate) bool { return strings.HasPrefix(c.Subject, "CN=csm-db.") }

// certificates returns the controllers whose API port has a certificate of the authority, and its other certificates in use.
func (f *Finder) certificates(ctx context.Context, authority string) (ports []string, others []use, _ error) {
	all, err := f.unreplaced(ctx, authority)
	for _, c := range all {
		if id, ok := controllerOf(&c); ok {
			ports = append(ports, id.Path)
			continue
		}

		switch u := (use{Kind: "certificate", Permission: "certificate:get"}); {
		case len(others) < maxCertificates:
			u.Name, u.Issuer, u.Remedy = c.Name(), c.Issuer(), "issue it again from NEW, or revoke it"
			u.Detail = cmp.Or(c.Subject, ledger.LabelOf(c.SHA256[:])) + " until " + c.NotAfter().Format(time.DateOnly)
			others = append(others, u)
		case len(others) == maxCertificates:
			u.Detail, u.Remedy = "and more", "move those above, and look again"
			others = append(others, u)
		}
	}
	return ports, others, err
}

func controllerOf(c *appcerts.Certificate) (id identity.ID, ok bool) {
	if c.Controller == "" {
		return id, false
	}
	id, err := identity.Parse(c.Controller)
	return id, err == nil
}

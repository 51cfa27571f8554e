package causage

import (
	"cmp"
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxCertificates bounds the certificates that one answer lists.
const maxCertificates = 100

// unreplaced selects, for each subject and template, the newest valid certificate of the tenant if this authority signed it.
// Controllers may share a subject, so theirs count apart, as do those whose subject is sealed.
// Nodes, gateways and the controllers' database logins follow their cluster or database, and are left out.
const unreplaced = `WITH own AS (SELECT name, sha256 FROM issuers WHERE authority = ?1),
	newest AS (SELECT max(seq), tenant, sha256, subject, issuer, not_after,
			iif(template = 'server' AND actor LIKE 'spiffe://%/controller/%', actor, '') AS controller
		FROM certificates WHERE not_after > ?2 AND state = 'active' AND node = ''
		AND issuer IN (SELECT i.name FROM issuers i JOIN authorities a ON a.name = i.authority WHERE a.tenant = ?3)
		GROUP BY tenant, subject, template, controller, iif(subject = '' AND controller = '', seq, 0))
	SELECT tenant, sha256, subject, not_after, controller, issuer FROM newest
	WHERE issuer IN (SELECT name FROM own) AND sha256 NOT IN (SELECT sha256 FROM own) AND subject NOT GLOB 'CN=csm-db.*'
	AND NOT EXISTS (SELECT 1 FROM gateways g WHERE g.cluster LIKE 'tenants/' || ?3 || '/%'
		AND instr(subject || ',', 'CN=' || g.host || ',') = 1)
	ORDER BY controller = '', not_after DESC, sha256 LIMIT ?4`

// certificates returns the controllers whose API port has a certificate of the authority, and its other certificates in use.
func (f *Finder) certificates(ctx context.Context, authority string) (ports []string, others []use, err error) {
	type row struct {
		tenant, subject, controller, issuer string
		sha256                              []byte
		notAfter                            time.Time
	}
	tenant := resource.Segment(authority, "tenants")
	rows, err := state.Select(ctx, f.Env.Store, func(s state.Scanner) (r row, err error) {
		return r, s.Scan(&r.tenant, &r.sha256, &r.subject, state.Millis(&r.notAfter), &r.controller, &r.issuer)
	}, unreplaced, authority, f.Env.Clock.Now().UnixMilli(), tenant, maxCertificates+1)
	for i, r := range rows {
		if id, err := identity.Parse(r.controller); err == nil {
			ports = append(ports, id.Path)
			continue
		}
		u := use{Kind: "certificate", Permission: "certificate:get", Name: ledger.Name(r.tenant, r.sha256), Issuer: r.issuer,
			Detail: cmp.Or(r.subject, ledger.LabelOf(r.sha256)) + " until " + r.notAfter.Format(time.DateOnly), Remedy: "issue it again from NEW, or revoke it"}
		if i == maxCertificates {
			u.Name, u.Issuer, u.Detail = "", "", "and more"
			u.Remedy = "move those above, and look again"
		}
		others = append(others, u)
	}
	return ports, others, err
}

package alert

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// issuedRow is a certificate of an application in the ledger.
type issuedRow struct {
	seq, notBefore, notAfter int64
	tenant                   string
	sha256                   []byte
	// eligible is false for revoked certificates and for those of CAs, nodes, agents, controllers and administrators.
	eligible bool
}

// issued returns the certificates that holders use, and the other certificates of applications that have no successor: no later
// one with the same names. A revoked certificate needs no renewal. Neither it nor a holder's is a successor.
func (t *ExpiryTracker) issued(ctx context.Context, w window) (out []Certificate, err error) {
	if out, err = t.held(ctx); err != nil {
		return nil, err
	}

	latest, err := t.latestOfEachLineage(ctx, w)
	if err != nil {
		return nil, err
	}
	var due []issuedRow
	for _, r := range latest {
		if end := state.Time(r.notAfter); !end.After(w.to) && lastQuarter(state.Time(r.notBefore), end, w.now) {
			due = append(due, r)
		}
	}
	err = t.eachBody(ctx, due, func(r issuedRow, leaf *x509.Certificate, sealed bool) error {
		application, err := t.Application(ctx, r.tenant, leaf)
		c := Certificate{Type: IssuedExpiry, Group: cmp.Or(application, resource.Tenant(r.tenant)), SHA256: [32]byte(r.sha256),
			NotBefore: state.Time(r.notBefore), NotAfter: state.Time(r.notAfter), Label: ledger.LabelOf(r.sha256)}
		if !sealed { // an alert replicates everywhere
			c.Label = leaf.Subject.String() + " " + certificate.OfCertificate(leaf).String()
		}
		out = append(out, c)
		return err
	})
	return out, err
}

// held returns the certificate that each holder has confirmed. A revoked one counts while its host is known to need another.
func (t *ExpiryTracker) held(ctx context.Context) (out []Certificate, _ error) {
	all, err := holder.All(ctx, t.Store)
	for _, h := range all {
		if tenantscope.Covers(ctx, h.Name) && (!h.IsRevoked() || h.ProblemCode != "") {
			out = append(out, Certificate{Type: IssuedExpiry, Group: h.Application(), Holder: h.Name, Label: h.Label(),
				SHA256: [32]byte(h.SHA256), NotBefore: h.NotBefore, NotAfter: h.NotAfter})
		}
	}
	return out, err
}

func (t *ExpiryTracker) latestOfEachLineage(ctx context.Context, w window) (map[lineage]issuedRow, error) {
	latest, lineages := map[lineage]issuedRow{}, map[int64]lineage{}
	for after := (issuedRow{notAfter: w.from.UnixMilli()}); ; {
		rows, err := state.Select(ctx, t.Store, func(row state.Scanner) (r issuedRow, err error) {
			return r, row.Scan(&r.seq, &r.notBefore, &r.notAfter, &r.tenant, &r.sha256, &r.eligible)
		}, `SELECT seq, not_before, not_after, tenant, sha256, state = 'active' AND node = '' AND identity = '' AND tenant <> ''
			AND sha256 NOT IN (SELECT sha256 FROM issuers) AND NOT `+holder.Held+`
			FROM certificates WHERE (not_after, seq) > (?, ?) ORDER BY not_after, seq LIMIT ?`,
			after.notAfter, after.seq, scanPage)
		if err != nil {
			return nil, err
		}
		last := len(rows) < scanPage
		if !last {
			after = rows[scanPage-1]
		}
		rows = slices.DeleteFunc(rows, func(r issuedRow) bool { return !r.eligible || !tenantscope.Covers(ctx, resource.Tenant(r.tenant)) })
		if err := t.addLineages(ctx, rows, lineages); err != nil {
			return nil, err
		}
		for _, r := range rows {
			if l, known := lineages[r.seq]; known {
				latest[l] = r // the rows come in order of expiry
			}
		}
		if last {
			t.lineages = lineages
			return latest, nil
		}
	}
}

// addLineages takes the lineages of rows from the previous run, or else from their bodies.
func (t *ExpiryTracker) addLineages(ctx context.Context, rows []issuedRow, to map[int64]lineage) error {
	var unknown []issuedRow
	for _, r := range rows {
		if l, known := t.lineages[r.seq]; known {
			to[r.seq] = l
		} else {
			unknown = append(unknown, r)
		}
	}
	return t.eachBody(ctx, unknown, func(r issuedRow, leaf *x509.Certificate, _ bool) error {
		names := certificate.OfCertificate(leaf)
		// An outline must have the lineage of its body, so letter case and a repeated common name do not count.
		all := slices.Concat(names.DNS, names.IPStrings(), names.URIs, []string{leaf.Subject.CommonName})
		for i := range all {
			all[i] = strings.ToLower(all[i])
		}
		all = slices.Compact(slices.Sorted(slices.Values(all)))
		sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r.tenant, leaf.Subject.CommonName, all))
		to[r.seq] = lineage(sum[:16])
		return nil
	})
}

// eachBody visits the rows with their bodies, or else their outlines. It skips sealed ones whose key was shredded.
func (t *ExpiryTracker) eachBody(ctx context.Context, rows []issuedRow,
	visit func(r issuedRow, leaf *x509.Certificate, sealed bool) error) error {
	for some := range slices.Chunk(rows, scanPage) {
		bodies := make([]*ledger.Certificate, len(some))
		err := t.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
			for i := 0; i < len(some) && err == nil; i++ {
				bodies[i] = ledger.Unfilled(some[i].tenant, some[i].sha256)
				bodies[i].DER, err = state.Bytes(q.QueryRowContext(ctx, `SELECT der FROM certificates WHERE seq = ?`, some[i].seq))
			}
			return err
		})
		if err == nil && t.Bodies != nil {
			err = t.Bodies.Fill(ledger.OptionalBodies(ctx), bodies)
		}
		var outlines map[string]ledger.Outline
		if err == nil {
			outlines, err = ledger.Outlines(ctx, t.Store, bodies...)
		}
		for i := 0; i < len(some) && err == nil; i++ {
			leaf := outlines[bodies[i].Name].Certificate
			if !bodies[i].Withheld {
				leaf, err = bodies[i].Parsed()
			}
			if leaf != nil && err == nil {
				err = visit(some[i], leaf, bodies[i].Sealed)
			}
		}
		if err != nil {
			return fmt.Errorf("read the certificates of applications: %w", err)
		}
	}
	return nil
}

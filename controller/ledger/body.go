package ledger

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// BodySource holds the bodies of certificates whose rows have none. Only an application's certificate can lack one.
type BodySource interface {
	// Fill sets the DER of those certificates whose body it holds, and leaves the others alone. It relies only on Name
	// and Tenant. Call it outside read transactions, because it may use the network.
	Fill(ctx context.Context, missing []*Certificate) error
}

// WithBodies returns a ledger that also asks s for bodies, after its other sources.
func (l *Replicated) WithBodies(s BodySource) *Replicated {
	with := *l
	with.sources = append(slices.Clip(l.sources), s)
	return &with
}

type optionalKey struct{}

// OptionalBodies returns a context in which a source that is down or has lost a body sets Withheld instead of failing.
// It is for callers that need only the row, such as a revocation.
func OptionalBodies(ctx context.Context) context.Context {
	return context.WithValue(ctx, optionalKey{}, true)
}

// BodiesAreOptional reports whether ctx comes from OptionalBodies.
func BodiesAreOptional(ctx context.Context) bool { return ctx.Value(optionalKey{}) != nil }

// Fill gives each certificate that lacks them its DER, subject and names. It sets Withheld instead if the tenant's key
// was shredded, or if the key is in another region and ctx allows partial results.
func (l *Replicated) Fill(ctx context.Context, all []*Certificate) error {
	lacking := func(all []*Certificate) []*Certificate {
		return slices.DeleteFunc(slices.Clone(all), func(c *Certificate) bool { return len(c.DER) > 0 || c.Withheld })
	}
	asked := lacking(all)
	missing := asked
	for _, source := range l.sources {
		if len(missing) == 0 {
			break
		}
		if err := source.Fill(ctx, missing); err != nil {
			return err
		}
		missing = lacking(missing)
	}
	if len(missing) > 0 {
		return fault.New(fault.Unavailable, "body-missing", "this controller cannot find the content of %s", missing[0].Name).
			Do("try again; if it persists, run `csm status --verify`")
	}
	for _, c := range asked {
		if parsed, err := c.Parsed(); err == nil {
			c.Subject = cmp.Or(c.Subject, parsed.Subject.String())
			l.complete(c)
		}
	}
	return nil
}

// Unfilled returns a certificate with only what Fill needs, for callers that read the table themselves.
func Unfilled(tenant string, sha256 []byte) *Certificate {
	return &Certificate{Name: Name(tenant, sha256), Tenant: tenant}
}

// LabelOf returns a name for people that does not reveal a certificate's subject.
func LabelOf(sha256 []byte) string { return "certificate " + hex.EncodeToString(sha256[:8]) }

// CompleteArchived is an archive.Completer. It adds the bodies, and the names that searches need, to the records of rows
// that had none.
func (l *Replicated) CompleteArchived(ctx context.Context, records []archive.Record) error {
	var missing []*Certificate
	var at []int
	for i, r := range records {
		if r.Kind != archive.Certificates || len(r.Body) > 0 {
			continue
		}
		a, err := decodeArchived(r)
		if err != nil {
			return err
		}
		missing, at = append(missing, a.certificate()), append(at, i)
	}
	err := l.Fill(ctx, missing)
	for i := 0; i < len(missing) && err == nil; i++ {
		records[at[i]], _, err = encodeArchived(missing[i])
	}
	return err
}

// fillFound gives a body to the found certificates that share the ledger's.
func (l *Replicated) fillFound(ctx context.Context, found []Found) error {
	missing := map[int]*Certificate{}
	var all []*Certificate
	for i, f := range found {
		if len(f.DER) == 0 && f.Known != "" {
			missing[i] = &Certificate{Name: f.Known, Tenant: resource.Segment(f.Known, "tenants")}
			all = append(all, missing[i])
		}
	}
	err := l.Fill(ctx, all)
	for i, c := range missing {
		found[i].DER = c.DER
	}
	return err
}

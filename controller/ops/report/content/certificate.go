package content

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	day          = 24 * time.Hour
	expiringDays = 30
	maxPlaces    = 3
)

// The states of a certificate, and the classes of its resistance to quantum computers.
const (
	valid    = "valid"
	expiring = "expiring"
	expired  = "expired"
	revoked  = "revoked"

	classical   = "classical"
	hybrid      = "hybrid"
	postQuantum = "post-quantum"
	// unknownQuantum is the class of a certificate whose body is missing.
	unknownQuantum = "unknown"
)

// Certificate is an item of the inventory as reports describe it.
type Certificate struct {
	inventory.Item
	// Key and Signature are names of algorithms, such as P-384 and ECDSA-SHA384.
	Key, Signature string
	// State is valid, expiring, expired or revoked. Quantum is classical, hybrid or post-quantum.
	State, Quantum string
}

// Describe returns the description of an item at a time.
func Describe(item inventory.Item, now time.Time) Certificate {
	x, key := item.Certificate, certificate.KeyOf(item.Certificate)
	c := Certificate{Item: item, Key: algorithm.Name(key), Signature: certificate.SignatureName(x.Raw, x.SignatureAlgorithm),
		State: valid, Quantum: classical}
	switch {
	case item.Revoked:
		c.State = revoked
	case now.After(x.NotAfter):
		c.State = expired
	case x.NotAfter.Before(now.Add(expiringDays * day)):
		c.State = expiring
	}
	if item.Outline != nil {
		c.Key, c.Quantum = item.Outline.Algorithm, unknownQuantum
		return c
	}
	// A post-quantum key under a classical signature can be replaced by forging that signature.
	if _, ok := key.(*algorithm.PublicKey); ok && (strings.HasPrefix(c.Signature, "ML-") || strings.HasPrefix(c.Signature, "SLH-")) {
		c.Quantum = postQuantum
	} else if certificate.Hybrid(x.Extensions) {
		c.Quantum = hybrid
	}
	return c
}

// Label returns the subject, or else the first other name.
func (c Certificate) Label() string {
	return cmp.Or(slices.Concat([]string{certificate.Subject(c.Certificate)}, c.Certificate.DNSNames, []string{c.SHA256})...)
}

// Place names one use for people.
func Place(u inventory.Use) string {
	if u.Source == inventory.Network {
		return u.Location
	}
	return resource.Last(u.Resource) + ": " + u.Location
}

func (c Certificate) places() string {
	var lines []string
	for _, u := range c.Uses {
		lines = append(lines, Place(u))
	}
	return sections.FirstLines(lines, maxPlaces)
}

var certificateFields = []ReportField{
	field("subject", "Subject", document.Text),
	field("issuer", "Issuer", document.Text),
	field("state", "State", document.Status, valid, expiring, expired, revoked),
	field("notAfter", "Expires", document.Time),
	field("daysLeft", "Days left", document.Number),
	field("management", "Management", document.Text, string(inventory.Managed), string(inventory.Issued), string(inventory.Unmanaged)),
	field("key", "Key", document.Text),
	field("signature", "Signature", document.Text),
	field("quantum", "Quantum", document.Status, classical, hybrid, postQuantum, unknownQuantum),
	field("owners", "Owners", document.Text),
	field("cluster", "Cluster", document.Text),
	field("application", "Application", document.Text),
	field("places", "Used at", document.Text),
	field("uses", "Uses", document.Number),
	field("dns", "DNS names", document.Text),
	field("sha256", "SHA-256", document.Text),
}

// row returns the cells of certificateFields.
func (c Certificate) row(now time.Time) []any {
	x := c.Certificate
	daysLeft := int((x.NotAfter.Unix() - now.Unix()) / int64(day/time.Second)) // a Duration ends at 292 years
	return []any{c.Label(), x.Issuer.String(), c.State, x.NotAfter.UTC(), daysLeft, string(c.Status), c.Key, c.Signature, c.Quantum,
		strings.Join(c.Owners, ", "), resource.Last(c.Cluster), resource.Last(c.Application), c.places(), len(c.Uses),
		strings.Join(x.DNSNames, ", "), c.SHA256}
}

// EachCertificate visits the certificates that match a filter, by expiry. It skips those that nodes have replaced.
func (r Reader) EachCertificate(ctx context.Context, filter string, visit func(Certificate) error) error {
	matches, err := compileFilter(certificateFields, filter, r.Now)
	if err != nil {
		return err
	}

	q := inventory.Query{Tenant: r.Tenant, Bodies: r.Bodies, Now: r.Now, Revoked: asksForRevoked(filter)}
	return inventory.Each(ledger.OptionalBodies(ctx), r.Store, q, func(item inventory.Item) error {
		if item.Idle() && !item.Revoked {
			return nil
		}
		if c := Describe(item, r.Now); filter == "" || matches(c.row(r.Now)) {
			return visit(c)
		}
		return nil
	})
}

// asksForRevoked reports whether a filter has the term state=revoked. Otherwise a revoked certificate counts only while it is used.
func asksForRevoked(filter string) bool {
	terms, _ := rest.ParseFilter(filter) // compileFilter reports the error
	return slices.ContainsFunc(terms, func(t rest.Term) bool { return t.Field+t.Op == "state=" && strings.EqualFold(t.Value, revoked) })
}

// CheckCertificateFilter returns the error that EachCertificate would give for a filter.
func CheckCertificateFilter(filter string) error {
	_, err := compileFilter(certificateFields, filter, time.Time{})
	return err
}

// certificateTable returns a table for Certificate.row, of which PDF and HTML show the named columns.
func certificateTable(empty string, shown ...string) *document.ReportTable {
	t := &document.ReportTable{Main: true, Empty: empty}
	for _, f := range certificateFields {
		f.DataOnly = !slices.Contains(shown, f.Name)
		t.Columns = append(t.Columns, f.ReportColumn)
	}
	return t
}

// incompleteNote returns the paragraph about so many certificates whose body is missing, if there are any.
func incompleteNote(n int) []string {
	if n == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Incomplete certificates: %d. Each lacks %s.", n, inventory.BodyMissing)}
}

func filterNote(filter string) string {
	if filter == "" {
		return ""
	}
	return "Filter: " + filter
}

package refresh

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxWithdrawn bounds an answer. A file that renews itself has lost the older ones long ago.
const maxWithdrawn = 64

// Holder is a certificate at a location that asks about its renewal.
type Holder struct {
	// Name is the full name of its record. It may be empty if Refusal is set.
	Name string
	// Refusal says why it may not renew. It may then only be passed to Report and NoteRefusal.
	Refusal error
	// RenewTime has passed if the certificate's issuer no longer signs for this holder.
	RenewTime time.Time
	// Anchors are the CAs that the holder should trust, in DER.
	Anchors [][]byte
	// Withdrawn are the SHA-256 sums, in hex, of the roots that it must stop trusting.
	Withdrawn []string

	record *ledger.Certificate
	leaf   *x509.Certificate
	// authority and validity are those of the next certificate.
	authority string
	validity  time.Duration
	// departure is that of a bundle's cluster.
	departure trust.Departure
	// bundle and version are zero unless the certificate is a bundle's.
	bundle  bundle.Bundle
	version bundle.Version

	// owner is nil for a bundle, which has no host names.
	owner *access.Application

	application, location string
	lineage               holder.Lineage
	// stored is zero until its first contact is recorded.
	stored  holder.Holder
	restore restored.Status
	// lost is set if a restore has lost the certificate.
	lost bool
}

// Contact is what a holder has sent.
type Contact struct {
	// Certificate is the full name of Leaf, whose key the caller has proved.
	Certificate string
	Leaf        *x509.Certificate
	// Location is empty if the client sent none.
	Location string
	// Cluster is a full name whose CAs it also wants to trust, or empty. A bundle has its own cluster.
	Cluster string
}

// Holder returns the holder of a certificate, also one that may not renew.
func (s *Service) Holder(ctx context.Context, c Contact) (h *Holder, err error) {
	h, relative := &Holder{leaf: c.Leaf, location: c.Location}, c.Certificate
	h.record, err = s.Ledger.Get(ledger.OptionalBodies(ctx), c.Certificate)
	if h.lost = fault.Is(err, fault.NotFound); h.lost {
		h.record, relative, err = s.rebuildRecord(ctx, c.Certificate, c.Leaf)
	}
	if err != nil {
		return nil, err
	}
	h.RenewTime, h.Refusal = h.record.RenewAt, s.checkNotRevoked(ctx, h.record)
	if now := s.Clock.Now(); now.Before(h.record.NotBefore) { // a wrong clock dated it
		h.RenewTime = now.UTC().Truncate(time.Hour)
	}
	if relative == "" {
		h.Refusal = cmp.Or(h.Refusal, errUnknown(h.record.Tenant))
	}

	return h, s.Store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		h.Refusal = cmp.Or(h.Refusal, h.readTerms(ctx, q, c.Cluster, s.Clock.Now()))
		if h.restore, err = restored.Read(ctx, q); err != nil {
			return err
		}
		if h.lost && h.restore.Held { // the renewal would be refused
			h.RenewTime = h.record.NotAfter
		}

		if err := h.readLineage(ctx, q, relative); err != nil {
			return err
		}
		h.Refusal = cmp.Or(h.Refusal, h.lineage.Check(ctx, q))
		return nil
	})
}

// readTerms finds the CA, lifetime and anchors of the next certificate, or why there is none.
func (h *Holder) readTerms(ctx context.Context, q state.Querier, cluster string, now time.Time) (err error) {
	if _, id, ok := bundlefile.BundleOf(h.leaf); ok {
		err = h.readBundle(ctx, q, bundle.Name(h.record.Tenant, id), now)
	} else {
		err = h.readApplication(ctx, q, cluster, now)
	}
	if err != nil {
		return err
	}
	return h.readIssuer(ctx, q)
}

// checkNotRevoked looks at all certificates of the key, because a stored renewal whose actor is a certificate has no lineage.
func (s *Service) checkNotRevoked(ctx context.Context, c *ledger.Certificate) error {
	revoked, more, err := s.Ledger.List(ledger.OptionalBodies(ctx),
		ledger.Filter{Tenant: c.Tenant, Key: c.KeySHA256, State: ledger.Revoked}, ledger.Page{Size: 1000})
	if c.State == ledger.Revoked || more != "" ||
		slices.ContainsFunc(revoked, func(o ledger.Certificate) bool {
			return o.Reason == ledger.KeyCompromise || o.Subject == c.Subject && o.Reason != ledger.Superseded
		}) {
		return holder.ErrRevoked()
	}
	return err
}

func (h *Holder) readBundle(ctx context.Context, q state.Querier, name string, now time.Time) (err error) {
	if h.bundle, err = bundle.Get(ctx, q, name); err != nil {
		return err
	}
	b := h.bundle
	h.application = b.Application
	i := slices.IndexFunc(b.Versions, func(v bundle.Version) bool { return slices.Contains(h.record.Names.URIs, v.Identity) })
	if i < 0 {
		return noApplication()
	}
	h.version = b.Versions[i]
	if err := b.CheckExtend(h.version, now); err != nil {
		return err
	}
	app, err := access.ReadApplicationAsOf(ctx, q, b.Application, b.CreateTime)
	if err != nil {
		return err
	}
	trusted, err := trust.TrustOf(ctx, q, b.Cluster)
	if err != nil {
		return err
	}
	h.authority, h.validity = trusted.Authority, b.Validity
	if err := h.readDeparture(ctx, q, now); err != nil {
		return err
	}
	if h.Anchors, err = gateway.ClientAnchors(ctx, q, b.Cluster); err != nil {
		return err
	}
	return cmp.Or(h.readWithdrawn(ctx, q, withdrawnRoots, b.Cluster), h.checkAllowed(app))
}

// readDeparture makes a bundle's last renewal due.
func (h *Holder) readDeparture(ctx context.Context, q state.Querier, now time.Time) (err error) {
	if err := trust.CheckManaged(ctx, q, h.bundle.Cluster); err != nil {
		return err
	}

	h.departure, err = trust.DepartureOf(ctx, q, h.bundle.Cluster, now)
	if h.departure.Outdates(h.record.CreateTime, h.record.NotAfter) {
		h.RenewTime = h.record.NotBefore
	}
	return err
}

func (h *Holder) readApplication(ctx context.Context, q state.Querier, cluster string, now time.Time) error {
	all, err := access.ApplicationsIn(ctx, q, resource.Tenant(h.record.Tenant))
	if err != nil {
		return err
	}
	names, commonName := certificate.OfCertificate(h.leaf), h.leaf.Subject.CommonName
	i := slices.IndexFunc(all, func(app access.Application) bool {
		return app.Owns(names, commonName) && app.ExistedAt(h.record.CreateTime)
	})
	if i < 0 || h.leaf.IsCA || h.record.Node != "" || h.record.Identity != "" {
		return noApplication()
	}
	h.application, h.owner = all[i].Name, &all[i]
	if foreign := all[i].Foreign(names, commonName); len(foreign) > 0 {
		id := resource.Last(all[i].Name)
		return fault.New(fault.Refused, "not-an-application", "the application %s does not have the name %.300s", id, foreign[0]).
			Do("get a certificate for its present names with `csm certificate issue --app %s`", id)
	}

	h.authority = cmp.Or(all[i].Authority, resource.Parent(h.record.Issuer))
	h.validity = h.leaf.NotAfter.Sub(h.leaf.NotBefore) - authority.Backdate
	if err := h.checkAllowed(all[i]); err != nil {
		return err
	}
	ca, err := authority.InState(ctx, q, h.authority)
	if err != nil {
		return err
	}
	if h.Anchors = ca.Roots(now); cluster == "" {
		return nil
	}
	if _, err := trust.TrustOf(ctx, q, cluster); err != nil {
		return err
	}
	ofCluster, err := gateway.ClientAnchors(ctx, q, cluster)
	h.Anchors = append(h.Anchors, ofCluster...)
	return cmp.Or(err, h.readWithdrawn(ctx, q, unusedRoots, cluster))
}

const (
	// withdrawnRoots are those that the nodes of a cluster no longer trust. A stolen key under one could still pose as a node.
	withdrawnRoots = `SELECT w.sha256 FROM withdrawn_anchors w JOIN clusters c USING (trust_domain)
		WHERE c.name = ? AND length(w.der) > 0` // a peer CA has no DER here, and no application trusts one
	// unusedRoots leaves out those that an application's own truststore may need for another cluster, or for a peer outside CSM.
	unusedRoots = withdrawnRoots + ` AND w.sha256 IN (SELECT sha256 FROM issuers) AND w.sha256 NOT IN (SELECT sha256 FROM trust_anchors)`
)

// readWithdrawn needs h.Anchors.
func (h *Holder) readWithdrawn(ctx context.Context, q state.Querier, query, cluster string) error {
	sums, err := state.Collect(ctx, q, state.Bytes, query+` ORDER BY w.withdrawn DESC LIMIT ?`, cluster, maxWithdrawn)
	if err != nil {
		return fmt.Errorf("read the withdrawn roots of %s: %w", cluster, err)
	}

	needed := sumsOf(h.Anchors)
	for _, sum := range sums {
		if text := hex.EncodeToString(sum); !slices.Contains(needed, text) {
			h.Withdrawn = append(h.Withdrawn, text)
		}
	}
	return nil
}

func noApplication() error {
	return fault.New(fault.Refused, "not-an-application", "this certificate was not issued to a registered application").
		Do("run `csm app create NAME` with its names, then `csm certificate issue --app NAME`")
}

func (h *Holder) checkAllowed(app access.Application) error {
	var what, flag string
	switch ca := resource.Last(h.authority); {
	case !app.SelfRenewal:
		what, flag = "renew its own certificates", "--self-renewal"
	case app.Authority != "" && app.Authority != h.authority:
		what, flag = "use the CA "+ca, "--ca "+ca
	case len(app.Templates) > 0 && !slices.Contains(app.Templates, h.record.Template):
		what, flag = "use the template "+h.record.Template, "--template "+h.record.Template
	default:
		return nil
	}
	id := resource.Last(app.Name)
	return fault.New(fault.Refused, "not-allowed", "the application %s may not %s", id, what).
		Do("an operator can allow it with `csm app update %s %s -T %s`", id, flag, h.record.Tenant)
}

func (h *Holder) readIssuer(ctx context.Context, q state.Querier) error {
	found, err := authority.ReadIssuers(ctx, q, `name = ?`, h.record.Issuer)
	if err != nil {
		return err
	}
	if len(found) == 0 || found[0].State == authority.Revoked {
		return fault.New(fault.Refused, "certificate-revoked", "the CA that issued this certificate is revoked").
			Do("get a new bundle or certificate")
	}
	issuer := found[0]
	if issuer.State != authority.Active || issuer.Authority != h.authority {
		h.RenewTime = h.record.NotBefore
	}
	if issuer.Certificate != nil && issuer.Certificate.NotAfter.Equal(h.leaf.NotAfter) { // cut short, which must not be inherited
		h.validity = h.bundle.Validity
	}
	return nil
}

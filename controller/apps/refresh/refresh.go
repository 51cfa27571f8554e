package refresh

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxValid limits the unexpired certificates that renewals make for one key or lineage.
const maxValid = 100

// Service renews certificates for their holders.
type Service struct {
	feature.Env
	Issuance *issuance.Issuance
	Ledger   ledger.Ledger
}

// Issue returns the next certificate's chain in DER. A repeat with the same key returns the same one.
func (s *Service) Issue(ctx context.Context, h *Holder, csr []byte) ([][]byte, error) {
	asked, err := certificate.ParseTLSRequest(csr)
	if err != nil {
		return nil, err
	}
	newKey := !bytes.Equal(asked.RawSubjectPublicKeyInfo, h.leaf.RawSubjectPublicKeyInfo)
	if !bytes.Equal(asked.RawSubject, h.leaf.RawSubject) || len(asked.Extensions) > 0 {
		return nil, fault.New(fault.Invalid, "not-a-renewal", "the request differs from the certificate that it renews").
			Do("send a request with the same subject and without extensions")
	}
	if err := s.checkCount(ctx, h); err != nil {
		return nil, err
	}

	old := h.record
	id := []byte(old.Name + " " + h.authority)
	if newKey {
		id = append(id, asked.RawSubjectPublicKeyInfo...)
	}
	r := issuance.Request{RequestID: fmt.Sprintf("%x", sha256.Sum256(id)), Actor: old.Name, Tenant: old.Tenant,
		Authority: h.authority, Region: s.Region, Template: old.Template, CSR: csr, FromCSR: true, Subject: h.leaf.Subject.CommonName,
		Names: certificate.OfCertificate(h.leaf), Reserved: h.version.Identity, Validity: h.validity, Due: old.NotAfter,
		ServerOnly: slices.Equal(h.leaf.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth})}
	if last := h.departure.Validity(); last != 0 {
		r.Validity, r.PreferredValidity = 0, last
	}
	if h.owner != nil {
		r.Permit = func(g issuance.Granted) error {
			return s.Issuance.CheckNodeNames(ctx, old.Tenant, h.owner, g.Names, g.CommonName)
		}
	}
	if state.OnlyTries(ctx) {
		_, err := s.Issuance.Validate(ctx, r)
		return nil, err
	}

	// holder.Guard takes the lineage from the record.
	if err := s.recordContact(ctx, h, &clusterv1.RecordHolder{}); err != nil {
		return nil, err
	}
	r.Actor, r.SerialTag = holder.Actor(h.Name), h.lineage.Tag()
	issued, err := s.Issuance.Issue(ctx, r)
	if fault.HasReason(err, "validity-too-long") || fault.HasReason(err, "validity-too-short") { // the template has changed
		r.Validity = 0
		issued, err = s.Issuance.Issue(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	return issued.Chain, nil
}

// checkCount limits renewals that are not due.
func (s *Service) checkCount(ctx context.Context, h *Holder) error {
	now := s.Clock.Now()
	if !now.Before(h.RenewTime) {
		return nil
	}

	ofKey, err := s.validOfKey(ctx, h)
	if err != nil {
		return err
	}
	ofLineage, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return h.lineage.Valid(ctx, q, now)
	})
	if max(len(ofKey), len(ofLineage)) > maxValid {
		return fault.New(fault.Exhausted, "too-many-renewals", "these files have more than %d unexpired certificates", maxValid).
			Do("renew only when it is due")
	}
	return err
}

func (s *Service) validOfKey(ctx context.Context, h *Holder) ([]ledger.Certificate, error) {
	found, _, err := s.Ledger.List(ledger.OptionalBodies(ctx),
		ledger.Filter{Tenant: h.record.Tenant, Key: h.record.KeySHA256, ExpiresAfter: s.Clock.Now()}, ledger.Page{Size: maxValid + 1})
	return found, err
}

// WantsNewKey is false if the key also has a certificate for another purpose, which may need the same key file.
func (s *Service) WantsNewKey(ctx context.Context, h *Holder) (bool, error) {
	ofKey, err := s.validOfKey(ctx, h)
	return !slices.ContainsFunc(ofKey, func(c ledger.Certificate) bool {
		return c.State == ledger.Active && (c.Subject != h.record.Subject || c.Template != h.record.Template)
	}), err
}

// AwaitsConfirmation reports whether Confirm would record anything.
func (s *Service) AwaitsConfirmation(ctx context.Context, h *Holder) (bool, error) {
	if h.recordBehind(s.Clock.Now()) {
		return true, nil
	}
	return s.bundleBehind(ctx, h)
}

// bundleBehind reports whether the record of a bundle is behind its holder.
func (s *Service) bundleBehind(ctx context.Context, h *Holder) (bool, error) {
	switch h.version.Certificate {
	case "":
		return false, nil
	case h.record.Name:
		return !h.version.Trusts(sumsOf(h.Anchors)), nil
	}
	confirmed, err := s.Ledger.Get(ledger.OptionalBodies(ctx), h.version.Certificate)
	return err == nil && confirmed.Recorded < h.record.Recorded, err
}

// Confirm records that the application uses the holder's certificate, and trusts the CAs with these SHA-256 sums in hex. Only
// this extends a bundle, so alerts and rotations see what is installed and not what was issued.
func (s *Service) Confirm(ctx context.Context, h *Holder, trusted []string) error {
	if err := s.extendBundle(ctx, h, trusted); err != nil || !h.recordBehind(s.Clock.Now()) {
		return err
	}
	return s.recordContact(ctx, h, &clusterv1.RecordHolder{Confirmed: true})
}

func (s *Service) extendBundle(ctx context.Context, h *Holder, trusted []string) error {
	if behind, err := s.bundleBehind(ctx, h); !behind {
		return err
	}
	if h.restore.Held { // the bundle may have been revoked after the backup
		return restored.ErrLocked()
	}

	c := h.record
	_, err := s.Log.Propose(ctx, state.Proposal{Actor: holder.Actor(h.Name), Tenant: c.Tenant, Command: &clusterv1.ExtendBundleVersion{
		Name: h.bundle.Name, Number: h.version.Number, Previous: h.version.Certificate, Certificate: c.Name,
		Authority: resource.Parent(c.Issuer), NotAfterMs: c.NotAfter.UnixMilli(),
		// Alerts start at this time. The holder gets a tenth of the remaining lifetime to renew without one.
		RenewAtMs: c.RenewAt.Add(c.NotAfter.Sub(c.RenewAt) / 10).UnixMilli(),
		Anchors:   slices.DeleteFunc(sumsOf(h.Anchors), func(sum string) bool { return !slices.Contains(trusted, sum) })}})
	return err
}

func sumsOf(anchors [][]byte) (sums []string) {
	for _, der := range anchors {
		sums = append(sums, certificate.Hex(certificate.Fingerprint(der)))
	}
	return sums
}

package refresh

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// readLineage finds the holder's name and record. relative is its certificate, or another of its lineage if a restore lost it.
func (h *Holder) readLineage(ctx context.Context, q state.Querier, relative string) (err error) {
	if relative == "" {
		sum := certificate.Fingerprint(h.leaf.Raw)
		h.lineage = holder.Lineage{Origin: sum[:], Requester: "unknown"}
	} else if h.lineage, err = holder.LineageOf(ctx, q, relative); err != nil {
		return err
	}

	// The record is found without the application, which may have been deleted or have lost the certificate's names.
	id := resource.Last(holder.Name("", h.lineage.Origin, h.location))
	found, err := holder.Kind.Where(ctx, q, `origin = ? AND name LIKE '%/' || ?`, h.lineage.Origin, id)
	if len(found) > 0 {
		h.stored, h.Name = found[0], found[0].Name
	} else if h.application != "" {
		h.Name = holder.Name(h.application, h.lineage.Origin, h.location)
	}
	return err
}

// contactDue is also true for a holder without a record, and for the first contact after a restore.
func (h *Holder) contactDue(now time.Time) bool {
	return now.Sub(h.stored.ContactTime) >= holder.ContactEvery || h.stored.ContactTime.Before(h.restore.Time)
}

// recordBehind reports whether a confirmation would change the holder's record.
func (h *Holder) recordBehind(now time.Time) bool {
	switch {
	case h.stored.Certificate() != h.record.Name:
		return true
	case h.stored.OtherCopyFails(now):
		return false
	}
	return h.contactDue(now) || h.stored.ProblemCode != ""
}

// recordContact completes and proposes a command that holds the contact's outcome.
func (s *Service) recordContact(ctx context.Context, h *Holder, c *clusterv1.RecordHolder) error {
	sum, key := certificate.Fingerprint(h.leaf.Raw), sha256.Sum256(h.leaf.RawSubjectPublicKeyInfo)
	c.Name, c.Origin, c.Requester, c.Bundle = h.Name, h.lineage.Origin, h.lineage.Requester, h.bundle.Name
	c.Sha256, c.KeySha256, c.NotBeforeMs, c.NotAfterMs = sum[:], key[:], h.leaf.NotBefore.UnixMilli(), h.leaf.NotAfter.UnixMilli()
	if h.location != "" {
		c.Location, c.LocationHash = printable(h.location, 200), certificate.Hex(sha256.Sum256([]byte(h.location)))
	}

	regions, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return keyring.RegionsOf(ctx, q, h.record.Tenant)
	})
	if err != nil {
		return fmt.Errorf("read the regions of tenant %s: %w", h.record.Tenant, err)
	}
	if len(regions) > 0 { // a command replicates everywhere
		c.Location, c.Problem = "", ""
	}

	_, err = s.Log.Propose(ctx, state.Proposal{Command: c, Actor: holder.Actor(h.Name), Tenant: h.record.Tenant})
	return err
}

// printable makes a holder's own text safe for terminals, mails and HTTP headers.
func printable(text string, limit int) string {
	return clip.Bytes(strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, text), limit)
}

// Report records why a holder's check failed. A revoked file gets no new record, so a thief cannot undo a dismissal.
// Neither does a file whose application forbids self-renewal, because the person who tries it sees the refusal.
func (s *Service) Report(ctx context.Context, h *Holder, code, message string) error {
	lostAccess := fault.HasReason(h.Refusal, "requester-left") || fault.HasReason(h.Refusal, unknownCertificate)
	switch {
	case h.Name == "", h.stored.Name == "" && h.Refusal != nil && !lostAccess:
		return nil
	case h.stored.ProblemCode == code && !h.contactDue(s.Clock.Now()):
		return nil
	}
	return s.recordContact(ctx, h, &clusterv1.RecordHolder{ProblemCode: printable(code, 64), Problem: printable(message, 400)})
}

// NoteRefusal reports a failure for a client without a location, which sends no reports. It returns the failure.
func (s *Service) NoteRefusal(ctx context.Context, h *Holder, failure error) error {
	if failure == nil || h.location != "" || state.OnlyTries(ctx) {
		return failure
	}

	f := fault.From(failure)
	if err := s.Report(ctx, h, f.Reason, f.Message); err != nil {
		s.Logger.Warn("failed to record a refused renewal", "holder", h.Name, "error", err)
	}
	return failure
}

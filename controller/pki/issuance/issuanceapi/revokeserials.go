package issuanceapi

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// SerialRevocation names a certificate that the ledger may not know.
type SerialRevocation struct {
	Issuer     string    `json:"issuer,omitempty" maxLength:"512" example:"main/eu-west-1" doc:"CA/ISSUER, or the full name"`
	Serial     string    `json:"serial,omitempty" maxLength:"128" example:"0x5f3a9c" doc:"in hex or decimal"`
	SHA256     string    `json:"sha256,omitempty" maxLength:"64" doc:"finds a recorded certificate without issuer and serial"`
	Reason     string    `json:"reason,omitempty" maxLength:"64" example:"keyCompromise" doc:"as in revokeCertificate"`
	RevokeTime time.Time `json:"revokeTime,omitzero" doc:"when it was first revoked; now by default"`
	KeySHA256  string    `json:"keySha256,omitempty" maxLength:"64" doc:"the key that keyCompromise blocks, if the ledger lacks it"`
}

// RevokeSerialsBody is one batch of revocations.
type RevokeSerialsBody struct {
	Revocations []SerialRevocation `json:"revocations" minItems:"1" maxItems:"250"`
}

// SerialOutcome says what happened to one revocation, or what would happen.
type SerialOutcome struct {
	Outcome     string `json:"outcome" enum:"revoked,unchanged,skipped" doc:"revoked includes a graver reason"`
	Certificate string `json:"certificate,omitempty" doc:"absent if the ledger does not know it"`
	Problem     string `json:"problem,omitempty" doc:"why it was skipped"`

	// entry is set for the outcome revoked. subject is that of a known certificate.
	entry   *clusterv1.SerialRevocation
	subject string
}

// RevokedSerials has one outcome for each revocation of the request, in the same order.
type RevokedSerials struct {
	Outcomes []SerialOutcome `json:"outcomes"`
	Notice   string          `json:"notice" doc:"what a revocation does not do"`
}

type revokeSerialsRequest struct {
	rest.TenantPath
	rest.Created
	Body RevokeSerialsBody
}

func (s *api) revokingSerials() {
	rest.Handle(s.API, huma.Operation{OperationID: "revokeSerials", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/serials:revoke", Tags: []string{"certificates"},
		Summary:     "Revoke certificates by issuer and serial, even if the ledger does not know them",
		Description: "It skips the recorded certificates of CAs, and serials of unknown issuers. It fails if it skips all."},
		"certificate:revoke", s.revokeSerials)
	s.Dangerous(rest.Danger{Verb: "revoke certificates in", Action: plan.Revoke, Describe: describeRevokeSerials}, "revokeSerials")
}

func (s *api) revokeSerials(ctx context.Context, in *revokeSerialsRequest) (*rest.Body[RevokedSerials], error) {
	out, cmd := RevokedSerials{Notice: issuance.RevocationNote}, &clusterv1.RevokeSerials{Tenant: in.Tenant}
	all, err := s.Authorities.List(ctx, in.Tenant)
	if err != nil {
		return nil, err
	}
	r := serialResolver{tenant: in.Tenant}
	for _, a := range all {
		r.issuers = append(r.issuers, a.Issuers...)
	}
	for _, asked := range in.Body.Revocations {
		o, err := state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) (SerialOutcome, error) {
			return r.resolve(ctx, q, asked)
		})
		if err != nil {
			return nil, err
		}
		if out.Outcomes = append(out.Outcomes, o); o.entry != nil {
			cmd.Revocations = append(cmd.Revocations, o.entry)
		}
	}
	if err := checkUnrecorded(ctx, s.Env.Store, out.Outcomes, maxUnrecorded); err != nil {
		return nil, err
	}
	if len(cmd.Revocations) > 0 {
		_, err = s.Env.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: rest.Actor(ctx), Tenant: in.Tenant})
	} else if !in.ValidateOnly {
		err = out.refuseIfAllSkipped()
	}
	return &rest.Body[RevokedSerials]{Body: out}, rest.Effect(err)
}

func (r RevokedSerials) refuseIfAllSkipped() error {
	if len(r.Outcomes) == 0 || slices.ContainsFunc(r.Outcomes, func(o SerialOutcome) bool { return o.Problem == "" }) {
		return nil
	}
	return fault.New(fault.Refused, "serial-not-revocable", "%s", r.Outcomes[0].Problem).Do("`csm ca get CA` shows the issuers")
}

// serialResolver finds what revocations mean in one tenant.
type serialResolver struct {
	tenant  string
	issuers []authority.Issuer
}

// aliases returns the named issuer and the others with its key, which share its revocation lists.
func (r serialResolver) aliases(name string) (all []authority.Issuer) {
	at := slices.IndexFunc(r.issuers, func(i authority.Issuer) bool { return i.Name == name || authority.ShortName(i.Name) == name })
	if at < 0 {
		return nil
	}
	all = append(all, r.issuers[at])
	for k, i := range r.issuers {
		if k != at && bytes.Equal(i.Certificate.RawSubjectPublicKeyInfo, all[0].Certificate.RawSubjectPublicKeyInfo) {
			all = append(all, i)
		}
	}
	return all
}

func skipped(format string, args ...any) (SerialOutcome, error) {
	return SerialOutcome{Outcome: "skipped", Problem: fmt.Sprintf(format, args...)}, nil
}

func (r serialResolver) resolve(ctx context.Context, q state.Querier, asked SerialRevocation) (SerialOutcome, error) {
	why, err := ledger.ParseReason(asked.Reason)
	if err != nil {
		return SerialOutcome{}, err
	}
	aliases := r.aliases(asked.Issuer)
	known, err := findRecorded(ctx, q, asked, aliases)
	o, entry := SerialOutcome{Outcome: "unchanged"}, &clusterv1.SerialRevocation{}
	switch {
	case err != nil:
	case known != nil && known.Tenant == r.tenant:
		o.Certificate, o.subject, entry.Issuer = known.Name, known.Subject, known.Issuer
		entry.Serial, err = hex.DecodeString(known.Serial)
	case asked.Issuer == "":
		return skipped("the issuer and serial of certificate %s are not known", asked.SHA256)
	case len(aliases) == 0 || aliases[0].External():
		return skipped("tenant %s signs no revocation list for the issuer %q", r.tenant, asked.Issuer)
	default:
		entry, err = unrecordedEntry(asked, aliases)
	}
	if err != nil {
		return o, err
	}
	entry.Reason, entry.TimeMs = uint32(why), max(asked.RevokeTime.UnixMilli(), 0)
	if lacks, err := ledger.LacksRevocation(ctx, q, r.tenant, entry); err != nil || !lacks {
		return o, err
	}
	if o.Certificate != "" && known.IsCA() {
		return skipped("%s is a CA: run `csm certificate revoke %s --why %s --dry-run`", known.Subject, known.Name, why)
	}
	o.Outcome, o.entry = "revoked", entry
	return o, nil
}

func findRecorded(ctx context.Context, q state.Querier, asked SerialRevocation,
	aliases []authority.Issuer) (*ledger.Certificate, error) {
	if asked.Issuer == "" {
		sum, err := hex.DecodeString(asked.SHA256)
		if err != nil || len(sum) != sha256.Size {
			return nil, fault.New(fault.Invalid, "bad-selection", "a revocation names no certificate").
				Do("send issuer and serial, or sha256")
		}
		return ledger.RowByFingerprint(ctx, q, sum)
	}
	readings, err := ledger.ParseSerial(asked.Serial)
	for _, serial := range readings {
		for _, i := range aliases {
			if c, err := ledger.RowBySerial(ctx, q, i.Name, serial); err != nil || c != nil {
				return c, err
			}
		}
	}
	return nil, err
}

// unrecordedEntry keeps the serial on the lists until the issuer expires, because the certificate's own expiry is not known.
func unrecordedEntry(asked SerialRevocation, aliases []authority.Issuer) (*clusterv1.SerialRevocation, error) {
	readings, err := ledger.ParseSerial(asked.Serial)
	if err != nil {
		return nil, err
	}
	if len(slices.CompactFunc(readings, bytes.Equal)) > 1 {
		return nil, fault.New(fault.Invalid, "bad-serial", "the serial %q may be hex or decimal", asked.Serial).
			Do("write it in hex, with 0x before it")
	}
	key, err := hex.DecodeString(asked.KeySHA256)
	if err != nil || len(key) != 0 && len(key) != sha256.Size {
		return nil, fault.New(fault.Invalid, "bad-key", "%q is not a SHA-256", asked.KeySHA256).Do("give 64 hex digits")
	}
	entry := &clusterv1.SerialRevocation{Issuer: aliases[0].Name, Serial: readings[0], KeySha256: key}
	for _, i := range aliases {
		entry.NotAfterMs = max(entry.NotAfterMs, i.Certificate.NotAfter.UnixMilli())
	}
	return entry, nil
}

// serialsInPlan keeps a plan readable.
const serialsInPlan = 20

func describeRevokeSerials(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	preview, err := rest.Preview[rest.Body[RevokedSerials]](ctx, c)
	if err != nil {
		return err
	}
	p.Name = resource.Tenant(c.Tenant)
	count, version := 0, sha256.New()
	for _, o := range preview.Body.Outcomes {
		if o.Problem != "" && len(p.Effects) < serialsInPlan {
			p.Add("skipped: %s", o.Problem)
		}
		if o.entry == nil {
			continue
		}
		line := fmt.Sprintf("serial %x of %s, for %s", o.entry.Serial, authority.ShortName(o.entry.Issuer), ledger.Reason(o.entry.Reason))
		fmt.Fprintln(version, line, o.entry.KeySha256)
		if count++; count <= serialsInPlan {
			p.Add("%s: %s", line, cmp.Or(o.subject, o.Certificate, "CSM does not know this certificate"))
		}
	}
	p.Version = hex.EncodeToString(version.Sum(nil))
	p.Add("%d certificates enter the revocation lists, which Cassandra does not check by default", count)
	p.Add("this cannot be undone")
	return nil
}

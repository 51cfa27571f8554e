package issuancecli

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// serialsPerRequest is the bound of api.RevokeSerialsBody.
const serialsPerRequest = 250

// revokeFile revokes the certificate in a file, which may also hold its chain.
func revokeFile(s *cli.Session, path, why string) error {
	data, err := s.ReadInput(path)
	if err != nil {
		return err
	}
	all, err := certificate.ReadCertificates(data)
	if err != nil {
		return fault.From(err).Do("name a certificate; give a revocation list or an audit export with --from")
	}
	if len(all) > 1 {
		all = slices.DeleteFunc(all, func(c *x509.Certificate) bool { return c.IsCA })
	}
	if len(all) != 1 {
		return fault.New(fault.Invalid, "ambiguous", "%s holds several certificates", path).Do("put the one to revoke into its own file")
	}
	c := all[0]
	err = revokeOne(s, certificate.Hex(certificate.Fingerprint(c.Raw)), why)
	if !fault.HasReason(err, "no-certificate") && !cli.ArchiveUnavailable(err) {
		return err
	}
	issuers, err := listIssuers(s)
	if err != nil {
		return err
	}
	issuer := issuers.signerOf(c.Raw, c.RawIssuer, c.SignatureAlgorithm)
	if issuer == "" {
		return fault.New(fault.NotFound, "no-issuer", "no CA of tenant %s signed %s", s.Target.Tenant, path).
			Do("name its tenant with -T; if its CA %q is newer than a restored backup, revoke that CA's certificate", c.Issuer)
	}
	return revokeSerials(s, []api.SerialRevocation{{Issuer: issuer, Serial: "0x" + c.SerialNumber.Text(16), Reason: why,
		KeySHA256: certificate.Hex(sha256.Sum256(c.RawSubjectPublicKeyInfo))}}, nil)
}

// issuerList holds the issuers of a tenant, those with a key first.
type issuerList []api.Issuer

func listIssuers(s *cli.Session) (issuers issuerList, err error) {
	all, _, _, err := cli.List(s, op.ListAuthorities(s.TenantName()), 0)
	for _, a := range all {
		issuers = append(issuers, a.Issuers...)
	}
	slices.SortStableFunc(issuers, func(a, b api.Issuer) int { return len(b.Keys) - len(a.Keys) })
	return issuers, err
}

// signerOf returns the name of the issuer that signed a certificate or a revocation list, or "".
func (l issuerList) signerOf(signed, rawIssuer []byte, by x509.SignatureAlgorithm) string {
	for _, i := range l {
		ca, _ := certificate.DecodePEM([]byte(i.PEM))
		if len(ca) == 1 && bytes.Equal(ca[0].RawSubject, rawIssuer) &&
			certificate.CheckSignature(signed, by, certificate.KeyOf(ca[0])) == nil {
			return i.Name
		}
	}
	return ""
}

// revokeSerials asks which revocations are missing, and has only those confirmed. skipped explains what the caller left out.
func revokeSerials(s *cli.Session, all []api.SerialRevocation, skipped []string) error {
	request := func(some []api.SerialRevocation) op.Request[api.RevokedSerials] {
		return op.RevokeSerials(s.TenantName(), api.RevokeSerialsBody{Revocations: some})
	}
	var missing []api.SerialRevocation
	unchanged, unknown, notice := 0, 0, ""
	for some := range slices.Chunk(all, serialsPerRequest) {
		preview, _, err := cli.Get(s, request(some).With(op.ValidateOnly()))
		if err != nil {
			return err
		}
		for i, o := range preview.Outcomes {
			if o.Problem == "" && o.Certificate == "" {
				unknown++
			}
			switch o.Outcome {
			case "revoked":
				missing, notice = append(missing, some[i]), preview.Notice
			case "unchanged":
				unchanged++
			default:
				skipped = append(skipped, o.Problem)
			}
		}
	}
	done := 0
	for some := range slices.Chunk(missing, serialsPerRequest) {
		if _, _, err := cli.SendConfirmed(s, request(some)); err != nil {
			if len(some) < len(missing) && !s.DryRun {
				s.Say("%d of %d certificates are revoked; run the command again for the rest", done, len(missing))
			}
			return err
		}
		done += len(some)
	}
	var p term.Pairs
	if s.DryRun {
		notice = ""
		p.Add("would revoke", "%s", countCertificates(done))
	} else {
		p.Add("revoked", "%s", countCertificates(done))
	}
	p.Add("revoked before", "%s", countCertificates(unchanged))
	if unknown > 0 {
		p.Add("unknown to CSM", "%s; expect that only after a restore or an import, and otherwise check the serial number and the issuer",
			countCertificates(unknown))
	}
	skipped = slices.Compact(slices.Sorted(slices.Values(skipped)))
	for _, problem := range skipped {
		p.Add("skipped", "%s", problem)
	}
	counts := map[string]any{"revoked": done, "unchanged": unchanged, "unknown": unknown, "skipped": skipped}
	err := s.Print(term.View{Object: counts, Pairs: p, Note: notice})
	if err != nil || len(skipped) == 0 || s.DryRun {
		return err
	}
	return fault.New(fault.Partial, "revocations-skipped", "some revocations were skipped").
		Do("see the lines above; -T names another tenant, and `csm ca get CA` shows the issuers")
}

package issuancecli

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/pem"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func revokeKey(s *cli.Session, key, why string) error {
	sum, err := keyHash(s, key)
	if err != nil {
		return err
	}
	return revokeMany(s, "key "+sum, api.RevokeManyBody{KeySHA256: sum, Reason: why})
}

func revokeIssuer(s *cli.Session, issuer, why string) error {
	if !strings.HasPrefix(issuer, "tenants/") {
		ca, id, _ := strings.Cut(issuer, "/")
		issuer = resource.Issuer(s.AuthorityName(ca), id)
	}
	return revokeMany(s, issuer, api.RevokeManyBody{Issuer: issuer, Reason: why})
}

// revokeMany shows how many certificates are chosen, then revokes them batch by batch: a controller answers each within its limits.
func revokeMany(s *cli.Session, what string, body api.RevokeManyBody) error {
	request := op.RevokeCertificates(s.TenantName(), body)
	plan, _, err := cli.Get(s, request.With(op.ValidateOnly()))
	if err != nil {
		return err
	}
	if plan.Matching == 0 {
		return fault.New(fault.NotFound, "nothing-to-revoke", "%s has no certificate that can be revoked for this reason", what).
			Do("`csm certificate list` shows whether a certificate is revoked already; " + ifUnknown)
	}
	if err := cli.ConfirmRequest(s, request); err != nil {
		return err
	}
	if s.DryRun {
		return printRevoked(s, plan)
	}
	total := api.RevokedMany{Matching: plan.Matching, Notice: plan.Notice}
	for more := true; more; {
		r, _, err := cli.Send(s, request)
		if err != nil {
			if cli.PendingApproval(err) == "" {
				s.Say("revoked %s; run the command again for the rest", countCertificates(total.Revoked+total.Regraded))
			}
			return err
		}
		total.Revoked, total.Regraded, more = total.Revoked+r.Revoked, total.Regraded+r.Regraded, r.More
		s.Detail("revoked %d of %d", total.Revoked+total.Regraded, plan.Matching)
	}
	return printRevoked(s, total)
}

func printRevoked(s *cli.Session, r api.RevokedMany) error {
	var p term.Pairs
	if s.DryRun {
		p.Add("would revoke", "%s", countCertificates(r.Matching))
	} else {
		p.Add("revoked", "%s", countCertificates(r.Revoked))
		p.Add("graver reason", "%d that were revoked before", r.Regraded)
	}
	return s.Print(term.View{Object: map[string]any{"matching": r.Matching, "revoked": r.Revoked, "regraded": r.Regraded,
		"notice": r.Notice}, Pairs: p, Note: r.Notice})
}

// keyHash reads a SHA-256, or makes it of the public key in a PEM file.
func keyHash(s *cli.Session, arg string) (string, error) {
	plain := strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(arg, "sha256:"), ":", ""))
	if b, err := hex.DecodeString(plain); err == nil && len(b) == sha256.Size {
		return plain, nil
	}
	text, err := s.ReadInput(arg)
	if err != nil {
		return "", err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return "", notAKey("it holds no PEM")
	}
	var spki []byte
	switch {
	case block.Type == "PUBLIC KEY":
		spki = block.Bytes
	case block.Type == "CERTIFICATE":
		c, err := certificate.Parse(block.Bytes)
		if err != nil {
			return "", notAKey(err.Error())
		}
		spki = c.RawSubjectPublicKeyInfo
	case strings.HasSuffix(block.Type, "CERTIFICATE REQUEST"):
		r, err := certificate.ParseRequest(block.Bytes)
		if err != nil {
			return "", notAKey(err.Error())
		}
		spki = r.RawSubjectPublicKeyInfo
	case strings.HasSuffix(block.Type, "PRIVATE KEY"):
		return "", fault.New(fault.Invalid, "private-key", "the file holds a private key, which csm does not read").
			Do("openssl pkey -in FILE -pubout -out public.pem, and give public.pem")
	default:
		return "", notAKey("it holds a " + block.Type)
	}
	sum := sha256.Sum256(spki)
	return hex.EncodeToString(sum[:]), nil
}

func notAKey(why string) error {
	return fault.New(fault.Invalid, "bad-key", "no public key can be read: %s", why).
		Do("give a SHA-256 in hex (keySha256 of a certificate), or a PEM file with a certificate, request or public key")
}

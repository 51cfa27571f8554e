package issuance

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Import records a certificate from `csm certificate issue-offline`, so that it can be found and revoked. The certificate must be
// signed by an issuer of this system and must match the entry. Import returns the certificate's name, even if it was
// already recorded.
func (s *Issuance) Import(ctx context.Context, tenant string, record []byte, actor string) (string, error) {
	c := &clusterv1.RecordCertificate{}
	if err := proto.Unmarshal(record, c); err != nil {
		return "", errBadEntry("it cannot be read")
	}
	cert, err := certificate.Parse(c.Der)
	if err != nil {
		return "", errBadEntry("it holds no certificate")
	}
	if c.Tenant != tenant || resource.Segment(c.Issuer, "tenants") != tenant {
		return "", fault.New(fault.Refused, "wrong-tenant", "the entry is not of tenant %.63q", tenant).
			Do("import it with --tenant of the authority that signed it")
	}
	issuer, err := s.authorities.Issuer(ctx, c.Issuer)
	if err != nil {
		return "", err
	}
	if err := checkEntry(c, cert, issuer.Certificate); err != nil {
		return "", err
	}
	// Drop the node, because a node's certificate is recorded only under an open claim. Drop the time, because the
	// entry may be days old.
	c.Node, c.Store, c.Claim, c.Incarnation, c.SignedAtMs, c.HourlyCap, c.Identity = "", "", "", 0, 0, 0, ""
	c.Scope, c.RequestId = "offline/"+tenant, certificate.Hex(certificate.Fingerprint(c.Der))[:64]
	book, err := s.loadBook(ctx, tenant)
	if err != nil {
		return "", err
	}
	c.Rules = book.Revision // the certificate exists regardless of the rules, and must be recorded to be revocable
	res, err := s.log.Propose(approval.Exempt(ctx),
		state.Proposal{Command: c, Actor: actor, Tenant: tenant, Zone: c.Zone, Reason: "signed offline, imported"})
	if err != nil {
		return "", err
	}
	rec, ok := res.Reply.(*clusterv1.RecordedCertificate)
	if !ok {
		return "", errBadEntry("it was not recorded")
	}
	return rec.Name, nil
}

func errBadEntry(why string) error {
	return fault.New(fault.Invalid, "bad-entry", "this is no entry of an offline certificate: %s", why).
		Do("give the file that `csm certificate issue-offline` wrote for --entry, unchanged")
}

// checkEntry checks that the entry matches the certificate, and that issuer signed it.
func checkEntry(c *clusterv1.RecordCertificate, cert, issuer *x509.Certificate) error {
	parent, key := certificate.Fingerprint(issuer.Raw), sha256.Sum256(cert.RawSubjectPublicKeyInfo)
	if err := cert.CheckSignatureFrom(issuer); err != nil || !bytes.Equal(c.IssuerSha256, parent[:]) {
		return fault.New(fault.Refused, "foreign-entry", "the certificate is not signed by %s of this system", c.Issuer).
			Do("import it into the system whose recovery share signed it")
	}
	switch {
	case !bytes.Equal(bytes.TrimLeft(c.Serial, "\x00"), cert.SerialNumber.Bytes()), !bytes.Equal(c.KeySha256, key[:]),
		c.NotAfterMs != cert.NotAfter.UnixMilli(), c.NotBeforeMs != cert.NotBefore.UnixMilli():
		return errBadEntry("what it says differs from its certificate")
	case cert.IsCA || c.Identity != "":
		return errBadEntry("it is not the certificate of a node or application")
	}
	for _, n := range c.Names {
		if n.Kind == "dns" && !contains(cert.DNSNames, n.Value) {
			return errBadEntry("a name is not in its certificate")
		}
	}
	return nil
}

func contains(all []string, s string) bool {
	for _, x := range all {
		if x == s {
			return true
		}
	}
	return false
}

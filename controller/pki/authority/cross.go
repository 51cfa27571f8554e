package authority

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const crossCertificates = `
CREATE TABLE cross_certificates (
  authority TEXT NOT NULL,
  sha256 BLOB NOT NULL,
  chain TEXT NOT NULL,
  create_time INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  PRIMARY KEY (authority, sha256)
) STRICT, WITHOUT ROWID;
`

// maxCross is the maximum number of cross-certificates per authority.
const maxCross = 32

// CrossCertificate is a certificate that an external CA signed for one of our CAs. Servers send it
// to clients that trust the other CA.
type CrossCertificate struct {
	Name string
	// Chain has the cross-certificate first and the other CA's root last.
	Chain      []*x509.Certificate
	CreateTime time.Time
	Revision   uint64
	// ServeTime is when it was chosen for Cassandra nodes, or zero.
	ServeTime  time.Time
	serveIndex uint64
}

// AddCross stores a cross-certificate. certs holds it and its chain up to the root, in any order.
func (s *Authorities) AddCross(ctx context.Context, name string, certs []*x509.Certificate,
	actor, reason string) (*CrossCertificate, error) {
	a, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	chain, err := certificate.Order(certs)
	if err != nil {
		return nil, err
	}
	if err := a.checkCross(chain, s.clock.Now(), checkCA); err != nil {
		return nil, err
	}
	sum := certificate.Fingerprint(chain[0].Raw)
	done, err := s.log.Propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason,
		Command: &clusterv1.AddCrossCertificate{Authority: name, Sha256: sum[:], Chain: string(certificate.EncodePEM(chain...))}})
	return &CrossCertificate{Name: crossName(name, sum[:]), Chain: chain, CreateTime: done.Time.UTC(), Revision: done.Index}, err
}

func crossName(authority string, sum []byte) string {
	return authority + "/crossCertificates/" + hex.EncodeToString(sum)
}

// checkCross returns an error unless the chain leads from an external root to one of the authority's CAs.
func (a *Authority) checkCross(chain []*x509.Certificate, now time.Time, checkEach func(*x509.Certificate, bool, time.Time) error) error {
	c := chain[0]
	var ours *x509.Certificate
	for _, i := range a.Issuers {
		if (!i.External() || i.Kind == Root) && bytes.Equal(i.Certificate.RawSubject, c.RawSubject) &&
			certificate.SameKey(i.Certificate.PublicKey, c.PublicKey) {
			ours = i.Certificate
		}
	}
	switch {
	case ours == nil:
		return fault.New(fault.Invalid, "not-ours", "%s is not for the name and the key of a CA of %s", certificate.Subject(c), a.Name).
			Do("send the other CA the certificate that `csm ca chain %s --anchors` prints, and have its name and key certified",
				resource.Last(a.Name))
	case !bytes.Equal(ours.SubjectKeyId, c.SubjectKeyId):
		return fault.New(fault.Invalid, "another-key-id",
			"the cross-certificate of %s has another subject key identifier than its own certificate, so OpenSSL would not use it",
			certificate.Subject(c)).
			Do("have it signed again with the subject key identifier %X", ours.SubjectKeyId)
	case len(chain) == 1 || !certificate.SelfSigned(chain[len(chain)-1]):
		return errBadChain("no-root", "the certificate of %s is missing", chain[len(chain)-1].Issuer).
			Do("add what is above the cross-certificate, up to the root")
	}
	for i, above := range chain {
		if err := checkEach(above, i == len(chain)-1, now); err != nil {
			return err
		}
	}
	if free, by := levelsBelow(chain); free == 0 && ours.MaxPathLen > 0 {
		return errBadChain("path-length", "no CA may stand below the cross-certificate: the path length of %s ends there",
			certificate.Subject(by)).Do("have it signed with a longer path length")
	}
	return nil
}

var oidAuthorityKeyID = asn1.ObjectIdentifier{2, 5, 29, 35}

// CrossWarnings returns reasons why a cross-certificate for ca may not work. A CA whose own certificate names its
// issuer by serial number, as easy-rsa writes it, usually does the same in the certificates that it signs.
func CrossWarnings(ca *x509.Certificate) []string {
	for _, e := range ca.Extensions {
		var id struct {
			Key    []byte        `asn1:"optional,tag:0"`
			Issuer asn1.RawValue `asn1:"optional,tag:1"`
			Serial asn1.RawValue `asn1:"optional,tag:2"`
		}
		if !e.Id.Equal(oidAuthorityKeyID) {
			continue
		}
		if _, err := asn1.Unmarshal(e.Value, &id); err == nil && len(id.Serial.Bytes) > 0 {
			return []string{certificate.Subject(ca) + " has an issuer and a serial number in authorityKeyIdentifier. " +
				"If the certificates that it signs have them too, OpenSSL refuses them under any cross-certificate. " +
				"Check one with `csm certificate verify`, and have that CA write authorityKeyIdentifier=keyid."}
		}
	}
	return nil
}

// RemoveCross deletes the cross-certificate with this SHA-256. Clients that have a copy accept it until it expires or
// its signer revokes it.
func (s *Authorities) RemoveCross(ctx context.Context, name string, sha256 []byte, actor, reason string) error {
	_, err := s.log.Propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason,
		Command: &clusterv1.RemoveCrossCertificate{Authority: name, Sha256: sha256}})
	return err
}

// Cross reads the cross-certificates of an authority.
func (s *Authorities) Cross(ctx context.Context, name string) ([]CrossCertificate, error) {
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) ([]CrossCertificate, error) {
		return readCross(ctx, q, `authority = ?`, name)
	})
}

func readCross(ctx context.Context, q state.Querier, where string, args ...any) ([]CrossCertificate, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (x CrossCertificate, err error) {
		var authority string
		var sum, pem []byte
		var servedMs int64
		if err := row.Scan(&authority, &sum, &pem, state.Millis(&x.CreateTime), &x.Revision, &servedMs, &x.serveIndex); err != nil {
			return x, err
		}

		x.Name, x.ServeTime = crossName(authority, sum), state.Time(servedMs)
		x.Chain, err = certificate.DecodePEM(pem)
		return x, err
	}, `SELECT authority, sha256, chain, create_time, revision, serve_time, serve_index FROM cross_certificates
		WHERE `+where+` ORDER BY 1, 2`, args...)
}

func addCross(a *state.Apply, c *clusterv1.AddCrossCertificate) (*clusterv1.Empty, error) {
	var exists bool
	var n int
	err := a.QueryRow(`SELECT EXISTS (SELECT 1 FROM authorities WHERE name = ?1), (SELECT count(*) FROM cross_certificates WHERE authority = ?1 AND sha256 <> ?2)`,
		c.Authority, bytesOf(c.Sha256)).
		Scan(&exists, &n)
	if err != nil {
		return nil, err
	}
	if !exists {
		return nil, errNoAuthority(c.Authority)
	}
	if n >= maxCross {
		return nil, fault.New(fault.Exhausted, "too-many-cross-certificates", "%s has %d cross-certificates", c.Authority, n).
			Do("remove those that expired: `csm ca cross-remove`")
	}
	_, err = a.Exec(`INSERT INTO cross_certificates (authority, sha256, chain, create_time, revision) VALUES (?,?,?,?,?) ON CONFLICT DO NOTHING`,
		c.Authority, bytesOf(c.Sha256), c.Chain, a.Now.UnixMilli(), int64(a.Index))
	a.Touch(state.Updated, c.Authority)
	return &clusterv1.Empty{}, err
}

func removeCross(a *state.Apply, c *clusterv1.RemoveCrossCertificate) (*clusterv1.Empty, error) {
	res, err := a.Exec(`DELETE FROM cross_certificates WHERE authority = ? AND sha256 = ?`, c.Authority, bytesOf(c.Sha256))
	if err != nil {
		return nil, err
	}
	if n, err := res.RowsAffected(); err != nil {
		return nil, err
	} else if n == 0 {
		return nil, fault.New(fault.NotFound, "no-cross-certificate", "%s has no such cross-certificate", c.Authority).
			Do("list them with `csm api GET /v1/%s/crossCertificates`", c.Authority)
	}
	a.Touch(state.Updated, c.Authority)
	return &clusterv1.Empty{}, nil
}

package apitls

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	issueTimeout = 30 * time.Second
	// issuePause follows each certificate and each refusal, so that a lasting fault cannot fill the ledger.
	issuePause = time.Minute
)

// Issued is the Source for Config.Authority. Its certificate passes the same templates and policies as any other, and
// is in the ledger.
type Issued struct {
	Config            Config
	Advertise, Region string
	// Actor is the controller's identity.
	Actor string
	// Path is the file that keeps the key and chain, so that a restart needs no quorum and no signer.
	Path string

	Issue  func(context.Context, issuance.Request) (*issuance.Issued, error)
	Record func(ctx context.Context, name string) (*ledger.Certificate, error)
	Issuer func(ctx context.Context, name string) (*authority.Issuer, error)
	Clock  clockwork.Clock

	started bool
	current *tls.Certificate
	// Until pausedUntil, Refresh requests no certificate and repeats failure.
	pausedUntil time.Time
	failure     error
}

// Refresh replaces the certificate when that is due. The first call only loads the saved one, so it never blocks.
func (s *Issued) Refresh(ctx context.Context) (*tls.Certificate, error) {
	if !s.started {
		s.started = true
		if data, err := readFile(s.Path); err == nil {
			s.current, _ = parsePair(data, data) // the next call replaces a damaged file
		}
		return s.current, nil
	}
	if s.Clock.Now().Before(s.pausedUntil) {
		return s.current, s.failure
	}
	ctx, cancel := context.WithTimeout(ctx, issueTimeout)
	defer cancel()
	names, err := s.Config.names(s.Advertise)
	if err != nil {
		return s.current, err
	}
	if due, err := s.isDue(ctx, names); err != nil || !due {
		return s.current, err
	}
	s.failure = s.renew(ctx, names)
	if !fault.Is(s.failure, fault.Unavailable) && !fault.Is(s.failure, fault.NotFound) { // these two record nothing
		s.pausedUntil = s.Clock.Now().Add(issuePause)
	}
	return s.current, s.failure
}

// isDue reports whether the certificate is missing, old, not valid yet, revoked, from a retired issuer, or not what is configured.
func (s *Issued) isDue(ctx context.Context, names certificate.Names) (bool, error) {
	if s.current == nil || !certificate.OfCertificate(s.current.Leaf).Equal(names) {
		return true, nil
	}
	id := certificate.Hex(certificate.Fingerprint(s.current.Leaf.Raw))
	record, err := s.Record(ledger.OptionalBodies(ctx), resource.Certificate(s.tenant(), id))
	if err != nil {
		if fault.Is(err, fault.NotFound) { // another tenant is configured, or a backup was restored
			return true, nil
		}
		return false, err
	}
	if now := s.Clock.Now(); record.State != ledger.Active || !now.Before(record.RenewAt) || now.Before(s.current.Leaf.NotBefore) {
		return true, nil
	}
	issuer, err := s.Issuer(ctx, record.Issuer)
	if err != nil {
		return false, err
	}
	return issuer.State != authority.Active || issuer.Authority != s.Config.authority(), nil
}

func (s *Issued) tenant() string { return resource.Segment(s.Config.authority(), "tenants") }

// renew gets a certificate for a new key. It uses the certificate even if it cannot save it.
func (s *Issued) renew(ctx context.Context, names certificate.Names) error {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return err
	}
	csr, err := certificate.NewRequest(key, names)
	if err != nil {
		return err
	}
	ctx = approval.Exempt(ctx) // the key stays in the controller
	issued, err := s.Issue(ctx, issuance.Request{Actor: s.Actor, Reason: "certificate of the API port", Tenant: s.tenant(),
		Authority: s.Config.authority(), Region: s.Region, Template: "server", CSR: csr, Names: names, Own: true})
	if err != nil {
		return err
	}
	file, err := certificate.EncodeKeyPEM(key)
	if err != nil {
		return err
	}
	file = append(file, certificate.EncodeDER(issued.Chain...)...)
	cert, err := parsePair(file, file)
	if err != nil {
		return err
	}
	s.current = cert
	return atomicfile.Replace(s.Path, file, 0o600)
}

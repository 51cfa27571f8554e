package refreshapi

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/refresh"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// holders authenticates a tenant's certificate, but only on the routes of its own renewal. The TLS handshake proves the
// key, and the ledger's record of the fingerprint proves the certificate. After a restore, its issuer's signature does.
// The principal has no subject, and so no role.
type holders struct{ *refresh.Service }

func (s holders) Authenticate(r *http.Request) (*rest.Principal, error) {
	path, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/v1/"), ":")
	name, isRenewal := strings.CutSuffix(path, suffix)
	if !isRenewal || r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return nil, nil
	}
	leaf, tenant := r.TLS.PeerCertificates[0], resource.Segment(name, "tenants")
	if tenant == "" || name != resource.Certificate(tenant, certificate.Hex(certificate.Fingerprint(leaf.Raw))) {
		return nil, nil
	}
	if !s.Clock.Now().Before(leaf.NotAfter) {
		return nil, fault.New(fault.Unauthenticated, "certificate-expired", "the certificate expired at %s",
			leaf.NotAfter.UTC().Format(time.RFC3339)).Do("its owner gets a new one with `csm bundle renew` or `csm certificate renew`")
	}
	record, err := s.Ledger.Get(ledger.OptionalBodies(r.Context()), name)
	if fault.Is(err, fault.NotFound) || err == nil && record.Name != name {
		_, err = s.LostIssuer(r.Context(), tenant, leaf)
	}
	if err != nil {
		return nil, err
	}
	return &rest.Principal{Actor: name, Name: name, Method: rest.ByCertificate, Expires: leaf.NotAfter, Presented: leaf}, nil
}

func onlyHolder(ctx context.Context, name string) error {
	if name == rest.PrincipalOf(ctx).Name+suffix {
		return nil
	}
	return fault.New(fault.Refused, "not-allowed", "this request needs the certificate itself as its client certificate").
		Do("run `csm app refresh FILE ...` where its files are")
}

package endpoint

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/hex"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/acme"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const (
	// askAgainAfter is the Retry-After of renewal information, in seconds.
	askAgainAfter    = "3600"
	maxCertificateID = 128
)

// findCertificate resolves the identifier of RFC 9773, 4.1: the authority key identifier and the serial number. The
// zero time also finds expired certificates, which can take a search of the archive.
func (e *Endpoint) findCertificate(ctx context.Context, q *request, id string, validAt time.Time) (*ledger.Certificate, error) {
	first, second, _ := strings.Cut(id, ".")
	keyID, badKeyID := base64.RawURLEncoding.DecodeString(strings.TrimRight(first, "="))
	serial, badSerial := base64.RawURLEncoding.DecodeString(strings.TrimRight(second, "="))
	if badKeyID != nil || badSerial != nil || len(serial) == 0 || len(id) > maxCertificateID {
		return nil, malformed("%.130q is not a certificate identifier of RFC 9773", id)
	}
	filter := ledger.Filter{Tenant: q.directory.Tenant, Serial: "0x" + hex.EncodeToString(serial), ExpiresAfter: validAt}
	found, _, err := e.Ledger.List(ctx, filter, ledger.Page{})
	if err != nil {
		return nil, err
	}
	for _, c := range found {
		if leaf, err := c.Parsed(); err == nil && fromACME(&c) && bytes.Equal(leaf.AuthorityKeyId, keyID) {
			return &c, nil
		}
	}
	return nil, noCertificate()
}

func (e *Endpoint) getRenewalInfo(ctx context.Context, q *request) (response, error) {
	c, err := e.findCertificate(ctx, q, q.PathValue("id"), e.Env.Clock.Now())
	if err != nil {
		return response{}, err
	}
	issuer, err := e.Authorities.Issuer(ctx, c.Issuer)
	if err != nil {
		return response{}, err
	}
	current, err := e.read.Authority(ctx, q.directory.Spec)
	window := acme.RenewalWindow(c, issuer.State == authority.Active, current, e.Env.Clock.Now())
	return response{retryAfter: askAgainAfter, body: map[string]any{"suggestedWindow": window}}, err
}

// acceptedReplaces returns the identifier that an order records as replaced (RFC 9773, 5), or "". Apply refuses a
// certificate that was replaced before.
//
// It ignores a certificate that is unknown or another account's. A client sends one after a restore or a change of
// server, and lego would repeat a refused order at every renewal.
func (e *Endpoint) acceptedReplaces(ctx context.Context, q *request, id string, names certificate.Names) (string, error) {
	if id == "" {
		return "", nil
	}

	c, err := e.findCertificate(ctx, q, id, time.Time{})
	switch {
	case fault.HasReason(err, "no-certificate"):
		return "", nil
	case err != nil:
		return "", err
	case c.Actor != q.account.Actor():
		return "", nil
	case c.Names.Missing(names).Equal(names):
		return "", malformed("the order shares no name with the certificate to replace; order without replaces")
	}
	return id, nil
}

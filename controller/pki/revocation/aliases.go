package revocation

import (
	"context"
	"crypto/x509"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// caIdentity is how clients know a CA: by name and key. Issuers with one identity are aliases of each other: a renewed
// certificate, or one CA in two authorities.
type caIdentity struct{ subject, key string }

// identityOf ignores string types, letter case and repeated spaces in the name, as clients do (RFC 5280, 7.1).
// A company's CA may encode the name differently when it renews a certificate.
func identityOf(c *x509.Certificate) caIdentity {
	subject := strings.Join(strings.Fields(strings.ToLower(c.Subject.String())), " ")
	return caIdentity{subject, string(c.RawSubjectPublicKeyInfo)}
}

// aliasIndex groups all issuers by identity. Issuers are never deleted and their certificates never change, so the index
// is current while their count is the same.
type aliasIndex struct {
	mu     sync.Mutex
	count  int
	groups map[caIdentity][]authority.Issuer
}

func (x *aliasIndex) group(ctx context.Context, q state.Querier, id caIdentity) ([]authority.Issuer, error) {
	var count int
	if err := q.QueryRowContext(ctx, `SELECT count(*) FROM issuers`).Scan(&count); err != nil {
		return nil, err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if count != x.count {
		issuers, err := authority.ReadIssuers(ctx, q, `1 = 1`)
		if err != nil {
			return nil, err
		}
		x.count, x.groups = count, map[caIdentity][]authority.Issuer{}
		for _, i := range issuers {
			id := identityOf(i.Certificate)
			x.groups[id] = append(x.groups[id], i)
		}
	}
	return x.groups[id], nil
}

// sharedEntries selects the revocations of an issuer and of its aliases. Another tenant's alias counts only if it has the
// private key: a CA's certificate is public, so holding it must not be enough to write into that CA's lists.
func (s *Publisher) sharedEntries(ctx context.Context, q state.Querier, i *authority.Issuer) (ledger.Entries, error) {
	group, err := s.aliases.group(ctx, q, identityOf(i.Certificate))
	if err != nil {
		return ledger.Entries{}, err
	}
	var out ledger.Entries
	var ends []time.Time
	imported := false
	for _, alias := range group {
		if alias.External() && resource.Segment(alias.Name, "tenants") != resource.Segment(i.Name, "tenants") {
			continue
		}
		out.Issuers = append(out.Issuers, alias.Name)
		ends = append(ends, alias.Certificate.NotAfter)
		imported = imported || alias.Imported()
	}
	if imported {
		// An inherited revocation is stored with the expiry of the CA, because that of its certificate is not known.
		// The certificate may last longer, and is valid again under a renewed CA.
		out.Lasting = ends
	}
	return out, nil
}

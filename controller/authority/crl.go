package authority

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"math/big"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/state"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// crlCache holds the newest list of each issuer and shard. Each has a lock of its own, so that one list is built once,
// and building one holds up no other.
type crlCache struct {
	mu      sync.Mutex
	entries map[crlKey]*crlEntry
}

type crlKey struct {
	issuer string
	shard  int
	delta  bool
}

type crlEntry struct {
	mu sync.Mutex
	// revision of the newest revocation in the list.
	revision uint64
	list     List
}

func newCRLCache() *crlCache { return &crlCache{entries: map[crlKey]*crlEntry{}} }

func (c *crlCache) entry(k crlKey) *crlEntry {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[k]
	if e == nil {
		e = &crlEntry{}
		c.entries[k] = e
	}
	return e
}

// List is one signed revocation list.
type List struct {
	DER        []byte
	ETag       string
	ThisUpdate time.Time
	NextUpdate time.Time
	Number     *big.Int
	// Base is the number of the complete list that a delta list continues; nil for a complete one.
	Base *big.Int
	// Entries is how many certificates it revokes.
	Entries int
}

// CRL gives the complete list of an issuer (its public id) and shard: from memory until something is revoked or half of its
// validity is over. Without the issuer's key (a sealed controller) a list that is still valid is given as it is.
func (s *Authorities) CRL(ctx context.Context, issuerID string, shard int) (List, error) {
	return s.listOf(ctx, issuerID, shard, false, false)
}

// DeltaCRL gives the delta list (RFC 5280, 5.2.4) in the same way. It holds what changed since the oldest complete list that is still valid.
func (s *Authorities) DeltaCRL(ctx context.Context, issuerID string, shard int) (List, error) {
	return s.listOf(ctx, issuerID, shard, true, false)
}

// BuildCRL makes a complete or delta list anew, whatever there is.
func (s *Authorities) BuildCRL(ctx context.Context, issuerID string, shard int, delta bool) (List, error) {
	return s.listOf(ctx, issuerID, shard, delta, true)
}

func (s *Authorities) listOf(ctx context.Context, issuerID string, shard int, delta, anew bool) (List, error) {
	i, err := s.ByPublicID(ctx, issuerID)
	if err != nil {
		return List{}, err
	}
	return s.list(ctx, i, shard, delta, anew)
}

func (s *Authorities) list(ctx context.Context, i *Issuer, shard int, delta, anew bool) (_ List, err error) {
	if shard < 0 || shard >= i.Shards {
		return List{}, fault.New(fault.NotFound, "no-crl", "issuer %s has no list %d", i.PublicID, shard)
	}
	shards := i.Shards
	if i.whole() {
		shard, shards = 0, 1
	}
	e := s.crls.entry(crlKey{i.Name, shard, delta})
	e.mu.Lock()
	defer e.mu.Unlock()
	now := s.clock.Now()
	var (
		last    mark
		next    edition
		revoked []ledger.Revocation
		current bool
	)
	err = s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		held := ledger.Entries{Issuer: i.Name, Shard: shard, Shards: shards}
		if last, err = newest(ctx, q, i, held, all); err != nil {
			return err
		}
		if current = !anew && e.fresh(last.revision, now); current {
			return nil
		}
		next = newEdition(last, now, s.options.CRLValidity, delta, anew)
		held.Since = next.since
		if delta {
			base, err := baseOf(ctx, q, i, held, next.time.Add(-s.options.CRLValidity))
			if err != nil {
				return err
			}
			next.base, held.After = &base, base.revision
		}
		revoked, err = ledger.Revocations(ctx, q, held)
		return err
	})
	if err != nil {
		return List{}, err
	}
	if current {
		return e.list, nil
	}
	if err = s.clockDoubt(); err == nil {
		err = s.buildCRL(ctx, i, shard, e, next, revoked)
	}
	if err != nil && (anew || e.list.DER == nil || e.revision != last.revision || now.After(e.list.NextUpdate)) {
		return List{}, err
	}
	return e.list, nil
}

// fresh: a list of the future was made by a clock that was set back since, and leaves out what it took for expired.
func (e *crlEntry) fresh(revision uint64, now time.Time) bool {
	l := e.list
	return l.DER != nil && e.revision == revision && !l.ThisUpdate.After(now) && now.Before(l.ThisUpdate.Add(l.NextUpdate.Sub(l.ThisUpdate)/2))
}

func (s *Authorities) buildCRL(ctx context.Context, i *Issuer, shard int, e *crlEntry, next edition, revoked []ledger.Revocation) error {
	signer, err := s.keys.Signer(ctx, i.Key)
	if err != nil {
		return err
	}
	other, err := s.Second(ctx, i)
	if err != nil {
		return err
	}
	tmpl := &x509.RevocationList{Number: next.number(), ThisUpdate: next.time, NextUpdate: next.nextUpdate}
	purpose := keyring.Purpose{Object: keyring.CRL}
	signer, other = keyring.For(signer, purpose), keyring.For(other, purpose)
	if tmpl.ExtraExtensions, err = i.listExtensions(shard, next.base); err != nil {
		return err
	}
	tmpl.RevokedCertificateEntries = make([]x509.RevocationListEntry, len(revoked))
	for k, r := range revoked {
		tmpl.RevokedCertificateEntries[k] = x509.RevocationListEntry{SerialNumber: r.Serial, RevocationTime: r.Time.Truncate(time.Second), ReasonCode: int(r.Reason)}
	}
	der, err := signList(tmpl, i.Certificate, certificate.Signing{Key: keyring.Prompt(ctx, signer), Alternative: keyring.Prompt(ctx, other)})
	if err != nil {
		return fault.Wrap(err, fault.From(err).Code, "crl", "the revocation list of %s could not be signed", i.Name)
	}
	sum := sha256.Sum256(der)
	e.revision = next.revision
	e.list = List{DER: der, ETag: `"` + hex.EncodeToString(sum[:12]) + `"`, ThisUpdate: next.time, NextUpdate: next.nextUpdate, Number: tmpl.Number, Entries: len(revoked)}
	if next.base != nil {
		e.list.Base = next.base.number()
	}
	return nil
}

var oidDeltaIndicator = asn1.ObjectIdentifier{2, 5, 29, 27}

// listExtensions say what a list is for, and how it goes together with others: a complete list names its delta list (RFC 5280, 5.2.6), and a
// delta list the complete one that it continues (5.2.4).
func (i *Issuer) listExtensions(shard int, base *mark) (out []pkix.Extension, err error) {
	if base != nil {
		number, err := asn1.Marshal(base.number())
		if err != nil {
			return nil, err
		}
		out = append(out, pkix.Extension{Id: oidDeltaIndicator, Critical: true, Value: number})
	}
	if len(i.BaseURLs) == 0 {
		return out, nil
	}
	if !i.whole() {
		point, err := distributionPoint(i.CRLURLs(shard))
		if err != nil {
			return nil, err
		}
		out = append(out, point)
	}
	if base == nil {
		out = append(out, onePoint(oidFreshestCRL, i.DeltaURLs(shard)))
	}
	return out, nil
}

// distributionPoint is the critical issuing distribution point (RFC 5280, 5.2.5) with the URLs of this shard: it says that
// the list holds only the certificates that point at it.
func distributionPoint(urls []string) (pkix.Extension, error) {
	names := make([]asn1.RawValue, 0, len(urls))
	for _, u := range urls {
		names = append(names, asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 6, Bytes: []byte(u)})
	}
	var full []byte
	for _, n := range names {
		b, err := asn1.Marshal(n)
		if err != nil {
			return pkix.Extension{}, err
		}
		full = append(full, b...)
	}
	value, err := asn1.Marshal(struct {
		Point asn1.RawValue
	}{asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 0, IsCompound: true,
		Bytes: mustMarshal(asn1.RawValue{Class: asn1.ClassContextSpecific, Tag: 0, IsCompound: true, Bytes: full})}})
	if err != nil {
		return pkix.Extension{}, err
	}
	return pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 28}, Critical: true, Value: value}, nil
}

func mustMarshal(v asn1.RawValue) []byte {
	b, err := asn1.Marshal(v)
	if err != nil {
		panic(err) // a raw value always encodes
	}
	return b
}

package revocation

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"math/big"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// crlCache holds the newest list of each issuer and shard. Each has a lock of its own, so that one list is built once,
// and building one holds up no other.
type crlCache struct {
	mu      sync.Mutex
	entries map[crlKey]*crlEntry
}

type crlKey struct {
	// issuerID is the public id.
	issuerID string
	shard    int
	delta    bool
}

type crlEntry struct {
	mu   sync.Mutex
	list List
	// issuers is how many issuers shared the revocations of the list. A new alias may bring revocations of older revisions.
	issuers int
	// loaded says that the folder was searched for this list.
	loaded bool
	// saveAt is when to write the list into the folder; zero once it is there.
	saveAt time.Time
}

// saveRetry keeps requests from writing to a full disk again and again.
const saveRetry = time.Minute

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

func (l List) validAt(now time.Time) bool {
	return !now.Before(l.ThisUpdate) && now.Before(l.NextUpdate)
}

// due reports whether half of the list's validity is over. A list dated in the future is due too: it was signed before the
// clock was set back, and omits what that clock took for expired.
func (l List) due(now time.Time) bool {
	return now.Before(l.ThisUpdate) || !now.Before(l.ThisUpdate.Add(l.NextUpdate.Sub(l.ThisUpdate)/2))
}

// holds reports whether the list contains every revocation up to a mark. Its number tells that.
func (l List) holds(m mark) bool {
	m.time = l.ThisUpdate
	return l.DER != nil && l.Number.Cmp(m.number()) >= 0
}

func listETag(der []byte) string {
	sum := sha256.Sum256(der)
	return `"` + hex.EncodeToString(sum[:12]) + `"`
}

// CRL returns the complete list of an issuer (its public id) and shard. It signs a new one after a revocation and after half
// of the validity. If it cannot, it returns the previous list while that is valid and lacks no known revocation.
func (s *Publisher) CRL(ctx context.Context, issuerID string, shard int) (List, error) {
	return s.listOf(ctx, crlKey{issuerID, shard, false}, false)
}

// DeltaCRL returns the delta list (RFC 5280, 5.2.4) in the same way. It holds what changed since the oldest complete list
// that is still valid.
func (s *Publisher) DeltaCRL(ctx context.Context, issuerID string, shard int) (List, error) {
	return s.listOf(ctx, crlKey{issuerID, shard, true}, false)
}

// BuildCRL signs a complete or delta list that is dated now, even if none is due.
func (s *Publisher) BuildCRL(ctx context.Context, issuerID string, shard int, delta bool) (List, error) {
	defer s.ends.Clear()
	return s.listOf(ctx, crlKey{issuerID, shard, delta}, true)
}

func (s *Publisher) listOf(ctx context.Context, k crlKey, force bool) (List, error) {
	i, err := s.authorities.ByPublicID(ctx, k.issuerID)
	if err != nil {
		return List{}, err
	}
	return s.list(ctx, i, k.shard, k.delta, force)
}

func (s *Publisher) list(ctx context.Context, i *authority.Issuer, shard int, delta, force bool) (List, error) {
	if shard < 0 || shard >= i.Shards || i.External() {
		return List{}, fault.New(fault.NotFound, "no-crl", "issuer %s has no list %d", i.PublicID, shard)
	}
	if err := s.replica.Removed(); err != nil { // not even an old list: the client must move on to the next address
		return List{}, err
	}
	k := crlKey{i.PublicID, shard % i.Lists(), delta}
	e := s.crls.entry(k)
	e.mu.Lock()
	defer e.mu.Unlock()
	now := s.clock.Now()
	var next *edition
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		scope, err := s.readScope(ctx, q, i, k.shard)
		if err != nil {
			return err
		}
		if !e.list.holds(scope.newest) || e.issuers != len(scope.entries.Issuers) {
			e.list = List{}
		}
		e.issuers = len(scope.entries.Issuers)
		if force || e.list.due(now) {
			next, err = scope.readEdition(ctx, q, now, CRLValidity, delta, force)
		}
		return err
	})
	if err != nil {
		return List{}, err
	}
	if next != nil {
		if err := s.replaceList(ctx, i, k, e, next, force); err != nil && (force || !e.list.validAt(now)) {
			return List{}, err
		}
	}
	if !e.saveAt.IsZero() && !now.Before(e.saveAt) {
		e.saveAt = time.Time{}
		if !s.folder.save(k, e.list) {
			e.saveAt = now.Add(saveRetry)
		}
	}
	return e.list, nil
}

// replaceList puts the next edition into an entry: the saved list after a restart, or else a newly signed one.
func (s *Publisher) replaceList(ctx context.Context, i *authority.Issuer, k crlKey, e *crlEntry, next *edition, force bool) error {
	if !e.loaded {
		e.loaded, e.list = true, s.savedList(i, k, next)
		if !force && !e.list.due(s.clock.Now()) {
			return nil
		}
	}
	if e.list.DER == nil {
		s.folder.remove(k) // SavedListsHandler cannot see that it lacks a revocation
	}
	if err := s.maySignStatus(); err != nil {
		return err
	}
	signed, err := s.signEdition(ctx, i, k.shard, next)
	if err != nil {
		return err
	}
	e.list, e.saveAt = signed, signed.ThisUpdate
	return nil
}

// savedList returns the list in the folder if the issuer signed it and it has all revocations of an edition.
func (s *Publisher) savedList(i *authority.Issuer, k crlKey, next *edition) List {
	saved := s.folder.load(k)
	if saved == nil || certificate.CheckSignature(saved.Raw, saved.SignatureAlgorithm, certificate.KeyOf(i.Certificate)) != nil {
		return List{}
	}
	l := describeList(saved)
	if !l.holds(next.mark) || k.delta != (l.Base != nil) {
		return List{}
	}
	listed := make(map[string]bool, l.Entries)
	for _, e := range saved.RevokedCertificateEntries {
		listed[string(e.SerialNumber.Bytes())] = true
	}
	if slices.ContainsFunc(next.revoked, func(r ledger.Revocation) bool { return !listed[string(r.Serial.Bytes())] }) {
		return List{}
	}
	return l
}

func (s *Publisher) signEdition(ctx context.Context, i *authority.Issuer, shard int, next *edition) (List, error) {
	signer, err := s.keys.Signer(ctx, i.Key)
	if err != nil {
		return List{}, err
	}
	other, err := s.authorities.Second(ctx, i)
	if err != nil {
		return List{}, err
	}
	tmpl := &x509.RevocationList{Number: next.number(), ThisUpdate: next.time, NextUpdate: next.nextUpdate}
	purpose := keyring.Purpose{Actor: keyring.PurposeOf(ctx).Actor, Object: keyring.CRL}
	signer, other = keyring.SignerFor(signer, purpose), keyring.SignerFor(other, purpose)
	var base *big.Int
	if next.base != nil {
		base = next.base.number()
	}
	if tmpl.ExtraExtensions, err = i.ListExtensions(shard, base); err != nil {
		return List{}, err
	}
	tmpl.RevokedCertificateEntries = make([]x509.RevocationListEntry, len(next.revoked))
	for k, r := range next.revoked {
		tmpl.RevokedCertificateEntries[k] = x509.RevocationListEntry{
			SerialNumber: r.Serial, RevocationTime: r.Time.Truncate(time.Second), ReasonCode: int(r.Reason)}
	}
	der, err := signList(tmpl, i.Certificate,
		certificate.Signing{Key: keyring.WithoutWaiting(ctx, signer), Alternative: keyring.WithoutWaiting(ctx, other)})
	if err != nil {
		return List{}, fault.Wrap(err, fault.From(err).Code, "crl", "the revocation list of %s could not be signed", i.Name)
	}
	return List{DER: der, ETag: listETag(der), ThisUpdate: next.time, NextUpdate: next.nextUpdate, Number: tmpl.Number, Base: base,
		Entries: len(next.revoked)}, nil
}

// Package authority holds the CA hierarchy: authorities, their roots, and their issuing CAs per region.
// The system authority signs the identities of controllers, agents and administrators. Tenant authorities sign
// what Cassandra uses. No certificate chains to both.
//
// It signs only CA certificates, revocation lists and OCSP signers. Package issuance signs leaves. Every CA certificate
// is in the ledger. An issuer's key, shards and public URLs never change. A revocation list holds at least the
// revocations of every list with a lower number.
package authority

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"fmt"
	"io"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// SystemName is the resource name of the system authority.
const SystemName = "system/authorities/system"

// The default lifetimes of CAs. Backdate allows for clocks that are behind.
const (
	RootValidity   = 15 * 365 * 24 * time.Hour
	IssuerValidity = 3 * 365 * 24 * time.Hour
	Backdate       = 10 * time.Minute
)

// RootNotice is how long before a root's end CSM announces it, or rotates it if it is the system's.
const RootNotice = 365 * 24 * time.Hour

// State is the state of an authority or issuer.
type State string

// The states. A retired issuer signs only revocation lists. A Trusted root of the system authority is an anchor during
// a rotation, but signs no identity. An issuer is Revoked if it or a CA above it is, and an authority if its root is.
const (
	Active  State = "active"
	Trusted State = "trusted"
	Retired State = "retired"
	Revoked State = "revoked"
)

// Kind is an issuer's place in the hierarchy.
type Kind string

// The kinds. The root of the system authority signs identities itself.
const (
	Root    Kind = "root"
	Issuing Kind = "issuing"
)

// Authority is one logical CA.
type Authority struct {
	Name        string
	Tenant      string
	Zone        string
	DisplayName string
	Algorithm   algorithm.Key
	// TrustDomain is the trust domain of all system identities, "<system id>.csm". It is empty for tenant authorities.
	TrustDomain string
	// KeyProtection says where all its keys must be stored. The empty value allows any place.
	KeyProtection keyring.Protection
	State         State
	CreateTime    time.Time
	Revision      uint64
	// Issuers is sorted by kind, roots first, and then by name.
	Issuers []Issuer
}

// Issuer is one CA certificate that signs. Software keys are available on every controller, so for them the region is
// only a preference.
type Issuer struct {
	Name      string
	Authority string
	// PublicID identifies the issuer in URLs. It is 20 hex digits of a SHA-256, usually of the public key. A renewed issuer
	// hashes its certificate instead.
	PublicID string
	Kind     Kind
	Region   string
	Zone     string
	// Key is the key's name in the keyring.
	Key string
	// Places says where its key and any second key are stored. It is empty for an external CA.
	Places []keyring.KeyPlace
	// VaultParent is the PKI engine that signed it, such as "vault:pki". It is empty if Vault did not sign it, or if that
	// is not recorded.
	VaultParent string
	// Parent is the issuer that signed it. A root is its own parent.
	Parent   string
	State    State
	Shards   int
	BaseURLs []string
	// Responder is true if its certificates also name the OCSP responder.
	Responder bool
	// Standby is true for a peer CA that signs for no store. It signs the probes of its rotation.
	Standby     bool
	Certificate *x509.Certificate
	CreateTime  time.Time
	Revision    uint64
	// RevokedCA names the highest revoked issuer in its chain, if any. retired is set if the state Revoked hides Retired.
	RevokedCA string
	retired   bool
}

// Keys is the part of the keyring that Authorities uses.
type Keys interface {
	CreateKey(ctx context.Context, name string, alg algorithm.Key, actor string) (keyring.KeyInfo, error)
	CreateHeldKey(ctx context.Context, p keyring.Protection, name string, alg algorithm.Key, region, actor string) (keyring.KeyInfo, error)
	Signer(ctx context.Context, name string) (keyring.Signer, error)
	CopyKey(ctx context.Context, from, name, actor string) (keyring.KeyInfo, error)
	ImportKey(ctx context.Context, name string, key crypto.Signer, actor string) (keyring.KeyInfo, error)
	FindKey(ctx context.Context, authority, uri string, among []crypto.PublicKey, actor string) (crypto.Signer, error)
}

// Store is the part of the state machine that Authorities uses.
type Store interface {
	View(ctx context.Context, fn func(ctx context.Context, q state.Querier) error) error
	Watch(names ...string) *state.Watch
	MayPrune() bool
	SteadyTime(now time.Time) time.Time
}

// Options holds one controller's settings.
type Options struct {
	// BaseURLs are the URLs of the public listeners, such as "http://csm1.example:9643". New issuers write them into every
	// certificate. Without any, certificates do not point to revocation lists or issuers.
	BaseURLs []string
	// Addresses, if set, replaces BaseURLs. It is called for each new issuer, because the set of controllers changes.
	Addresses func(context.Context) []string
	// CRLShards is the number of list shards for new issuers. It must be a power of two. Zero means 8.
	CRLShards int
	// NameResponder makes new issuers name the OCSP responder at BaseURLs in their certificates.
	NameResponder bool
	// KeepIssuers stops Upkeep from replacing or retiring issuing CAs.
	KeepIssuers bool
}

// Authorities reads, creates and maintains all authorities.
type Authorities struct {
	store   Store
	log     state.Log
	keys    Keys
	clock   clockwork.Clock
	rand    io.Reader
	options Options

	cached watched.Map[string, *Authority]
	// stored holds all authorities, without the state Revoked.
	stored state.Memo[[]Authority]
}

// New returns Authorities. rand provides serial numbers.
func New(store Store, log state.Log, keys Keys, clock clockwork.Clock, rand io.Reader, o Options) *Authorities {
	if o.CRLShards == 0 {
		o.CRLShards = 8
	}
	return &Authorities{store: store, log: log, keys: keys, clock: clock, rand: rand, options: o}
}

// Get reads one authority with its issuers.
func (s *Authorities) Get(ctx context.Context, name string) (*Authority, error) {
	var out []Authority
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		out, err = readAuthorities(ctx, q, `a.name = ?`, name)
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(out) == 0 {
		return nil, errNoAuthority(name)
	}
	return &out[0], nil
}

func errNoAuthority(name string) error {
	return fault.New(fault.NotFound, "no-authority", "there is no authority %.200q", name).Do("list what there is with `csm ca list`")
}

// List returns a tenant's authorities, sorted by name. The tenant "" selects the system authority, and "-" all tenants.
func (s *Authorities) List(ctx context.Context, tenant string) ([]Authority, error) {
	var out []Authority
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		out, err = readAuthorities(ctx, q, `(a.tenant = ?1 OR ?1 = '-' AND a.tenant <> '')`, tenant)
		return err
	})
	return out, err
}

// getCached is like Get with a cache, which is refreshed when the authority or an issuer changes. A stale entry causes
// a refusal in Apply and a retry, never a wrong certificate.
func (s *Authorities) getCached(ctx context.Context, name string) (*Authority, error) {
	names := []string{name, name + "/", ledger.CARevocations}
	return s.cached.Get(s.store, name, names, func(*Authority) (*Authority, error) { return s.Get(ctx, name) })
}

// Forget drops an authority from the cache. Issuance calls it when Apply has refused the issuer.
func (s *Authorities) Forget(name string) { s.cached.Forget(name) }

// minRemaining is the minimum remaining lifetime of an issuer that can be chosen. It equals the shortest leaf lifetime.
const minRemaining = 24 * time.Hour

// IssuerFor chooses the signer: the region's newest active issuer, or else the newest of any region. The system
// authority signs with its root.
func (s *Authorities) IssuerFor(ctx context.Context, authority, region string) (*Issuer, error) {
	a, err := s.getCached(ctx, authority)
	if err != nil {
		return nil, err
	}
	if best := s.chooseReachable(ctx, a, region); best != nil {
		return best, nil
	}
	s.Forget(authority)
	if a, err = s.getCached(ctx, authority); err != nil {
		return nil, err
	}
	if best := s.chooseReachable(ctx, a, region); best != nil {
		return best, nil
	}
	return nil, a.explainNoSigner(Issuing, a.errNoIssuer(s.clock.Now()))
}

func (a *Authority) errNoIssuer(now time.Time) error {
	f := fault.New(fault.Unavailable, "no-issuer", "%s has no active issuer that is valid for another day", a.Name)
	switch root := newestRoot(a); {
	case a.Name == SystemName:
		return f.Do("start all controllers, and they replace the system CA within a minute; see docs/runbooks/ca-expired.md")
	case root == nil || root.Certificate.NotAfter.Sub(now) < minRemaining:
		return f.Do("its root has ended too: %s", ReplacementRemedy(a.Name))
	case a.HasNoKey():
		return f.Do("use one of CSM's own CAs: CSM has no key of this one, which signs only for CQL ports")
	}
	return f.Do("make one with `csm ca create-issuer`, or with `csm ca csr` under your own root")
}

// ReplacementRemedy says how to replace an authority whose root ends.
func ReplacementRemedy(name string) string {
	return fmt.Sprintf("run `%s`; `csm ca get %s -T %s` then shows how to move each use",
		ReplacementCommand(name), resource.Last(name), resource.Segment(name, "tenants"))
}

// ReplacementCommand returns the first command of ReplacementRemedy.
func ReplacementCommand(name string) string {
	return "csm ca create NEW -T " + resource.Segment(name, "tenants") + " --region REGION"
}

// PinnedReplacementRemedy is ReplacementRemedy for an authority without keys.
func PinnedReplacementRemedy(name string) string {
	return fmt.Sprintf("pin your CA's next root with `csm ca set-signer NEW -T %s --root FILE --signer SIGNER`, give it to the clients, "+
		"and run `csm cluster set-cql-ca CLUSTER -T %[1]s --ca NEW --reason WHY` for each cluster", resource.Segment(name, "tenants"))
}

// chooseReachable is like chooseIssuer, but avoids issuers whose keys were recently unreachable, unless there are no others.
func (s *Authorities) chooseReachable(ctx context.Context, a *Authority, region string) *Issuer {
	now := s.clock.Now()
	best := chooseIssuer(a, region, now, nil)
	if best == nil || s.keysReachable(ctx, best) {
		return best
	}
	return cmp.Or(chooseIssuer(a, region, now, func(i *Issuer) bool { return s.keysReachable(ctx, i) }), best)
}

// keysReachable reports whether an issuer's keys are usable, judging by recent attempts. A hybrid issuer needs both keys.
func (s *Authorities) keysReachable(ctx context.Context, i *Issuer) bool {
	first, err := s.keys.Signer(ctx, i.Key)
	if err != nil {
		return fault.HasReason(err, keyring.ReasonElsewhere) // a controller in the tenant's regions signs instead
	}
	second, err := s.Second(ctx, i)
	if err != nil {
		return false
	}
	for _, k := range []keyring.Signer{first, second} {
		if r, remote := k.(keyring.Remote); remote && !r.Reached() {
			return false
		}
	}
	return true
}

func chooseIssuer(a *Authority, region string, now time.Time, may func(*Issuer) bool) *Issuer {
	want := Issuing
	if a.Name == SystemName {
		want = Root
	}
	var best *Issuer
	better := func(i *Issuer) bool {
		if best == nil {
			return true
		}
		if (i.Region == region) != (best.Region == region) {
			return i.Region == region
		}
		if !i.CreateTime.Equal(best.CreateTime) {
			return i.CreateTime.After(best.CreateTime)
		}
		return i.Name < best.Name
	}
	for k := range a.Issuers {
		i := &a.Issuers[k]
		if i.Kind == want && i.State == Active && i.Certificate.NotAfter.Sub(now) >= minRemaining &&
			!now.Before(i.Certificate.NotBefore) && better(i) && (may == nil || may(i)) {
			best = i
		}
	}
	return best
}

// Signer returns the key of an issuer.
func (s *Authorities) Signer(ctx context.Context, i *Issuer) (keyring.Signer, error) {
	return s.keys.Signer(ctx, i.Key)
}

// Chain returns what a server sends after its leaf: the issuer and the CAs above it, without the root.
func (s *Authorities) Chain(ctx context.Context, i *Issuer) ([]*x509.Certificate, error) {
	a, err := s.getCached(ctx, i.Authority)
	if err != nil {
		return nil, err
	}
	var out []*x509.Certificate
	for n := 0; !i.IsAnchor() && n < 8; n++ {
		out = append(out, i.Certificate)
		parent := a.findIssuer(i.Parent)
		if parent == nil {
			return nil, fault.New(fault.Internal, "broken-chain", "the parent %s of %s is missing", i.Parent, i.Name)
		}
		i = parent
	}
	return out, nil
}

// Issuer reads one issuer by its full name.
func (s *Authorities) Issuer(ctx context.Context, name string) (*Issuer, error) {
	a, err := s.getCached(ctx, resource.Parent(name))
	if err != nil {
		return nil, err
	}
	if i := a.findIssuer(name); i != nil {
		return i, nil
	}
	return nil, fault.New(fault.NotFound, "no-issuer", "there is no issuer %.200q", name)
}

func (a *Authority) findIssuer(name string) *Issuer {
	for k := range a.Issuers {
		if a.Issuers[k].Name == name {
			return &a.Issuers[k]
		}
	}
	return nil
}

// Anchors returns the roots that a client must trust: all unexpired ones, active or retired. For the system authority
// they are those that no rotation has retired: controllers and agents need an expired one to move to its successor.
func (s *Authorities) Anchors(ctx context.Context, authority string) ([]*x509.Certificate, error) {
	a, err := s.Get(ctx, authority)
	if err != nil {
		return nil, err
	}
	var out []*x509.Certificate
	for _, i := range a.Issuers {
		trusted := i.Certificate.NotAfter.After(s.clock.Now())
		if authority == SystemName {
			trusted = i.State != Retired
		}
		if i.Kind == Root && trusted {
			out = append(out, i.Certificate)
		}
	}
	return out, nil
}

// SystemBundle returns the anchors of the system authority.
func (s *Authorities) SystemBundle(ctx context.Context) ([]*x509.Certificate, error) {
	return s.Anchors(ctx, SystemName)
}

// TrustDomain returns the trust domain of all system identities.
func (s *Authorities) TrustDomain(ctx context.Context) (string, error) {
	a, err := s.getCached(ctx, SystemName)
	if err != nil {
		return "", err
	}
	return a.TrustDomain, nil
}

// ByPublicID returns the issuer with this PublicID.
func (s *Authorities) ByPublicID(ctx context.Context, id string) (*Issuer, error) {
	var out []Issuer
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		out, err = ReadIssuers(ctx, q, `public_id = ?`, id)
		return err
	})
	if err != nil {
		return nil, err
	}
	if len(out) == 0 {
		return nil, fault.New(fault.NotFound, "no-issuer", "there is no issuer %.64q", id)
	}
	return &out[0], nil
}

// Name returns the full name of a tenant's authority.
func Name(tenant, id string) string { return resource.Authority(tenant, id) }

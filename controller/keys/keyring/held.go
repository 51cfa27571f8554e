package keyring

import (
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"database/sql"
	"errors"
	"io"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Protection says where the keys of an authority must be stored. The empty value allows any place.
type Protection string

// The protections.
const (
	HSM   Protection = "hsm"
	Vault Protection = "vault"
)

// ParseProtection reads a value of --key-protection. "any" and "" mean that the key is sealed in the state.
func ParseProtection(flag string) (Protection, error) {
	switch p := Protection(flag); p {
	case HSM, Vault:
		return p, nil
	case "", "any":
		return "", nil
	}
	return "", errBadProtection(Protection(flag))
}

// Flag reverses ParseProtection.
func (p Protection) Flag() string { return cmp.Or(string(p), "any") }

// kinds maps each protection to the kind of key that satisfies it.
var kinds = map[Protection]string{HSM: "pkcs11", Vault: "vault"}

// A Holder, such as an HSM or Vault, generates keys that never leave it and signs with them. It verifies each signature
// before returning it.
// Most holders do not support post-quantum keys. They then encrypt a software key with a key of their own and return it sealed.
type Holder interface {
	// Generate generates a key, preferably in a region. A repeat with the same id returns the same key, unless it is
	// sealed.
	Generate(ctx context.Context, region string, k algorithm.Key, id []byte,
		label string) (public crypto.PublicKey, sealed []byte, err error)
	// Sign waits a few seconds for an unreachable key, and SignNow does not. A reference is the ID, followed by the
	// sealed key if there is one.
	Sign(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error)
	SignNow(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error)
	// Reached reports false if a recent attempt to use the key failed.
	Reached(public crypto.PublicKey) bool
}

// idSize is the length of a held key's ID, in bytes.
const idSize = 16

// SplitReference splits a reference into the key's ID and the sealed key, which may be empty.
func SplitReference(reference []byte) (id, sealed []byte) {
	n := min(len(reference), idSize)
	return reference[:n:n], reference[n:]
}

// Use registers the holder for a protection. Call it before first use of the keyring.
func (k *Keyring) Use(p Protection, h Holder) { k.holders[kinds[p]] = h }

func (k *Keyring) holderOf(kind string) (Holder, error) {
	if h, ok := k.holders[kind]; ok {
		return h, nil
	}
	if kind == kinds[Vault] {
		return nil, fault.New(fault.Unavailable, "no-vault", "this controller has no Vault").Do("set vault.address in controller.yaml")
	}
	return nil, errNoHSM()
}

func errNoHSM() error {
	return fault.New(fault.Unavailable, "no-token", "this controller has no HSM").Do("name its tokens in hsm.tokens of controller.yaml")
}

// Remote is a signer whose key is in a Holder and may be unreachable. Its signatures are already verified.
type Remote interface {
	Signer
	// SignNow fails at once if the key is unreachable, whereas Sign waits a few seconds.
	SignNow(ctx context.Context, digest []byte, opts crypto.SignerOpts) ([]byte, error)
	Reached() bool
}

// WithoutWaiting returns a signer that fails at once if its key is unreachable. Use it for work that is retried anyway.
func WithoutWaiting(ctx context.Context, s Signer) crypto.Signer {
	if r, ok := s.(Remote); ok {
		return promptSigner{r, ctx}
	}
	return s
}

type promptSigner struct {
	Remote
	ctx context.Context
}

func (p promptSigner) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return p.SignNow(p.ctx, digest, opts)
}

// heldSigner signs with a key in a Holder.
type heldSigner struct {
	name, kind string
	public     crypto.PublicKey
	reference  []byte
	Holder
	uses UseLog
	// purpose is set by SignerFor.
	purpose Purpose
}

func (k *Keyring) newHeld(name, kind string, public crypto.PublicKey, reference []byte) *heldSigner {
	return &heldSigner{name: name, kind: kind, public: public, reference: reference, Holder: k.holders[kind], uses: k.uses}
}

var _ Remote = (*heldSigner)(nil)

func (h *heldSigner) Key() string              { return h.name }
func (h *heldSigner) Public() crypto.PublicKey { return h.public }
func (h *heldSigner) Reached() bool            { return h.Holder.Reached(h.public) }

func (h *heldSigner) Sign(_ io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	return h.Holder.Sign(h.withPurpose(context.Background()), h.public, h.reference, digest, opts) // the holder sets its own timeout
}

func (h *heldSigner) SignNow(ctx context.Context, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	ctx, span := tracing.Start(ctx, "key store sign")
	span.Set("csm.key_store", h.kind)
	signature, err := h.Holder.SignNow(h.withPurpose(ctx), h.public, h.reference, digest, opts)
	span.End(err)
	return signature, err
}

// CreateHeldKey creates a key in an HSM or Vault, preferably in the given region. The name must never have been used.
// If the holder does not support a post-quantum algorithm, it seals a software key instead; see Holder.
func (k *Keyring) CreateHeldKey(ctx context.Context, p Protection, name string, alg algorithm.Key, region, actor string) (KeyInfo, error) {
	kind, known := kinds[p]
	if !known {
		return KeyInfo{}, errBadProtection(p)
	}
	holder, err := k.holderOf(kind)
	if err != nil {
		return KeyInfo{}, err
	}
	if !k.Unsealed() {
		return KeyInfo{}, errSealed()
	}
	if err := k.CheckResident(ctx, resource.Segment(name, "tenants")); err != nil {
		return KeyInfo{}, err
	}
	id := make([]byte, idSize)
	_, _ = rand.Read(id) // never fails (crypto/rand, Go 1.24)
	public, sealed, err := holder.Generate(WithPurpose(ctx, Purpose{Actor: actor, Key: name}), region, alg, id,
		"csm "+strings.TrimPrefix(name, "tenants/"))
	if err != nil {
		return KeyInfo{}, err
	}
	return k.storeHeldKey(ctx, k.newHeld(name, kind, public, append(id, sealed...)), actor, "new signing key, held by "+kind)
}

// storeHeldKey records a held key in the state and caches its signer.
func (k *Keyring) storeHeldKey(ctx context.Context, h *heldSigner, actor, reason string) (KeyInfo, error) {
	alg, err := algorithm.OfPublic(h.public)
	if err != nil {
		return KeyInfo{}, err
	}
	public, err := certificate.EncodePublicKey(h.public)
	if err != nil {
		return KeyInfo{}, err
	}
	if err := AwaitRecord(ctx, h); err != nil {
		return KeyInfo{}, err
	}
	tenant := resource.Segment(h.name, "tenants")
	if err := k.propose(ctx, state.Proposal{Actor: actor, Tenant: tenant, Reason: reason,
		Command: &clusterv1.HoldKey{Name: h.name, Kind: h.kind, Algorithm: string(alg), Public: public,
			Reference: h.reference, Tenant: tenant}}); err != nil {
		return KeyInfo{}, err
	}
	k.mu.Lock()
	k.signers[h.name] = h
	k.mu.Unlock()
	return KeyInfo{Name: h.name, Kind: h.kind, Algorithm: alg, Public: h.public}, nil
}

func (k *Keyring) openHeld(name, kind string, reference, public []byte) (Signer, error) {
	if _, err := k.holderOf(kind); err != nil {
		return nil, err
	}
	pub, err := certificate.ParsePublicKey(public)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "bad-key", "the public half of %s cannot be read", name)
	}
	return k.newHeld(name, kind, pub, reference), nil
}

// Each row requires a protection for all keys under scope, which names an authority.
const protectionSchema = `
CREATE TABLE key_protections (
  scope TEXT PRIMARY KEY,
  protection TEXT NOT NULL
) WITHOUT ROWID;
`

// KeyPlace says where a private key is.
type KeyPlace struct {
	Algorithm algorithm.Key
	// Holder is empty for a key that is sealed in the state.
	Holder Protection
	// Sealed is true if the holder does not have the key itself, only the key that encrypts it.
	Sealed bool
	// Shredded is true if the key was sealed in the state and its tenant has been shredded.
	Shredded bool
}

// PlaceOf returns where the named key is. It returns sql.ErrNoRows if there is no such key.
func PlaceOf(ctx context.Context, q state.Querier, name string) (p KeyPlace, err error) {
	var kind, alg string
	var size int
	err = q.QueryRowContext(ctx, `SELECT kind, algorithm, length(sealed), dek IN (SELECT id FROM deks WHERE state = 'shredded')
		FROM keys WHERE name = ?`, name).Scan(&kind, &alg, &size, &p.Shredded)
	p.Algorithm, p.Holder = algorithm.Key(alg), KeyInfo{Kind: kind}.Protection()
	p.Sealed = p.Holder != "" && size > idSize
	return p, err
}

// HolderOf returns what holds the named key. It returns "" for a key that is sealed in the state, or unknown.
func HolderOf(ctx context.Context, q state.Querier, name string) (Protection, error) {
	p, err := PlaceOf(ctx, q, name)
	if errors.Is(err, sql.ErrNoRows) {
		return "", nil
	}
	return p.Holder, err
}

// KeyNames returns the names of all keys, sorted.
func KeyNames(ctx context.Context, q state.Querier) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT name FROM keys ORDER BY name`)
}

// Protection returns the protection that the key satisfies, or "" for a software key.
func (i KeyInfo) Protection() Protection {
	for p, kind := range kinds {
		if kind == i.Kind {
			return p
		}
	}
	return ""
}

func errBadProtection(p Protection) error {
	return fault.New(fault.Invalid, "bad-protection", "%.40q is no protection of keys", string(p)).Do("use hsm or vault, or leave it out")
}

// Protect requires a protection for all future keys of an authority. Package authority calls it in Apply.
func Protect(a *state.Apply, scope string, p Protection) error {
	if kinds[p] == "" {
		return errBadProtection(p)
	}
	_, err := a.Exec(`INSERT INTO key_protections (scope, protection) VALUES (?, ?)`, scope, string(p))
	return err
}

// ProtectionOf returns the protection that an authority requires of its keys, or "" if it requires none.
func ProtectionOf(ctx context.Context, q state.Querier, scope string) (p Protection, err error) {
	err = q.QueryRowContext(ctx, `SELECT protection FROM key_protections WHERE scope = ?`, scope).Scan(&p)
	if errors.Is(err, sql.ErrNoRows) {
		return "", nil
	}
	return p, err
}

// CheckProtection refuses a key that an authority may not use. Package authority calls it in Apply, so no issuer can
// bypass it.
func CheckProtection(a *state.Apply, scope, key string) error {
	want, err := ProtectionOf(a.Context(), a.Querier(), scope)
	if err != nil || want == "" {
		return err
	}
	var kind string
	err = a.QueryRow(`SELECT kind FROM keys WHERE name = ?`, key).Scan(&kind)
	if err != nil && !errors.Is(err, sql.ErrNoRows) {
		return err
	}
	if kind != kinds[want] {
		return fault.New(fault.Refused, "key-protection", "%s uses only keys with the protection %s, and %.200s has another",
			scope, string(want), key).Do("make the key with that protection")
	}
	return nil
}

func holdKey(a *state.Apply, c *clusterv1.HoldKey) (*clusterv1.Empty, error) {
	if (c.Kind != kinds[HSM] && c.Kind != kinds[Vault]) || c.Name == "" || len(c.Public) == 0 {
		return nil, fault.New(fault.Invalid, "bad-key", "a key that something else holds needs a name, a known kind and its public half")
	}
	return insertKey(a, keyRow{name: c.Name, tenant: c.Tenant, zone: c.Zone, kind: c.Kind, algorithm: c.Algorithm,
		public: c.Public, sealed: c.Reference})
}

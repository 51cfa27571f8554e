// Package former deals with the controllers that a recovery has left behind. They still have their folders, and could form a
// second system. It holds the proof that stops them, and notes their calls for the recovered system.
//
// A controller accepts only a proof that a member of its own table has signed, for an era after its own. The section
// "After a recovery" in ../README.md says why that is safe.
package former

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
)

// Proof is the statement of a recovered controller that it has begun an era without the others.
type Proof struct {
	SystemID string `json:"systemId"`
	// EraIndex is the raft index at which the era began. Each era has a higher one than those before it.
	EraIndex uint64 `json:"eraIndex"`
	BegunMs  int64  `json:"begunMs"`
	// PublicKey is the signer's identity key (SPKI). Unlike a certificate, it neither expires nor changes with the system CA.
	PublicKey []byte `json:"publicKey"`
	Signature []byte `json:"signature"`
}

// Sign returns the proof of an era, by the identity key of the controller that began it.
func Sign(key crypto.Signer, systemID string, era members.Era) (*Proof, error) {
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		return nil, fmt.Errorf("encode the identity key: %w", err)
	}

	p := &Proof{SystemID: systemID, EraIndex: era.Index, BegunMs: era.Begun.UnixMilli(), PublicKey: public}
	if p.Signature, err = key.Sign(rand.Reader, p.digest(), crypto.SHA384); err != nil {
		return nil, fmt.Errorf("sign the proof of the recovery: %w", err)
	}
	return p, nil
}

// digest begins with a label, so that no signature of TLS or on a certificate request is a proof.
func (p *Proof) digest() []byte {
	sum := sha512.Sum384(fmt.Appendf(nil, "csm recovery 1\n%q\n%d\n%d\n", p.SystemID, p.EraIndex, p.BegunMs))
	return sum[:]
}

// Begun is when the recovery took place.
func (p *Proof) Begun() time.Time { return time.UnixMilli(p.BegunMs).UTC() }

// View is what a controller knows of its system.
type View struct {
	SystemID string
	// Self is the key of this controller.
	Self [32]byte
	// EraIndex is 0 if the system was never recovered or restored.
	EraIndex uint64
	Members  []members.Member
}

// Reasons why a proof does not stop a controller.
var (
	ErrOtherSystem = errors.New("the proof is of another system")
	ErrNotLater    = errors.New("the proof is not of a later era")
	ErrNoMember    = errors.New("no other member has signed the proof")
	ErrSignature   = errors.New("the signature of the proof is wrong")
)

// Verify returns the member that has recovered the system without this controller.
func (v View) Verify(p *Proof) (signer members.Member, err error) {
	if p.SystemID != v.SystemID {
		return signer, ErrOtherSystem
	}
	if p.EraIndex <= v.EraIndex {
		return signer, ErrNotLater
	}

	signer, ok := v.Peer(sha256.Sum256(p.PublicKey))
	if !ok {
		return members.Member{}, ErrNoMember
	}

	parsed, err := x509.ParsePKIXPublicKey(p.PublicKey)
	if err != nil {
		return members.Member{}, ErrSignature
	}
	public, ok := parsed.(*ecdsa.PublicKey)
	if !ok || !ecdsa.VerifyASN1(public, p.digest(), p.Signature) {
		return members.Member{}, ErrSignature
	}
	return signer, nil
}

// Peers returns the other approved members.
func (v View) Peers() []members.Member {
	return slices.DeleteFunc(slices.Clone(v.Members), func(m members.Member) bool { return m.Key == v.Self || !m.Trusted() })
}

// Peer returns the one of Peers that has a key.
func (v View) Peer(key [32]byte) (members.Member, bool) {
	for _, m := range v.Peers() {
		if m.Key == key {
			return m, true
		}
	}
	return members.Member{}, false
}

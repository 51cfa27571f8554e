package keyring

import (
	"bytes"
	"encoding/json"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Custodians describes a key pair whose private half is split among several people. A controller seals its key
// encryption key to the public half, and needs the custodians only to open it.
type Custodians struct {
	// Set identifies their shares (shamir.Share.Set).
	Set string `json:"set"`
	// Any Need of the Of shares recover the private half.
	Need   int    `json:"need"`
	Of     int    `json:"of"`
	Public []byte `json:"public"`
}

// KindCustodians is the kind of seal that custodians open.
const KindCustodians = "custodians"

// CustodianSealer seals with the custodians' public key. It cannot seal until custodians are named.
type CustodianSealer struct {
	mu  sync.Mutex
	now *Custodians
	// secret is set only while OpenWithSecret runs.
	secret *pair.Pair
}

var _ changingSealer = (*CustodianSealer)(nil)

// custodianSeal is the JSON form that Seal returns.
type custodianSeal struct {
	Custodians
	Sealed []byte `json:"sealed"`
}

// Kind returns KindCustodians.
func (*CustodianSealer) Kind() string { return KindCustodians }

func custodianContext(aad []byte) []byte { return append([]byte("csm kek custodians v1\x00"), aad...) }

// Seal encrypts plain to the custodians' public key.
func (s *CustodianSealer) Seal(plain Secret, aad []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sealed, err := pair.Encrypt(s.now.Public, plain.bytes(), custodianContext(aad))
	if err != nil {
		return nil, err
	}
	return json.Marshal(custodianSeal{*s.now, sealed})
}

// Open fails with reason "needs-custodians" unless it is called through KEK.OpenWithSecret.
func (s *CustodianSealer) Open(sealed, aad []byte) (Secret, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var c custodianSeal
	if json.Unmarshal(sealed, &c) != nil {
		return Secret{}, errWrongSeal("the key encryption key")
	}
	if s.secret == nil {
		return Secret{}, fault.New(fault.Unavailable, "needs-custodians", "%d of %d custodians must open the key encryption key",
			c.Need, c.Of).
			Do("each hands in his share: `csm system unseal --share FILE`")
	}
	plain, err := s.secret.Decrypt(c.Sealed, custodianContext(aad))
	if err != nil {
		return Secret{}, errWrongSeal("the key encryption key")
	}
	return NewSecret(plain), nil
}

func (s *CustodianSealer) canSeal() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now != nil
}

func (s *CustodianSealer) isCurrent(sealed []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	var c custodianSeal
	return json.Unmarshal(sealed, &c) == nil && s.now != nil && c.Set == s.now.Set && bytes.Equal(c.Public, s.now.Public)
}

// loadCustodians reads the custodians from a file that is sealed to them.
func (s *CustodianSealer) loadCustodians(f kekFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range f.allPairs()[0].Copies {
		var seal custodianSeal
		if c.Sealer == KindCustodians && json.Unmarshal(c.Sealed, &seal) == nil {
			s.now = &seal.Custodians
		}
	}
}

func (s *CustodianSealer) setSecret(secret *pair.Pair) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.secret = secret
}

func (k *KEK) custodianSealer() *CustodianSealer {
	if k.file == nil {
		return nil
	}
	for _, s := range k.file.sealers {
		if c, ok := s.(*CustodianSealer); ok {
			return c
		}
	}
	return nil
}

// Custodians returns the custodians who can currently open the key. ok is false unless that seal is configured and in use.
func (k *KEK) Custodians() (c Custodians, ok bool) {
	s := k.custodianSealer()
	if s == nil {
		return c, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.now == nil {
		return c, false
	}
	return *s.now, true
}

// NoSet is the set that a controller reports when it is configured for custodians but none are named yet.
const NoSet = "none"

// Set returns the ID of the set of shares that opens the key. It returns NoSet if there are no custodians yet, and ""
// if that seal is not configured.
func (k *KEK) Set() string {
	if k.custodianSealer() == nil {
		return ""
	}
	if c, ok := k.Custodians(); ok {
		return c.Set
	}
	return NoSet
}

// SealToCustodians is like Reseal, but switches to new custodians first. It ignores c if the custodians' seal is not configured.
func (k *KEK) SealToCustodians(c Custodians) error {
	s := k.custodianSealer()
	if s == nil {
		return k.Reseal()
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	s.mu.Lock()
	before := s.now
	s.now = &c
	s.mu.Unlock()
	err := k.reseal()
	if err != nil {
		s.mu.Lock()
		s.now = before
		s.mu.Unlock()
	}
	return err
}

// OpenWithSecret opens the key with the secret that was recovered from the custodians' shares.
func (k *KEK) OpenWithSecret(secret Secret) error {
	c, ok := k.Custodians()
	p, err := pair.Parse(secret.bytes())
	if !ok || err != nil || !bytes.Equal(p.Public(), c.Public) {
		return fault.New(fault.Refused, "other-share", "the shares do not open the key encryption key").
			Do("make new ones with `csm key custodians replace` on a controller that is open")
	}
	s := k.custodianSealer()
	s.setSecret(p)
	defer s.setSecret(nil)
	return k.OpenBy(KindCustodians)
}

// OpenByShares opens the key with all required shares at once.
func (k *KEK) OpenByShares(lines []string) error {
	c, ok := k.Custodians()
	if !ok {
		return errNoCustodians()
	}
	var shares []shamir.Share
	for _, line := range lines {
		s, err := shamir.Parse(line)
		if err != nil {
			return err
		}
		if err := c.CheckShare(s); err != nil {
			return err
		}
		shares = append(shares, s)
	}
	raw, err := shamir.Join(shares)
	if err != nil {
		return err
	}
	secret := NewSecret(raw)
	defer secret.Zero()
	return k.OpenWithSecret(secret)
}

func errNoCustodians() error {
	return fault.New(fault.Refused, "no-custodians", "the key encryption key of this controller is not sealed to custodians").
		Do("`csm key kek list` shows what opens each controller")
}

// CheckShare refuses a share that belongs to another set than c.
func (c Custodians) CheckShare(s shamir.Share) error {
	if s.Set() != c.Set {
		return fault.New(fault.Refused, "other-share", "this share is of the set %.8s, and shares of the set %.8s are needed",
			s.Set(), c.Set).
			Do("look for your share of that set; `csm key kek list` shows which set each controller needs")
	}
	return nil
}

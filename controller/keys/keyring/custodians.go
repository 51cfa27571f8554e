package keyring

import (
	"bytes"
	"encoding/json"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/controller/keys/shamir"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Custodians are the people who share the private half of a key pair. The public half is enough for a controller to
// seal its key encryption key to them. It needs the custodians only to open that key.
type Custodians struct {
	// Set identifies their shares (shamir.Share.Set).
	Set string `json:"set"`
	// Need of Of shares give the private half.
	Need   int    `json:"need"`
	Of     int    `json:"of"`
	Public []byte `json:"public"`
}

// KindCustodians is the seal that they open.
const KindCustodians = "custodians"

// CustodianSealer seals with the custodians' public key. It cannot seal until custodians are named.
type CustodianSealer struct {
	mu  sync.Mutex
	now *Custodians
	// secret is there while the custodians open the key.
	secret *pair.Pair
}

var _ later = (*CustodianSealer)(nil)

// custodianSeal is what Seal gives.
type custodianSeal struct {
	Custodians
	Sealed []byte `json:"sealed"`
}

// Kind is "custodians".
func (*CustodianSealer) Kind() string { return KindCustodians }

func custodianContext(aad []byte) []byte { return append([]byte("csm kek custodians v1\x00"), aad...) }

// Seal encrypts to the custodians.
func (s *CustodianSealer) Seal(plain Secret, aad []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sealed, err := pair.Encrypt(s.now.Public, plain.b(), custodianContext(aad))
	if err != nil {
		return nil, err
	}
	return json.Marshal(custodianSeal{*s.now, sealed})
}

// Open fails with reason "needs-custodians" unless they are opening the key right now.
func (s *CustodianSealer) Open(sealed, aad []byte) (Secret, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var c custodianSeal
	if json.Unmarshal(sealed, &c) != nil {
		return Secret{}, wrongSeal("the key encryption key")
	}
	if s.secret == nil {
		return Secret{}, fault.New(fault.Unavailable, "needs-custodians", "%d of %d custodians must open the key encryption key",
			c.Need, c.Of).
			Do("each hands in his share: `csm system unseal --share FILE`")
	}
	plain, err := s.secret.Decrypt(c.Sealed, custodianContext(aad))
	if err != nil {
		return Secret{}, wrongSeal("the key encryption key")
	}
	return NewSecret(plain), nil
}

func (s *CustodianSealer) canSeal() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now != nil
}

func (s *CustodianSealer) current(sealed []byte) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	var c custodianSeal
	return json.Unmarshal(sealed, &c) == nil && s.now != nil && c.Set == s.now.Set && bytes.Equal(c.Public, s.now.Public)
}

// learn reads the custodians from a file that is sealed to them.
func (s *CustodianSealer) learn(f kekFile) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range f.all()[0].Copies {
		var seal custodianSeal
		if c.Sealer == KindCustodians && json.Unmarshal(c.Sealed, &seal) == nil {
			s.now = &seal.Custodians
		}
	}
}

func (s *CustodianSealer) use(secret *pair.Pair) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.secret = secret
}

func (k *KEK) custodial() *CustodianSealer {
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

// Custodians returns the custodians who can open the key now, if that seal is configured and in use.
func (k *KEK) Custodians() (c Custodians, ok bool) {
	s := k.custodial()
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

// NoSet is what a controller reports in place of a set of shares when its configuration names custodians and there are none yet.
const NoSet = "none"

// Set names the shares that open the key; NoSet, or empty when the configuration does not name that seal.
func (k *KEK) Set() string {
	if k.custodial() == nil {
		return ""
	}
	if c, ok := k.Custodians(); ok {
		return c.Set
	}
	return NoSet
}

// Entrust is like Reseal, with new custodians. They matter only if their seal is configured.
func (k *KEK) Entrust(c Custodians) error {
	s := k.custodial()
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

// OpenTogether opens the key by the secret that the shares of its custodians gave.
func (k *KEK) OpenTogether(secret Secret) error {
	c, ok := k.Custodians()
	p, err := pair.Parse(secret.b())
	if !ok || err != nil || !bytes.Equal(p.Public(), c.Public) {
		return fault.New(fault.Refused, "other-share", "the shares do not open the key encryption key").
			Do("make new ones with `csm key custodians replace` on a controller that is open")
	}
	s := k.custodial()
	s.use(p)
	defer s.use(nil)
	return k.OpenBy(KindCustodians)
}

// OpenByShares opens the key with all required shares at once.
func (k *KEK) OpenByShares(lines []string) error {
	c, ok := k.Custodians()
	if !ok {
		return noCustodians()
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
	return k.OpenTogether(secret)
}

func noCustodians() error {
	return fault.New(fault.Refused, "no-custodians", "the key encryption key of this controller is not sealed to custodians").
		Do("`csm key kek list` shows what opens each controller")
}

// CheckShare refuses a share that is not of the custodians who open this key.
func (c Custodians) CheckShare(s shamir.Share) error {
	if s.Set() != c.Set {
		return fault.New(fault.Refused, "other-share", "this share is of the set %.8s, and shares of the set %.8s are needed",
			s.Set(), c.Set).
			Do("look for your share of that set; `csm key kek list` shows which set each controller needs")
	}
	return nil
}

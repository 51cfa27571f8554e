package hsm

import (
	"errors"
	"log/slog"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/profile"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Sealer is a keyring.Sealer that encrypts with an AES key that never leaves a token.
type Sealer struct {
	Token TokenConfig
	// Dir is the folder that records a refused PIN; see Tokens.RememberPINs.
	Dir string
	Log *slog.Logger
}

var _ keyring.Sealer = Sealer{}

// sealLabel is the label of the AES key.
const sealLabel = "csm seal"

// Kind returns "pkcs11".
func (Sealer) Kind() string { return "pkcs11" }

// Seal creates the AES key if the token has none.
func (s Sealer) Seal(plain keyring.Secret, aad []byte) ([]byte, error) {
	return s.callOnce("Seal", wire.SealRequest{Label: sealLabel, Data: plain.Reveal(), Bound: aad})
}

// Open fails with a fault of code Unavailable while the token does not answer.
func (s Sealer) Open(sealed, aad []byte) (keyring.Secret, error) {
	plain, err := s.callOnce("Unseal", wire.SealRequest{Label: sealLabel, Data: sealed, Bound: aad})
	return keyring.NewSecret(plain), err
}

// callOnce opens the token for a single call. That is enough, because a controller uses its seal only every few minutes.
func (s Sealer) callOnce(method string, r wire.SealRequest) ([]byte, error) {
	p, err := profile.Read(s.Token.Profile)
	if err != nil {
		return nil, err
	}
	pin, err := s.Token.readPIN()
	if err != nil {
		return nil, err
	}
	pins := newPINGuard(s.Dir, s.Token)
	if err := pins.check(pin); err != nil {
		return nil, s.toFault(method, err, pins)
	}
	data, err := s.callNewHelper(pin, p, method, r)
	if unsaved := pins.recordLogin(pin, err); unsaved != nil && err != nil {
		// Exit code 2 stops systemd from restarting the unit, which would repeat the PIN.
		return nil, fault.Wrap(errors.Join(err, unsaved), fault.Invalid, "seal-token", "the token %s refused its PIN", s.Token.Name).
			Do("correct the PIN before you start again: tokens lock themselves after a few wrong ones")
	}
	if err != nil {
		return nil, s.toFault(method, err, pins)
	}
	return data, nil
}

func (s Sealer) callNewHelper(pin []byte, p profile.Profile, method string, r wire.SealRequest) ([]byte, error) {
	cfg := s.Token
	cfg.Sessions = 1
	h, err := startHelper(cfg, pin, p, s.Log)
	if err != nil {
		return nil, err
	}
	defer h.kill(errors.New("the token is not needed any more"))
	var out wire.Sealed
	if err := h.roundTrip(h.lines[0], method, r, &out, p.Timeout); err != nil {
		return nil, err
	}
	if out.Problem != nil {
		return nil, out.Problem
	}
	return out.Data, nil
}

func (s Sealer) toFault(method string, err error, pins *pinGuard) error {
	switch p := problemOf(err); {
	case p == nil || p.Class == wire.Failover || p.Class == wire.Busy:
		return fault.Wrap(err, fault.Unavailable, "seal-token", "the token %s that seals the key-encryption key cannot be used",
			s.Token.Name).
			Do("bring it back; the controller waits for it")
	case p.Class == wire.Locked:
		remedy := "correct the PIN in " + string(s.Token.PIN) + ", then start again"
		if pins.path != "" {
			remedy += "; to try the same PIN once more, delete " + pins.path
		}
		return fault.Wrap(err, fault.Refused, "seal-token", "the token %s refused its PIN", s.Token.Name).Do("%s", remedy)
	case method == "Seal":
		return fault.Wrap(err, fault.Refused, "seal-token", "the token %s refused to encrypt the key-encryption key", s.Token.Name).
			Do("check that its profile fits this kind of HSM: `csm key hsm profile list`")
	}
	return fault.Wrap(err, fault.Refused, "wrong-kek-seal", "the key-encryption key does not open by the token %s", s.Token.Name).
		Do("use the token that sealed it")
}

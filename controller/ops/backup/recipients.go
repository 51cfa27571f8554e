package backup

import (
	"fmt"
	"strings"

	"filippo.io/age"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// stanza is CSM's own age recipient type. It wraps the file key with HPKE (DHKEM P-384, RFC 9180) for a controller's
// key-encryption key or for the recovery share. Its arguments are the name and the key's fingerprint.
const stanza = "csm-hpke-p384"

func purpose(name string) string { return "backup file key for " + name }

type holder keyring.Recipient

// Wrap implements age.Recipient.
func (h holder) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	b, err := keyring.WrapFor(h.Public, purpose(h.Name), fileKey)
	if err != nil {
		return nil, err
	}
	return []*age.Stanza{{Type: stanza, Args: []string{h.Name, keyring.Fingerprint(h.Public)}, Body: b}}, nil
}

// opener is a controller's key encryption key, or the recovery share, as age.Identity.
type opener struct{ kek *keyring.KEK }

// Unwrap implements age.Identity.
func (o opener) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	if o.kek.Sealed() {
		return nil, fault.New(fault.Unavailable, "kek-sealed", "the keys of this controller are sealed").
			Do("open them first: `csm key kek list`")
	}
	for _, s := range stanzas {
		if s.Type != stanza || len(s.Args) != 2 || !o.kek.Opens(s.Args[1]) {
			continue
		}
		key, err := o.kek.Unwrap(purpose(s.Args[0]), s.Body)
		if err != nil {
			return nil, fmt.Errorf("the key of %s does not open: %w", s.Args[0], err)
		}
		return key, nil
	}
	return nil, age.ErrIncorrectIdentity
}

// Key returns an age identity for a controller's key-encryption key or the recovery share.
func Key(kek *keyring.KEK) age.Identity { return opener{kek} }

// ParseRecipients parses the configured age X25519 recipients. It refuses age's post-quantum recipients: the same file
// key is wrapped for every recipient, so a backup is only as strong as the weakest one.
func ParseRecipients(list []string) ([]age.Recipient, error) {
	var out []age.Recipient
	for _, s := range list {
		if err := algorithm.CheckFIPS("X25519, to which this recipient of backups belongs,",
			"remove it: the controllers and the recovery share open every backup"); err != nil {
			return nil, err
		}
		if strings.HasPrefix(s, "age1pq1") {
			return nil, fault.New(fault.Invalid, "bad-recipient",
				"%.40q… is a post-quantum recipient and cannot be combined with the P-384 keys of the controllers", s).
				Do("use an age1… recipient, or encrypt the copies that leave the house once more with age")
		}
		//lint:ignore SA1019 operators have such keys in their settings
		r, err := age.ParseX25519Recipient(s)
		if err != nil {
			return nil, fault.New(fault.Invalid, "bad-recipient", "%.80q is no recipient of age", s).
				Do("make a pair with `age-keygen` and give the line that begins with age1")
		}
		out = append(out, r)
	}
	return out, nil
}

// ParseIdentities parses an age-keygen file, which opens backups that were made for a further recipient.
func ParseIdentities(text string) ([]age.Identity, error) {
	ids, err := age.ParseIdentities(strings.NewReader(text))
	if err != nil {
		return nil, fault.New(fault.Invalid, "bad-identity", "the file contains no age identity").Do("name the file that age-keygen wrote")
	}
	return ids, nil
}

// Package privatekeys says where each private key of a system is, and why a key is outside an HSM or Vault.
// It reads only the state, so it reports where CSM put a key. It does not show that a token still has it.
// Symmetric keys are left out, and so are the keys that applications make for themselves.
package privatekeys

import (
	"cmp"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
)

// Place is where a private key is.
type Place string

// The places.
const (
	HSM           Place = "hsm"
	Vault         Place = "vault"
	SealedByHSM   Place = "sealed-by-hsm"
	SealedByVault Place = "sealed-by-vault"
	Sealed        Place = "sealed"
	File          Place = "file"
	Memory        Place = "memory"
	External      Place = "external"
	Shredded      Place = "shredded"
	Unknown       Place = "unknown"
)

// InModule reports whether the key never leaves an HSM or Vault.
func (p Place) InModule() bool { return p == HSM || p == Vault }

// PlaceOf returns the place of a key in the keyring.
func PlaceOf(p keyring.KeyPlace) Place {
	switch {
	case p.Shredded:
		return Shredded
	case p.Sealed:
		return "sealed-by-" + Place(p.Holder)
	}
	return cmp.Or(Place(p.Holder), Sealed)
}

// PrivateKey is one key, or several of one purpose and owner.
type PrivateKey struct {
	Owner     string  `json:"owner" doc:"full name of the CA, controller, cluster or tenant that the key belongs to"`
	Purpose   Purpose `json:"purpose" doc:"what the key is for, such as system-ca or node"`
	Place     Place   `json:"place" enum:"hsm,vault,sealed-by-hsm,sealed-by-vault,sealed,file,memory,external,shredded,unknown" doc:"hsm, vault: it never leaves them; sealed: stored encrypted; file: readable by whoever has the disk; external: CSM does not hold it"`
	Algorithm string  `json:"algorithm,omitempty"`
	Count     int     `json:"count,omitempty" doc:"number of keys; absent if CSM does not count them"`
	Detail    string  `json:"detail,omitempty" doc:"the file, the seals, or the state of a CA that does not sign"`
	Reason    string  `json:"reason,omitempty" doc:"why it is outside an HSM or Vault"`
}

// Purpose is what a key is for.
type Purpose string

// The purposes.
const (
	SystemCA      Purpose = "system-ca"
	RootCA        Purpose = "root-ca"
	IssuingCA     Purpose = "issuing-ca"
	PeerCA        Purpose = "peer-ca"
	UnusedCA      Purpose = "unused-ca"
	Controller    Purpose = "controller"
	KeyEncryption Purpose = "key-encryption"
	Recovery      Purpose = "recovery"
	AuditWitness  Purpose = "audit-witness"
	APIPort       Purpose = "api-port"
	OCSPSigner    Purpose = "ocsp-signer"
	CQLClient     Purpose = "cql-client"
	AccessTokens  Purpose = "access-tokens"
	Administrator Purpose = "administrator"
	Agent         Purpose = "agent"
	Node          Purpose = "node"
	Push          Purpose = "push"
	Gateway       Purpose = "gateway"
	Application   Purpose = "application"
)

const notChosen = "it was made without --key-protection"

// reasons says why the keys of each purpose can be outside an HSM or Vault. The security model must name each purpose.
var reasons = map[Purpose]string{
	SystemCA:      notChosen + "; move it with `csm rotation plan --system --key-protection hsm`",
	RootCA:        notChosen + "; rotate to a CA that has it",
	IssuingCA:     notChosen + "; rotate to a CA that has it",
	PeerCA:        "it is kept like the other keys of its CA",
	UnusedCA:      "it waits for its certificate, or a failed attempt left it behind",
	Controller:    "the quorum must form while the HSM is away",
	KeyEncryption: "it is decrypted into memory at each start; choose its protection with seal in controller.yaml",
	Recovery:      "it must open backups when all controllers are lost",
	AuditWitness:  "each controller signs checkpoints every few seconds, also while the HSM is away",
	APIPort:       "every TLS handshake uses it",
	OCSPSigner:    "it is short-lived, and answers while the HSM is away",
	CQLClient:     "it is short-lived, and never stored",
	AccessTokens:  "logins must work while the HSM is away",
	Administrator: "csm reads it from a file",
	Agent:         "nodes have no access to the HSM",
	Node:          "Cassandra reads it from a keystore",
	Push:          "SSH needs the key itself",
	Gateway:       "every TLS handshake uses it",
	Application:   "the application needs the key itself",
}

// reason returns why a key is outside an HSM or Vault, or "".
func reason(k PrivateKey) string {
	switch {
	case k.Place.InModule(), k.Place == Shredded:
		return ""
	case k.Place == SealedByHSM, k.Place == SealedByVault:
		return "the HSM or Vault lacks this algorithm, so it only encrypts the key"
	case k.Place == External && k.Purpose != Recovery:
		return "CSM has only the certificate"
	}
	return reasons[k.Purpose]
}

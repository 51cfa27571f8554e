// Package wire is the protocol between csm-controller and its helper csm-pkcs11: net/rpc calls in gob, over private
// pipes. The programs are installed together, and Version rejects a helper of another release.
//
// A token's error is not an RPC error. It is part of the answer, with its PKCS#11 code.
package wire

import "fmt"

const (
	// Version of these messages.
	Version = 4
	// Requests and Answers are the helper's file descriptors. Its standard output is left to the vendor's library.
	Requests, Answers = 3, 4
	// Lines is the first descriptor of further such pairs, OpenRequest.Sessions of them. Each is a Line.
	Lines = 5
	// Service is the name of the helper's service: "Token.Sign".
	Service = "Token"
)

// OpenRequest opens one token.
type OpenRequest struct {
	Version int
	// Module is the path of the vendor's library.
	Module string
	// Label and Serial find the token; numbers of slots change. Serial may be empty.
	Label, Serial string
	PIN           []byte
	// Sessions is how many calls the token gets at once.
	Sessions int
	// Private and Public are attributes of new keys, over the defaults.
	Private, Public []Attribute
	// KeyWrap is the mechanism by which the token encrypts keys; 0: AES-GCM.
	KeyWrap uint
	// TokenMakesIV: the token chooses the IV of AES-GCM, and takes only zeros from the caller.
	TokenMakesIV bool
	// Throttled are the codes by which the token says that it is busy.
	Throttled []uint
}

// Attribute of a new key: a true or false value, or one that is left out because a token refuses it.
type Attribute struct {
	Type  uint
	Value bool
	Omit  bool
}

// Opened describes an open token.
type Opened struct {
	Problem *Problem
	// Label to Firmware are what the token says of itself.
	Label, Serial, Manufacturer, Model, Firmware string
	// Sessions that may be used at once: what was asked for, or what the token permits.
	Sessions int
	// Mechanisms are the numbers (CKM_…) of what it can do.
	Mechanisms []uint
}

// Key says which key is meant. The public key decides; ID (CKA_ID) is where it is looked for first.
type Key struct {
	// Public is the SubjectPublicKeyInfo in DER.
	Public []byte
	ID     []byte
	// Sealed is the private key itself if the token does not support its kind. It is encrypted by the token's AES key
	// with this ID.
	Sealed []byte
}

// SignRequest asks for a signature over a digest, or by a post-quantum key over a whole message.
type SignRequest struct {
	Key    Key
	Digest []byte
	// Hash is the crypto.Hash of the digest; 0 when Digest is the message.
	Hash uint
	// PSS asks for RSASSA-PSS with a salt as long as the digest.
	PSS bool
}

// Signature is ASN.1 for ECDSA, as crypto.Signer gives it.
type Signature struct {
	Problem *Problem
	Bytes   []byte
}

// GenerateRequest asks for a new key pair. A repeat with the same ID returns the existing key.
type GenerateRequest struct {
	ID    []byte
	Label string
	// Algorithm is a name of shared/algorithm.
	Algorithm string
}

// Generated is the public half of a new key, and the key as in Key.Sealed where the token does not know its kind.
type Generated struct {
	Problem        *Problem
	Public, Sealed []byte
}

// FindRequest asks for a private key that another program made. The key must prove by a signature that it belongs to
// one of the public keys.
type FindRequest struct {
	// ID (CKA_ID) and Label (CKA_LABEL) of the private key. An empty one matches any key, but one of them must be set.
	ID    []byte
	Label string
	// Publics are SubjectPublicKeyInfos in DER.
	Publics [][]byte
}

// Found is the key that a FindRequest meant. Its ID has at most MaxID bytes, and finds the key again in a SignRequest.
type Found struct {
	Problem *Problem
	Key     Key
}

// MaxID is the size of the longest id that the keyring stores, in bytes.
const MaxID = 16

// SealRequest has data encrypted or decrypted by an AES key in the token.
type SealRequest struct {
	// Label of the key. ID is its CKA_ID; it decides instead of the label when it is not empty.
	Label string
	ID    []byte
	Data  []byte
	// Bound is authenticated with the data.
	Bound []byte
}

// Sealed is the other form of the data.
type Sealed struct {
	Problem *Problem
	Data    []byte
}

// KeysRequest asks for the private keys of the token and the AES keys of CSM, at most Limit of each.
type KeysRequest struct{ Limit int }

// Keys are keys of a token, as far as it tells.
type Keys struct {
	Problem *Problem
	Keys    []Described
	// More is set when there are more than were asked for.
	More bool
}

// Described is one key.
type Described struct {
	ID    []byte
	Label string
	// Public is the SubjectPublicKeyInfo; empty when the token has no public key beside it.
	Public []byte
	// Extractable keys can leave the token.
	Extractable bool
	// Secret is set for an AES key, by which CSM encrypts other keys. It has no public half.
	Secret bool
}

// CheckRequest asks the token to prove that it works.
type CheckRequest struct{}

// Checked answers it.
type Checked struct{ Problem *Problem }

// Problem explains why a token call failed.
type Problem struct {
	// Function of PKCS#11 that failed, "C_Sign"; empty when the helper itself refused.
	Function string
	// Code is the CKR_… number; 0 when the helper itself refused.
	Code uint
	// Text says more, in words.
	Text string
	// Class says what to do about it.
	Class Class
}

func (p *Problem) Error() string {
	switch {
	case p.Function == "":
		return p.Text
	case p.Text == "":
		return fmt.Sprintf("%s: %s", p.Function, Name(p.Code))
	}
	return fmt.Sprintf("%s: %s (%s)", p.Function, Name(p.Code), p.Text)
}

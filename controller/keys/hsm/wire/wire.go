// Package wire is the protocol between csm-controller and its helper csm-pkcs11: net/rpc calls in gob, over private
// pipes. The programs are installed together, and Version rejects a helper of another release.
//
// A token's error is not an RPC error. It is part of the answer, with its PKCS#11 code.
package wire

import "fmt"

const (
	// Version is the version of this protocol.
	Version = 4
	// Requests and Answers are the helper's file descriptors. Its standard output is left to the vendor's library.
	Requests, Answers = 3, 4
	// Lines is the first of the following file descriptors, which form one pair per session. Each pair is a Line.
	Lines = 5
	// Service is the name of the helper's service: "Token.Sign".
	Service = "Token"
)

// OpenRequest opens one token.
type OpenRequest struct {
	Version int
	// Module is the path of the vendor's library.
	Module string
	// Label and Serial identify the token, because slot numbers change. Serial may be empty.
	Label, Serial string
	PIN           []byte
	// Sessions is the number of concurrent calls.
	Sessions int
	// Private and Public override the default attributes of new keys.
	Private, Public []Attribute
	// KeyWrap is the mechanism with which the token encrypts keys. Zero means AES-GCM.
	KeyWrap uint
	// TokenMakesIV is true if the token chooses the AES-GCM IV and accepts only zeros from the caller.
	TokenMakesIV bool
	// Throttled lists the codes with which the token signals that it is busy.
	Throttled []uint
}

// Attribute is a boolean attribute of a new key. Omit leaves it out of the template, for a token that refuses it.
type Attribute struct {
	Type  uint
	Value bool
	Omit  bool
}

// Opened describes an open token.
type Opened struct {
	Problem *Problem
	// These fields come from C_GetTokenInfo.
	Label, Serial, Manufacturer, Model, Firmware string
	// Sessions is the number of concurrent calls: as requested, or fewer if the token has a limit.
	Sessions int
	// Mechanisms lists the CKM_… numbers that the token supports.
	Mechanisms []uint
}

// Key identifies a key by its public half. ID is the CKA_ID under which the helper looks first.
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

// Signature is the answer to a SignRequest. An ECDSA signature is in ASN.1, as crypto.Signer returns it.
type Signature struct {
	Problem *Problem
	Bytes   []byte
}

// GenerateRequest asks for a new key pair. A repeat with the same ID returns the existing key.
type GenerateRequest struct {
	ID    []byte
	Label string
	// Algorithm is an algorithm.Key.
	Algorithm string
}

// Generated holds the public half of a new key. Sealed is set as in Key.
type Generated struct {
	Problem        *Problem
	Public, Sealed []byte
}

// FindRequest asks for a private key that another program created. A test signature must show that it belongs to one of
// the public keys.
type FindRequest struct {
	// ID and Label are the private key's CKA_ID and CKA_LABEL. An empty one matches any key, but one of them must be set.
	ID    []byte
	Label string
	// Publics are SubjectPublicKeyInfos in DER.
	Publics [][]byte
}

// Found is the answer to a FindRequest. The key's ID has at most MaxID bytes, and can be used in a SignRequest.
type Found struct {
	Problem *Problem
	Key     Key
}

// MaxID is the maximum length of an ID that the keyring stores, in bytes.
const MaxID = 16

// SealRequest asks to encrypt or decrypt data with an AES key in the token.
type SealRequest struct {
	// The key is found by ID, its CKA_ID, or by Label if ID is empty.
	Label string
	ID    []byte
	Data  []byte
	// Bound is authenticated with the data.
	Bound []byte
}

// Sealed is the answer to a SealRequest: the ciphertext for Seal, and the plaintext for Unseal.
type Sealed struct {
	Problem *Problem
	Data    []byte
}

// KeysRequest asks for the token's private keys and CSM's AES keys, at most Limit in total.
type KeysRequest struct{ Limit int }

// Keys is the answer to a KeysRequest.
type Keys struct {
	Problem *Problem
	Keys    []Described
	// More is set when there are more than were asked for.
	More bool
}

// Described describes one key in a token.
type Described struct {
	ID    []byte
	Label string
	// Public is the SubjectPublicKeyInfo. It is empty if the token has no public key with the same ID.
	Public []byte
	// Extractable keys can leave the token.
	Extractable bool
	// Secret is set for an AES key with which CSM encrypts other keys. It has no public half.
	Secret bool
}

// CheckRequest asks the token to prove that it works.
type CheckRequest struct{}

// Checked is the answer to a CheckRequest.
type Checked struct{ Problem *Problem }

// Problem explains why a token call failed.
type Problem struct {
	// Function is the PKCS#11 function that failed, such as "C_Sign". It is empty if the helper itself refused.
	Function string
	// Code is the CKR_… number, or 0 if the helper itself refused.
	Code uint
	// Text gives details.
	Text string
	// Class says how to react.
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

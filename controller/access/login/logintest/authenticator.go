package logintest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"slices"
	"testing"

	"github.com/go-webauthn/webauthn/protocol/webauthncbor"
)

// Authenticator is a security key with one Ed25519 credential, together with the browser that talks to it. It follows
// Web Authentication Level 2, section 6.
type Authenticator struct {
	// Origin is the address that the browser shows.
	Origin string
	// Counter is the signature counter. It stays 0 if NoCounter is set, as with synchronised passkeys.
	Counter   uint32
	NoCounter bool

	id  []byte
	key ed25519.PrivateKey
}

// The flags of authenticator data.
const (
	userPresent        = 0x01
	attestedCredential = 0x40
)

var b64 = base64.RawURLEncoding.EncodeToString

// Create answers the options of navigator.credentials.create.
func (a *Authenticator) Create(t testing.TB, options any) json.RawMessage {
	t.Helper()
	client, domain := a.clientData(t, "webauthn.create", options)
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	a.id, a.key = []byte(rand.Text()), private
	cose := encode(t, webauthncbor.Marshal, map[int]any{1: 1, 3: -8, -1: 6, -2: []byte(public)}) // RFC 9053, 7.2
	data := slices.Concat(a.authenticatorData(domain, userPresent|attestedCredential), make([]byte, 16),
		binary.BigEndian.AppendUint16(nil, uint16(len(a.id))), a.id, cose)
	attestation := encode(t, webauthncbor.Marshal,
		map[string]any{"fmt": "none", "attStmt": map[string]any{}, "authData": data})
	return a.credential(t, map[string]string{"clientDataJSON": b64(client), "attestationObject": b64(attestation)})
}

// Get answers the options of navigator.credentials.get.
func (a *Authenticator) Get(t testing.TB, options any) json.RawMessage {
	t.Helper()
	client, domain := a.clientData(t, "webauthn.get", options)
	data, sum := a.authenticatorData(domain, userPresent), sha256.Sum256(client)
	return a.credential(t, map[string]string{"clientDataJSON": b64(client), "authenticatorData": b64(data),
		"signature": b64(ed25519.Sign(a.key, slices.Concat(data, sum[:])))})
}

func (a *Authenticator) clientData(t testing.TB, kind string, options any) (data []byte, domain string) {
	var o struct {
		Challenge, RPID string
		RP              struct{ ID string }
	}
	if err := json.Unmarshal(encode(t, json.Marshal, options), &o); err != nil {
		t.Fatal(err)
	}
	return encode(t, json.Marshal, map[string]string{"type": kind, "challenge": o.Challenge, "origin": a.Origin}),
		o.RPID + o.RP.ID
}

func (a *Authenticator) authenticatorData(domain string, flags byte) []byte {
	if !a.NoCounter {
		a.Counter++
	}
	sum := sha256.Sum256([]byte(domain))
	return binary.BigEndian.AppendUint32(append(sum[:], flags), a.Counter)
}

func (a *Authenticator) credential(t testing.TB, response map[string]string) json.RawMessage {
	return encode(t, json.Marshal, map[string]any{"id": b64(a.id), "rawId": b64(a.id), "type": "public-key",
		"response": response})
}

func encode(t testing.TB, marshal func(any) ([]byte, error), v any) []byte {
	b, err := marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

package probe

import (
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"syscall"

	"golang.org/x/crypto/cryptobyte"
)

// This file speaks the start of a handshake (RFC 5246, RFC 8446). crypto/tls lacks most suites, and cannot ask for a type of key.

const (
	recordChangeCipher, recordAlert, recordHandshake, recordData  = 20, 21, 22, 23
	typeClientHello, typeServerHello, typeCertificate             = 1, 2, 11
	typeEncryptedExtensions, typeCertificateRequest               = 8, 13
	extServerName, extGroups, extPointFormats, extSignatures      = 0, 10, 11, 13
	extVersions, extCertificateSignatures, extKeyShare            = 43, 50, 51
	extExtendedMasterSecret, suiteRenegotiationInfo, alertWarning = 23, 0x00ff, 1
)

var (
	errRefused   = errors.New("the server refused the handshake")
	errMalformed = errors.New("the server's handshake is malformed")

	// oldGroups are X25519, NIST's curves, X448, secp256k1 and Brainpool. Before TLS 1.3 they also limit the certificate's curve.
	oldGroups = []uint16{29, 23, 24, 25, 30, 22, 26, 27, 28}
)

// hello is what a client offers.
type hello struct {
	// version is the newest version. A hello for TLS 1.3 offers the older ones only if it has suites for them.
	version uint16
	suites  []suite
	// signatures limits the server's key. By default it may be of any type.
	signatures []uint16
	withChain  bool
}

type serverHello struct {
	version, suite uint16
	keyShare       cryptobyte.String
	chain          [][]byte
}

// say sends the hello, and reads the server's choice.
func (o hello) say(c io.ReadWriter, serverName string) (h serverHello, err error) {
	message := o.marshal(serverName)
	if _, err := c.Write(append([]byte{recordHandshake, 3, byte(min(o.version, tls.VersionTLS10))}, withLength(message)...)); err != nil {
		return h, err
	}
	r := &messageReader{from: c}
	kind, body, err := r.next()
	if hungUp(err) { // some servers send no alert
		err = errRefused
	}
	if err != nil {
		return h, err
	}
	if kind != typeServerHello || !h.unmarshal(body) {
		return serverHello{}, errMalformed
	}
	if h.version > o.version || indexOf(o.suites, h.suite) < 0 {
		return serverHello{}, errRefused
	}
	if !o.withChain {
		return h, nil
	}
	if h.version == tls.VersionTLS13 {
		if r.decrypt, err = handshakeDecrypter(h, slices.Concat(message, []byte{typeServerHello, 0}, withLength(body))); err != nil {
			return h, err
		}
	}
	h.chain, err = r.readChain()
	if o.signatures != nil && hungUp(err) { // Java 8 looks for such a key only after its hello
		err = errRefused
	}
	return h, err
}

func hungUp(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) }

func (h *serverHello) unmarshal(body cryptobyte.String) bool {
	var session, extensions, data cryptobyte.String
	if !body.ReadUint16(&h.version) || !body.Skip(32) || !body.ReadUint8LengthPrefixed(&session) || !body.ReadUint16(&h.suite) ||
		!body.Skip(1) || !body.Empty() && !body.ReadUint16LengthPrefixed(&extensions) {
		return false
	}
	for id := uint16(0); extensions.ReadUint16(&id) && extensions.ReadUint16LengthPrefixed(&data); {
		switch id {
		case extVersions:
			data.ReadUint16(&h.version)
		case extKeyShare:
			h.keyShare = data
		}
	}
	return h.version >= versionSSL30
}

func (o hello) marshal(serverName string) []byte {
	random := make([]byte, 32)
	rand.Read(random)
	var b cryptobyte.Builder
	b.AddUint8(typeClientHello)
	b.AddUint24LengthPrefixed(func(b *cryptobyte.Builder) {
		b.AddUint16(min(o.version, tls.VersionTLS12))
		b.AddBytes(random)
		b.AddUint8(0) // no session
		b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) {
			for _, s := range o.suites {
				b.AddUint16(s.id)
			}
			b.AddUint16(suiteRenegotiationInfo)
		})
		b.AddBytes([]byte{1, 0}) // no compression
		b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) { o.addExtensions(b, serverName) })
	})
	return b.BytesOrPanic()
}

func (o hello) addExtensions(b *cryptobyte.Builder, serverName string) {
	add := func(id uint16, data []byte) {
		b.AddUint16(id)
		b.AddBytes(withLength(data))
	}
	if serverName != "" {
		add(extServerName, withLength(append([]byte{0}, withLength([]byte(serverName))...)))
	}
	groups := oldGroups
	if o.version == tls.VersionTLS13 {
		versions := []byte{2, 3, 4}
		if slices.ContainsFunc(o.suites, func(s suite) bool { return !s.forTLS13() }) {
			versions = []byte{10, 3, 4, 3, 3, 3, 2, 3, 1, 3, 0}
		}
		var shares []byte
		groups, shares = keyShares()
		add(extVersions, versions)
		add(extKeyShare, withLength(shares))
	}
	add(extGroups, withLength(words(groups)))
	add(extPointFormats, []byte{1, 0})
	add(extExtendedMasterSecret, nil)
	signatures := withLength(words(signaturesOf(keyTypes)))
	if o.signatures != nil {
		add(extCertificateSignatures, signatures) // the CAs may still have any type of key
		signatures = withLength(words(o.signatures))
	}
	add(extSignatures, signatures)
}

func withLength(b []byte) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(b))), b...)
}

func words(all []uint16) (b []byte) {
	for _, w := range all {
		b = binary.BigEndian.AppendUint16(b, w)
	}
	return b
}

package probe

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"io"
	"syscall"

	"golang.org/x/crypto/cryptobyte"
)

// This file speaks the unencrypted start of TLS 1.2 and earlier (RFC 5246), for suites that crypto/tls does not have.

const (
	recordAlert, recordHandshake                                  = 21, 22
	typeClientHello, typeServerHello, typeCertificate             = 1, 2, 11
	extServerName, extGroups, extPointFormats, extSignatures      = 0, 10, 11, 13
	extExtendedMasterSecret, suiteRenegotiationInfo, alertWarning = 23, 0x00ff, 1
)

var (
	errRefused   = errors.New("the server refused the handshake")
	errMalformed = errors.New("the server's handshake is malformed")

	groups     = []uint16{29, 23, 24, 25}
	signatures = []uint16{0x0403, 0x0503, 0x0603, 0x0807, 0x0804, 0x0805, 0x0806, 0x0401, 0x0501, 0x0601, 0x0201, 0x0203}
)

type serverHello struct {
	version, suite uint16
	chain          [][]byte
}

// sayHello offers suites in all versions up to one, and reads the server's choice.
func sayHello(c io.ReadWriter, version uint16, suites []suite, serverName string, withChain bool) (h serverHello, err error) {
	if _, err := c.Write(clientHello(version, suites, serverName)); err != nil {
		return h, err
	}
	r := &messageReader{from: c}
	kind, body, err := r.next()
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) { // some servers send no alert
		err = errRefused
	}
	if err != nil {
		return h, err
	}
	var session cryptobyte.String
	if kind != typeServerHello || !body.ReadUint16(&h.version) || !body.Skip(32) || !body.ReadUint8LengthPrefixed(&session) ||
		!body.ReadUint16(&h.suite) || h.version < versionSSL30 {
		return serverHello{}, errMalformed
	}
	if h.version > version || indexOf(suites, h.suite) < 0 {
		return serverHello{}, errRefused
	}
	if !withChain {
		return h, nil
	}
	if kind, body, err = r.next(); err != nil || kind != typeCertificate {
		return h, err
	}
	var list, der cryptobyte.String
	for ok := body.ReadUint24LengthPrefixed(&list); !ok || !list.Empty(); h.chain = append(h.chain, der) {
		if !ok || !list.ReadUint24LengthPrefixed(&der) {
			return h, errMalformed
		}
	}
	return h, nil
}

func clientHello(version uint16, suites []suite, serverName string) []byte {
	random := make([]byte, 32)
	rand.Read(random)
	var b cryptobyte.Builder
	b.AddUint8(recordHandshake)
	b.AddUint16(min(version, 0x0301))
	b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) {
		b.AddUint8(typeClientHello)
		b.AddUint24LengthPrefixed(func(b *cryptobyte.Builder) {
			b.AddUint16(version)
			b.AddBytes(random)
			b.AddUint8(0) // no session
			b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) {
				for _, s := range suites {
					b.AddUint16(s.id)
				}
				b.AddUint16(suiteRenegotiationInfo)
			})
			b.AddBytes([]byte{1, 0}) // no compression
			b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) { addExtensions(b, serverName) })
		})
	})
	return b.BytesOrPanic()
}

func addExtensions(b *cryptobyte.Builder, serverName string) {
	add := func(id uint16, data []byte) {
		b.AddUint16(id)
		b.AddBytes(withLength(data))
	}
	if serverName != "" {
		add(extServerName, withLength(append([]byte{0}, withLength([]byte(serverName))...)))
	}
	add(extGroups, withLength(words(groups)))
	add(extPointFormats, []byte{1, 0})
	add(extExtendedMasterSecret, nil)
	add(extSignatures, withLength(words(signatures)))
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

// messageReader joins records into handshake messages. The connection bounds their size.
type messageReader struct {
	from    io.Reader
	pending cryptobyte.String
}

func (r *messageReader) next() (kind uint8, body cryptobyte.String, err error) {
	for {
		if rest := r.pending; rest.ReadUint8(&kind) && rest.ReadUint24LengthPrefixed(&body) {
			r.pending = rest
			return kind, body, nil
		}
		var header [5]byte
		if _, err := io.ReadFull(r.from, header[:]); err != nil {
			return 0, nil, err
		}
		if header[0] != recordAlert && header[0] != recordHandshake {
			return 0, nil, errMalformed
		}
		record := make([]byte, binary.BigEndian.Uint16(header[3:]))
		if _, err := io.ReadFull(r.from, record); err != nil {
			return 0, nil, err
		}
		if header[0] == recordHandshake {
			r.pending = append(r.pending, record...)
		} else if len(record) != 2 || record[0] != alertWarning { // an unknown server name may be only a warning
			return 0, nil, errRefused
		}
	}
}

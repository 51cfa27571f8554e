package probe

import (
	"encoding/binary"
	"io"

	"golang.org/x/crypto/cryptobyte"
)

// messageReader joins records into handshake messages. The connection bounds their size.
type messageReader struct {
	from    io.Reader
	pending cryptobyte.String
	// decrypt is set after the server's hello in TLS 1.3.
	decrypt decrypter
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
		if header[0] < recordChangeCipher || header[0] > recordData {
			return 0, nil, errMalformed
		}
		record := make([]byte, binary.BigEndian.Uint16(header[3:]))
		if _, err := io.ReadFull(r.from, record); err != nil {
			return 0, nil, err
		}
		content := header[0]
		if content == recordData && r.decrypt != nil {
			if content, record, err = r.decrypt(header[:], record); err != nil {
				return 0, nil, err
			}
		}
		switch {
		case content == recordHandshake:
			r.pending = append(r.pending, record...)
		case content == recordData:
			return 0, nil, errMalformed
		case content == recordAlert && (len(record) != 2 || record[0] != alertWarning): // an unknown server name may be only a warning
			return 0, nil, errRefused
		}
	}
}

// readChain reads the certificates that follow the server's hello. An anonymous server has none.
func (r *messageReader) readChain() (chain [][]byte, err error) {
	kind, body, err := r.next()
	for err == nil && (kind == typeEncryptedExtensions || kind == typeCertificateRequest) {
		kind, body, err = r.next()
	}
	if err != nil || kind != typeCertificate {
		return nil, err
	}
	var list, der, ignored cryptobyte.String
	tls13 := r.decrypt != nil
	if tls13 && !body.ReadUint8LengthPrefixed(&ignored) || !body.ReadUint24LengthPrefixed(&list) {
		return nil, errMalformed
	}
	for ; !list.Empty(); chain = append(chain, der) {
		if !list.ReadUint24LengthPrefixed(&der) || tls13 && !list.ReadUint16LengthPrefixed(&ignored) {
			return chain, errMalformed
		}
	}
	return chain, nil
}

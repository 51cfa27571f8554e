package certificate

import (
	"encoding/pem"
	"strings"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Bounds of Pieces.
const (
	MaxPieces     = 1000
	MaxPiecesFile = 64 << 20
)

// Pieces splits a file into its certificates, requests, revocation lists and keys, without validating them. It accepts
// the same encodings as ReadCertificates. Each block holds DER and its PEM label, which is unreliable and is empty for
// a binary file. Damaged private keys are skipped. PKCS#7 yields one block per certificate.
func Pieces(data []byte) ([]*pem.Block, error) {
	if len(data) > MaxPiecesFile {
		return nil, fault.New(fault.Invalid, "file-too-large", "the file is larger than %d MiB", MaxPiecesFile>>20)
	}
	in, err := readAnyInput(data)
	if err != nil {
		return nil, err
	}
	if in.der != nil {
		in.blocks = []*pem.Block{{Bytes: in.der}}
	}
	var out []*pem.Block
	for _, b := range in.blocks {
		if strings.Contains(b.Type, "PRIVATE KEY") { // some key formats are not DER
			out = append(out, b)
			continue
		}
		for rest := cryptobyte.String(b.Bytes); !rest.Empty(); {
			if info, found := cutContentInfo(&rest); found {
				certs, err := signedData(info)
				if err != nil {
					return nil, err
				}
				for _, c := range certs {
					out = append(out, &pem.Block{Type: "CERTIFICATE", Bytes: c})
				}
				continue
			}

			var one cryptobyte.String
			if !rest.ReadASN1Element(&one, cbasn1.SEQUENCE) {
				if b.Type == "TRUSTED CERTIFICATE" { // openssl x509 -trustout appends trust settings
					break
				}
				return nil, fault.New(fault.Invalid, "bad-der", "value %d of the file is truncated or not DER", len(out)+1).
					Do("copy or export the file again")
			}
			out = append(out, &pem.Block{Type: b.Type, Bytes: one})
			if b.Type == "TRUSTED CERTIFICATE" {
				break
			}
		}
		if len(out) > MaxPieces {
			return nil, fault.New(fault.Invalid, "too-many-pieces", "the file holds more than %d certificates, lists or keys", MaxPieces).
				Do("split it")
		}
	}
	if len(out) == 0 {
		return nil, fault.New(fault.Invalid, "unknown-format", "the file holds no certificate, request, revocation list or key")
	}
	return out, nil
}

package certificate

import (
	"bytes"
	"encoding/pem"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const makeRequest = "openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -keyout key.pem -out request.pem -subj /CN=app -addext subjectAltName=DNS:app.example"

// FindRequest returns the DER of the only certificate request in a file. The file is PEM, DER, or base64 of either.
// Other content, such as a private key, is ignored. A file with two different requests is refused.
func FindRequest(data []byte) ([]byte, error) {
	in, err := readInput(data)
	if fault.HasReason(err, "unknown-format") {
		return nil, fault.New(fault.Invalid, "bad-csr", "the file holds no certificate request: %s", fault.From(err).Message).
			Do("make one with: %s", makeRequest)
	}
	if err != nil || in.der != nil {
		return in.der, err
	}
	var found []byte
	var other []string
	n := 0
	for _, b := range in.blocks {
		switch {
		case !strings.HasSuffix(b.Type, "CERTIFICATE REQUEST"):
			other = append(other, b.Type)
		case !bytes.Equal(b.Bytes, found):
			found = b.Bytes
			n++
		}
	}
	switch {
	case n > 1:
		return nil, fault.New(fault.Invalid, "several-requests",
			"the file holds %d certificate requests, and one certificate is issued at a time", n).
			Do("put each request into a file of its own")
	case n == 0:
		return nil, fault.New(fault.Invalid, "bad-csr", "the file holds no certificate request, only: %.100s", strings.Join(other, ", ")).
			Do("make one with: %s", makeRequest)
	}
	return found, nil
}

// EncodeRequest writes a request, DER, as PEM.
func EncodeRequest(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: der})
}

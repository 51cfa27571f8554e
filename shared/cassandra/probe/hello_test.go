package probe

import (
	"bytes"
	"crypto/tls"
	"io"
	"slices"
	"testing"
)

// A scanned server chooses every byte of its answer, but cannot make the probe report what it has not offered.
func FuzzServerAnswer(f *testing.F) {
	message := func(kind byte, body []byte) []byte { return append([]byte{kind, 0}, withLength(body)...) }
	greeting := message(typeServerHello, slices.Concat([]byte{3, 3}, make([]byte, 33), []byte{0xc0, 0x2f, 0}))
	chain := message(typeCertificate, []byte{0, 0, 4, 0, 0, 1, 0x30})
	f.Add(append([]byte{recordHandshake, 3, 3}, withLength(append(greeting, chain...))...))
	f.Fuzz(func(t *testing.T, answer []byte) {
		offer := hello{version: tls.VersionTLS13, suites: slices.Concat(readableSuites, oldSuites), withChain: true}
		h, err := offer.say(struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(answer), io.Discard}, "")
		if err == nil && (h.version > offer.version || indexOf(offer.suites, h.suite) < 0) {
			t.Errorf("accepted version %#x with suite %#x", h.version, h.suite)
		}
	})
}

package keystore

import (
	"bytes"
	"fmt"
	"regexp"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// pemFault says why Cassandra finds no certificate or key in a PEM file, as far as the text shows it.
func pemFault(data []byte, reason, what string) error {
	f := fault.New(fault.Invalid, reason, "there is no %s in the PEM file", what)
	switch {
	case bytes.HasPrefix(data, []byte{0x30}):
		return fault.New(fault.Invalid, reason, "the file is DER, not PEM").
			Do("convert it, for a certificate with `openssl x509 -inform DER`")
	case bytes.IndexByte(data, 0) >= 0:
		return fault.New(fault.Invalid, reason, "the PEM file is UTF-16, in which Cassandra finds no %s", what).
			Do("save it as UTF-8 or ASCII")
	case bytes.Contains(data, []byte("BEGIN PKCS7")), bytes.Contains(data, []byte("BEGIN CMS")):
		return fault.New(fault.Invalid, reason, "the file is PKCS#7, in which Cassandra finds no %s", what).
			Do("convert it with `openssl pkcs7 -print_certs`")
	}
	if line := badLine(data); line != "" {
		return fault.New(fault.Invalid, reason, "Cassandra finds no %s in the PEM file: %s", what, line).
			Do("copy the block again, without blanks and with its BEGIN and END lines")
	}
	return f
}

var (
	pemBegin  = regexp.MustCompile(`-BEGIN [A-Z0-9 ]*CERTIFICATE-`)
	pemJoined = regexp.MustCompile(`-END ([^-]*)-+BEGIN `)
)

// Overlooked returns how many certificates of a PEM file Cassandra silently skips, and why. Cassandra still trusts the
// others.
func Overlooked(data []byte) (n int, why string) {
	if len(data) > MaxSize {
		return 0, ""
	}
	n = len(pemBegin.FindAllIndex(data, -1)) - len(pemCertificate.FindAllIndex(data, -1))
	if n <= 0 {
		return 0, ""
	}
	return n, badLine(data)
}

// badLine describes the first line in a block that Cassandra's pattern rejects.
func badLine(data []byte) string {
	begin := 0
	for i, l := range bytes.Split(bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")), []byte("\n")) {
		joined := pemJoined.FindSubmatch(l)
		switch {
		case joined != nil && bytes.Contains(joined[1], []byte("CERTIFICATE")):
			return fmt.Sprintf("in line %d a BEGIN stands right behind an END", i+1)
		case joined != nil: // harmless after a key
			begin = i + 1
		case bytes.Contains(l, []byte("-BEGIN ")):
			if begin > 0 {
				return fmt.Sprintf("the block that begins in line %d has no END line", begin)
			}
			if begin = i + 1; bytes.Contains(l, []byte("-END ")) {
				begin = 0
			}
		case bytes.Contains(l, []byte("-END ")):
			begin = 0
		case begin > 0 && bytes.ContainsAny(l, " \t"):
			return fmt.Sprintf("line %d has a blank in it or at its end", i+1)
		case begin > 0 && bytes.ContainsFunc(l, notBase64):
			return fmt.Sprintf("line %d holds something else than base64", i+1)
		}
	}
	if begin > 0 {
		return fmt.Sprintf("the block that begins in line %d has no END line", begin)
	}
	return ""
}

func notBase64(r rune) bool {
	return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '+' || r == '/' || r == '=' || r == '\r')
}

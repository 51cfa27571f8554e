package ledger

import (
	"encoding/hex"
	"math/big"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxSerialText limits a serial in text form: a label, then 20 bytes in hex with separators.
const maxSerialText = 128

// plainHex strips what tools print around the digits of a serial or fingerprint: "serial=" (openssl), "0x" (openssl
// -text, Java), and colons, dashes and spaces. marked reports a 0x prefix, which rules out a decimal number.
func plainHex(s string) (digits string, marked bool) {
	s = strings.ToLower(strings.TrimSpace(s))
	for _, word := range []string{"serial number", "serialnumber", "serial", "sha256 fingerprint", "sha256"} {
		if rest, ok := strings.CutPrefix(s, word); ok {
			s = strings.TrimLeft(rest, " =:")
			break
		}
	}
	s, marked = strings.CutPrefix(s, "0x")
	return strings.NewReplacer(":", "", "-", "", " ", "").Replace(s), marked
}

// ParseSerial returns the serials that s can mean, as bytes without leading zeros. A string of decimal digits yields
// both its hex and its decimal reading.
func ParseSerial(s string) ([][]byte, error) {
	bad := fault.New(fault.Invalid, "bad-serial", "%.80q is not a serial number", s).
		Do("write it in hex, as `openssl x509 -noout -serial` prints it, or in decimal")
	if len(s) > maxSerialText {
		return nil, bad
	}
	digits, marked := plainHex(s)
	if digits == "" {
		return nil, bad
	}
	var out [][]byte
	if h := strings.TrimLeft(digits, "0"); len(h) <= 2*maxSerial {
		b, err := hex.DecodeString(strings.Repeat("0", len(h)%2) + h)
		if err != nil {
			return nil, bad
		}
		out = append(out, b)
	}
	if d := decimalSerial(digits); d != nil && !marked {
		out = append(out, d)
	}
	if len(out) == 0 {
		return nil, bad
	}
	return out, nil
}

// maxSerial is the maximum length of a serial in bytes (RFC 5280, 4.1.2.2).
const maxSerial = 20

// decimalSerial parses digits as a decimal number. It returns nil if they are not one, or are too large for a serial.
func decimalSerial(digits string) []byte {
	if strings.Trim(digits, "0123456789") != "" || len(digits) > 49 { // 2^160 has 49 digits
		return nil
	}
	n, ok := new(big.Int).SetString(digits, 10)
	if !ok || n.BitLen() > 8*maxSerial {
		return nil
	}
	return n.Bytes()
}

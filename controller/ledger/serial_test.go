package ledger

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The texts are what openssl, browsers, Java and logs print for the serial 0x0a1b2c3d4e5f60718293a4b5c6d7e8f901020304.
func TestASerialIsReadAsToolsPrintIt(t *testing.T) {
	const want = "0a1b2c3d4e5f60718293a4b5c6d7e8f901020304"
	for _, s := range []string{want, strings.ToUpper(want), want[1:], "0x" + want, "0X" + want[1:], "serial=" + strings.ToUpper(want),
		"0a:1b:2c:3d:4e:5f:60:71:82:93:a4:b5:c6:d7:e8:f9:01:02:03:04", "0A 1B 2C 3D 4E 5F 60 71 82 93 A4 B5 C6 D7 E8 F9 01 02 03 04",
		"0a-1b-2c-3d-4e-5f-60-71-82-93-a4-b5-c6-d7-e8-f9-01-02-03-04",
		"Serial Number: 0a:1b:2c:3d:4e:5f:60:71:82:93:a4:b5:c6:d7:e8:f9:01:02:03:04",
		" 00" + want + "\n", "57695881630579109672551728465758925132509872900"} {
		got, err := ParseSerial(s)
		if err != nil || len(got) != 1 || hex.EncodeToString(got[0]) != want {
			t.Errorf("%q is read as %x, %v", s, got, err)
		}
	}
}

func TestDigitsAloneMayBeHexOrDecimal(t *testing.T) {
	got, err := ParseSerial("4096")
	if err != nil || len(got) != 2 || hex.EncodeToString(got[0]) != "4096" || hex.EncodeToString(got[1]) != "1000" {
		t.Errorf("%x, %v", got, err)
	}
	if got, err = ParseSerial("0x4096"); err != nil || len(got) != 1 || hex.EncodeToString(got[0]) != "4096" {
		t.Errorf("%x, %v", got, err)
	}
}

func TestWhatIsNoSerialIsRefused(t *testing.T) {
	for _, s := range []string{"", " ", "xyz", "0x", "serial=", "12.5", strings.Repeat("f", 41), strings.Repeat("9", 49),
		strings.Repeat("1", 200)} {
		if got, err := ParseSerial(s); !fault.HasReason(err, "bad-serial") {
			t.Errorf("%q is read as %x, %v", s, got, err)
		}
	}
}

package pair_test

import (
	"bytes"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
)

func TestAShareIsReadAsPeopleSaveIt(t *testing.T) {
	p, err := pair.New()
	if err != nil {
		t.Fatal(err)
	}
	share, err := p.Share()
	if err != nil {
		t.Fatal(err)
	}

	line := string(share)
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(line + "\r\n")
	if err != nil {
		t.Fatal(err)
	}

	for name, text := range map[string]string{"plain": line, "with a mark": "\ufeff" + line + "\r\n", "UTF-16": utf16,
		"wrapped": line[:80] + "\n" + line[80:]} {
		saved := []byte(text)
		if got, err := pair.ParseShare(saved); err != nil || !bytes.Equal(got.Public(), p.Public()) {
			t.Errorf("%s: got %v, want the pair", name, err)
		}
		if string(saved) != text {
			t.Errorf("%s: the input was changed", name)
		}
	}
}

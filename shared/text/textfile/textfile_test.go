package textfile_test

import (
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf16"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

func inUTF16(order binary.AppendByteOrder, text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

// encodings returns a text in each supported encoding.
func encodings(text string) map[string]string {
	return map[string]string{
		"UTF-8":             text,
		"UTF-8 with a mark": "\ufeff" + text,
		"UTF-16LE":          inUTF16(binary.LittleEndian, "\ufeff"+text),
		"UTF-16BE":          inUTF16(binary.BigEndian, "\ufeff"+text),
	}
}

func TestEveryEncodingGivesTheSameText(t *testing.T) {
	for _, want := range []string{"", "a", "Köln\r\n数据库 🔑\n\n", strings.Repeat("数", 5000)} {
		for name, file := range encodings(want) {
			got, err := textfile.Decode("f", []byte(file))
			if err != nil || string(got) != want {
				t.Errorf("%s: got %.40q, %v, want %.40q", name, got, err, want)
			}
		}
	}
}

// Stored policies can have this character, and must stay readable.
func TestAReplacementCharacterInUTF8IsText(t *testing.T) {
	const want = "# K\ufffdln\n"
	if got, err := textfile.Decode("f", []byte(want)); err != nil || string(got) != want {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}

func TestAFileThatIsNotTextIsRefusedWithItsLine(t *testing.T) {
	for name, c := range map[string]struct {
		file string
		line int
	}{
		"Latin-1":               {"secret\nK\xf6ln\n", 2},
		"Latin-1 after a mark":  {"\ufeffsecret\xe4", 1},
		"UTF-16 without a mark": {inUTF16(binary.LittleEndian, "secret\n"), 1},
		"UTF-16, cut off":       {inUTF16(binary.LittleEndian, "\ufeffsecret\n") + "a", 2},
		"half a surrogate pair": {inUTF16(binary.BigEndian, "\ufeffsecret") + "\xd8\x3d\x00a", 1},
		"UTF-32":                {"\xff\xfe\x00\x00a\x00\x00\x00", 1},
		"binary":                {"secret\n\n\x00\x01", 3},
	} {
		t.Run(name, func(t *testing.T) {
			_, decodeErr := textfile.Decode("f", []byte(c.file))
			_, passwordErr := textfile.Password("f", []byte(c.file))
			var linesErr error
			for lines := textfile.NewLines("f", strings.NewReader(c.file)); linesErr == nil; {
				_, linesErr = lines.Next()
			}

			for _, err := range []error{decodeErr, passwordErr, linesErr} {
				refusal, ok := errors.AsType[*textfile.Error](err)
				if !ok || refusal.Line != c.line {
					t.Fatalf("got %v, want a refusal of line %d", err, c.line)
				}
				if !fault.HasReason(err, "bad-encoding") || fault.From(err).Remedy == "" {
					t.Errorf("got %v, want the reason bad-encoding and a remedy", err)
				}
				if strings.Contains(err.Error(), "secret") {
					t.Errorf("the error quotes the file: %v", err)
				}
			}
		})
	}
}

func TestUncheckedDecodingKeepsOtherBytes(t *testing.T) {
	const want = "# K\xf6ln\n-----BEGIN"
	if got := textfile.DecodeUnchecked([]byte("\ufeff" + want)); string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEveryPasswordFileGivesTheSamePassword(t *testing.T) {
	for _, want := range []string{"sesame", " open\tsésame ", ""} {
		for _, rest := range []string{"", "\n", "\r\n", "\r", "\r\r\n", "\n\n", "\r\na note\r\n"} {
			for name, file := range encodings(want + rest) {
				got, err := textfile.Password("f", []byte(file))
				if err != nil || string(got) != want {
					t.Errorf("%s with %q: got %q, %v, want %q", name, rest, got, err, want)
				}
			}
		}
	}
}

func TestZeroingAPasswordLeavesTheInput(t *testing.T) {
	const want = "sesame\nnote"
	data := []byte(want)
	password, err := textfile.Password("f", data)
	clear(password)

	if err != nil || string(data) != want {
		t.Errorf("got the input %q, %v, want %q", data, err, want)
	}
}

func TestLinesComeBeforeTheEndOfTheStream(t *testing.T) {
	stillOpen := errors.New("read beyond the lines")
	for name, file := range encodings("old one\r\nnéw\n") {
		in := io.MultiReader(iotest.OneByteReader(strings.NewReader(file)), iotest.ErrReader(stillOpen))
		lines := textfile.NewLines("-", in)

		for _, want := range []string{"old one", "néw"} {
			if got, err := lines.Next(); err != nil || got != want {
				t.Errorf("%s: got %q, %v, want %q", name, got, err, want)
			}
		}
		if _, err := lines.Next(); !errors.Is(err, stillOpen) {
			t.Errorf("%s: got %v, want the stream's error", name, err)
		}
	}
}

func TestTheLastLineNeedsNoLineEnd(t *testing.T) {
	lines := textfile.NewLines("-", strings.NewReader("a"))
	if got, err := lines.Next(); err != nil || got != "a" {
		t.Errorf("got %q, %v, want a", got, err)
	}
	if _, err := lines.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want io.EOF", err)
	}
}

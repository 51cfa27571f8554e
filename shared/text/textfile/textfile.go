// Package textfile turns the bytes of a user's file into text. It is the only decoder of the programs.
//
// A file is UTF-8, with or without a byte-order mark, or UTF-16 with a mark. The package guesses no other encoding,
// because a wrong guess would change a password or a name without a message.
//
// It is not for binary files, such as DER, keystores and seal keys. It is also not for files that CSM edits in place,
// which must keep their bytes.
package textfile

import (
	"bytes"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Error is the refusal of a file that is not text. It wraps a fault with the reason "bad-encoding", and never quotes
// the file, which may hold a secret.
type Error struct {
	// Line is the first line that is not text, counted from 1.
	Line  int
	cause error
}

func (e *Error) Error() string { return e.cause.Error() }

// Unwrap returns the fault.
func (e *Error) Unwrap() error { return e.cause }

func errNotText(name string, line int) error {
	if name == "-" {
		name = "stdin"
	}

	cause := fault.New(fault.Invalid, "bad-encoding", "%s:%d: this line is not UTF-8 text", name, line).
		Do("save the file as UTF-8, or as UTF-16 with a byte-order mark; `iconv -f WINDOWS-1252 -t UTF-8` converts it, or -f UTF-16LE")
	return &Error{Line: line, cause: cause}
}

func newDecoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// Decode returns a copy of data in UTF-8, without a byte-order mark. Line ends stay as they are. The error is an *Error,
// in which name is the file's name, or "-" for stdin.
func Decode(name string, data []byte) ([]byte, error) {
	text := DecodeUnchecked(data)

	// In a valid UTF-8 file, U+FFFD is the user's own character. In UTF-16, the decoder may have put it there.
	wasUTF8 := utf8.Valid(data)
	number := 0
	for line := range bytes.Lines(text) {
		number++
		if hasZeroByte(line) || !wasUTF8 && isDamaged(line) {
			clear(text)
			return nil, errNotText(name, number)
		}
	}
	return text, nil
}

// DecodeUnchecked is Decode without its refusal. It is for formats that pick ASCII out of a file and verify it, such
// as PEM and key shares. The comments around that ASCII may be in any encoding.
func DecodeUnchecked(data []byte) []byte {
	text, _, _ := transform.Bytes(newDecoder(), data) // never fails: damaged UTF-16 becomes U+FFFD
	return text
}

// Password returns the password in a file: a copy of its first line, without the line end. Spaces belong to the
// password. The error is that of Decode.
func Password(name string, data []byte) ([]byte, error) {
	text, err := Decode(name, data)
	if err != nil {
		return nil, err
	}

	password := firstLine(text)
	clear(text[len(password):]) // the caller can zero only the password
	return password, nil
}

func firstLine(text []byte) []byte {
	if end := bytes.IndexAny(text, "\r\n"); end >= 0 {
		return text[:end]
	}
	return text
}

// hasZeroByte finds binary data and UTF-16 without a mark, which can both be valid UTF-8.
func hasZeroByte(line []byte) bool { return bytes.IndexByte(line, 0) >= 0 }

// isDamaged reports whether a line has invalid UTF-8 or U+FFFD.
func isDamaged(line []byte) bool { return bytes.ContainsRune(line, utf8.RuneError) }

package ceremony

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"time"
	"unicode"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxTranscript bounds a transcript, in bytes: thousands of certificates.
const maxTranscript = 256 << 20

// Kind of a line.
type Kind string

// The kinds, in the order in which they first appear.
const (
	// Began: a session under a plan.
	Began Kind = "began"
	// KeyMade: the private keys exist, and can be opened again.
	KeyMade Kind = "key"
	// RootMade: the certificate of the root.
	RootMade Kind = "root"
	// CASigned, CrossSigned and ListSigned hold what was asked for, and the result.
	CASigned    Kind = "ca"
	CrossSigned Kind = "cross"
	ListSigned  Kind = "crl"
	// Signed: the root or a witness signed all lines before.
	Signed Kind = "signature"
)

// Line of a transcript: one JSON object. It holds no secret.
type Line struct {
	Number int `json:"number"`
	// Previous is the SHA-256 of the line before, without its line end.
	Previous string    `json:"previous"`
	Time     time.Time `json:"time"`
	Kind     Kind      `json:"kind"`
	Operator string    `json:"operator"`
	// Custodians who opened the keys.
	Custodians []string `json:"custodians,omitempty"`

	Began  *BeganLine  `json:"began,omitempty"`
	Key    *KeyLine    `json:"key,omitempty"`
	Result *ResultLine `json:"result,omitempty"`
	Sign   *SignLine   `json:"sign,omitempty"`
}

// BeganLine names the plan of a session.
type BeganLine struct {
	// Ceremony is the same random number in all lines of this kind. Shares carry it too.
	Ceremony  string `json:"ceremony"`
	Rehearsal bool   `json:"rehearsal"`
	PlanHash  string `json:"planHash"`
	Plan      string `json:"plan"`
	// Program is the version of csm.
	Program string `json:"program"`
}

// KeyLine describes the keys.
type KeyLine struct {
	// First and Second are public keys (SubjectPublicKeyInfo in DER).
	First  []byte `json:"first"`
	Second []byte `json:"second,omitempty"`
	// Set identifies the set of shares (shamir.Share.Set); empty for a token.
	Set string `json:"shareSet,omitempty"`
	// Token is the token's description of itself.
	Token string `json:"token,omitempty"`
	// Sealed is the SHA-256 of the file with the encrypted keys; empty when there is none.
	Sealed string `json:"sealedSHA256,omitempty"`
}

// ResultLine holds what was signed. The files in the folder are copies of it.
type ResultLine struct {
	// Input is the request in DER, the other root's certificate, or the text of a list request; empty for the root.
	Input     []byte `json:"input,omitempty"`
	InputName string `json:"inputName,omitempty"`
	// DER of the certificate or revocation list, and its SHA-256.
	DER    []byte `json:"der"`
	SHA256 string `json:"sha256"`
}

// file is the name of the copy in the folder.
func (l Line) file(rehearsal bool) string {
	name, end := "root", ".pem"
	if l.Kind != RootMade {
		name = strings.Map(func(r rune) rune {
			if r < 0x80 && (unicode.IsLetter(r) || unicode.IsDigit(r)) || r == '-' || r == '_' {
				return r
			}
			return '-'
		}, strings.TrimSuffix(l.Result.InputName, filepath.Ext(l.Result.InputName)))
		name = fmt.Sprintf("%03d-%.60s", l.Number, name)
	}
	if l.Kind == ListSigned {
		end = ".crl"
	}
	if rehearsal {
		name = rehearsalMark + "-" + name
	}
	return name + end
}

// SignLine is a signature over the Previous field of its line, and thus over all earlier lines.
type SignLine struct {
	// By is "root" or the name of a witness.
	By        string `json:"by"`
	Signature []byte `json:"signature"`
	// Second is the signature by the root's post-quantum key.
	Second []byte `json:"second,omitempty"`
}

// byRoot is the value of By for the root. ReadPlan refuses it as the name of a witness.
const byRoot = "root"

// message returns the bytes to sign after the line with hash head. The prefix keeps them from being mistaken for a
// certificate or other signed data.
func message(head string) []byte { return []byte("csm ceremony transcript v1\n" + head) }

// transcript holds the parsed lines and the bytes of the file.
type transcript struct {
	lines []Line
	text  []byte
	// head is the SHA-256 of the last line.
	head string
}

func badTranscript(line int, format string, args ...any) error {
	f := fault.New(fault.Refused, "bad-transcript", format, args...)
	f.Message = fmt.Sprintf("transcript, line %d: %s", line, f.Message)
	return f.Do("trust nothing in this folder, and compare it with the copies that the witnesses took")
}

// parseTranscript parses the lines and checks their hash chain. replay checks their content.
func parseTranscript(text []byte) (*transcript, error) {
	t := &transcript{}
	for len(text) > 0 {
		n := len(t.lines) + 1
		raw, after, whole := bytes.Cut(text, []byte("\n"))
		var l Line
		d := json.NewDecoder(bytes.NewReader(raw))
		d.DisallowUnknownFields()
		if err := d.Decode(&l); err != nil || !whole {
			return nil, badTranscript(n, "it is damaged")
		}
		if l.Number != n || l.Previous != t.head {
			return nil, badTranscript(n, "it does not follow the line before: one was changed, removed or added")
		}
		if again, err := json.Marshal(l); err != nil || !bytes.Equal(again, raw) { // one encoding, so no hidden data
			return nil, badTranscript(n, "it was not written by this release of csm or an older one")
		}
		t.add(l, raw)
		text = after
	}
	return t, nil
}

func (t *transcript) add(l Line, raw []byte) {
	sum := sha256.Sum256(raw)
	t.lines, t.head = append(t.lines, l), hex.EncodeToString(sum[:])
	t.text = append(append(t.text, raw...), '\n')
}

// next encodes the line that follows.
func (t *transcript) next(l Line) ([]byte, error) {
	l.Number, l.Previous = len(t.lines)+1, t.head
	raw, err := json.Marshal(l)
	if err == nil && len(t.text)+len(raw) > maxTranscript {
		err = fault.New(fault.Exhausted, "transcript-full", "the transcript has %d MB, and no more", maxTranscript>>20).
			Do("begin another root")
	}
	return raw, err
}

package keyring

import (
	"fmt"
	"log/slog"
)

const redacted = "[redacted]"

// Secret holds bytes that must not be printed, logged or marshalled. Copies share the bytes, so Zero clears all of
// them. The zero value is empty.
type Secret struct{ p *[]byte }

// NewSecret takes ownership of b.
func NewSecret(b []byte) Secret { return Secret{&b} }

func (s Secret) bytes() []byte {
	if s.p == nil {
		return nil
	}
	return *s.p
}

// Reveal returns the bytes. Use it only to show the recovery share, or to write a file that must hold the secret.
func (s Secret) Reveal() []byte { return s.bytes() }

// Len returns the number of bytes.
func (s Secret) Len() int { return len(s.bytes()) }

// Zero overwrites the bytes. The garbage collector may have left copies, so this only shortens the exposure.
func (s Secret) Zero() {
	if s.p != nil {
		clear(*s.p)
		*s.p = nil
	}
}

// Format prints [redacted] for every verb.
func (s Secret) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(redacted)) }

// String returns "[redacted]".
func (s Secret) String() string { return redacted }

// MarshalText keeps the secret out of JSON, YAML and similar encodings.
func (s Secret) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// LogValue keeps the secret out of logs.
func (s Secret) LogValue() slog.Value { return slog.StringValue(redacted) }

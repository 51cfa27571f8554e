// Package auditfile reads and writes checkpoints and exports of the audit log, and verifies them without a controller.
// docs/reference/audit-format.md specifies the formats.
//
// It accepts only the one encoding that it writes, so that no changed bit goes unnoticed.
package auditfile

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

// Checkpoint commits to the first Size events of a log (c2sp.org/tlog-checkpoint).
type Checkpoint struct {
	Origin string
	Size   uint64
	Root   tlog.Hash
}

// Text returns the lines that controllers sign.
func (c Checkpoint) Text() string { return fmt.Sprintf("%s\n%d\n%s\n", c.Origin, c.Size, c.Root) }

// ParseCheckpoint reads the text of a checkpoint. It ignores the signatures that may follow.
func ParseCheckpoint(text string) (c Checkpoint, err error) {
	if lines := strings.SplitN(text, "\n", 4); len(lines) == 4 {
		c.Origin = lines[0]
		c.Size, _ = strconv.ParseUint(lines[1], 10, 63)
		c.Root, _ = tlog.ParseHash(lines[2])
		if c.Size > 0 && strings.HasPrefix(text, c.Text()) {
			return c, nil
		}
	}
	return Checkpoint{}, errors.New("not a checkpoint: expected a name, a size and a hash, each on its own line")
}

// ParseKeys reads verifier keys, one on each line. It skips empty lines and comments that begin with #.
func ParseKeys(text string) (keys []note.Verifier, err error) {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if strings.HasPrefix(line, "PRIVATE+KEY+") {
			return nil, errors.New("this is a private key, not a list of public keys")
		}
		key, err := note.NewVerifier(line)
		if err != nil || !strings.HasPrefix(line, fmt.Sprintf("%s+%08x+", key.Name(), key.KeyHash())) {
			return nil, fmt.Errorf("%.60q is not a public key of the form NAME+ID+KEY", line)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, errors.New("there is no key")
	}
	return keys, nil
}

// Signed is a checkpoint whose signatures were checked.
type Signed struct {
	Checkpoint
	// Signers are the controllers with a valid signature, each named once. Unknown counts signatures by other keys.
	Signers []string
	Unknown int
}

// OpenCheckpoint checks a signed note. It fails if a signature by one of the keys is wrong, or if there is none.
func OpenCheckpoint(signed string, keys []note.Verifier) (Signed, error) {
	n, err := note.Open([]byte(signed), note.VerifierList(distinct(keys)...))
	if errors.As(err, new(*note.UnverifiedNoteError)) {
		return Signed{}, errors.New("none of the keys has signed the checkpoint")
	} else if err != nil {
		return Signed{}, fmt.Errorf("the checkpoint is not valid: %w", err)
	}
	s := Signed{Unknown: len(n.UnverifiedSigs)}
	seen := map[string]bool{}
	for _, signature := range n.Sigs {
		if _, err := base64.StdEncoding.Strict().DecodeString(signature.Base64); err != nil {
			return Signed{}, fmt.Errorf("the signature of %s is not encoded as it was signed", signature.Name)
		}
		if !seen[signature.Name] {
			s.Signers, seen[signature.Name] = append(s.Signers, signature.Name), true
		}
	}
	s.Checkpoint, err = ParseCheckpoint(n.Text)
	return s, err
}

// distinct drops repeated keys, which note.VerifierList would reject as ambiguous.
func distinct(keys []note.Verifier) (out []note.Verifier) {
	seen := map[string]bool{}
	for _, k := range keys {
		if id := fmt.Sprint(k.Name(), "+", k.KeyHash()); !seen[id] {
			out, seen[id] = append(out, k), true
		}
	}
	return out
}

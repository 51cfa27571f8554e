//go:build linux

// Package secrets runs a control plane of real programs whose secrets are known, and searches everything that it writes, says and
// holds in memory for them.
package secrets

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// least is how many bytes of a secret's form are searched for at least: fewer turn up by chance.
const least = 12

// Finder searches for many secrets at once.
type Finder struct {
	forms map[uint64][]form
	// seen has a bit for each hash of a form's first eight bytes, so that most positions cost one look.
	seen [1 << 14]uint64
}

type form struct {
	secret string
	text   []byte
}

// NewFinder searches for secrets by name. Each may have several values, for example a text and the key that it encodes.
func NewFinder(secrets map[string][][]byte) *Finder {
	f := &Finder{forms: map[uint64][]form{}}
	for name, values := range secrets {
		for _, v := range values {
			for _, text := range formsOf(v) {
				f.add(form{name, text})
			}
		}
	}
	return f
}

func (f *Finder) add(x form) {
	first := binary.LittleEndian.Uint64(x.text)
	f.forms[first] = append(f.forms[first], x)
	h := hash(first)
	f.seen[h>>6] |= 1 << (h & 63)
}

func hash(v uint64) uint64 { return v * 0x9e3779b97f4a7c15 >> 44 }

// Find returns the names of the secrets in data, sorted.
func (f *Finder) Find(data []byte) []string {
	found := map[string]bool{}
	for i := 0; i+least <= len(data); i++ {
		first := binary.LittleEndian.Uint64(data[i:])
		if first == 0 { // most of a process's memory; no form begins with a zero
			i += 7
			continue
		}
		if h := hash(first); f.seen[h>>6]&(1<<(h&63)) == 0 {
			continue
		}
		for _, x := range f.forms[first] {
			if len(data)-i >= len(x.text) && string(data[i:i+len(x.text)]) == string(x.text) {
				found[x.secret] = true
			}
		}
	}
	out := make([]string, 0, len(found))
	for name := range found {
		out = append(out, name)
	}
	slices.Sort(out)
	return out
}

// formsOf returns a value raw, in hex and in base64 as it stands at each of the three alignments. Each long form is
// searched for by halves: a line end of PEM falls into one of them only, and half a secret is a find too.
func formsOf(v []byte) (out [][]byte) {
	backwards := slices.Clone(v) // as math/big keeps a number in memory
	slices.Reverse(backwards)
	all := [][]byte{v, backwards, []byte(hex.EncodeToString(v)), []byte(strings.ToUpper(hex.EncodeToString(v)))}
	for _, e := range []*base64.Encoding{base64.RawStdEncoding, base64.RawURLEncoding} {
		for before := range 3 {
			text := e.EncodeToString(append(make([]byte, before), v...))
			all = append(all, []byte(text[(before*8+5)/6:(before+len(v))*8/6]))
		}
	}
	for _, text := range all {
		if half := len(text) / 2; half >= least {
			out = append(out, text[:half], text[half:])
		} else {
			out = append(out, text)
		}
	}
	return out
}

// Files searches all files below a folder and gives what each holds, by its path in the folder.
func (f *Finder) Files(folder string) (map[string][]string, error) {
	out := map[string][]string{}
	return out, filepath.WalkDir(folder, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(folder, path)
		if found := f.Find(data); len(found) > 0 {
			out[name] = found
		}
		return err
	})
}

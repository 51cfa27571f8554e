// Package username checks user names and derives resource IDs from them. The controller and csm share it.
package username

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Local is the source of CSM's own users.
const Local = "local"

// MaxLength is the length of the longest name, in characters.
const MaxLength = 256

// Clean removes surrounding spaces and composes accents, so that one name has one encoding.
func Clean(name string) string { return norm.NFC.String(strings.TrimSpace(name)) }

// Check returns a fault if a cleaned name cannot belong to a user of the source.
func Check(source, name string) error {
	why := ""
	switch {
	case name == "":
		why = "is empty"
	case utf8.RuneCountInString(name) > MaxLength:
		why = "is longer than 256 characters"
	case !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }):
		why = "contains an invisible character"
	case source == Local && strings.Contains(name, "/"):
		why = "contains a slash, which separates a source from a name"
	default:
		return nil
	}
	return fault.New(fault.Invalid, "bad-username", "the user name %.80q %s", name, why).
		Do("use letters, digits, spaces and punctuation")
}

// Split separates "SOURCE/NAME". The source is empty if there is no slash.
func Split(qualified string) (source, name string) {
	if source, name, ok := strings.Cut(qualified, "/"); ok {
		return source, name
	}
	return "", qualified
}

// hashMark separates the readable part of an ID from its hash.
const hashMark = "--"

// ID returns the last segment of a user's resource name. It ignores case. A plain local name is its own ID. Any other
// name gives a readable prefix and a hash, such as "corp.j-rgen--5f1d0c2ab3e47790c1d2".
func ID(source, name string) string {
	name = strings.ToLower(Clean(name))
	if source == Local && resource.CheckID("user", name) == nil && !strings.Contains(name, hashMark) {
		return name
	}
	sum := sha256.Sum256([]byte(source + "/" + name))
	words := strings.FieldsFunc(name, func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	readable := source + "." + strings.Join(words, "-")
	return strings.TrimRight(readable[:min(len(readable), 40)], "-.") + hashMark + hex.EncodeToString(sum[:10])
}

// IDOfSubject returns the ID for "user:NAME" or "user:SOURCE/NAME", and "" for any other subject.
func IDOfSubject(subject string) string {
	qualified, ok := strings.CutPrefix(subject, "user:")
	if !ok {
		return ""
	}
	source, name := Split(qualified)
	return ID(cmp.Or(source, Local), name)
}

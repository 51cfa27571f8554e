package password

import (
	"bytes"
	"compress/gzip"
	_ "embed"
	"io"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxLength is the length of the longest password, in characters.
const MaxLength = 256

// minDistinct is the number of different characters that a password needs.
const minDistinct = 5

// commonList has one lower-case password a line. common.LICENSE gives its source and licence.
//
//go:embed common.txt.gz
var commonList []byte

var common = sync.OnceValue(func() map[string]bool {
	r, err := gzip.NewReader(bytes.NewReader(commonList))
	if err != nil {
		panic(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		panic(err)
	}
	set := map[string]bool{"cassandra": true, "csm": true}
	for _, word := range strings.Fields(string(text)) {
		set[word] = true
	}
	return set
})

var lookalikes = strings.NewReplacer("@", "a", "4", "a", "3", "e", "1", "i", "0", "o", "$", "s", "5", "s")

// Check returns a fault with reason "weak-password" if a user must not choose this password.
func Check(password, username string, minLength int) error {
	weak := func(format string, args ...any) error {
		return fault.New(fault.Invalid, "weak-password", format, args...).
			Do("choose a password of %d to %d characters; four unrelated words make a good one", minLength, MaxLength)
	}
	password, username = strings.ToLower(norm.NFKC.String(password)), strings.ToLower(norm.NFKC.String(username))
	switch length := utf8.RuneCountInString(password); {
	case length < minLength:
		return weak("the password is shorter than %d characters", minLength)
	case length > MaxLength:
		return weak("the password is longer than %d characters", MaxLength)
	case strings.ContainsFunc(password, unicode.IsControl):
		return weak("the password contains a line break or another control character")
	case distinct(password) < minDistinct:
		return weak("the password has fewer than %d different characters", minDistinct)
	}
	for _, stem := range stems(password) {
		if stem == username {
			return weak("the password is based on the user name")
		}
		if common()[stem] {
			return weak("the password is a common one, or a simple variation of one")
		}
	}
	if unpredictable(password) < minDistinct {
		return weak("the password mostly follows the alphabet, the digits or the keyboard")
	}
	return nil
}

// stems undoes what users do to make a short password long enough: digits and symbols around it, symbols in place of
// letters, and repetition.
func stems(password string) []string {
	const maxPadding = 8 // a longer run of digits is a secret of its own
	notLetter := func(r rune) bool { return !unicode.IsLetter(r) }
	out := []string{password, unrepeated(password)}
	for _, word := range []string{strings.TrimRightFunc(password, notLetter), strings.TrimFunc(password, notLetter)} {
		if word != "" && len(password)-len(word) <= maxPadding {
			out = append(out, word, unrepeated(word), lookalikes.Replace(word))
		}
	}
	return out
}

// sequences are the alphabet, the digits, and the rows and columns of common keyboards.
const sequences = "abcdefghijklmnopqrstuvwxyzab\n0123456789012\n!@#$%^&*()_+\nqwertyuiopasdfghjklzxcvbnm\nqwertzuiopasdfghjklyxcvbnm\n" +
	"azertyuiopqsdfghjklmwxcvbn\n1qaz2wsx3edc4rfv5tgb6yhn7ujm\nqazwsxedcrfvtgbyhnujm\n1q2w3e4r5t6y7u8i9o0p"

// unpredictable counts the characters of s. A run of three or more along a sequence, in either direction, counts as one.
func unpredictable(s string) (count int) {
	for left := []rune(s); len(left) > 0; count++ {
		run := 1
		for n := 3; n <= len(left) && isRun(left[:n]); n++ {
			run = n
		}
		left = left[run:]
	}
	return count
}

func isRun(run []rune) bool {
	backwards := slices.Clone(run)
	slices.Reverse(backwards)
	return strings.Contains(sequences, string(run)) || strings.Contains(sequences, string(backwards))
}

// unrepeated returns the shortest text of which s is a repetition.
func unrepeated(s string) string { return s[:strings.Index(s[1:]+s, s)+1] }

func distinct(s string) int {
	seen := map[rune]bool{}
	for _, r := range s {
		seen[r] = true
	}
	return len(seen)
}

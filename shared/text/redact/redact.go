// Package redact removes secrets from text that CSM stores or shows. It knows secrets only by their form, so it is a second
// line of defence.
package redact

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// secretForms match secrets whose form gives them away, also if their end is cut off. The first group is kept.
var secretForms = []*regexp.Regexp{
	regexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^"]+`),
	regexp.MustCompile(`\b(csm[a-z]_|whsec_|eyJ|hv[sbr]\.)[\w.+/=-]{16,}`), // tokens of CSM and Vault, signing secrets of webhooks, JWTs
	regexp.MustCompile(`(://)[^\s"]*@[^\s"]*`),
	regexp.MustCompile(`(?i)(https?://[^\s"/?#]+[/?#])[^\s"]+`), // the path of a chat's webhook is its credential
}

// labelledForms match a value by the word before it. In CSM's own messages they would also hide ordinary words.
var labelledForms = []*regexp.Regexp{
	regexp.MustCompile(`(?i)\b((?:Bearer|Authorization"?:[ \t]*"?\w+)[ \t]+)[^\s"]+`),
	regexp.MustCompile(`(?i)((?:` + secretWords + `)\w*"?[ \t]*[=:][ \t]*)(?:"[^"\n]*"?|'[^'\n]*'?|\S+)`),
	regexp.MustCompile(`(\s(?:-u|--user)[ \t=]*['"]?[^\s:]+:)\S+`), // curl's login
	regexp.MustCompile(`(?i)(\s--?[\w-]*(?:` + secretWords + `)[ \t]+)\S+`),
}

const secretWords = `password|passwd|passphrase|secret|token|credential|[_-]key|apikey`

// Text hides the secrets in a message of CSM that may quote a user's input.
func Text(text string) string { return hide(text, secretForms) }

// Output hides the secrets in what another program has printed. Call it before cutting the text.
func Output(text string) string { return hide(Text(text), labelledForms) }

func hide(text string, forms []*regexp.Regexp) string {
	for _, form := range forms {
		text = form.ReplaceAllString(text, "${1}…")
	}
	return text
}

// maxWrapped is how many layers of base64 package certificate removes from a file.
const maxWrapped = 2

var (
	jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	keyLine    = regexp.MustCompile(`-----BEGIN [A-Z0-9 ]*PRIVATE KEY`)
	// publicBlock cannot span a key, because the body of a block has no hyphen.
	publicBlock = regexp.MustCompile(`-----BEGIN [A-Z0-9# ]+-----[^-]*-----END [A-Z0-9# ]+-----`)
)

// PrivateKeys reduces each string of a JSON document that holds a private key in PEM to its other blocks, such as certificates.
// A string without other blocks becomes its hash. All other bytes stay, so the digest of a document without keys does too.
func PrivateKeys(document []byte) []byte {
	return jsonString.ReplaceAllFunc(document, func(literal []byte) []byte {
		var text string
		if json.Unmarshal(literal, &text) != nil {
			return literal
		}
		kept, found := withoutKeys(text, maxWrapped)
		if !found {
			return literal
		}

		encoded, _ := json.Marshal(kept) // a string always has an encoding
		return encoded
	})
}

func withoutKeys(text string, layers int) (kept string, found bool) {
	if keyLine.MatchString(text) {
		blocks := slices.DeleteFunc(publicBlock.FindAllString(text, -1), keyLine.MatchString)
		if len(blocks) == 0 {
			return fmt.Sprintf("a private key with SHA-256 %x", sha256.Sum256([]byte(text))), true
		}
		return strings.Join(blocks, "\n") + "\n", true
	}

	inner, err := base64.StdEncoding.DecodeString(strings.Join(strings.Fields(text), ""))
	if err != nil || layers == 0 {
		return "", false
	}
	inner = bytes.ReplaceAll(inner, []byte{0}, nil) // PEM in UTF-16
	kept, found = withoutKeys(string(inner), layers-1)
	return base64.StdEncoding.EncodeToString([]byte(kept)), found
}

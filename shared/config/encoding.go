package config

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

const quoteIt = "put the whole value into single quotes"

// invisible lists characters that look like a space or like nothing, but are ordinary text to YAML.
var invisible = map[rune]string{
	'\u00a0': "a no-break space", '\u2007': "a figure space", '\u202f': "a narrow no-break space", '\u3000': "an ideographic space",
	'\u200b': "a zero-width space", '\u2060': "a word joiner", '\u200e': "a left-to-right mark", '\u00ad': "a soft hyphen",
}

var star = regexp.MustCompile(`(^|[:\[{,-])\s*\*`)

// unquoted matches a value, usually an expression, whose start YAML takes for syntax: a !, or a quoted string or list
// followed by more text.
var unquoted = regexp.MustCompile(`^[\s-]*([\w.]+):\s+(!|("[^"\\]*"|'[^']*'|\[[^\[\]]*\]|\{[^{}]*\})\s*[^\s#,'}\]])`)

// innerColon finds a value without quotes that holds a colon and a space.
var innerColon = regexp.MustCompile(`^[\s-]*([\w.]+):\s+[^\s"'\[{#][^#]*:(\s|$)`)

var position = regexp.MustCompile(`line \d+: `)

// Unparsed explains a YAML parse error. It returns the line of the cause (0 if unknown), a message and a remedy. The
// parser only reports where it gave up, which may be many lines later.
func Unparsed(text []byte, err error) (line int, message, remedy string) {
	text, decodeErr := textfile.Decode("", text)
	if refusal, ok := errors.AsType[*textfile.Error](decodeErr); ok {
		return refusal.Line, "this line is not UTF-8 text", fault.From(refusal).Remedy
	}

	for l := range strings.Lines(string(text)) {
		line++
		code, _, _ := strings.Cut(l, " #")
		for _, c := range code {
			if name := invisible[c]; name != "" && !strings.HasPrefix(strings.TrimSpace(l), "#") {
				return line, fmt.Sprintf("this line holds %s (U+%04X), which is a letter to YAML", name, c), "type that space again"
			}
		}
		if indent := l[:len(l)-len(strings.TrimLeft(l, " \t"))]; strings.Contains(indent, "\t") && strings.TrimSpace(l) != "" {
			return line, "this line is indented with a tab", "indent it with spaces"
		}
		if strings.HasPrefix(l, "```") {
			return line, "this line is of Markdown, not of YAML", "remove it"
		}
		if m := unquoted.FindStringSubmatch(l); m != nil && line >= yamlLine(err) {
			return line, fmt.Sprintf("the value of %.60s begins with a character that YAML takes for syntax", m[1]), quoteIt
		}
		if m := innerColon.FindStringSubmatch(l); m != nil && line == max(yamlLine(err), 1) {
			return line, fmt.Sprintf("the value of %.60s holds a colon that YAML takes for the end of a key", m[1]), quoteIt
		}
		if strings.Contains(err.Error(), "unknown anchor") && star.MatchString(code) {
			// The parser would repeat the value, which may be a password.
			return line, "the value begins with *, which YAML takes for a reference", "put the value into quotes"
		}
	}
	if strings.Contains(err.Error(), "unknown anchor") {
		return 0, "a value begins with *, which YAML takes for a reference", "put the value into quotes"
	}
	if strings.Contains(err.Error(), "cannot start any token") {
		return yamlLine(err), "a value begins with a character that YAML keeps for itself", "put the value into quotes"
	}
	return yamlLine(err), position.ReplaceAllString(strings.TrimPrefix(err.Error(), "yaml: "),
		""), "correct the YAML: spaces not tabs, 'key: value', lists with '- '"
}

var lineOf = regexp.MustCompile(`line (\d+)`)

func yamlLine(err error) int {
	m := lineOf.FindStringSubmatch(err.Error())
	if m == nil {
		return 0
	}
	n, _ := strconv.Atoi(m[1])
	return n
}

package catalog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/cassandra-security-manager/csm/shared/text/clip"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// labels words the facts whose names do not read well with spaces for underscores.
var labels = map[string]string{
	"access.approval_actions":         "actions that need approval",
	"access.disable_unused_after":     "unused users are disabled after",
	"access.lockout":                  "length of a lockout",
	"access.max_failures":             "wrong passwords before a lockout",
	"access.min_password_length":      "shortest password",
	"access.require_mfa":              "second factor required",
	"access.session_idle":             "idle sessions end after",
	"authority.publishes_revocations": "names a revocation list",
	"authority.remaining":             "time left",
	"authority.second_key":            "post-quantum key",
	"certificate.dns":                 "DNS names",
	"certificate.ips":                 "IP addresses",
	"certificate.key_bits":            "key size",
	"certificate.managed":             "issued by CSM",
	"certificate.remaining":           "time left",
	"certificate.self_signed":         "self-signed",
	"endpoint.plaintext":              "accepts plaintext",
	"endpoint.protocols":              "TLS versions",
	"key.age":                         "age of the key",
	"key.protection":                  "key storage",
	"node.client_auth":                "client certificate required",
	"node.client_optional":            "plaintext clients allowed",
	"node.concerns":                   "readiness concerns",
	"node.endpoint_verification":      "verifies the names of peers",
	"node.internode_client_auth":      "peer certificate required",
	"node.internode_optional":         "plaintext peers allowed",
	"node.key_readable":               "all users can read the key",
	"node.key_shared":                 "key is shared or copied",
	"node.verifies_post_quantum":      "verifies post-quantum signatures",
	"ring.broad_roles":                "roles that may change all keyspaces",
	"ring.default_password":           "cassandra has the default password",
	"ring.default_superuser":          "cassandra is a superuser",
	"ring.overdue_stores":             "keystores with a late renewal",
	"system.audit_log":                "audit log is tamper-evident",
	"system.audit_retention":          "audit events are kept",
}

var (
	acronyms = strings.Fields("ca cql fips jmx tls")
	units    = map[string]string{"certificate.key_bits": " bits", "access.min_password_length": " characters"}
	// whenZero words the settings that a duration of zero turns off.
	whenZero = map[string]string{"system.audit_retention": "audit events are never deleted",
		"access.disable_unused_after": "unused users are never disabled"}
	nouns = map[string]string{Endpoint: "port", Authority: "CA", Access: "access setting", System: "controller"}
)

// Noun returns the ordinary word for a kind of subject.
func Noun(kind string) string { return cmp.Or(nouns[kind], kind) }

func labelOf(name string) string {
	_, fact, _ := strings.Cut(name, ".")
	words := strings.Split(fact, "_")
	for i, word := range words {
		if slices.Contains(acronyms, word) {
			words[i] = strings.ToUpper(word)
		}
	}
	return cmp.Or(labels[name], strings.Join(words, " "))
}

// describe words a fact, given by its full name, for a reader who has not seen the rule.
func (f Facts) describe(name string) string {
	v, _ := f.ResolveName(name)
	text := fmt.Sprint(v) + units[name]
	switch v := v.(type) {
	case nil:
		text = "not known"
	case bool:
		if text = "no"; v {
			text = "yes"
		}
	case string:
		text = printable(v)
	case []string:
		const shown = 6
		text = printable(strings.Join(v[:min(len(v), shown)], ", ")) + few.AndMore(len(v)-shown)
	case time.Duration:
		switch text = duration.Words(v.Abs()); {
		case v == 0 && whenZero[name] != "":
			return whenZero[name]
		case v <= 0 && strings.HasSuffix(name, "remaining"):
			return "expired " + text + " ago"
		case v < 0:
			return "valid only in " + text
		}
	}
	return labelOf(name) + ": " + text
}

// printable escapes control characters, because a scanned server chooses the names in its certificate.
func printable(text string) string {
	if text = clip.Runes(text, 300); strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return cmp.Or(text, "none")
}

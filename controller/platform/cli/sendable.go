package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxRequestHead limits the URL and the reason, in bytes. A controller drops a request whose head exceeds 32 KiB,
// without an answer. For values that are too long but well below that, it returns a proper error.
const maxRequestHead = 12 << 10

// checkSendable refuses a request that is too large to send. The transport reports such a request like a failed connection,
// and the user would look for an outage.
func checkSendable(req *http.Request) error {
	if size := len(req.URL.RequestURI()); size > maxRequestHead {
		return fault.New(fault.Invalid, "too-large", "the request was not sent: its URL has %d bytes", size).
			Do("shorten the name or the filter")
	}
	if size := len(req.Header.Get("CSM-Reason")); size > maxRequestHead {
		return fault.New(fault.Invalid, "too-large", "the request was not sent: the reason has %d bytes", size).
			Do("shorten --reason to 1024 bytes")
	}
	return nil
}

// The browser has the same rule in controller/web/src/api/privateKeys.ts.
var (
	privateKey    = regexp.MustCompile(`-----BEGIN [A-Z0-9 ]*PRIVATE KEY|PuTTY-User-Key-File|"kty"[^{}]*"d"\s*:|"d"\s*:[^{}]*"kty"`)
	fieldsForKeys = []string{"clientKey", "privateKey", "secret"}
)

// checkNoPrivateKey refuses a body with a private key in a field that is not meant for one. Files often hold a key beside
// a certificate or a request, and a controller's refusal would come after the key has left this machine.
func checkNoPrivateKey(payload []byte) error {
	var body any
	if json.Unmarshal(payload, &body) != nil { // `csm api` sends what was typed
		body = string(payload)
	}

	if field, found := findPrivateKey("body", body); found {
		return fault.New(fault.Invalid, "private-key", "the request was not sent: its field %.60q holds a private key", field).
			Do("remove the key from that text or file")
	}
	return nil
}

func findPrivateKey(field string, value any) (string, bool) {
	switch v := value.(type) {
	case string:
		return field, !slices.Contains(fieldsForKeys, field) && privateKey.MatchString(v)
	case []any:
		for _, item := range v {
			if holder, found := findPrivateKey(field, item); found {
				return holder, true
			}
		}
	case map[string]any:
		for name, member := range v {
			if holder, found := findPrivateKey(name, member); found {
				return holder, true
			}
		}
	}
	return "", false
}

// spaceForControls puts a reason on one line, as a controller does with the header before it writes the audit entry.
func spaceForControls(reason string) string {
	return strings.TrimSpace(strings.Map(func(c rune) rune {
		if c < ' ' || c == 0x7f {
			return ' '
		}
		return c
	}, reason))
}

// escapeQuery percent-encodes the bytes of a typed query that a URL cannot hold. It keeps existing escapes.
func escapeQuery(query string) string {
	var b strings.Builder
	for _, c := range []byte(query) {
		if c <= ' ' || c >= 0x7f || c == '#' {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}

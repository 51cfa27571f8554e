package cli

import (
	"fmt"
	"net/http"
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

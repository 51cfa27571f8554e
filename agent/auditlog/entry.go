package auditlog

import (
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// The protocol's bounds, in bytes.
const (
	maxRole = 128
	maxName = 222
	maxText = 512
)

// entry is one message of the log:
//
//	user:app|host:…|source:/10.0.0.9|port:…|timestamp:…|type:SELECT|category:QUERY|ks:shop|scope:orders|operation:…
type entry struct {
	role, client, kind, keyspace, scope string
	time                                time.Time
	// operation is a client's text, and may hold secrets.
	operation string
}

// parseEntry takes the first value of each field. Cassandra escapes nothing, but writes what a client controls last.
func parseEntry(message string) (e entry, ok bool) {
	user, rest, _ := strings.Cut(message, "|host:")
	head, operation, _ := strings.Cut(rest, "|operation:")
	field := func(key string) string {
		_, value, _ := strings.Cut(head, key)
		value, _, _ = strings.Cut(value, "|")
		return value
	}
	user, ok = strings.CutPrefix(user, "user:")
	ms, err := strconv.ParseInt(field("|timestamp:"), 10, 48)
	e = entry{role: strings.Clone(clip.Bytes(user, maxRole)), kind: field("|type:"), keyspace: field("|ks:"), scope: field("|scope:"),
		time: time.UnixMilli(ms), operation: operation}
	_, source, _ := strings.Cut(field("|source:"), "/")
	if address, err := netip.ParseAddr(source); err == nil {
		e.client = address.WithZone("").String()
	}
	return e, ok && err == nil && ms >= 0
}

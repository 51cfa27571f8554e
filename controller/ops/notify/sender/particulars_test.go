package sender

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestASIEMGetsEveryItemOfABulkAction(t *testing.T) {
	m := awkwardMessage()
	m.OnBehalfOf, m.Details = "user:alice", map[string]string{"crlReason": "keyCompromise"}
	for i := range 250 {
		m.Touched = append(m.Touched, fmt.Sprintf("MODIFIED tenants/default/certificates/%064d", i))
		m.Items = append(m.Items, fmt.Sprintf("app%d.example", i))
	}
	for _, format := range []Type{Syslog, CEF} {
		all, ids := "", map[string]bool{}
		parts := splitForSyslog(format, []Message{m})
		for i, part := range parts {
			line := syslogLine(format, part)
			if len(line) > maxSyslog || ids[part.ID] || !strings.Contains(line, "user:alice") ||
				!strings.Contains(line, fmt.Sprintf(`"part":%d,"parts":%d`, i+1, len(parts))) {
				t.Fatal(line)
			}
			all, ids[part.ID] = all+line, true
		}
		for _, want := range slices.Concat(m.Touched, m.Items[len(m.Items)-250:], []string{"keyCompromise"}) {
			if !strings.Contains(all, want) {
				t.Fatalf("%s lacks %q", format, want)
			}
		}
	}
}

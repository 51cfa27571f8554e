package sender

import (
	"fmt"
	"net/http"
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
			if _, more, _ := strings.Cut(line, " flexString2="); len(more) > 1023 || strings.Contains(line, "truncated") {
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

func TestAChatGetsTheLinkAfterALongList(t *testing.T) {
	m := message()
	m.Link, m.Items = "https://127.0.0.1/screen", slices.Repeat([]string{strings.Repeat("x", 80)}, 120)
	for kind, want := range map[Type]string{Slack: "Open: " + m.Link, Teams: `{"type":"Action.OpenUrl","url":"` + m.Link + `"}`} {
		url, got := receiver(t, func(http.ResponseWriter, *http.Request) {})
		if err := send(t, Destination{Type: kind}, url+"/hook", Options{}, m); err != nil {
			t.Fatal(err)
		}
		if body := string((<-got).body); !strings.Contains(body, want) {
			t.Errorf("%s: %s", kind, body)
		}
	}
}

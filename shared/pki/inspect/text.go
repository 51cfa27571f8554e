package inspect

import (
	"fmt"
	"strings"
	"time"
	"unicode"
)

// Text formats the item for display, with a final newline. Terminal control characters are replaced.
func (i *Item) Text() string {
	var b strings.Builder
	line := func(name, format string, args ...any) {
		if text := fmt.Sprintf(format, args...); text != "" {
			fmt.Fprintf(&b, "  %-28s %s\n", name, printable(text))
		}
	}
	b.WriteString(map[Kind]string{Certificate: "Certificate", Request: "Certificate request",
		RevocationList: "Revocation list", PublicKey: "Public key", PrivateKey: "Private key"}[i.Kind] + "\n")
	line("alias", "%s", i.Alias)
	line("subject", "%s", i.Subject)
	line("issuer", "%s", i.Issuer)
	line("serial", "%s", i.Serial)
	if i.Kind == Certificate && i.Version != 3 {
		line("version", "%d", i.Version)
	}
	begin, end := "valid from", "valid until"
	if i.Kind == RevocationList {
		begin, end = "issued", "next list"
	}
	for _, t := range []struct {
		name string
		at   *time.Time
	}{{begin, i.NotBefore}, {end, i.NotAfter}} {
		if t.at != nil {
			line(t.name, "%s", t.at.Format(time.RFC3339))
		}
	}
	if i.Key != nil {
		line("key", "%s", i.Key.Algorithm)
		line("key SHA-256", "%s", i.Key.SHA256)
	}
	line("signature", "%s", i.Signature.text())
	line("second signature", "%s", i.Second.text())
	for _, e := range i.Extensions {
		name := e.Name
		if name == "" {
			name = e.OID
		}
		if e.Critical {
			name += " (critical)"
		}
		if len(name) > 28 {
			fmt.Fprintf(&b, "  %s\n", printable(name))
			name = ""
		}
		line(name, "%s", strings.Join(e.Values, ", ")+strings.Repeat(" ", min(1, len(name)))) // an extension without a value is shown too
	}
	if i.Kind == RevocationList {
		line("revoked", "%d certificates", i.RevokedCount)
		for _, r := range i.Revoked {
			line("", "%s  %s  %s", r.Serial, r.Time.Format(time.RFC3339), r.Reason)
		}
		if more := i.RevokedCount - len(i.Revoked); more > 0 {
			line("", "and %d more", more)
		}
	}
	line("SHA-256", "%s", i.SHA256)
	if i.Size > 0 {
		line("size", "%d bytes", i.Size)
	}
	for _, f := range i.Findings {
		line("! "+f.Code, "%s", f.Message)
	}
	return b.String()
}

func (s *Signature) text() string {
	switch {
	case s == nil:
		return ""
	case s.By == ownKey:
		return s.Algorithm + ", verified with its own key"
	case s.State == Verified:
		return s.Algorithm + ", verified with the key of " + s.By
	case s.State == Wrong:
		return s.Algorithm + ", WRONG"
	case s.Reason != "":
		return s.Algorithm + ", not checked: " + s.Reason
	}
	return s.Algorithm + ", not checked: its issuer is not in the file"
}

func printable(s string) string {
	return strings.TrimRight(strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, s), " ")
}

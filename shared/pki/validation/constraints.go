package validation

import (
	"bytes"
	"fmt"
	"net/netip"
	"regexp"
	"strings"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// constraints are the name constraints of a CA (RFC 5280, 4.2.1.10).
type constraints struct{ permitted, excluded []generalName }

func (c *Certificate) readConstraints(in cryptobyte.String) error {
	c.constraints = &constraints{}
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() {
		return errEncoding
	}
	if body.Empty() {
		return fmt.Errorf("it constrains nothing")
	}
	for n, to := range []*[]generalName{&c.constraints.permitted, &c.constraints.excluded} {
		var trees cryptobyte.String
		var present bool
		if !body.ReadOptionalASN1(&trees, &present, cbasn1.Tag(n).ContextSpecific().Constructed()) || present && trees.Empty() {
			return errEncoding
		}
		for !trees.Empty() {
			var tree cryptobyte.String
			if !trees.ReadASN1(&tree, cbasn1.SEQUENCE) {
				return errEncoding
			}
			base, err := readBase(&tree)
			if err != nil {
				return err
			}
			if !tree.Empty() && !bytes.Equal(tree, []byte{0x80, 1, 0}) { // minimum 0 is the default
				return fmt.Errorf("the constraint on %s has a minimum or maximum, which RFC 5280 does not use", base)
			}
			*to = append(*to, base)
		}
	}
	if !body.Empty() {
		return errEncoding
	}
	return nil
}

func readBase(tree *cryptobyte.String) (generalName, error) {
	base, err := readGeneralName(tree)
	if err != nil {
		return base, err
	}
	if base.kind == rfc822Name || base.kind == dnsName || base.kind == uriName {
		host := base.text[strings.LastIndexByte(base.text, '@')+1:]
		if _, err := hostName(strings.TrimPrefix(host, ".")); err != nil && base.text != "" ||
			host != base.text && base.kind != rfc822Name {
			return base, fmt.Errorf("the constraint %q on %ss is no host or domain, and would hold for none", base.text, base.kind)
		}
	}
	if base.kind == rfc822Name && strings.Count(base.text, "@") > 1 {
		if _, _, err := splitMailbox(base.text); err != nil {
			return base, fmt.Errorf("the constraint %q would hold for no address: %v", base.text, err)
		}
	}
	if base.kind != ipAddress {
		return base, nil
	}
	if len(base.bytes) != 8 && len(base.bytes) != 32 {
		return base, fmt.Errorf("an address range has %d bytes instead of 8 or 32", len(base.bytes))
	}
	if _, ok := network(base); !ok {
		return base, fmt.Errorf("the address range %x has a mask that is no prefix", base.bytes)
	}
	return base, nil
}

// network decodes an IP address constraint, which is an address followed by a mask.
func network(base generalName) (netip.Prefix, bool) {
	half := len(base.bytes) / 2
	a, _ := netip.AddrFromSlice(base.bytes[:half])
	bits, ended := 0, false
	for _, b := range base.bytes[half:] {
		for n := 7; n >= 0; n-- {
			one := b>>n&1 == 1
			if one && ended {
				return netip.Prefix{}, false
			}
			if ended = !one; one {
				bits++
			}
		}
	}
	return netip.PrefixFrom(a, bits).Masked(), true
}

func (b generalName) constraint() string {
	if b.kind == ipAddress {
		if p, ok := network(b); ok {
			return p.String()
		}
	}
	return b.String()
}

// refuses returns why a name violates the constraints, or "". spend counts one comparison and returns false once the
// budget is used up.
func (l *constraints) refuses(n generalName, spend func() bool) string {
	for _, base := range l.excluded {
		if !spend() {
			return "there are too many names and constraints to compare"
		}
		if !sameForm(n, base) {
			continue
		}
		in, err := reaches(n, base)
		if err != nil {
			return fmt.Sprintf("the %s %s cannot be compared with the constraint %s: %v", n.kind, n, base.constraint(), err)
		}
		if in {
			return fmt.Sprintf("the %s %s is in the excluded %s", n.kind, n, base.constraint())
		}
	}
	var allowed []string
	for _, base := range l.permitted {
		if !spend() {
			return "there are too many names and constraints to compare"
		}
		if !sameForm(n, base) {
			continue
		}
		in, err := inside(n, base)
		if err != nil {
			return fmt.Sprintf("the %s %s cannot be compared with the constraint %s: %v", n.kind, n, base.constraint(), err)
		}
		if in {
			return ""
		}
		if len(allowed) < 5 {
			allowed = append(allowed, base.constraint())
		}
	}
	if allowed != nil {
		return fmt.Sprintf("the %s %s is not in the permitted %s", n.kind, n, strings.Join(allowed, ", "))
	}
	return ""
}

// sameForm reports whether a constraint applies to names of n's type. E-mail constraints apply to both kinds of mailbox
// (RFC 9598, 6).
func sameForm(n, base generalName) bool {
	if n.kind == otherName && n.id == mailboxUTF8 && base.kind == rfc822Name {
		return true
	}
	return n.kind == base.kind && n.id == base.id
}

// inside reports whether everything that n matches is in the subtree of a constraint.
func inside(n, base generalName) (bool, error) {
	switch base.kind {
	case directoryName:
		return n.dir.within(base.dir), nil
	case dnsName:
		host, err := hostName(strings.TrimPrefix(n.text, "*."))
		if err != nil {
			return false, err
		}
		// "*.example.com" matches only names below example.com, so it also fits the constraint ".example.com".
		return belowDomain(host, base.text) || strings.HasPrefix(n.text, "*.") && strings.EqualFold("."+host, base.text), nil
	case rfc822Name:
		return mailInside(n.text, base.text)
	case uriName:
		host, err := uriHost(n.text)
		if err != nil {
			return false, err
		}
		return hostOrDomain(host, base.text), nil
	case ipAddress:
		a, _ := netip.AddrFromSlice(n.bytes)
		p, _ := network(base)
		return p.Contains(a), nil
	}
	return false, fmt.Errorf("constraints on this kind of name are not supported")
}

// reaches reports whether anything that n matches is in the subtree of a constraint. It differs from inside only for
// wildcards: *.example.com matches an excluded host.example.com.
func reaches(n, base generalName) (bool, error) {
	in, err := inside(n, base)
	if in || err != nil || base.kind != dnsName || !strings.HasPrefix(n.text, "*.") || strings.HasPrefix(base.text, ".") {
		return in, err
	}
	_, above, _ := strings.Cut(base.text, ".")
	return strings.EqualFold(above, n.text[2:]), nil
}

// belowDomain reports whether host is domain or a subdomain of it. With a leading dot, only subdomains match; that form
// is in OpenSSL's manual but not in RFC 5280. The empty domain matches all hosts.
func belowDomain(host, domain string) bool {
	host, domain = strings.ToLower(host), strings.ToLower(domain)
	if domain == "" || host == domain {
		return true
	}
	return strings.HasSuffix(host, "."+strings.TrimPrefix(domain, "."))
}

// hostOrDomain is the rule for hosts in e-mail addresses and URIs: one host, or with a leading dot all below a domain.
func hostOrDomain(host, base string) bool {
	if strings.HasPrefix(base, ".") {
		return strings.HasSuffix(strings.ToLower(host), strings.ToLower(base))
	}
	return base == "" || strings.EqualFold(host, base)
}

// hostName refuses an invalid host name, which could otherwise slip through a string comparison.
func hostName(s string) (string, error) {
	if s == "" || len(s) > 253 {
		return "", fmt.Errorf("it is no host name")
	}
	for label := range strings.SplitSeq(s, ".") {
		if label == "" || len(label) > 63 || strings.ContainsFunc(label, func(r rune) bool {
			return r != '-' && r != '_' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
		}) {
			return "", fmt.Errorf("it is no host name")
		}
	}
	return s, nil
}

// mailInside compares a mailbox with a constraint: a mailbox, all mailboxes of a host, or with a leading dot all below a domain. Only the
// host is compared without regard to letter case.
func mailInside(mail, base string) (bool, error) {
	local, host, err := splitMailbox(mail)
	if err != nil {
		return false, err
	}
	if at := strings.LastIndexByte(base, '@'); at >= 0 {
		return local == base[:at] && strings.EqualFold(host, base[at+1:]), nil
	}
	return hostOrDomain(host, base), nil
}

// quotedString is the only form in which the local part of a mailbox may contain an @ (RFC 5321, 4.1.2).
var quotedString = regexp.MustCompile(`^"([^"\\]|\\.)*"$`)

// splitMailbox splits an address at its @. It refuses addresses in which programs would find different hosts.
func splitMailbox(mail string) (local, host string, _ error) {
	at := strings.LastIndexByte(mail, '@')
	if at <= 0 {
		return "", "", fmt.Errorf("it is no mailbox")
	}
	local, host = mail[:at], mail[at+1:]
	if strings.Contains(local, "@") && !quotedString.MatchString(local) {
		return "", "", fmt.Errorf("it is no mailbox: it has more than one unquoted @")
	}
	if _, err := hostName(host); err != nil {
		return "", "", fmt.Errorf("its part behind the @ is no host name")
	}
	return local, host, nil
}

// uriHost returns the host of a URI. If URIs are constrained, RFC 5280 rejects one without a host or with an IP
// address.
func uriHost(s string) (string, error) {
	_, rest, found := strings.Cut(s, "://")
	if !found {
		return "", fmt.Errorf("it has no host")
	}
	if end := strings.IndexAny(rest, "/?#\\"); end >= 0 {
		rest = rest[:end]
	}
	if strings.Count(rest, "@") > 1 { // RFC 3986, 3.2.1; programs disagree about the host
		return "", fmt.Errorf("it has more than one @ before its path")
	}
	rest = rest[strings.LastIndexByte(rest, '@')+1:]
	if colon := strings.LastIndexByte(rest, ':'); colon >= 0 && !strings.HasSuffix(rest, "]") {
		rest = rest[:colon]
	}
	if _, err := netip.ParseAddr(strings.Trim(rest, "[]")); err == nil {
		return "", fmt.Errorf("it has an address in the place of a host name")
	}
	return hostName(rest)
}

// constrained returns the names that constraints apply to: the subject, each subjectAltName, and the subject's e-mail
// addresses if subjectAltName has none.
func (c *Certificate) constrained() []generalName {
	out := make([]generalName, 0, len(c.names)+1)
	if !c.Subject.Empty() {
		out = append(out, generalName{kind: directoryName, dir: c.Subject})
	}
	mail := false
	for _, n := range c.names {
		mail = mail || n.kind == rfc822Name
		out = append(out, n)
	}
	for _, m := range c.Subject.mail {
		if !mail {
			out = append(out, generalName{kind: rfc822Name, text: m})
		}
	}
	return out
}

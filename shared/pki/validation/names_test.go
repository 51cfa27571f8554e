package validation

import (
	"encoding/asn1"
	"encoding/hex"
	"net/netip"
	"strings"
	"testing"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// dn builds a name from attributes like CN=x. A leading ! encodes the value as UTF8String instead of PrintableString.
func dn(t testing.TB, parts ...string) Name {
	t.Helper()
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		for _, p := range parts {
			tag := cbasn1.PrintableString
			if rest, ok := strings.CutPrefix(p, "!"); ok {
				p, tag = rest, cbasn1.UTF8String
			}
			label, value, _ := strings.Cut(p, "=")
			id := map[string]asn1.ObjectIdentifier{"CN": {2, 5, 4, 3}, "O": {2, 5, 4, 10}, "OU": {2, 5, 4, 11}, "C": {2, 5, 4, 6}}[label]
			b.AddASN1(cbasn1.SET, func(b *cryptobyte.Builder) {
				b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
					b.AddASN1ObjectIdentifier(id)
					b.AddASN1(tag, func(b *cryptobyte.Builder) { b.AddBytes([]byte(value)) })
				})
			})
		}
	})
	in := cryptobyte.String(b.BytesOrPanic())
	n, ok := readName(&in)
	if !ok {
		t.Fatal(parts)
	}
	return n
}

func TestNamesAreComparedAsPeopleReadThem(t *testing.T) {
	a := dn(t, "C=DE", "O=Acme  Ltd", "CN=Root")
	if b := dn(t, "C=de", "!O=ACME ltd ", "!CN=root"); !a.equal(b) {
		t.Errorf("%s is not %s", a, b)
	}
	for _, b := range []Name{dn(t, "C=DE", "CN=Root", "O=Acme Ltd"), dn(t, "C=DE", "O=AcmeLtd", "CN=Root"),
		dn(t, "C=DE", "O=Acme Ltd"), dn(t, "C=DE", "OU=Acme Ltd", "CN=Root")} {
		if a.equal(b) {
			t.Errorf("%s is %s", a, b)
		}
	}
	if !a.within(dn(t, "C=DE")) || !a.within(dn(t)) || a.within(dn(t, "O=Acme Ltd")) {
		t.Error("the subtree of a name is wrong")
	}
	if s := dn(t, "O=a, b", "CN=#x").String(); s != `CN=\#x,O=a\, b` {
		t.Error(s)
	}
}

// general reads "DNS:x", "IP:10.0.0.1", "IP:10.0.0.0/8", "mail:x", "URI:x", "DN:O=x/CN=y", "other:1.2.3".
func general(t testing.TB, s string) generalName {
	t.Helper()
	kind, value, _ := strings.Cut(s, ":")
	switch kind {
	case "DNS":
		return generalName{kind: dnsName, text: value}
	case "mail":
		return generalName{kind: rfc822Name, text: value}
	case "mail8":
		return generalName{kind: otherName, id: mailboxUTF8, text: value}
	case "URI":
		return generalName{kind: uriName, text: value}
	case "other":
		return generalName{kind: otherName, id: known(value)}
	case "DN":
		return generalName{kind: directoryName, dir: dn(t, strings.FieldsFunc(value, func(r rune) bool { return r == '/' })...)}
	}
	if p, err := netip.ParsePrefix(value); err == nil {
		mask := make([]byte, p.Addr().BitLen()/8)
		for i := range p.Bits() {
			mask[i/8] |= 0x80 >> (i % 8)
		}
		return generalName{kind: ipAddress, bytes: append(p.Addr().AsSlice(), mask...)}
	}
	return generalName{kind: ipAddress, bytes: netip.MustParseAddr(value).AsSlice()}
}

func TestNameConstraints(t *testing.T) {
	for _, x := range []struct{ name, constraint, in, out string }{
		{"DNS", "DNS:example.org", "DNS:example.org DNS:a.b.EXAMPLE.org DNS:*.example.org",
			"DNS:badexample.org DNS:org DNS:example.org. DNS:*.org"},
		{"one host", "DNS:n1.example.org", "DNS:n1.example.org DNS:a.n1.example.org", "DNS:*.example.org DNS:n2.example.org"},
		{"a leading dot", "DNS:.example.org", "DNS:a.example.org DNS:*.example.org", "DNS:example.org DNS:aexample.org"},
		{"all DNS names", "DNS:", "DNS:a DNS:a.b", "DNS:a..b"},
		{"IPv4", "IP:10.0.0.0/8", "IP:10.1.2.3", "IP:11.0.0.1 IP:fd00::1 IP:::ffff:10.1.2.3"},
		{"IPv6", "IP:fd00::/8", "IP:fd12::1", "IP:fe80::1 IP:10.0.0.1"},
		{"a host's mailboxes", "mail:example.org", "mail:ada@example.org mail:ada@EXAMPLE.org mail8:ädä@example.org",
			"mail:ada@a.example.org mail:ada mail:@example.org mail8:ada@example.com"},
		{"a domain's mailboxes", "mail:.example.org", "mail:ada@a.example.org", "mail:ada@example.org"},
		{"two @", "mail:example.org", `mail:"a@b"@example.org`, `mail:a@b@example.org mail:"a"@"b"@example.org mail8:ä@b@example.org`},
		{"two @ in a URI", "URI:example.org", "URI:https://a@example.org/@", "URI:https://a@b@example.org/"},
		{"one mailbox", "mail:ada@example.org", "mail:ada@Example.org", "mail:Ada@example.org mail:bob@example.org"},
		{"a host's URIs", "URI:example.org", "URI:spiffe://example.org/node URI:https://u:p@example.org:99/x?y#z",
			"URI:https://a.example.org URI:https://10.0.0.1/ URI:https://[::1]:8/ URI:urn:a:b URI:https://x.com/@example.org URI:https://x.com\\@example.org"},
		{"a domain's URIs", "URI:.example.org", "URI:https://a.example.org/", "URI:https://example.org/ URI:https:///example.org"},
		{"directory names", "DN:C=DE/O=Acme", "DN:C=DE/O=acme/CN=x DN:C=DE/O=Acme", "DN:C=DE/CN=Acme DN:O=Acme/C=DE DN:C=DE"},
		{"names without a rule for constraints", "other:1.2.3", "other:1.2.4", "other:1.2.3"},
	} {
		base := general(t, x.constraint)
		spend := func() bool { return true }
		permit, exclude := constraints{permitted: []generalName{base}}, constraints{excluded: []generalName{base}}
		for n := range strings.FieldsSeq(x.in) {
			if why := permit.refuses(general(t, n), spend); why != "" {
				t.Errorf("%s: permitted %s refuses %s: %s", x.name, x.constraint, n, why)
			}
			if n != "other:1.2.4" && exclude.refuses(general(t, n), spend) == "" {
				t.Errorf("%s: excluded %s lets %s pass", x.name, x.constraint, n)
			}
		}
		for n := range strings.FieldsSeq(x.out) {
			if permit.refuses(general(t, n), spend) == "" {
				t.Errorf("%s: permitted %s lets %s pass", x.name, x.constraint, n)
			}
		}
		if why := permit.refuses(generalName{kind: registeredID}, spend); why != "" {
			t.Errorf("%s: a name of another kind is refused: %s", x.name, why)
		}
		if permit.refuses(general(t, strings.Fields(x.in)[0]), func() bool { return false }) == "" {
			t.Errorf("%s: names pass without being compared", x.name)
		}
	}
	excluded := constraints{excluded: []generalName{general(t, "DNS:n1.example.org")}}
	for n, refused := range map[string]bool{"DNS:*.example.org": true, "DNS:n2.example.org": false,
		"DNS:*.a.example.org": false, "DNS:*.n1.example.org": true} {
		if why := excluded.refuses(general(t, n), func() bool { return true }); (why != "") != refused {
			t.Errorf("excluded n1.example.org, %s: %q", n, why)
		}
	}
}

func TestHosts(t *testing.T) {
	c := &Certificate{names: []generalName{general(t, "DNS:n1.example.org"), general(t, "DNS:*.ring.example.org"),
		general(t, "IP:10.0.0.1"), general(t, "IP:fd00::1"), general(t, "DNS:10.0.0.2")}}
	for host, want := range map[string]bool{"n1.example.org": true, "N1.Example.Org.": true, "a.ring.example.org": true,
		"10.0.0.1": true, "fd00:0::1": true, "[fd00::1]": true, "::ffff:10.0.0.1": true,
		"a.b.ring.example.org": false, "ring.example.org": false, "*.ring.example.org": false, "10.0.0.2": false,
		"n2.example.org": false, "": false} {
		if c.matchesHost(host) != want {
			t.Errorf("%q: %t", host, !want)
		}
	}
}

func TestAMaskMustBeAPrefix(t *testing.T) {
	for mask, want := range map[string]bool{"ffffff00": true, "00000000": true, "ffffffff": true, "ff00ff00": false, "7fffffff": false} {
		b, _ := hex.DecodeString("0a000000" + mask)
		if _, ok := network(generalName{kind: ipAddress, bytes: b}); ok != want {
			t.Error(mask)
		}
	}
}

package egress

import (
	"net/netip"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// These tests only compare addresses. They connect to none.

func TestWhatANetworkCovers(t *testing.T) {
	for _, c := range []struct {
		network, address string
		want             bool
	}{
		{"10.2.0.0/16", "10.2.3.4", true},
		{"10.2.0.0/16", "::ffff:10.2.3.4", true},
		{"10.2.0.0/16", "10.3.0.1", false},
		{" ::ffff:10.2.0.7 ", "10.2.0.7", true},
		{"0.0.0.0/0", "10.0.0.1", true},
		{"0.0.0.0/0", "127.0.0.1", false},
		{"0.0.0.0/0", "::ffff:127.0.0.1", false},
		{"127.0.0.0/8", "127.0.0.1", true},
		{"127.0.1.0/24", "127.0.1.1", true},
		{"169.254.0.0/15", "169.254.1.1", false},
		{"169.254.0.0/16", "169.254.1.1", true},
		{"::/0", "::1", false},
		{"::/0", "::ffff:10.0.0.1", false},
		{"::1", "::1", true},
		{"fe80::/9", "fe80::1", false},
		{"fe80::/10", "fe80::1", true},
		{"fe80::/10", "fe80::1%eth0", false},
		{"0.0.0.0", "0.0.0.0", false},
		{"::", "::", false},
		{"224.0.0.0/4", "224.0.0.1", false},
	} {
		network, err := ParseNetwork(c.network)
		if err != nil || Covers(network, netip.MustParseAddr(c.address)) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
	for _, text := range []string{"", "example.net", "10.0.0.1/8", "fe80::1%eth0", "::ffff:10.0.0.0/104"} {
		if _, err := ParseNetwork(text); !fault.HasReason(err, "bad-range") {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestWhatAnAllowlistAllows(t *testing.T) {
	for _, c := range []struct {
		entry, host, address string
		want                 bool
	}{
		{"10.20.0.0/16", "x", "10.20.3.4:25", true},
		{"10.20.0.0/16", "x", "[::ffff:10.20.3.4]:25", true},
		{"10.20.0.0/16", "x", "10.21.3.4:25", false},
		{"10.20.0.0/16:443", "x", "10.20.3.4:25", false},
		{"[2001:db8::1]:443", "x", "[2001:db8::1]:443", true},
		{"Hooks.Example.net", "hooks.example.net.", "203.0.113.5:443", true},
		{"hooks.example.net", "hooks.example.net", "10.0.0.1:443", false},
		{"hooks.example.net", "hooks.example.net", "100.64.0.1:443", false},
		{"*.example.net", "a.b.example.net", "203.0.113.5:443", true},
		{"*.example.net", "badexample.net", "203.0.113.5:443", false},
		{"0.0.0.0/0", "x", "169.254.1.1:80", false},
		{"0.0.0.0/0", "x", "0.0.0.0:80", false},
		{"::/0", "x", "[::1]:80", false},
		{"fe80::/64", "x", "[fe80::1%eth0]:22", true},
		{"localhost", "localhost", "127.0.0.1:80", false},
		{"hooks.example.net", "hooks.example.net", "0.0.0.0:443", false},
		{"hooks.example.net", "hooks.example.net", "224.0.0.1:443", false},
		{"hooks.example.net", "hooks.example.net", "[64:ff9b::a00:1]:443", false},
	} {
		list, err := ParseAllowlist([]string{c.entry})
		if err != nil || list.Allows(c.host, netip.MustParseAddrPort(c.address)) != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
	for _, entry := range []string{"", "*", "https://example.net", "10.0.0.1/8", "10.0.0", "example.net:0", "a b",
		"a.*.net", " 10.0.0.1", "fe80::1%eth0", "::ffff:10.0.0.0/104"} {
		if _, err := ParseAllowlist([]string{entry}); err == nil {
			t.Errorf("%q was accepted", entry)
		}
	}
}

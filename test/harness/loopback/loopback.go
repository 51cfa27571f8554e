// Package loopback keeps tests in process from reaching the network of the machine that runs them.
//
// A test binary that imports it resolves only the names of the hosts file, unless the test gives a resolver of its own. Import it
// wherever the code under test may look up a made-up name or address. Only is the guard for dialers.
package loopback

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"testing"
)

var errNoDNS = errors.New("tests ask no DNS server")

func init() {
	if testing.Testing() {
		RefuseDNS()
	}
}

// RefuseDNS limits the default resolver to the hosts file. Call it before the first lookup.
func RefuseDNS() {
	net.DefaultResolver.PreferGo = true
	net.DefaultResolver.Dial = func(context.Context, string, string) (net.Conn, error) { return nil, errNoDNS }
}

// Only returns a net.Dialer.Control that fails the test, before any packet is sent, for an address that is not on loopback.
func Only(t interface{ Errorf(string, ...any) }) func(network, address string, _ syscall.RawConn) error {
	return func(_, address string, _ syscall.RawConn) error {
		to, err := netip.ParseAddrPort(address)
		if err == nil && to.Addr().IsLoopback() {
			return nil
		}

		t.Errorf("got a connection to %s, want only loopback: give the node or target an address that the test listens on", address)
		return fmt.Errorf("%s is not on loopback", address)
	}
}

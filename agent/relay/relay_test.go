package relay

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// between is a pipe with the addresses of a TCP connection.
type between struct {
	net.Conn
	own, peer string
}

func (c between) LocalAddr() net.Addr  { return &net.TCPAddr{IP: net.ParseIP(c.own)} }
func (c between) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.peer)} }

func TestAPasswordDoesNotLeaveTheHostInPlaintext(t *testing.T) {
	const own = "192.0.2.1"

	for peer, wantRefusal := range map[string]bool{own: false, "192.0.2.2": true} {
		r := New(func() (netip.AddrPort, error) { return netip.ParseAddrPort(peer + ":9042") }, slog.New(slog.DiscardHandler))
		r.connect = func(context.Context, string, string) (net.Conn, error) {
			near, _ := net.Pipe()
			return between{near, own, peer}, nil
		}

		if _, err := r.dial(t.Context()); fault.HasReason(err, "cql-plaintext-remote") != wantRefusal {
			t.Errorf("to %s: got %v, want a refusal: %t", peer, err, wantRefusal)
		}
	}
}

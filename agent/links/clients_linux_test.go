package links

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"testing"
	"time"
)

// uncuttable is a kernel without CONFIG_INET_DIAG_DESTROY. It also needs no privilege.
type uncuttable struct{ kernel }

func (uncuttable) Cut(Link) error { return ErrUncuttable("not in this test") }

func TestOnlyTheNamedClientLosesItsConnection(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	connect := func() (accepted net.Conn) {
		client, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		if accepted, err = listener.Accept(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = errors.Join(client.Close(), accepted.Close()) })
		return accepted
	}
	old, other := connect(), connect()

	port := netip.MustParseAddrPort(listener.Addr().String())
	site := Site{ClientPorts: func() ([]Port, error) {
		return []Port{{Address: port.Addr(), Number: port.Port(), PID: os.Getpid()}}, nil
	}}
	done, err := closeClients(uncuttable{}, site, []netip.AddrPort{netip.MustParseAddrPort(old.RemoteAddr().String())})
	if err != nil || done.Cut != 1 {
		t.Fatalf("got %d closed connections and %v, want one", done.Cut, err)
	}

	for conn, want := range map[net.Conn]bool{old: false, other: true} {
		_ = conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond)) // fails only for a closed connection, and so does Read
		_, err := conn.Read(make([]byte, 1))
		if isOpen := errors.Is(err, os.ErrDeadlineExceeded); isOpen != want {
			t.Errorf("%s: got %v, want it to be open: %t", conn.RemoteAddr(), err, want)
		}
	}
}

// listed is a table with fixed connections, whose closing does nothing.
type listed []Link

func (l listed) Links(Port) ([]Link, error) { return slices.Clone(l), nil }
func (listed) Cuttable() error              { return nil }
func (listed) Cut(Link) error               { return nil }

func TestTheHelperClosesOnlyAFewAcceptedConnections(t *testing.T) {
	client := netip.MustParseAddrPort("192.0.2.1:9042")
	site := Site{ClientPorts: func() ([]Port, error) { return []Port{{Number: 9042}}, nil }}

	done, err := closeClients(listed{{Remote: client, Outbound: true}}, site, []netip.AddrPort{client})
	if err != nil || done.Cut != 0 {
		t.Errorf("a connection to another node's CQL port: got %d closed and %v, want none", done.Cut, err)
	}

	done, err = closeClients(listed{{Remote: client}}, site, slices.Repeat([]netip.AddrPort{client}, MaxCut+1))
	if err == nil {
		t.Errorf("too many clients: got %d closed, want a refusal", done.Cut)
	}
}

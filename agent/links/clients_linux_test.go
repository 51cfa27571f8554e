package links

import (
	"errors"
	"net"
	"net/netip"
	"os"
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

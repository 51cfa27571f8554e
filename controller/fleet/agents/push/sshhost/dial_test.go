package sshhost

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestLoginsAreLimitedForEachAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p Pacer
		var begun atomic.Int32
		finish := make(chan error)
		for range 20 {
			for _, address := range []string{"a:22", "b:22"} {
				go p.pace(context.Background(), address, func() error {
					begun.Add(1)
					return <-finish
				})
			}
		}
		if synctest.Wait(); begun.Load() != 2*maxLogins {
			t.Errorf("%d logins at once", begun.Load())
		}
		close(finish)
		if synctest.Wait(); begun.Load() != 40 || len(p.queues) > 0 {
			t.Errorf("%d logins, and %d queues are left", begun.Load(), len(p.queues))
		}
	})
}

func TestALoginThatIsDroppedDiffersFromAClosedPort(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		if c, err := l.Accept(); err == nil {
			l.Close()
			c.Close()
		}
	}()
	signer, key := newKey(t)
	d := Dialer{Signer: signer, Allows: func(string, netip.AddrPort) bool { return true }, Pacer: &Pacer{}}
	for _, dropped := range []bool{true, false} {
		if _, err := d.Dial(t.Context(), []Host{{Address: l.Addr().String(), Keys: []string{key}}}); err == nil || IsDropped(err) != dropped {
			t.Errorf("%v; dropped should be %t", err, dropped)
		}
	}
}

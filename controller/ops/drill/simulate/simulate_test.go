package simulate

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// pair returns a real TCP connection. Bytes written to far are read from near, which is subject to the faults of s.
func pair(t *testing.T, s *Simulator, sender string) (near, far net.Conn) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if far, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if sender == "" {
		near, err = s.Listener(l).Accept()
	} else {
		var raw net.Conn
		raw, err = l.Accept()
		var known func(string)
		near, known = s.Line(raw)
		known(sender)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { near.Close(); far.Close() })
	return near, far
}

func arrives(t *testing.T, near net.Conn, what string, within time.Duration) bool {
	t.Helper()
	if err := near.SetReadDeadline(time.Now().Add(within)); err != nil {
		t.Fatal(err)
	}
	defer near.SetReadDeadline(time.Time{})
	b := make([]byte, len(what))
	n, err := io.ReadFull(near, b)
	if n == 0 && errors.Is(err, os.ErrDeadlineExceeded) {
		return false
	}
	if err != nil || string(b) != what {
		t.Fatalf("%q came, %v", b[:n], err)
	}
	return true
}

func send(t *testing.T, far net.Conn, what string) {
	t.Helper()
	if _, err := far.Write([]byte(what)); err != nil {
		t.Fatal(err)
	}
}

func TestHeldBytesArriveInOrderWhenTheFaultEnds(t *testing.T) {
	for _, c := range []struct {
		name, sender string
		fault        Fault
	}{{"from a controller", "csm2", Fault{Deaf: []string{"csm2"}}}, {"from a client", "", Fault{Clients: true}}} {
		t.Run(c.name, func(t *testing.T) {
			s := &Simulator{}
			near, far := pair(t, s, c.sender)
			send(t, far, "one ")
			if !arrives(t, near, "one ", 5*time.Second) {
				t.Fatal("nothing arrives without a fault")
			}
			if err := s.Begin("run", c.fault, Longest); err != nil {
				t.Fatal(err)
			}
			send(t, far, "two ")
			if arrives(t, near, "two ", 50*time.Millisecond) {
				t.Fatal("it arrived during the fault")
			}
			send(t, far, "three ")
			s.End("another run")
			if arrives(t, near, "two ", 20*time.Millisecond) {
				t.Fatal("the end of another run ended it")
			}
			s.End("run")
			if !arrives(t, near, "two three ", 5*time.Second) {
				t.Fatal("held bytes were lost")
			}
			send(t, far, "four")
			if !arrives(t, near, "four", 5*time.Second) {
				t.Fatal("nothing arrives after the fault")
			}
		})
	}
}

func TestOthersAreHeard(t *testing.T) {
	s := &Simulator{}
	other, far := pair(t, s, "csm3")
	client, person := pair(t, s, "")
	if err := s.Begin("run", Fault{Deaf: []string{"csm2"}}, Longest); err != nil {
		t.Fatal(err)
	}
	send(t, far, "x")
	send(t, person, "y")
	if !arrives(t, other, "x", 5*time.Second) || !arrives(t, client, "y", 5*time.Second) {
		t.Error("a fault held back what it does not name")
	}
}

func TestASlowLinkDelaysEachMessageByTheSameTime(t *testing.T) {
	s := &Simulator{}
	near, far := pair(t, s, "csm2")
	const delay = 150 * time.Millisecond
	if err := s.Begin("run", Fault{Deaf: []string{"csm2"}, Delay: delay}, Longest); err != nil {
		t.Fatal(err)
	}
	sent := make(chan time.Time, 10)
	var came []time.Time
	go func() {
		for range 10 {
			sent <- time.Now()
			far.Write([]byte("m"))
			time.Sleep(20 * time.Millisecond)
		}
		far.Close()
	}()
	for b := make([]byte, 1); ; {
		if _, err := near.Read(b); err != nil {
			break
		}
		came = append(came, time.Now())
	}
	if len(came) != 10 {
		t.Fatalf("%d of 10 messages came", len(came))
	}
	var took []time.Duration
	first := time.Now()
	for _, at := range came {
		began := <-sent
		took = append(took, at.Sub(began))
		if began.Before(first) {
			first = began
		}
	}
	if slices.Min(took) < delay { // the longest depends on how busy this machine is
		t.Errorf("messages took %v, not %v", took, delay)
	}
	if all := came[9].Sub(first); all > 10*delay {
		t.Errorf("the delays add up: %v for all", all)
	}
}

func TestWhoWaitsForHeldBytesIsWokenByAClose(t *testing.T) {
	s := &Simulator{}
	near, far := pair(t, s, "csm2")
	if err := s.Begin("run", Fault{Deaf: []string{"csm2"}}, Longest); err != nil {
		t.Fatal(err)
	}
	send(t, far, "x")
	ended := make(chan error)
	go func() {
		_, err := near.Read(make([]byte, 1))
		ended <- err
	}()
	time.Sleep(20 * time.Millisecond)
	near.Close()
	select {
	case err := <-ended:
		if !errors.Is(err, net.ErrClosed) {
			t.Error(err)
		}
	case <-time.After(5 * time.Second):
		t.Error("it still waits")
	}
}

func TestAFaultEndsByItself(t *testing.T) {
	s := &Simulator{}
	if err := s.Begin("run", Fault{DiskFull: true, Token: "a", Clock: -time.Hour}, 100*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	if off := time.Until(s.Clock().Now()); !s.DiskFull() || !s.TokenLost("a") || s.TokenLost("b") || s.Fails() != "run" ||
		off > -59*time.Minute {
		t.Errorf("it does not fail as it should: the clock is off by %v", off)
	}
	if err := s.Begin("second", Fault{}, time.Second); !fault.HasReason(err, "fault-runs") {
		t.Errorf("a second fault began: %v", err)
	}
	for end := time.Now().Add(5 * time.Second); s.Fails() != "" && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
	if s.DiskFull() || s.TokenLost("a") || s.Fails() != "" || time.Until(s.Clock().Now()).Abs() > time.Minute {
		t.Error("it did not end")
	}
	for _, d := range []time.Duration{0, -1, Longest + 1} {
		if err := s.Begin("long", Fault{}, d); !fault.HasReason(err, "bad-fault-time") {
			t.Errorf("a fault of %v: %v", d, err)
		}
	}
}

package probe

import (
	"bytes"
	"encoding/hex"
	"io"
	"net"
	"net/netip"
	"testing"
)

// The frame was taken by Cassandra 5.0.8, which answered it with an Accept frame (ring test).
func TestTheInitiateFrameHasCassandrasBytes(t *testing.T) {
	got := hex.EncodeToString(initiateFrame(netip.MustParseAddrPort("127.0.0.9:7000")))
	if want := "ca552dfac8c80c22067f0000091b58"; got[:len(want)] != want || len(got) != len(want)+8 {
		t.Errorf("frame = %s", got)
	}
	if l := initiateFrame(netip.MustParseAddrPort("[::1]:7000"))[8]; l != 18 {
		t.Errorf("an IPv6 address takes %d bytes with its port", l)
	}
	if a, b := initiateFrame(netip.MustParseAddrPort("[::ffff:127.0.0.9]:7000")), initiateFrame(netip.MustParseAddrPort("127.0.0.9:7000")); string(a) != string(b) {
		t.Error("an IPv4 address in IPv6 clothes must be sent as IPv4")
	}
}

func TestTheGreetingComesFromAnAddressThatEverySnitchKnows(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	own, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer own.Close()
	go func() { _ = Greet(own) }() // it gets no answer

	node, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer node.Close()

	want := initiateFrame(netip.MustParseAddrPort(l.Addr().String()))
	got := make([]byte, len(want))
	if _, err := io.ReadFull(node, got); !bytes.Equal(got, want) {
		t.Errorf("got %x and %v, want %x", got, err, want)
	}
}

func TestAnAnswerWithAWrongChecksumIsNoAcceptFrame(t *testing.T) {
	if _, _, err := parseAccept(make([]byte, acceptSize)); err == nil {
		t.Error("twelve zero bytes were taken for an Accept frame")
	}
	if _, _, err := parseAccept(nil); err == nil {
		t.Error("nothing was taken for an Accept frame")
	}
}

func FuzzParseAccept(f *testing.F) {
	f.Add([]byte("123456789012"))
	f.Fuzz(func(t *testing.T, b []byte) { parseAccept(b) })
}

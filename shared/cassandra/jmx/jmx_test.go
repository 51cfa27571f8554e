package jmx

import (
	"bytes"
	"io"
	"net"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/port"
)

// answer is a return with a value, as a server writes it.
func answer(kind byte, value ...byte) []byte {
	head := append(slices.Clone(streamHeader), tcBlockData, 15, kind)
	return append(append(head, make([]byte, 14)...), value...)
}

func TestMethodsGoByTheHashesOfTheirStubs(t *testing.T) {
	// As the JDK's own stubs of RMIServer and RMIConnection have them.
	for want, got := range map[int64]int64{-1089742558549201240: newClient, -4742752445160157748: closeClient,
		-1089783104982388203: getAttribute, 1434350937885235744: invoke} {
		if got != want {
			t.Errorf("%d, want %d", got, want)
		}
	}
}

func TestReferencesLeadBackToWhatWasWritten(t *testing.T) {
	// An array of the same string twice: the class is 0x7e0000, the array 0x7e0001, the string 0x7e0002.
	b := texts("10.0.0.1", "x")
	b = append(b[:len(b)-len(text("x"))], tcReference, 0, 0x7e, 0, 2)
	r := newReader(bytes.NewReader(answer(returned, b...)))
	if kind, v := r.reply(); kind != returned || r.err != nil || !slices.Equal(v.([]any), []any{"10.0.0.1", "10.0.0.1"}) {
		t.Errorf("%d %v %v", kind, v, r.err)
	}
}

func TestWhoDoesNotSpeakRMIIsLeft(t *testing.T) {
	for name, says := range map[string]string{"http": "HTTP/1.1 400 Bad Request\r\n\r\n", "nothing": "",
		"half an answer": "\x51\xac\xed\x00\x05\x77\x0f\x01"} {
		l, err := port.Listen()
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			conn, err := l.Accept()
			if err == nil {
				_, _ = conn.Read(make([]byte, 1024))
				_, _ = io.WriteString(conn, says)
				conn.Close()
			}
		}()
		_, err = Dial(t.Context(), "127.0.0.1", uint16(l.Addr().(*net.TCPAddr).Port), nil)
		if !fault.HasReason(err, "jmx-unknown") {
			t.Errorf("%s: %v", name, err)
		}
		l.Close()
	}
}

// Cassandra's JVM is not ours: whatever it answers must neither hang nor crash the helper.
func FuzzReply(f *testing.F) {
	f.Add(answer(returned, texts("a", "b")...))
	f.Add(answer(returned, objectName("a:type=b")...))
	f.Add(answer(threw, tcNull))
	f.Add(answer(returned, tcArray, tcReference, 0, 0x7e, 0, 0))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := newReader(bytes.NewReader(b))
		_, v := r.reply()
		Texts(v)
		Pairs(v)
		Entry(v, "planId")
		exception(v)
		_, _ = remoteOf(v)
	})
}

package loopback

import (
	"errors"
	"net"
	"testing"
)

type failures int

func (f *failures) Errorf(string, ...any) { *f++ }

// The test calls the guards directly, so it opens no socket even if they are broken.
func TestOnlyLoopbackPasses(t *testing.T) {
	for address, want := range map[string]failures{
		"127.0.0.1:9042": 0, "127.64.0.1:9042": 0, "[::1]:9042": 0,
		"192.0.2.1:9042": 1, "[2001:db8::1]:9042": 1, "0.0.0.0:9042": 1, "n1.example:9042": 1,
	} {
		var got failures
		err := Only(&got)("tcp", address, nil)

		if got != want {
			t.Errorf("%s: got %d failures, want %d", address, got, want)
		}
		if refused := err != nil; refused != (want > 0) {
			t.Errorf("%s: got the error %v, want one only with a failure", address, err)
		}
	}
}

func TestTheResolverHasNoServer(t *testing.T) {
	if !net.DefaultResolver.PreferGo {
		t.Fatal("got the resolver of the C library, want Go's")
	}
	if _, err := net.DefaultResolver.Dial(t.Context(), "udp", ""); !errors.Is(err, errNoDNS) {
		t.Errorf("got %v, want %v", err, errNoDNS)
	}
}

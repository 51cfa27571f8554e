package reach_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/host/reach"
)

func TestAClosedPortIsNamedWithItsCause(t *testing.T) {
	causes := map[string]error{"a:1": os.NewSyscallError("connect", syscall.ECONNREFUSED), "c:1": os.ErrDeadlineExceeded,
		"d:1": os.NewSyscallError("connect", syscall.EHOSTUNREACH)}
	dial := func(_ context.Context, _, address string) (net.Conn, error) {
		if err := causes[address]; err != nil {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
		}
		conn, other := net.Pipe()
		return conn, other.Close()
	}

	got := reach.Closed(t.Context(), dial, []string{"a:1", "b:1", "c:1", "d:1"})
	want := []string{"cannot reach a:1: connection refused", "cannot reach c:1: timed out", "cannot reach d:1: no route to host"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAFirewallCostsOneBatchInALargeRing(t *testing.T) {
	var addresses []string
	for i := range 1000 {
		addresses = append(addresses, fmt.Sprint("n", i, ":7000"))
	}
	var dials atomic.Int32
	reach.Closed(t.Context(), func(context.Context, string, string) (net.Conn, error) {
		dials.Add(1)
		return nil, os.ErrDeadlineExceeded
	}, addresses)

	if got := dials.Load(); got != 256 {
		t.Errorf("got %d dials, want 256", got)
	}
}

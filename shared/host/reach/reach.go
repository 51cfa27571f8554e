// Package reach tries whether TCP ports take a connection, and says why one does not. It sends no data.
package reach

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// timeout allows for one lost SYN.
	timeout     = 3 * time.Second
	maxParallel = 256
)

// Describe returns a sentence with the address and the cause of a failed dial, such as "connection refused", "timed out" or
// "no route to host".
func Describe(address string, err error) string {
	if failure, ok := errors.AsType[net.Error](err); ok && failure.Timeout() {
		return "cannot reach " + address + ": timed out"
	}

	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return fmt.Sprintf("cannot reach %s: %v", address, err)
}

// Dial opens a connection, as net.Dialer.DialContext does.
type Dial func(ctx context.Context, network, address string) (net.Conn, error)

// Closed describes the addresses that take no connection, in the given order. It stops after the first batch that has one, so
// that a firewall costs one timeout in a ring of any size.
func Closed(ctx context.Context, dial Dial, addresses []string) []string {
	for batch := range slices.Chunk(addresses, maxParallel) {
		failures := make([]string, len(batch))
		var wg sync.WaitGroup
		for i, address := range batch {
			wg.Go(func() { failures[i] = try(ctx, dial, address) })
		}
		wg.Wait()

		if closed := slices.DeleteFunc(failures, func(why string) bool { return why == "" }); len(closed) > 0 {
			return closed
		}
	}
	return nil
}

func try(ctx context.Context, dial Dial, address string) (failure string) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return Describe(address, err)
	}
	_ = conn.Close() // the port has answered
	return ""
}

package proxy

import (
	"net"
	"sync"
	"sync/atomic"
)

// A direction waits for data with a small buffer of its own, and borrows a large one while its reads come back full.
// io.Copy would hold 32 kB, or on Linux a pipe with two more file descriptors, for each idle direction.
const (
	idleBuffer = 4 << 10
	busyBuffer = 64 << 10
)

var busyBuffers = sync.Pool{New: func() any { return new([busyBuffer]byte) }}

// relay copies one direction, and closes both connections when it ends. CQL has no use for a half-closed connection.
func relay(to, from net.Conn, copied *atomic.Uint64) {
	defer from.Close()
	defer to.Close()
	idle := make([]byte, idleBuffer)
	for {
		full, err := copyOnce(to, from, idle, copied)
		if full {
			busy := busyBuffers.Get().(*[busyBuffer]byte)
			for full {
				full, err = copyOnce(to, from, busy[:], copied)
			}
			busyBuffers.Put(busy)
		}
		if err != nil {
			return
		}
	}
}

// copyOnce forwards one read. full means that it succeeded and filled the buffer, so more data probably waits.
func copyOnce(to, from net.Conn, buffer []byte, copied *atomic.Uint64) (full bool, err error) {
	n, err := from.Read(buffer)
	if n > 0 {
		copied.Add(uint64(n))
		if _, err := to.Write(buffer[:n]); err != nil {
			return false, err
		}
	}
	return err == nil && n == len(buffer), err
}

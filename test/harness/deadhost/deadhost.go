//go:build linux

// Package deadhost provides loopback addresses that fail as a lost controller does. Each lasts until its test ends.
package deadhost

import (
	"fmt"
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

// Refusing returns an address that refuses connections.
func Refusing(t testing.TB) string {
	_, address := bind(t)
	return address
}

// Hanging returns an address at which the kernel accepts connections and nothing answers, as for a paused process.
func Hanging(t testing.TB) string {
	socket, address := bind(t)
	must(t, unix.Listen(socket, unix.SOMAXCONN))
	return address
}

// Dropping returns an address that drops each attempt to connect. Linux does that while the queue of a listener is full.
func Dropping(t testing.TB) string {
	socket, address := bind(t)
	must(t, unix.Listen(socket, 0))

	filler, err := net.Dial("tcp", address)
	must(t, err)
	t.Cleanup(func() { _ = filler.Close() })
	return address
}

func bind(t testing.TB) (socket int, address string) {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	must(t, err)
	t.Cleanup(func() { _ = unix.Close(socket) })
	must(t, unix.Bind(socket, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))

	bound, err := unix.Getsockname(socket)
	must(t, err)
	return socket, fmt.Sprintf("127.0.0.1:%d", bound.(*unix.SockaddrInet4).Port)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

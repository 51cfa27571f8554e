//go:build linux

package netlab

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"syscall"
)

// entered is set in the environment of a program that Enter ran again.
const entered = "CSM_LAB_ENTERED"

// Enter lets a user without root create labs. It runs this program again as root of a user namespace, whose network is
// loopback and the labs, and exits with its code. Call it first in main or TestMain. The system must allow /dev/net/tun
// and user namespaces.
func Enter() {
	if os.Geteuid() != 0 || os.Getenv(entered) != "" {
		Isolate()
	}
}

// Isolate is like Enter, but also gives root a network of its own, as Lab.AddSelf needs.
func Isolate() {
	if os.Getenv(entered) != "" {
		if err := assign("lo", loopback, 8); err != nil {
			fail(err)
		}
		return
	}
	c := again(os.Args[1:]...)
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stdout, os.Stderr
	err := c.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		fail(err)
	}
	os.Exit(c.ProcessState.ExitCode())
}

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

func fail(err error) {
	fmt.Fprintln(os.Stderr, "a user namespace of our own:", err)
	os.Exit(1)
}

// again is this program in a user namespace and a network namespace that belongs to it: only into such a one may its threads return.
func again(args ...string) *exec.Cmd {
	id := func(host int) []syscall.SysProcIDMap {
		return []syscall.SysProcIDMap{{ContainerID: 0, HostID: host, Size: 1}}
	}
	c := exec.Command("/proc/self/exe", args...)
	c.Env = append(os.Environ(), entered+"=1")
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: id(os.Getuid()), GidMappings: id(os.Getgid()), Pdeathsig: syscall.SIGKILL}
	return c
}

//go:build linux

package netlab

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"

	"golang.org/x/sys/unix"

	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// network is the first byte of every address.
const network = 10

// Host is a machine of the lab, as far as a network knows machines.
type Host struct {
	Region string
	// Address is 10.n.0.1 of host n. All of Range, 10.n.0.0/16, leads to the host too: one program can be many machines there.
	Address netip.Addr
	Range   netip.Prefix
	// Namespace is open until the lab is closed.
	Namespace *os.File
	device    *os.File
}

func newHost(n int, region string, setUp func(*Host) error) (*Host, error) {
	h := &Host{Region: region, Address: netip.AddrFrom4([4]byte{network, byte(n), 0, 1})}
	h.Range = netip.PrefixFrom(h.Address, 16).Masked()
	made := make(chan error)
	go func() {
		runtime.LockOSThread() // and never unlocked: the thread ends with its goroutine, the namespace lives on by its file
		made <- setUp(h)
	}()
	if err := <-made; err != nil {
		return nil, err
	}
	return h, nil
}

// make runs on a thread of its own, which moves into a new namespace.
func (h *Host) make() error {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("new network namespace (root, or a program that called Enter, may make one): %w", err)
	}
	return h.connect()
}

// connect gives the thread's namespace the host's device and addresses.
func (h *Host) connect() (err error) {
	if h.Namespace, err = os.Open("/proc/thread-self/ns/net"); err != nil {
		return err
	}
	if h.device, err = tun(); err != nil {
		return err
	}
	// The kernel takes the whole network of an address on the loopback device for its own.
	second := h.Address.Next()
	for _, a := range []struct {
		device  string
		address netip.Addr
		bits    int
	}{{"lo", loopback, 8}, {"lo:1", second, 16}, {device, h.Address, 8}} {
		if err := assign(a.device, a.address, a.bits); err != nil {
			return fmt.Errorf("address %s on %s: %w", a.address, a.device, err)
		}
	}
	return nil
}

// device is the name of the interface in each host.
const device = "lab0"

// tun opens an interface whose packets this process carries. It belongs to the namespace of the thread.
func tun() (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("/dev/net/tun: %w", err)
	}
	r, err := unix.NewIfreq(device)
	if err == nil {
		r.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
		err = unix.IoctlIfreq(fd, unix.TUNSETIFF, r)
	}
	if err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("making the interface: %w", err)
	}
	return os.NewFile(uintptr(fd), "/dev/net/tun"), nil
}

// assign returns an interface an address and starts it.
func assign(name string, address netip.Addr, bits int) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	r, err := unix.NewIfreq(name)
	if err != nil {
		return err
	}
	for _, set := range []struct {
		request uint
		value   []byte
	}{{unix.SIOCSIFADDR, address.AsSlice()}, {unix.SIOCSIFNETMASK, net.CIDRMask(bits, 32)}} {
		if err := r.SetInet4Addr(set.value); err != nil {
			return err
		}
		if err := unix.IoctlIfreq(fd, set.request, r); err != nil {
			return err
		}
	}
	r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, r)
}

// Enter is a command that runs the command after it in this host.
func (h *Host) Enter() []string {
	return []string{"nsenter", fmt.Sprintf("--net=/proc/%d/fd/%d", os.Getpid(), h.Namespace.Fd())}
}

// DialContext connects from this host. The address is a number, not a name.
func (h *Host) DialContext(ctx context.Context, network, address string) (c net.Conn, err error) {
	err = process.Within(h.Namespace, func() error {
		var d net.Dialer
		c, err = d.DialContext(ctx, network, address)
		return err
	})
	return c, err
}

// Listen waits for connections in this host.
func (h *Host) Listen(network, address string) (l net.Listener, err error) {
	err = process.Within(h.Namespace, func() error {
		l, err = net.Listen(network, address)
		return err
	})
	return l, err
}

package links

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Drainable asks for a descriptor that cannot exist. The kernel checks the permission before it looks for the descriptor.
func (kernel) Drainable(p Port) error {
	if p.descriptors() == nil {
		return ErrUndrainable("the helper cannot see Cassandra's process")
	}

	err := withDescriptor(p.PID, math.MaxInt32, func(int) error { return nil })
	switch {
	case err == nil, errors.Is(err, unix.EBADF):
		return nil
	case errors.Is(err, unix.ENOSYS):
		return ErrUndrainable("the kernel is older than Linux 5.6")
	case errors.Is(err, unix.EPERM), errors.Is(err, unix.EACCES):
		return ErrUndrainable("kernel.yama.ptrace_scope or another security policy denies pidfd_getfd")
	}
	return fmt.Errorf("check access to the sockets of process %d: %w", p.PID, err)
}

// Drain implements Drainer.
func (k kernel) Drain(p Port, links []Link) error {
	sockets, err := k.sockets(p)
	if err != nil {
		return err
	}

	descriptors := p.descriptors()
	for _, s := range sockets {
		i := slices.IndexFunc(links, s.same)
		number, held := descriptors[s.inode]
		if i < 0 || !held {
			continue
		}

		err := withDescriptor(p.PID, number, func(fd int) error { return shutDownIdleDirection(fd, links[i]) })
		closed := errors.Is(err, unix.EBADF) || errors.Is(err, unix.ENOTSOCK) || errors.Is(err, unix.ENOTCONN)
		if err != nil && !closed {
			return fault.Wrap(err, fault.Unavailable, "link-not-cut", "%s was not ended", s.Link)
		}
	}
	return nil
}

// withDescriptor calls use with a duplicate of another process's file descriptor.
func withDescriptor(pid, number int, use func(fd int) error) error {
	process, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		return fmt.Errorf("pidfd_open: %w", err)
	}
	defer unix.Close(process)

	fd, err := unix.PidfdGetfd(process, number, 0)
	if err != nil {
		return fmt.Errorf("pidfd_getfd: %w", err)
	}
	defer unix.Close(fd)

	return use(fd)
}

// shutDownIdleDirection relies on messages flowing only from the node that opened a connection.
func shutDownIdleDirection(fd int, l Link) error {
	cookie, err := unix.GetsockoptUint64(fd, unix.SOL_SOCKET, unix.SO_COOKIE)
	if err != nil {
		return fmt.Errorf("read the socket's cookie: %w", err)
	}
	if cookie != l.Cookie {
		return nil // Cassandra has reused the descriptor's number
	}

	if l.isClient {
		return unix.Shutdown(fd, unix.SHUT_RDWR)
	}
	if l.Outbound {
		return unix.Shutdown(fd, unix.SHUT_RD)
	}
	return unix.Shutdown(fd, unix.SHUT_WR)
}

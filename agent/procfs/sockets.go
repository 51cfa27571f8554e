package procfs

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
)

// Socket is a listening TCP socket.
type Socket struct {
	Address    netip.AddrPort
	UID, Inode uint32
}

// Accepts reports whether the socket takes connections to an address.
func (s Socket) Accepts(to netip.AddrPort) bool {
	return s.Address == to || s.Address.Port() == to.Port() && s.Address.Addr().IsUnspecified()
}

// Sockets returns the descriptors of the process's sockets by inode, or nil if this user cannot see any. It costs a system
// call for each open file.
func (p Process) Sockets() (descriptors map[uint32]int) {
	entries, _ := os.ReadDir(p.Path("fd"))
	for _, e := range entries {
		text, isSocket := strings.CutPrefix(p.Link("fd/"+e.Name()), "socket:[")
		inode, badInode := strconv.ParseUint(strings.TrimSuffix(text, "]"), 10, 32)
		number, badNumber := strconv.Atoi(e.Name())
		if !isSocket || badInode != nil || badNumber != nil {
			continue
		}

		if descriptors == nil {
			descriptors = map[uint32]int{}
		}
		descriptors[uint32(inode)] = number
	}
	return descriptors
}

// Listening returns the listening TCP sockets of the agent's network namespace, sorted by port.
//
// The kernel may skip a socket while others open and close. So Listening joins two readings.
func (t Table) Listening() (all []Socket, _ error) {
	for _, name := range []string{"tcp", "tcp6", "tcp", "tcp6"} {
		found, err := readListening(t.path("net", name))
		if name == "tcp6" && errors.Is(err, fs.ErrNotExist) { // a kernel without IPv6
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("list the listening sockets: %w", err)
		}

		for _, s := range found {
			if !slices.Contains(all, s) {
				all = append(all, s)
			}
		}
	}

	slices.SortStableFunc(all, func(a, b Socket) int { return int(a.Address.Port()) - int(b.Address.Port()) })
	return all, nil
}

// readListening stops at the first connection. The kernel lists them after all listeners, and there may be 100,000.
func readListening(path string) (found []Socket, _ error) {
	const localField, stateField, uidField, inodeField, listening = 1, 3, 7, 9, "0A"

	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	lines := bufio.NewScanner(f)
	lines.Scan() // the heading
	for lines.Scan() {
		fields := strings.Fields(lines.Text())
		if len(fields) <= inodeField || fields[stateField] != listening {
			break
		}

		address, badAddress := parseAddress(fields[localField])
		uid, badUID := strconv.ParseUint(fields[uidField], 10, 32)
		inode, badInode := strconv.ParseUint(fields[inodeField], 10, 32)
		if err := errors.Join(badAddress, badUID, badInode); err != nil {
			return nil, fmt.Errorf("parse %s: %w", path, err)
		}
		found = append(found, Socket{address, uint32(uid), uint32(inode)})
	}
	return found, lines.Err()
}

// parseAddress reads ADDRESS:PORT in hexadecimal. The address consists of 32-bit words in the host's byte order.
func parseAddress(text string) (netip.AddrPort, error) {
	host, number, _ := strings.Cut(text, ":")
	raw, badHost := hex.DecodeString(host)
	port, badPort := strconv.ParseUint(number, 16, 16)

	for at := 0; at+4 <= len(raw); at += 4 {
		binary.NativeEndian.PutUint32(raw[at:], binary.BigEndian.Uint32(raw[at:]))
	}
	address, ok := netip.AddrFromSlice(raw)
	if !ok || badHost != nil || badPort != nil {
		return netip.AddrPort{}, fmt.Errorf("%q is no socket address", text)
	}
	return netip.AddrPortFrom(address.Unmap(), uint16(port)), nil
}

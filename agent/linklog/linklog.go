// Package linklog tells which internode connections of a Cassandra are encrypted.
//
// No virtual table or MBean shows that. Cassandra logs one line for each connection that it accepts, so the package joins
// those lines with the kernel's table of open connections. A connection without a line is unknown, never encrypted.
package linklog

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

const (
	// maxRemembered bounds the lines kept for connections that were not open at the last check.
	maxRemembered = 10_000
	// maxPeers is the protocol's bound on named peers.
	maxPeers = 16
	// maxLine bounds a line, in bytes. Longer ones are not about connections.
	maxLine = 16 << 10
)

// established matches InboundConnectionInitiator's line (4.0 to 6.0). Its groups are the peer's broadcast address, the
// remote end of the socket, and the encryption:
//
//	/10.0.0.2:7000(/10.0.0.2:41822)->/10.0.0.1:7000-SMALL_MESSAGES-9c1f messaging connection established, ... encryption = unencrypted
var established = regexp.MustCompile(`/([^/()\s]+):\d+\([^/()\s]*/([^/()\s]+):(\d+)\)->\S+ ` +
	`(?:messaging|streaming) connection established, .*encryption = ([a-z]+)`)

// link is what the log says about one connection.
type link struct {
	Peer      string `json:"peer"`
	Encrypted bool   `json:"encrypted"`
}

// Follower reads Cassandra's log as it grows. It saves what it learnt, because a connection outlives the log's rotation.
type Follower struct {
	memory string
	links  map[netip.AddrPort]link
	file   fs.FileInfo
	offset int64
}

// New returns a Follower that keeps its memory in a file. A lost or broken file only makes connections unknown.
func New(memory string) *Follower {
	f := &Follower{memory: memory}
	if data, err := os.ReadFile(memory); err != nil || json.Unmarshal(data, &f.links) != nil || f.links == nil {
		f.links = map[netip.AddrPort]link{}
	}
	return f
}

// Check judges the open inbound connections, given by their remote ends.
func (f *Follower) Check(log string, open []netip.AddrPort) (*agentv1.LinkCheck, error) {
	isOpen := make(map[netip.AddrPort]bool, len(open))
	for _, remote := range open {
		isOpen[remote] = true
	}
	before := maps.Clone(f.links)
	maps.DeleteFunc(f.links, func(remote netip.AddrPort, _ link) bool { return !isOpen[remote] })
	if err := f.read(log, isOpen); err != nil {
		return nil, err
	}
	if !maps.Equal(before, f.links) {
		data, err := json.Marshal(f.links)
		if err = errors.Join(err, atomicfile.Replace(f.memory, data, 0o600)); err != nil {
			return nil, err
		}
	}
	c := &agentv1.LinkCheck{}
	for _, remote := range open {
		switch l, known := f.links[remote]; {
		case !known:
			c.Unknown, c.UnknownPeers = c.Unknown+1, append(c.UnknownPeers, remote.Addr().String())
		case l.Encrypted:
			c.Encrypted++
		default:
			c.Plaintext, c.PlaintextPeers = c.Plaintext+1, append(c.PlaintextPeers, l.Peer)
		}
	}
	c.PlaintextPeers, c.UnknownPeers = firstPeers(c.PlaintextPeers), firstPeers(c.UnknownPeers)
	return c, nil
}

func firstPeers(all []string) []string {
	slices.Sort(all)
	all = slices.Compact(all)
	return all[:min(len(all), maxPeers)]
}

// read reads the complete lines that were added since the last call. It also keeps the lines of connections that are not
// open, because they may have been opened since the caller listed them.
func (f *Follower) read(log string, isOpen map[netip.AddrPort]bool) error {
	file, err := os.Open(log)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if f.file == nil || !os.SameFile(f.file, info) || info.Size() < f.offset {
		f.offset = 0
	}
	f.file = info
	lines := bufio.NewReaderSize(io.NewSectionReader(file, f.offset, info.Size()-f.offset), maxLine)
	for {
		line, err := lines.ReadSlice('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
		f.offset += int64(len(line))
		if remote, l, ok := parse(line); ok && (isOpen[remote] || len(f.links) < maxRemembered) {
			f.links[remote] = l
		}
	}
}

func parse(line []byte) (remote netip.AddrPort, l link, ok bool) {
	if !bytes.Contains(line, []byte("connection established")) {
		return remote, l, false
	}
	m := established.FindSubmatch(line)
	if m == nil {
		return remote, l, false
	}
	peer, err1 := address(m[1])
	from, err2 := address(m[2])
	port, err3 := strconv.ParseUint(string(m[3]), 10, 16)
	return netip.AddrPortFrom(from, uint16(port)), link{peer.String(), string(m[4]) == "encrypted"}, errors.Join(err1, err2, err3) == nil
}

func address(text []byte) (netip.Addr, error) {
	a, err := netip.ParseAddr(strings.Trim(string(text), "[]"))
	return a.Unmap().WithZone(""), err
}

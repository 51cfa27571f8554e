package cassandra

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"
	"unicode/utf8"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxMembers is the protocol's limit on the ring members in one report.
const MaxMembers = 1000

var ringStates = map[byte]agentv1.RingState{'N': agentv1.RingState_RING_STATE_NORMAL, 'J': agentv1.RingState_RING_STATE_JOINING,
	'L': agentv1.RingState_RING_STATE_LEAVING, 'M': agentv1.RingState_RING_STATE_MOVING}

// ParseRing parses the output of `nodetool status`. Each member's line starts with U (up), D (down) or ? and its state,
// followed by its address. The column of the host ID differs between versions. The members are sorted by host ID.
// Output without members is an error, because a ring contains at least the queried node.
func ParseRing(out string) (*agentv1.RingView, error) {
	v := &agentv1.RingView{Source: "nodetool"}
	datacenter, hasTokenColumn := "", false
	for line := range strings.Lines(out) {
		fields := strings.Fields(line)
		if name, isHeading := strings.CutPrefix(line, "Datacenter:"); isHeading {
			datacenter = strings.TrimSpace(name)
		} else if strings.HasPrefix(line, "--") {
			hasTokenColumn = slices.Contains(fields, "Token") // if each member has one token
		} else if m, rest := parseMember(fields); m != nil {
			if hasTokenColumn && len(rest) > 0 {
				rest = rest[1:]
			}
			setPlace(m, datacenter, strings.Join(rest, " "))
			v.Members = append(v.Members, m)
		}
	}
	if len(v.Members) == 0 {
		return nil, fault.New(fault.Unavailable, "ring-unknown", "nodetool status lists no member: %.200q", out).
			Do("run nodetool status as the agent's user and check its output")
	}
	slices.SortFunc(v.Members, func(a, b *agentv1.RingMember) int { return bytes.Compare(a.HostId, b.HostId) })
	if len(v.Members) > MaxMembers {
		v.Members, v.Truncated = v.Members[:MaxMembers], true
	}
	return v, nil
}

// maxPlaceName is the protocol's limit on the name of a data centre or rack, in bytes.
const maxPlaceName = 128

// setPlace leaves the place unknown unless both names are whole.
func setPlace(m *agentv1.RingMember, datacenter, rack string) {
	isWhole := func(name string) bool {
		fitsProtocol := len(name) <= maxPlaceName && utf8.ValidString(name)
		return fitsProtocol && !slices.Contains(unplaced, name)
	}
	if isWhole(datacenter) && isWhole(rack) {
		m.Datacenter, m.Rack = datacenter, rack
	}
}

// unplaced holds the names that the snitches give to a member that gossip has not placed yet.
var unplaced = []string{"", "UNKNOWN_DC", "UNKNOWN_RACK", "UNKNOWN-DC", "UNKNOWN-RACK"}

// parseMember also returns the fields after the host ID.
func parseMember(f []string) (m *agentv1.RingMember, rest []string) {
	if len(f) < 3 || len(f[0]) != 2 || !strings.ContainsRune("UD?", rune(f[0][0])) {
		return nil, nil
	}
	state, known := ringStates[f[0][1]]
	address := parseAddress(f[1])
	if !known || !address.Addr().IsValid() {
		return nil, nil
	}
	for i, x := range f[2:] {
		if id := ParseHostID(x); id != nil {
			m = &agentv1.RingMember{HostId: id, Address: address.Addr().AsSlice(), Port: uint32(address.Port()), Up: f[0][0] == 'U', State: state}
			return m, f[i+3:]
		}
	}
	return nil, nil
}

// parseAddress takes an address with or without a port, as nodetool prints it with -pp. Without one, the port is 0.
func parseAddress(s string) netip.AddrPort {
	if a, err := netip.ParseAddr(s); err == nil {
		return netip.AddrPortFrom(a.Unmap().WithZone(""), 0)
	}
	if ap, err := netip.ParseAddrPort(s); err == nil {
		return netip.AddrPortFrom(ap.Addr().Unmap().WithZone(""), ap.Port())
	}
	return netip.AddrPort{}
}

// ParseHostID returns the 16 bytes of a UUID, or nil if s is not one.
func ParseHostID(s string) []byte {
	if len(s) != 36 || s[8] != '-' || s[13] != '-' || s[18] != '-' || s[23] != '-' {
		return nil
	}
	b, err := hex.DecodeString(strings.ReplaceAll(s, "-", ""))
	if err != nil || len(b) != 16 {
		return nil
	}
	return b
}

// Member finds this instance in a view by its broadcast address. Among several members with that address, the storage port
// decides. It returns nil if the instance is not a member, or if the view lacks the ports to tell.
func (i *Instance) Member(v *agentv1.RingView) *agentv1.RingMember {
	own := netip.AddrPortFrom(cmp.Or(i.Broadcast, i.Listen).Unmap(), i.StoragePort)

	var found []*agentv1.RingMember
	for _, m := range v.GetMembers() {
		if at := i.AddressOf(m); at.IsValid() && at == own {
			found = append(found, m)
		}
	}

	if len(found) != 1 {
		return nil
	}
	return found[0]
}

// LacksPorts reports whether members of a view share an address, and the view has no ports to tell them apart.
func LacksPorts(v *agentv1.RingView) bool {
	seen := map[string]bool{}
	for _, m := range v.GetMembers() {
		if m.Port == 0 && seen[string(m.Address)] {
			return true
		}
		seen[string(m.Address)] = true
	}
	return false
}

// HostID returns the host ID of Member, or "".
func (i *Instance) HostID(v *agentv1.RingView) string { return FormatHostID(i.Member(v).GetHostId()) }

// Identify sets the host ID in the facts from their view of the ring. The place in that view overrides the one from the files,
// which most snitches do not read, and Cassandra 6.0 only at its first start.
func (i *Instance) Identify(f *agentv1.InstanceFacts) {
	m := i.Member(f.Ring)
	f.HostId = FormatHostID(m.GetHostId())
	if m.GetDatacenter() != "" {
		f.Datacenter, f.Rack = m.Datacenter, m.Rack
	}
}

// FormatHostID formats a host ID as a UUID. It returns "" unless b has 16 bytes.
func FormatHostID(b []byte) string {
	if len(b) != 16 {
		return ""
	}
	h := hex.EncodeToString(b)
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

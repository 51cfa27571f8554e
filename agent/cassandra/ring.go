package cassandra

import (
	"bytes"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"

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
	for line := range strings.Lines(out) {
		if m := parseMember(strings.Fields(line)); m != nil {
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

func parseMember(f []string) *agentv1.RingMember {
	if len(f) < 3 || len(f[0]) != 2 || !strings.ContainsRune("UD?", rune(f[0][0])) {
		return nil
	}
	state, known := ringStates[f[0][1]]
	address := parseAddress(f[1])
	if !known || !address.IsValid() {
		return nil
	}
	for _, x := range f[2:] {
		if id := ParseHostID(x); id != nil {
			return &agentv1.RingMember{HostId: id, Address: address.AsSlice(), Up: f[0][0] == 'U', State: state}
		}
	}
	return nil
}

// parseAddress takes an address with or without a port, as nodetool prints it with -pp.
func parseAddress(s string) netip.Addr {
	if a, err := netip.ParseAddr(s); err == nil {
		return a.Unmap().WithZone("")
	}
	if ap, err := netip.ParseAddrPort(s); err == nil {
		return ap.Addr().Unmap().WithZone("")
	}
	return netip.Addr{}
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

// HostID finds this instance in a view by its address and returns its host ID, or "" if it is not a member.
func (i *Instance) HostID(v *agentv1.RingView) string {
	for _, m := range v.GetMembers() {
		if a, ok := netip.AddrFromSlice(m.Address); ok && (a == i.Broadcast.Unmap() || !i.Broadcast.IsValid() && a == i.Listen.Unmap()) {
			return FormatHostID(m.HostId)
		}
	}
	return ""
}

// FormatHostID formats a host ID as a UUID. It returns "" unless b has 16 bytes.
func FormatHostID(b []byte) string {
	if len(b) != 16 {
		return ""
	}
	h := hex.EncodeToString(b)
	return h[:8] + "-" + h[8:12] + "-" + h[12:16] + "-" + h[16:20] + "-" + h[20:]
}

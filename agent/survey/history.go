package survey

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// perVersion is how many addresses Cassandra keeps for each protocol version (ProtocolVersionTracker).
	perVersion = 100
	// maxBrief is the protocol's bound.
	maxBrief = 100
	// briefKept is as long as the controllers keep other clients.
	briefKept = 30 * 24 * time.Hour
)

// Record is Cassandra's record of client addresses.
type Record struct {
	// Last has the time at which each address last opened a connection.
	Last map[netip.Addr]time.Time
	// IsFull means that Cassandra may have dropped addresses.
	IsFull bool
}

// ParseRecord reads the output of reload.Historian. The agent must have connected just before now.
func ParseRecord(output string, now time.Time) (Record, error) {
	_, table, found := strings.Cut(output, "Clients by protocol version")
	if !found {
		return Record{}, unknownRecord(output)
	}

	r, counts := Record{Last: map[netip.Addr]time.Time{}}, map[string]int{}
	var newestLocal time.Time
	for line := range strings.Lines(table) {
		columns := strings.Fields(line)
		if len(columns) < 3 || columns[0] == "Protocol-Version" {
			continue
		}

		address, at, isLocal, err := parseEntry(columns[1], columns[2:])
		if err != nil {
			return Record{}, unknownRecord(line)
		}
		if isLocal && at.After(newestLocal) {
			newestLocal = at
		}
		if at.After(r.Last[address]) {
			r.Last[address] = at
		}
		counts[columns[0]]++
		r.IsFull = r.IsFull || counts[columns[0]] >= perVersion
	}

	// nodetool prints times without their zone, and may run in a container. The agent's own connection shows the offset.
	if !newestLocal.IsZero() {
		offset := newestLocal.Sub(now).Round(15 * time.Minute)
		for address, at := range r.Last {
			r.Last[address] = at.Add(-offset)
		}
	}
	return r, nil
}

// parseEntry reads an address as in "name/10.0.0.7", and a time in Unix milliseconds or in nodetool's local form.
func parseEntry(host string, when []string) (address netip.Addr, at time.Time, isLocal bool, err error) {
	if address, err = netip.ParseAddr(host[strings.LastIndex(host, "/")+1:]); err != nil {
		return address, at, false, err
	}
	address = address.Unmap().WithZone("")

	if ms, err := strconv.ParseInt(when[0], 10, 64); err == nil {
		return address, time.UnixMilli(ms), false, nil
	}
	at, err = time.Parse("Jan 02, 2006 15:04:05", strings.Join(when, " "))
	return address, at, true, err
}

func unknownRecord(text string) error {
	return fault.New(fault.Unavailable, "clients-unknown", "nodetool clientstats prints an unknown format: %.60q", strings.TrimSpace(text)).
		Do("run `nodetool clientstats --by-protocol` as the agent's user and check its output")
}

// History finds the connections that began and ended between two lists of clients. The zero value is ready for one goroutine.
type History struct {
	// open are the connections of the last list, which was requested at listed. Add resets listed.
	open   map[netip.AddrPort]bool
	listed time.Time
	// appeared is when a list last showed a new connection from each address.
	appeared map[netip.Addr]time.Time
	// brief outlasts a restart of Cassandra.
	brief map[netip.Addr]time.Time
}

// Clients is the function of that name, and notes the connections.
func (h *History) Clients(ctx context.Context, r Reader, fresh func(netip.AddrPort) bool, now func() time.Time) (*agentv1.ClientFacts, error) {
	began := now()
	f, rows, err := readClients(ctx, r, fresh)
	if err != nil {
		return nil, err
	}
	if h.appeared == nil {
		h.appeared = map[netip.Addr]time.Time{}
	}

	open, ended := make(map[netip.AddrPort]bool, len(rows)), now()
	for _, row := range rows {
		connection := connectionOf(row)
		if open[connection] = true; !h.open[connection] {
			h.appeared[connection.Addr()] = ended
		}
	}

	h.open, h.listed = open, began
	keepNewest(h.appeared, 2*maxConnections)
	return f, nil
}

// Add takes the entries of a record that no list explains, and returns all such clients. It must follow Clients, or an attempt at
// it. isOwn tells the addresses of CSM.
func (h *History) Add(r Record, isOwn func(netip.Addr) bool, now time.Time) *agentv1.ClientHistory {
	brief := map[netip.Addr]time.Time{}
	maps.Copy(brief, h.brief)
	maps.DeleteFunc(brief, func(_ netip.Addr, at time.Time) bool { return now.Sub(at) > briefKept })

	for address, at := range r.Last {
		isForNextList := !h.listed.IsZero() && !at.Before(h.listed)
		if isForNextList || now.Sub(at) > briefKept {
			continue
		}
		if at.After(h.appeared[address]) && !isOwn(address) {
			brief[address] = at
		}
	}

	out := &agentv1.ClientHistory{Full: r.IsFull || len(brief) > maxBrief}
	for _, address := range keepNewest(brief, maxBrief) {
		out.Clients = append(out.Clients, &agentv1.BriefClient{Address: address.AsSlice(), Time: timestamppb.New(brief[address])})
	}

	// Without a list, these clients may still be connected.
	if !h.listed.IsZero() {
		h.brief, h.listed = brief, time.Time{}
	}
	return out
}

// keepNewest deletes all but the newest addresses, and returns those in order.
func keepNewest(times map[netip.Addr]time.Time, limit int) []netip.Addr {
	all := slices.SortedFunc(maps.Keys(times), func(a, b netip.Addr) int { return cmp.Or(times[b].Compare(times[a]), a.Compare(b)) })
	kept := min(len(all), limit)
	for _, address := range all[kept:] {
		delete(times, address)
	}
	return all[:kept]
}

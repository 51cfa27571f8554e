package reload

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const snitch = "org.apache.cassandra.db:type=EndpointSnitchInfo"

// listing holds the attributes of StorageService from which nodetool status prints. Members are named by their addresses.
type listing struct {
	// states lists the members under "Live", "Unreachable", "Joining", "Leaving" and "Moving".
	states          map[string][]string
	hostIDs, owners map[string]string
}

// status prints what the agent reads of `nodetool -pp status`: each member that has a token, under its data centre.
func (t target) status(ctx context.Context, c *jmx.Conn) (string, error) {
	l, err := readListing(ctx, c, "WithPort")
	if fault.HasReason(err, "jmx-refused") { // before Cassandra 4.0, and so in DataStax Enterprise
		l, err = readListing(ctx, c, "")
	}
	if err != nil {
		return "", err
	}

	var b strings.Builder
	last, asksSnitch := "", true
	for _, m := range slices.Compact(slices.Sorted(maps.Values(l.owners))) {
		var p place
		if asksSnitch {
			p, err = places.of(ctx, c, memberKey{t.port, l.hostIDs[m]}, m)
			if asksSnitch = err == nil; err != nil && !fault.HasReason(err, "jmx-refused") {
				return "", err
			}
		}

		if p.datacenter != last {
			fmt.Fprintf(&b, "Datacenter: %s\n", p.datacenter)
			last = p.datacenter
		}
		fmt.Fprintf(&b, "%s  %s  %s  %s\n", l.stateOf(m), m, l.hostIDs[m], p.rack)
	}
	return b.String(), nil
}

func readListing(ctx context.Context, c *jmx.Conn, withPort string) (l listing, err error) {
	l.states = map[string][]string{}
	for _, state := range []string{"Live", "Unreachable", "Joining", "Leaving", "Moving"} {
		if l.states[state], err = readAttribute(ctx, c, state+"Nodes"+withPort, jmx.Texts); err != nil {
			return l, err
		}
	}

	if l.hostIDs, err = readAttribute(ctx, c, "Endpoint"+withPort+"ToHostId", jmx.Pairs); err != nil {
		return l, err
	}
	l.owners, err = readAttribute(ctx, c, "TokenToEndpoint"+withPort+"Map", jmx.Pairs)
	return l, err
}

func readAttribute[T any](ctx context.Context, c *jmx.Conn, name string, convert func(any) (T, bool)) (out T, err error) {
	value, err := c.Attribute(ctx, storage, name)
	if err != nil {
		return out, err
	}

	out, isKnown := convert(value)
	if !isKnown {
		return out, errIndirect
	}
	return out, nil
}

// stateOf returns the two letters with which nodetool begins a member's line.
func (l listing) stateOf(member string) string {
	firstOf := func(otherwise string, states ...string) string {
		for _, state := range states {
			if slices.Contains(l.states[state], member) {
				return state
			}
		}
		return otherwise
	}

	liveness := map[string]string{"Live": "U", "Unreachable": "D", "": "?"}[firstOf("", "Live", "Unreachable")]
	return liveness + firstOf("Normal", "Joining", "Leaving", "Moving")[:1]
}

type place struct{ datacenter, rack string }

// memberKey names a member as one Cassandra of this host sees it.
type memberKey struct {
	jmxPort uint16
	hostID  string
}

// placesLast is how long the snitch's answers are used. Each costs two connections, and a rolling restart lists the ring often.
const placesLast = 10 * time.Minute

type placeCache struct {
	mu    sync.Mutex
	since time.Time
	known map[memberKey]place
}

var places placeCache

// of asks the snitch where a member is, unless it has answered recently.
func (p *placeCache) of(ctx context.Context, c *jmx.Conn, key memberKey, address string) (at place, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if time.Since(p.since) > placesLast {
		p.since, p.known = time.Now(), map[memberKey]place{}
	}
	if at, isKnown := p.known[key]; isKnown {
		return at, nil
	}

	if at.datacenter, err = c.Text(ctx, snitch, "getDatacenter", address); err != nil {
		return place{}, err
	}
	if at.rack, err = c.Text(ctx, snitch, "getRack", address); err != nil {
		return place{}, err
	}
	p.known[key] = at
	return at, nil
}

// sharesAddresses reports whether a listing has two members with one address, as it does for two instances on a host
// unless it shows their ports.
func sharesAddresses(status string) bool {
	seen := map[string]bool{}
	for line := range strings.Lines(status) {
		fields := strings.Fields(line)
		if len(fields) < 3 || len(fields[0]) != 2 || !strings.Contains("UD?", fields[0][:1]) {
			continue
		}

		if seen[fields[1]] {
			return true
		}
		seen[fields[1]] = true
	}
	return false
}

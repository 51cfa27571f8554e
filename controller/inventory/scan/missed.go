package scan

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

// This file decides what becomes of a stored result. Only an observation ends one.

const (
	// closedFor is how long a port must refuse connections. A service that is down over a weekend is not gone.
	closedFor = 3 * 24 * time.Hour
	keepGone  = 24 * time.Hour
)

// Why a run has no result for a port. These texts are stored in Record.Missed.
const (
	refused    = "the port refused the connection"
	silent     = "the port did not answer"
	unreadable = "the port's answer was incomplete"
	notTried   = "the address was not tried"
	notListed  = "it is no longer a target of the scan"
	// replaced means that an agent reports the port now, or that the name is served from other addresses.
	replaced = "replaced"
)

// miss returns the record after a run that had no result for it.
func (r Record) miss(reason string, now time.Time) Record {
	if r.Missed != reason {
		r.Missed, r.MissedSince = reason, now
	}
	if reason == replaced || reason == refused && now.Sub(r.MissedSince) >= closedFor {
		return Record{Gone: true}
	}
	return r
}

// showsLess reports whether a result lacks something of the stored one only because the probe failed.
func showsLess(r probe.Result, old Endpoint) bool {
	return !old.Gone && (r.Encryption == probe.Unknown && old.Encryption != probe.Unknown ||
		r.Problem != "" && len(r.Chains()) < len(old.Chains()))
}

// carryOver adds the chains of other key types to a result that has not looked for them.
func carryOver(r probe.Result, old Endpoint) probe.Result {
	if !r.AllKeyTypes && len(r.Chains()) == 1 {
		r.OtherChains = slices.DeleteFunc(slices.Clone(old.OtherChains), func(c [][]byte) bool { return slices.Equal(c[0], r.Chain[0]) })
	}
	return r
}

// reconcile compares what a run saw of a host with its stored results, and adds the changes to c.
func (r *runner) reconcile(h *hostResult, stored []Endpoint, c *clusterv1.RecordScan) {
	now := r.Clock.Now()
	for _, old := range stored {
		at := old.addrPort()
		if result, open := h.open[at]; open && !showsLess(result, old) {
			h.open[at] = carryOver(result, old)
			continue
		} else if open {
			h.failed[at] = unreadable
			delete(h.open, at)
		}
		reason := cmp.Or(h.failed[at], r.whyNotTried(h, at))
		if reason == "" {
			continue
		}
		next := old.miss(reason, now)
		if !next.Gone && !old.Gone {
			h.Missed++
		}
		switch {
		case old.Gone:
			if now.Sub(old.SeenTime) >= keepGone {
				c.Ended = append(c.Ended, &clusterv1.ScannedEndpoint{Host: old.Host, Address: old.Address})
			}
		case next.Gone:
			c.Endpoints = append(c.Endpoints, next.encode(old.Host, old.Address, nil))
		case reason != old.Missed:
			c.Missed = append(c.Missed, next.encode(old.Host, old.Address, nil))
		}
	}
	for at, result := range h.open {
		record, served := newRecord(result)
		if record.Problem != "" {
			h.Incomplete++
		}
		c.Endpoints = append(c.Endpoints, record.encode(h.target.Host(), at.String(), served))
	}
}

// endRenamed ends the results of an address that is no longer a target, if a name on it shows the same certificates.
func (r *runner) endRenamed(h *hostResult, stored []Endpoint, c *clusterv1.RecordScan) {
	for _, old := range stored {
		result, open := h.open[old.addrPort()]
		lacks := func(chain [][]byte) bool {
			return !slices.ContainsFunc(result.Chains(), func(c [][]byte) bool { return slices.Equal(c[0], chain[0]) })
		}
		if open && !r.scope.covers(old.Host, old.addrPort()) && !slices.ContainsFunc(old.Chains(), lacks) {
			c.Ended = append(c.Ended, &clusterv1.ScannedEndpoint{Host: old.Host, Address: old.Address})
		}
	}
}

// whyNotTried returns "" for a port that belongs to another target, or to none.
func (r *runner) whyNotTried(h *hostResult, at netip.AddrPort) string {
	if h.target.Prefix.IsValid() || !hasPort(r.scan.portsOf(h.target), at.Port()) || r.scope.pairs(h.target.Name, at) {
		return ""
	}
	for other := range h.open {
		if other.Port() == at.Port() && h.Skipped == 0 {
			return replaced
		}
	}
	return notTried
}

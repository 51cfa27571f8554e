package ring

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// BriefClient is an address whose connection only Cassandra's history shows. Its user, driver and TLS are unknown.
type BriefClient struct {
	Address string
	// Node has its newest such connection, which was opened at Last by that node's clock.
	Node string
	Last time.Time
}

// Brief returns the brief clients of the nodes that count, or of all if counts is nil. The newest come first. It leaves out each
// address at which an agent has listed a controller.
func (s SeenClients) Brief(counts func(node string) bool) []BriefClient {
	newest := map[string]BriefClient{}
	for _, l := range s.Looks {
		if counts != nil && !counts(l.Node) {
			continue
		}

		for _, c := range l.History.GetClients() {
			address, ok := netip.AddrFromSlice(c.Address)
			x := BriefClient{address.Unmap().String(), l.Node, c.Time.AsTime()}
			if ok && x.Last.After(newest[x.Address].Last) {
				newest[x.Address] = x
			}
		}
	}

	for _, c := range s.Clients {
		if c.Driver == ControllerDriver {
			delete(newest, c.Address)
		}
	}
	return slices.SortedFunc(maps.Values(newest), func(a, b BriefClient) int {
		return cmp.Or(b.Last.Compare(a.Last), cmp.Compare(a.Address, b.Address))
	})
}

// HistoryGap says why Brief may lack a client that has connected after since. It names the first such node, or returns "".
func (s SeenClients) HistoryGap(since time.Time) string {
	restart := ""
	for _, l := range s.Looks {
		switch h, name := l.History, resource.Last(l.Node); {
		case l.Time.IsZero(), h == nil:
			return "the agent of " + name + " has not read it yet"
		case h.Unseen != "":
			return "the agent of " + name + " cannot read it: " + h.Unseen
		case h.Full:
			return name + " has had more than the 100 addresses that it keeps"
		case restart == "" && h.Since.AsTime().After(since):
			restart = "the start of " + name + " at " + h.Since.AsTime().Format("2006-01-02 15:04 UTC") + " emptied it"
		}
	}
	return restart
}

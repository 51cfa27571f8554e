package ring

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxKeyspacesAge is how long a list of keyspaces counts. Agents read one each hour.
const maxKeyspacesAge = 3 * time.Hour

// Topology is a cluster's ring as its members report it, with the nodes that they are.
type Topology struct {
	topology.Ring
	// Disputed names the keyspaces that agents report with different replication. The ring has each of their versions.
	Disputed []string
	// Names has all keyspaces that the agents report. It is nil if they have left any out.
	Names []string

	roster roster
	// summary is set if the stored reports have only a summary of the keyspaces, and state.Release13 is not in force.
	summary *summary
}

// roster is the part of a Topology that the views give. It is shared, and must not be modified.
type roster struct {
	ring topology.Ring
	// hostIDs has the member of each node that the views list.
	hostIDs map[string]string
	// isMatched is true if each listed member is a node. Any other node then owns no token.
	isMatched bool
}

// coordinator stands for the nodes that own no token, because no view has their host IDs.
const coordinator = "coordinator"

// TopologyOf reads what the members of a ring report of it. Both Apply and readers may call it.
func TopologyOf(ctx context.Context, q state.Querier, cluster string, now time.Time) (p Topology, err error) {
	if p.roster, err = rosterOf(ctx, q, cluster); err != nil {
		return p, fmt.Errorf("read the members of %s: %w", cluster, err)
	}
	reports, err := healthReports.Of(ctx, q, cluster)
	if err != nil {
		return p, fmt.Errorf("read the keyspaces of %s: %w", cluster, err)
	}

	reports = slices.DeleteFunc(slices.Clone(reports), func(t healthReport) bool { return !t.counts })
	p.Ring = p.roster.ring

	if is13, err := state.InForce(ctx, q, state.Release13); err != nil {
		return p, fmt.Errorf("read the schema: %w", err)
	} else if !is13 && hasOnlySummaries(reports) {
		p.summary = summaryOf(reports)
	}

	p.addKeyspaces(cluster, reports, now)
	return p, nil
}

func rosterOf(ctx context.Context, q state.Querier, cluster string) (roster, error) {
	return derived.Summary[roster]{Name: "roster", From: []derived.Source{viewRows, enrolledNodes},
		Build: func(ctx context.Context, q state.Querier) (roster, error) {
			views, err := Views(ctx, q, cluster)
			if err != nil {
				return roster{}, err
			}
			nodes, err := enrolledNodes.Of(ctx, q, cluster)
			return newRoster(groupViews(views), nodes), err
		}}.Of(ctx, q, cluster)
}

// newRoster merges the views. A listing may show no places, so a member's own agent may supply its place. It is pure.
func newRoster(views viewGroups, nodes []enrolledNode) roster {
	members, dispute := mergeViews(views)

	r, isNode := roster{hostIDs: make(map[string]string, len(nodes))}, make(map[string]bool, len(nodes))
	for _, n := range nodes {
		m, isListed := members[n.hostID]
		if !isListed {
			continue
		}

		m.Place = cmp.Or(m.Place, topology.Place{Datacenter: n.dc, Rack: n.rack})
		m.Listen, m.CQL = n.addresses.Listen, n.addresses.CQL
		members[n.hostID], r.hostIDs[n.name], isNode[n.hostID] = m, n.hostID, true
	}
	r.isMatched = len(members) > 0 && len(isNode) == len(members)

	all := []topology.Member{{HostID: coordinator, State: topology.Normal}}
	for _, id := range slices.Sorted(maps.Keys(members)) {
		all = append(all, members[id])
	}
	r.ring = topology.New(all)

	if len(members) == 0 {
		dispute = "no connected agent has listed the ring"
	}
	if dispute != "" {
		r.ring.Unknown = []string{dispute}
	}
	return r
}

// mergeViews returns the members of all views by host ID, and the first fact on which the views disagree.
func mergeViews(views viewGroups) (members map[string]topology.Member, dispute string) {
	members, isRead := map[string]topology.Member{}, map[layout]bool{}
	for _, v := range views {
		if isRead[v.layout] {
			continue
		}
		isRead[v.layout] = true

		for _, peer := range v.members {
			m := peer.member()
			earlier, isListed := members[m.HostID]
			hasTwoPlaces := earlier.IsKnown() && m.IsKnown() // a listing may show none

			switch {
			case len(isRead) == 1:
			case !isListed:
				dispute = cmp.Or(dispute, fmt.Sprintf("only some nodes list the member %s", peer.Address))
			case (earlier.State == topology.Joining) != (m.State == topology.Joining):
				dispute = cmp.Or(dispute, fmt.Sprintf("the nodes disagree on whether %s has joined", peer.Address))
			case hasTwoPlaces && earlier.Place != m.Place:
				dispute = cmp.Or(dispute, fmt.Sprintf("some nodes place %s in %s, others in %s", peer.Address, earlier.Place, m.Place))
			}

			m.Place = cmp.Or(earlier.Place, m.Place)
			members[m.HostID] = m
		}

		if len(members) > len(v.members) {
			dispute = cmp.Or(dispute, "the nodes list different members")
		}
	}
	return members, dispute
}

// member converts a line of a listing, which has only members with tokens.
func (p Peer) member() topology.Member {
	return topology.Member{HostID: p.HostID, Place: p.place, State: topology.State(ringStateName(p.state)), OwnsTokens: true,
		Addresses: topology.Addresses{Broadcast: netip.AddrPortFrom(p.Address, p.port)}}
}

// addKeyspaces takes each version of a keyspace that a recent report has, because a member may have read them before a change.
func (p *Topology) addKeyspaces(cluster string, reports []healthReport, now time.Time) {
	unknown, isRead := whyNoKeyspaces(cluster, reports), map[[sha256.Size]byte]bool{}
	versions, isWhole := map[string]string{}, true

	for _, t := range reports {
		list := t.facts.GetKeyspaces()
		if list == nil {
			continue
		}
		if now.Sub(t.seen) > maxKeyspacesAge {
			continue
		}
		if isRead[t.keyspaces] {
			continue
		}

		if len(isRead) == 0 {
			unknown = ""
		}
		isRead[t.keyspaces] = true

		if list.Truncated {
			unknown = "the list of keyspaces is cut off"
		}
		for _, group := range list.Groups {
			p.addGroup(group, versions)
			isWhole = isWhole && group.Unnamed == 0
		}
	}

	if unknown != "" {
		p.Unknown = append(slices.Clone(p.Unknown), unknown)
	} else if isWhole {
		p.Names = slices.Sorted(maps.Keys(versions))
	}
}

// addGroup adds the keyspaces of a group that versions lacks. That has the replication of each name.
func (p *Topology) addGroup(group *agentv1.KeyspaceGroup, versions map[string]string) {
	k := topology.Keyspace{Strategy: group.Strategy, Factors: map[string]topology.Factor{}}
	for _, f := range group.Factors {
		k.Factors[f.Datacenter] = topology.Factor{Replicas: int(f.Replicas), Transient: int(f.Transient)}
	}
	version := fmt.Sprint(k.Strategy, k.Factors) // sorted by key

	var names []string
	for _, name := range group.Names {
		earlier, isKnown := versions[name]
		if earlier == version {
			continue
		}
		if isKnown && !slices.Contains(p.Disputed, name) {
			p.Disputed = append(p.Disputed, name)
		}
		versions[name], names = version, append(names, name)
	}

	if len(names) == 0 {
		return
	}
	if group.Unnamed > 0 {
		names = append(names, fmt.Sprint(group.Unnamed, " more"))
	}

	k.Name, k.Parts = strings.Join(names, ", "), names
	p.Keyspaces = append(p.Keyspaces, k)
}

// whyNoKeyspaces explains reports of which none has a recent list of keyspaces.
func whyNoKeyspaces(cluster string, reports []healthReport) string {
	if slices.ContainsFunc(reports, func(t healthReport) bool { return t.facts.GetKeyspaces() != nil }) {
		return "the agents have not read the keyspaces for three hours"
	}

	return "no agent has read the keyspaces over CQL (`csm cluster health " + resource.Last(cluster) + "` says why)"
}

// hostIDsOf returns the members that these nodes are. A node that may be any unmatched member stays unknown to the ring.
func (p Topology) hostIDsOf(nodes ...string) []string {
	ids := make([]string, len(nodes))
	for i, node := range nodes {
		if ids[i] = p.roster.hostIDs[node]; ids[i] == "" && p.roster.isMatched {
			ids[i] = coordinator
		}
	}
	return ids
}

// LostWithout returns what the ring loses while these nodes are down.
func (p Topology) LostWithout(nodes ...string) topology.Outage {
	return p.Lost(p.hostIDsOf(nodes...)...)
}

// PlaceOf returns where the ring has a node. ok is false if no view places it.
func (p Topology) PlaceOf(node string) (at topology.Place, ok bool) {
	m, _ := p.Member(p.roster.hostIDs[node])
	return m.Place, m.IsKnown()
}

// IsCoordinator reports whether a node is known to own no token.
func (p Topology) IsCoordinator(node string) bool { return p.hostIDsOf(node)[0] == coordinator }

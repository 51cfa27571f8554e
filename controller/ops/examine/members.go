package examine

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

var hostName = regexp.MustCompile(`^\w[\w.-]{0,252}$`)

// ParseTarget reads HOST or HOST:PORT. port applies if text has none.
func ParseTarget(text string, port uint16) (Target, error) {
	t := Target{strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"), port}
	if host, digits, err := net.SplitHostPort(text); err == nil {
		if number, err := strconv.ParseUint(digits, 10, 16); err == nil {
			t = Target{host, uint16(number)}
		}
	}

	// cqlsh takes the port as a second argument. Some resolvers would read such a number as an address.
	isName := hostName.MatchString(t.Host) && strings.Trim(t.Host, "0123456789.") != ""
	if t.Port == 0 || net.ParseIP(t.Host) == nil && !isName {
		return t, fault.New(fault.Invalid, "usage", "%.80q is not a host", text).Do("write it like db1.example.net or 10.0.0.1:9042")
	}
	return t, nil
}

func (t Target) String() string { return net.JoinHostPort(t.Host, strconv.Itoa(int(t.Port))) }

func newNode(t Target) *Node {
	n := &Node{Name: t.String(), Ports: []Port{}, cql: t, internode: Target{t.Host, InternodePort}}
	if t.Port == CQLPort {
		n.Name = t.Host
	}
	return n
}

// sameAs reports whether two names lead to one node.
func (n *Node) sameAs(other *Node) bool {
	return n.cql == other.cql || n.hostID != "" && n.hostID == other.hostID || n.cqlAddress() == other.cqlAddress()
}

func (n *Node) cqlAddress() string { return cmp.Or(n.port(probe.CQL).Address, n.cql.String()) }

// before reports whether the node is known to run a release before a major version.
func (n *Node) before(major int) bool {
	r, ok := release.Parse(n.Version)
	return ok && r.Major < major
}

// addGiven adds each of the given nodes once. At least one must be Cassandra, and all of one cluster.
func (c *Cluster) addGiven(given []*Node) error {
	for _, n := range given {
		if c.Name = cmp.Or(c.Name, n.cluster); n.cluster != "" && n.cluster != c.Name {
			return fault.New(fault.Invalid, "several-clusters", "the hosts belong to different clusters, %q and %q", c.Name, n.cluster).
				Do("examine one cluster at a time")
		}
		if !slices.ContainsFunc(c.Nodes, n.sameAs) {
			c.Nodes = append(c.Nodes, n)
		}
	}

	if len(c.reached()) == 0 {
		return fault.New(fault.Unavailable, "no-cassandra", "%s", strings.Join(c.nodeObstacles(), "; ")).
			Do("give the address and CQL port of a running node, as HOST:PORT")
	}
	return nil
}

// reached returns the nodes of which at least one port answered.
func (c *Cluster) reached() []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return len(n.Ports) == 0 })
}

// addPeers adds the members that were not given, and returns those to contact.
func (x *observer) addPeers() (contact []*Node) {
	c, given := x.cluster, slices.Clone(x.cluster.Nodes)
	for _, peer := range x.peers {
		switch i := slices.IndexFunc(given, peer.sameAs); {
		case i >= 0:
			given[i].member = true
		case x.NoPeers:
			c.Skipped = append(c.Skipped, peer.Name)
		default:
			if c.Nodes = append(c.Nodes, peer); len(peer.obstacles) == 0 {
				contact = append(contact, peer)
			}
		}
	}
	return contact
}

// readPeers returns the other members that the node from lists.
func readPeers(ctx context.Context, conn *cql.Conn, from *Node) (peers []*Node, _ error) {
	statement := "SELECT peer, peer_port, native_address, native_port, host_id, data_center, release_version FROM system.peers_v2"
	rows, err := readAll(ctx, conn, statement, cql.One, maxNodes)
	if cql.NotThere(err) {
		statement = "SELECT peer, rpc_address AS native_address, host_id, data_center, release_version FROM system.peers"
		rows, err = readAll(ctx, conn, statement, cql.One, maxNodes)
	}

	slices.SortFunc(rows, func(a, b cql.Row) int { return a.Address("peer").Compare(b.Address("peer")) })
	for _, r := range rows {
		if r.UUID("host_id") == nil { // a remnant of gossip
			continue
		}
		internode, native := r.Address("peer"), r.Address("native_address")
		if !from.mayName(native) {
			native = internode
		}

		n := newNode(Target{native.String(), cmp.Or(uint16(r.Int("native_port")), from.cql.Port)})
		n.internode = Target{internode.String(), cmp.Or(uint16(r.Int("peer_port")), InternodePort)}
		n.describe(r)
		if !from.mayName(internode) {
			n.obstacles = []string{"not contacted, because that is not the address of another host"}
		}
		peers = append(peers, n)
	}
	return peers, err
}

// describe takes a row of system.local or of the peers.
func (n *Node) describe(r cql.Row) {
	n.hostID, n.member = string(r.UUID("host_id")), true
	n.Datacenter, n.Version = clip.Runes(r.Text("data_center"), maxText), clip.Runes(r.Text("release_version"), maxText)
}

// mayName keeps a remote node from directing probes at this machine or at link-local services.
func (n *Node) mayName(a netip.Addr) bool {
	return a.IsGlobalUnicast() || a.IsLoopback() && n.port(probe.CQL).ip.IsLoopback()
}

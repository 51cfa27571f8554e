package ring

import (
	"bytes"
	"context"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Limits on stored clients. Each node keeps its newest maxClientsPerNode, for at most clientKept after they were last seen.
const (
	maxClientsPerNode = 400
	clientKept        = 30 * 24 * time.Hour
)

// ControllerDriver is the driver name of the controllers' own CQL sessions.
const ControllerDriver = cql.ControllerDriverName

// Client stands for all CQL connections to a cluster from one address with the same user, driver and protocol versions.
type Client struct {
	// Address has no port.
	Address       string `json:"address"`
	User          string `json:"user,omitempty" doc:"role that it logged in as; anonymous without a login"`
	Driver        string `json:"driver,omitempty"`
	DriverVersion string `json:"driverVersion,omitempty"`
	// TLS is the TLS version, such as TLSv1.3. It is empty for plaintext.
	TLS string `json:"tls,omitempty" doc:"version of TLS; absent in plaintext"`
	// Protocol is the version of the native protocol.
	Protocol int `json:"protocol"`
	// Connections is the number of connections that the nodes last counted.
	Connections int `json:"connections"`
	// Nodes are the nodes that saw the client, sorted by name.
	Nodes []string `json:"nodes"`
	// First and Last are when the client was first and last seen, by the state's clock.
	First time.Time `json:"firstSeenTime"`
	Last  time.Time `json:"lastSeenTime"`
	// Sights holds each node's observation. Only gates use it.
	Sights []ClientSight `json:"-"`
}

// ClientSight is one node's observation of a client.
type ClientSight struct {
	Node string
	Last time.Time
	// FreshLeaf is the SHA-256 of the node's newest leaf under which the client opened a connection. It is empty if the
	// node saw no such connection.
	FreshLeaf []byte
	// Connections is the number of connections that the node last counted.
	Connections int
}

// Look records when a node last listed its clients, or why it could not.
type Look struct {
	Node string    `json:"node"`
	Time time.Time `json:"time,omitzero"`
	// Reason is a stable code and Unseen a message. Both are empty if the clients could be listed.
	Reason string `json:"reason,omitempty"`
	Unseen string `json:"unseen,omitempty"`
	// Truncated is true if the node had more clients than it reported.
	Truncated bool `json:"truncated,omitempty"`
	// FreshUnseen explains why the node cannot tell which connections were opened under its current leaf.
	FreshUnseen string `json:"freshUnseen,omitempty" doc:"why connections from before the node's newest leaf cannot be told from those made since"`

	// History is nil if the stored report has none. Tools are those that it has recognised. Both are shared, and must not be modified.
	History *agentv1.ClientHistory `json:"-"`
	Tools   []*agentv1.SeenTool    `json:"-"`
	// Logins is nil unless the node is a seed without an authenticator.
	Logins *agentv1.SeenLogins `json:"-"`

	// The clients that were last written at listed were seen again at confirmed.
	listed, confirmed time.Time
}

// SeenClients lists the CQL clients of a cluster.
type SeenClients struct {
	Clients []Client `json:"clients"`
	// Looks has one entry for each enrolled node. Its Time is zero if the node never reported.
	Looks []Look `json:"looks"`
}

// ReportClients stores the clients that a node saw, if the report has changed. wanted is true if the report has only the hash of a
// list that the state lacks.
func ReportClients(a *state.Apply, n Reporter, c *clusterv1.AgentReported) (wanted bool, _ error) {
	if len(c.Clients) == 0 {
		return false, nil
	}
	var was []byte
	if _, err := state.Found(a.QueryRow(`SELECT facts FROM clients_looked WHERE node = ?`, n.Node).Scan(&was)); err != nil {
		return false, err
	}

	list, err := readClientList(a, n.Node, c)
	if err != nil || list.isMissing {
		return list.isMissing, err
	}

	hasNewList := len(list.sum) > 0 && !list.isSame
	if bytes.Equal(was, c.Clients) && !hasNewList { // a repeated report is no new sighting
		return false, nil
	}

	var f agentv1.ClientFacts
	if err := proto.Unmarshal(slices.Concat(c.Clients, list.body), &f); err != nil { // a concatenation merges messages
		return false, fault.Wrap(err, fault.Invalid, "bad-facts", "the clients cannot be read")
	}
	if err := list.record(a, n.Node); err != nil {
		return false, err
	}
	return false, storeClients(a, n, c.Clients, &f, list.isSame)
}

// storeClients leaves the rows of an unchanged list alone.
func storeClients(a *state.Apply, n Reporter, encoded []byte, f *agentv1.ClientFacts, isSameList bool) error {
	now := a.Now.UnixMilli()
	var looked int64
	if f.Time != nil {
		looked = f.Time.AsTime().UnixMilli()
	}
	if _, err := a.Exec(`INSERT INTO clients_looked (node, cluster, facts, looked_ms, reason, unseen, truncated, fresh_unseen, seen_ms) VALUES (?,?,?,?,?,?,?,?,?) ON CONFLICT (node) DO UPDATE SET
		cluster = excluded.cluster, facts = excluded.facts, looked_ms = excluded.looked_ms, reason = excluded.reason, unseen = excluded.unseen, truncated = excluded.truncated, fresh_unseen = excluded.fresh_unseen, seen_ms = excluded.seen_ms`,
		n.Node, n.Cluster, encoded, looked, f.Reason, f.Unseen, state.Flag(f.Truncated), freshUnseen(f), now); err != nil || isSameList {
		return err
	}
	for _, s := range f.Seen {
		address, ok := netip.AddrFromSlice(s.Address)
		if !ok {
			continue
		}
		fresh, freshMs := []byte{}, int64(0)
		if s.Fresh > 0 && len(f.LeafSha256) > 0 {
			fresh, freshMs = f.LeafSha256, now
		}
		if _, err := a.Exec(`INSERT INTO clients_seen (cluster, node, address, user, driver, driver_version, tls, protocol, connections, first_ms, last_ms, fresh_leaf, fresh_ms) VALUES (?,?,?,?,?,?,?,?,?,?,?,?,?)
			ON CONFLICT DO UPDATE SET connections = excluded.connections, last_ms = excluded.last_ms,
			fresh_leaf = iif(excluded.fresh_ms > 0, excluded.fresh_leaf, fresh_leaf), fresh_ms = max(excluded.fresh_ms, fresh_ms)`,
			n.Cluster, n.Node, address.Unmap().String(), s.User, s.Driver, s.DriverVersion, s.Tls, s.Protocol, s.Connections,
			now, now, fresh, freshMs); err != nil {
			return err
		}
	}
	_, err := a.Exec(`DELETE FROM clients_seen WHERE node = ? AND (last_ms < ? OR last_ms < coalesce((SELECT last_ms FROM clients_seen WHERE node = ? ORDER BY last_ms DESC LIMIT 1 OFFSET ?), 0))`,
		n.Node, a.SteadyNow().Add(-clientKept).UnixMilli(), n.Node, maxClientsPerNode)
	return err
}

// freshUnseen explains why a node that can list its clients cannot tell new connections from old ones.
func freshUnseen(f *agentv1.ClientFacts) string {
	switch {
	case f.Unseen != "" || len(f.LeafSha256) > 0:
		return ""
	case f.FreshUnseen == "":
		return "its agent does not tell connections from before a reload from those made since"
	}
	return f.FreshUnseen
}

var clientLooks = derived.List[Look]{Name: "looks for clients", Read: readClientLooks, Child: func(l *Look) string { return l.Node },
	From: map[string]string{"nodes": "name", "clients_looked": "node", "client_lists": "node"}}

func readClientLooks(ctx context.Context, q state.Querier, first, last string) ([]Look, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (l Look, err error) {
		var looked, listed, confirmed int64
		var encoded []byte
		if err := r.Scan(&l.Node, &looked, &l.Reason, &l.Unseen, &l.Truncated, &l.FreshUnseen, &listed, &confirmed, &encoded); err != nil {
			return l, err
		}
		l.Time, l.listed, l.confirmed = state.Time(looked), state.Time(listed), state.Time(confirmed)

		var f agentv1.ClientFacts
		if err := proto.Unmarshal(encoded, &f); err != nil {
			return l, fault.Wrap(err, fault.Internal, "bad-row", "the clients of %s cannot be read", l.Node)
		}
		l.History, l.Tools, l.Logins = f.History, f.Tools, f.Logins
		return l, nil
	}, `SELECT n.name, coalesce(l.looked_ms, 0), coalesce(l.reason, 'not-told'), coalesce(l.unseen, 'its agent has not told yet'), coalesce(l.truncated, 0), coalesce(l.fresh_unseen, ''),
		coalesce(c.listed_ms, 0), coalesce(l.seen_ms, 0), l.facts
		FROM nodes n LEFT JOIN clients_looked l ON l.node = n.name LEFT JOIN client_lists c ON c.node = n.name
		WHERE n.name BETWEEN ? AND ? AND n.incarnation > 0 ORDER BY n.name`,
		first, last)
}

// Clients returns the CQL clients seen in a cluster in the last 30 days: plaintext clients first, then newest first.
func Clients(ctx context.Context, q state.Querier, cluster string) (SeenClients, error) {
	nodes, err := clientRows.Of(ctx, q, cluster)
	if err != nil {
		return SeenClients{}, err
	}
	looks, err := clientLooks.Of(ctx, q, cluster)
	return SeenClients{Clients: joinClients(nodes, looks), Looks: looks}, err
}

// PlaintextClients is like Clients, but leaves out those with TLS.
func PlaintextClients(ctx context.Context, q state.Querier, cluster string) (SeenClients, error) {
	nodes, err := plaintextRows.Of(ctx, q, cluster)
	if err != nil {
		return SeenClients{}, err
	}

	looks, err := clientLooks.Of(ctx, q, cluster)
	return SeenClients{Clients: joinClients(nodes, looks), Looks: looks}, err
}

// Package examine assesses a Cassandra cluster from the network, without a controller or an agent.
//
// It only reads. Observe gathers what the ports and system tables show, and Judge applies the built-in compliance rules to that.
// A refused password is not sent again, and what was not observed is unknown.
package examine

import (
	"cmp"
	"context"
	"crypto/x509"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
)

const (
	maxParallelNodes = 64
	// maxNodes bounds the list of peers, which a server supplies.
	maxNodes = 5000
)

// Cassandra's default ports. Before 4.0, internode TLS has a port of its own.
const (
	CQLPort       = 9042
	InternodePort = 7000
	legacyTLSPort = 7001
	JMXPort       = 7199
)

// Target is the CQL port of a node.
type Target struct {
	Host string
	Port uint16
}

// Options say what to examine, and with which credentials.
type Options struct {
	Targets []Target
	// NoPeers confines all connections to the hosts of Targets.
	NoPeers bool
	// InternodePort is zero to use the port that the cluster names.
	InternodePort, JMXPort uint16
	// ManagementPort is that of the Management API for Apache Cassandra, or zero to leave it alone.
	ManagementPort uint16
	// Timeout bounds each connection of a probe.
	Timeout time.Duration
	Login   Login

	// Announce receives the hosts and ports of each step before any of them is contacted.
	Announce func(hosts []string, ports []uint16)
	// Progress is called after each node, by one goroutine at a time.
	Progress func(done, total int)
}

// Node is what was observed of one node.
type Node struct {
	// Name is the host as it was given or listed, with the CQL port unless that is the default.
	Name       string `json:"name"`
	Datacenter string `json:"datacenter,omitempty"`
	Version    string `json:"version,omitempty"`
	// Ports are the open ones.
	Ports []Port `json:"ports"`
	// Settings are the running security settings, by their names in cassandra.yaml.
	Settings map[string]string `json:"settings,omitempty"`
	// Anonymous says that the node opened a session without a login.
	Anonymous *bool `json:"anonymous,omitempty"`

	cql, internode  Target
	hostID, cluster string
	// member says that the cluster lists the node.
	member bool
	jmx    *agentv1.JMXFacts
	// management is nil if the management API was not tried.
	management *listener.Result
	// otherAddresses are those of the given name that were not contacted.
	otherAddresses []netip.Addr
	// ownAddresses and nativePort are where the node says that it serves. tlsOnlyPort is its second CQL port, or zero.
	ownAddresses            []netip.Addr
	nativePort, tlsOnlyPort uint16
	// logsNothing says that the audit log has a logger that discards its entries.
	logsNothing bool
	// partlyHidden says that a port was left alone, because a port forward does not lead to it.
	partlyHidden bool
	// letsAnyoneIn is set by Judge.
	letsAnyoneIn bool
	// obstacles say what kept the node from being examined in full. The why fields explain facts that it lacks.
	obstacles                                             []string
	whyNoSession, whyNoSettings, whyNoInternode, whyNoJMX string
}

// Cluster is what was observed of a cluster.
type Cluster struct {
	Name  string  `json:"name,omitempty"`
	Nodes []*Node `json:"nodes"`
	// Skipped are the members that NoPeers kept from being examined.
	Skipped         []string            `json:"skipped,omitempty"`
	Roles           *systemauth.Summary `json:"roles,omitempty"`
	AuthReplication map[string]string   `json:"authReplication,omitempty"`
	// DefaultLogin says whether a login with the default password worked. It is nil if none was tried.
	DefaultLogin *bool `json:"defaultLogin,omitempty"`

	// datacenters counts the members. It is nil if no node listed them.
	datacenters            map[string]int
	confined               bool
	managementPort         uint16
	anchors                []*x509.Certificate
	whyNoRoles, whyNoPeers string
}

// observer holds the state of one call of Observe.
type observer struct {
	Options
	logins *logins

	// mu guards cluster and peers while nodes are examined.
	mu      sync.Mutex
	cluster *Cluster
	peers   []*Node
}

// Observe examines the targets and their peers. A node that fails does not stop the others.
func Observe(ctx context.Context, o Options) (*Cluster, error) {
	c := &Cluster{confined: o.NoPeers, managementPort: o.ManagementPort, anchors: o.Login.CAs}
	x := &observer{Options: o, cluster: c, logins: &logins{Login: o.Login, timeout: sessionFactor * o.Timeout}}

	var given []*Node
	for _, t := range o.Targets {
		given = append(given, newNode(t))
	}
	x.announce(o.Targets)
	forEach(given, func(n *Node) {
		x.examineCQL(ctx, n)
		x.findOtherAddresses(ctx, n)
	})

	if err := c.addGiven(given); err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	x.examineAll(ctx, x.addPeers())

	c.DefaultLogin = x.logins.defaultWorks
	return c, ctx.Err()
}

// examineAll examines the other ports of the given nodes, and all ports of peers.
func (x *observer) examineAll(ctx context.Context, peers []*Node) {
	var nodes []*Node
	var targets []Target
	internode, jmx := map[*Node][]Target{}, map[*Node][]Target{}
	for _, n := range x.cluster.Nodes {
		if slices.Contains(peers, n) {
			targets = append(targets, n.cql)
		} else if len(n.Ports) == 0 {
			continue
		}
		internode[n], jmx[n] = x.otherPorts(n)
		nodes = append(nodes, n)
		targets = append(append(targets, internode[n]...), jmx[n]...)
		if x.ManagementPort != 0 {
			targets = append(targets, Target{n.cql.Host, x.ManagementPort})
		}
	}
	x.announce(targets)

	done := 0
	forEach(nodes, func(n *Node) {
		var storage, management []Port
		var wg panics.WaitGroup
		if len(internode[n]) > 0 {
			wg.Go(func() { storage, n.whyNoInternode = x.examineInternode(ctx, internode[n]) })
		}
		if len(jmx[n]) > 0 {
			wg.Go(func() { management, n.jmx, n.whyNoJMX = x.examineJMX(ctx, jmx[n][0]) })
		}
		if x.ManagementPort != 0 {
			wg.Go(func() { n.management = x.examineManagementAPI(ctx, Target{n.cql.Host, x.ManagementPort}) })
		}
		if len(n.Ports) == 0 {
			x.examineCQL(ctx, n)
		}
		wg.Wait()
		n.Ports = append(append(n.Ports, storage...), management...)

		x.mu.Lock()
		defer x.mu.Unlock()
		done++
		x.Progress(done, len(nodes))
	})
}

func (x *observer) announce(targets []Target) {
	var hosts []string
	var ports []uint16
	for _, t := range targets {
		hosts, ports = appendNew(hosts, t.Host), appendNew(ports, t.Port)
	}
	if len(hosts) > 0 {
		x.Announce(hosts, ports)
	}
}

func forEach(nodes []*Node, work func(*Node)) {
	var wg panics.WaitGroup
	slots := make(chan struct{}, maxParallelNodes)
	for _, n := range nodes {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			work(n)
		})
	}
	wg.Wait()
}

func appendNew[T comparable](list []T, item T) []T {
	if slices.Contains(list, item) {
		return list
	}
	return append(list, item)
}

//go:build linux

// Package ring runs a real Apache Cassandra ring on loopback addresses: encrypted between nodes, client certificates
// required on both ports, endpoint verification, three racks, and a store format per node (PKCS#12, JKS, PEM).
//
// It owns the JVMs it starts and one work folder. It writes every configuration file, but never a keystore or a
// truststore: the code under test writes those. It refuses to start a node whose stores are missing.
package ring

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/port"
)

//go:embed files
var files embed.FS

// Formats are the store formats of the nodes, in their order, unless Options says otherwise.
var Formats = []string{"PKCS12", "JKS", "PEM"}

// Ports of every node; nodes differ by address.
const (
	StoragePort = 7000
	NativePort  = 9042
)

// Options of a ring.
type Options struct {
	// Dir is the work folder; one folder per node appears in it.
	Dir string
	// Cluster is Cassandra's cluster_name.
	Cluster string
	// Addresses are one loopback address per node, mostly from process.Claim.
	Addresses []netip.Addr
	// Datacenters are those of the nodes, in their order; empty means that all are in dc1. Within each of them the first node
	// is in rack r1, the second in r2, and so on.
	Datacenters []string
	// Racks, if it is set, is how many racks a data centre has before its next node is in r1 again.
	Racks int
	// TopologyFile selects PropertyFileSnitch. Each node then has cassandra-topology.properties and no cassandra-rackdc.properties.
	TopologyFile bool
	// Formats are the store formats of the nodes, again from the first one when there are more nodes; empty means the package's.
	Formats []string
	// Seeds is how many of the first nodes are seeds; 0 means one. An only seed waits five seconds at each restart.
	Seeds int
	// Passwords asks CQL clients for a login (PasswordAuthenticator) and for grants (CassandraAuthorizer). The first login is
	// cassandra with password cassandra.
	Passwords bool
	// PlaintextClients takes CQL clients without TLS beside those with it, and asks none for a certificate.
	PlaintextClients bool
	// Plaintext turns TLS off on both ports, as in a new installation. The nodes then need no stores.
	Plaintext bool
}

// Ring is a set of nodes that know each other.
type Ring struct {
	Options
	Nodes []*Node
	dist  *Distribution
}

// New writes the configuration of all nodes and starts nothing.
func New(dist *Distribution, o Options) (*Ring, error) {
	dir, err := filepath.Abs(o.Dir)
	if err != nil {
		return nil, err
	}
	o.Dir = dir
	if o.Formats == nil {
		o.Formats = Formats
	}
	for len(o.Datacenters) < len(o.Addresses) {
		o.Datacenters = append(o.Datacenters, "dc1")
	}
	if len(o.Addresses) == 0 || len(o.Addresses) > maxNodes {
		return nil, fmt.Errorf("a ring has 1 to %d nodes here, not %d", maxNodes, len(o.Addresses))
	}
	r := &Ring{Options: o, dist: dist}
	for i, a := range o.Addresses {
		// Tokens split the ring evenly: -2^63 + (i+1) * 2^64/(nodes+1).
		step := math.MaxUint64 / uint64(len(o.Addresses)+1)
		n, err := r.node(a, o.Datacenters[i], strconv.FormatInt(int64(uint64(1<<63)+uint64(i+1)*step), 10))
		if err != nil {
			return nil, fmt.Errorf("node %d: %w", i+1, err)
		}
		r.Nodes = append(r.Nodes, n)
	}
	return r, r.writeTopology()
}

// maxNodes is what a machine of two cores and some GB carries.
const maxNodes = 8

// Add writes the configuration of one more node, which will bootstrap: it streams what it is to own from the others.
func (r *Ring) Add(address netip.Addr, datacenter string) (*Node, error) {
	if len(r.Nodes) >= maxNodes {
		return nil, fmt.Errorf("a ring has at most %d nodes here", maxNodes)
	}
	n, err := r.node(address, datacenter, "")
	if err != nil {
		return nil, err
	}
	r.Nodes = append(r.Nodes, n)
	return n, r.writeTopology()
}

// node writes a node's configuration; without a token it bootstraps.
func (r *Ring) node(address netip.Addr, datacenter, token string) (*Node, error) {
	i, rack := len(r.Nodes), 1
	for _, n := range r.Nodes {
		if n.Datacenter == datacenter {
			rack++
		}
	}
	if r.Racks > 0 {
		rack = (rack-1)%r.Racks + 1
	}
	format := r.Formats[i%len(r.Formats)]
	name := "n" + strconv.Itoa(i+1)
	dir := filepath.Join(r.Dir, name)
	jmx, err := port.Free()
	if err != nil {
		return nil, err
	}
	ext := map[string]string{"PKCS12": "p12", "JKS": "jks", "PEM": "pem"}[format]
	n := &Node{
		Name: name, Dir: dir, Address: address, JMX: jmx, Rack: "r" + strconv.Itoa(rack), Datacenter: datacenter,
		Format: format, Password: "ring-password",
		Config:   filepath.Join(dir, "conf", "cassandra.yaml"),
		Stores:   filepath.Join(dir, "tls"),
		Keystore: filepath.Join(dir, "tls", "keystore."+ext), Truststore: filepath.Join(dir, "tls", "truststore."+ext),
		Log: filepath.Join(dir, "logs", "system.log"), Nodetool: filepath.Join(dir, "bin", "nodetool"),
		dist: r.dist, plaintext: r.Plaintext, hasTopologyFile: r.TopologyFile,
	}
	if r.Passwords {
		// Roles on each node, and the first of them at once.
		n.JVM = []string{"-Dcassandra.superuser_setup_delay_ms=500", fmt.Sprintf("-Dcassandra.system_auth.default_rf=%d", len(r.Addresses))}
	}
	return n, r.write(n, token)
}

// Rebuild removes all that a node has that does not run, as a host has nothing that was set up again; it bootstraps when it is
// started.
func (r *Ring) Rebuild(n *Node) error {
	if n.Running() {
		return fmt.Errorf("%s runs", n.Name)
	}
	if err := os.RemoveAll(n.Dir); err != nil {
		return err
	}
	if err := r.write(n, ""); err != nil {
		return err
	}
	return r.writeTopology()
}

// Upgrade gives a node another release for its next start, and replaces its configuration as a package manager may.
func (r *Ring) Upgrade(n *Node, to *Distribution) error {
	r.dist, n.dist = to, to
	return r.write(n, "")
}

// write makes a node's folders and configuration.
func (r *Ring) write(n *Node, token string) error {
	for _, d := range []string{"conf", "tls", "logs", "data", "bin"} {
		if err := os.MkdirAll(filepath.Join(n.Dir, d), 0o750); err != nil {
			return err
		}
	}
	err := render("cassandra.yaml.tmpl", n.Config, map[string]any{
		"Cluster": r.Cluster, "Token": token, "Address": n.Address, "StoragePort": StoragePort, "NativePort": NativePort,
		"Seeds": r.seeds(), "TopologyFile": r.TopologyFile,
		"Before40": r.dist.Release.Version < "4", "Before41": r.dist.Release.Version < "4.1",
		"Passwords": r.Passwords, "PlaintextClients": r.PlaintextClients, "Plaintext": r.Plaintext,
		"Format": n.Format, "DiskAccessMode": !strings.HasPrefix(r.dist.Release.Version, "4."), "Keystore": n.Keystore,
		"Truststore": n.Truststore, "Password": n.Password,
	})
	if err != nil {
		return err
	}
	if !r.TopologyFile {
		if err := os.WriteFile(n.rackdc(), fmt.Appendf(nil, "dc=%s\nrack=%s\n", n.Datacenter, n.Rack), 0o640); err != nil {
			return err
		}
	}
	return r.dist.writeNodetool(n)
}

// writeTopology gives each node the places of all nodes, if the ring uses PropertyFileSnitch.
func (r *Ring) writeTopology() error {
	if !r.TopologyFile {
		return nil
	}

	var places []byte
	for _, n := range r.Nodes {
		places = fmt.Appendf(places, "%s=%s:%s\n", n.Address, n.Datacenter, n.Rack)
	}

	for _, n := range r.Nodes {
		if err := os.WriteFile(filepath.Join(filepath.Dir(n.Config), "cassandra-topology.properties"), places, 0o640); err != nil {
			return fmt.Errorf("write the topology of %s: %w", n.Name, err)
		}
	}
	return nil
}

func (r *Ring) seeds() string {
	var seeds []string
	for _, address := range r.Addresses[:max(r.Seeds, 1)] {
		if r.dist.Release.Version < "4" {
			seeds = append(seeds, address.String())
		} else {
			seeds = append(seeds, netip.AddrPortFrom(address, StoragePort).String())
		}
	}
	return strings.Join(seeds, ",")
}

// ShortDelay is an option of the JVM that lets a ring settle within seconds.
const ShortDelay = "-Dcassandra.ring_delay_ms=5000"

// QuickRestarts are options of the JVM that shorten pauses which Cassandra makes for large rings.
var QuickRestarts = []string{"-Dcassandra.shutdown_announce_in_ms=200", "-Dcassandra.superuser_setup_delay_ms=0"}

// Start starts all nodes and waits until each one takes clients.
func (r *Ring) Start(ctx context.Context) error {
	// With the short delay, a node exits if the seed does not answer within seconds.
	if !slices.ContainsFunc(r.Nodes, func(n *Node) bool { return slices.Contains(n.JVM, ShortDelay) }) {
		return startTogether(ctx, r.Nodes)
	}

	if err := startTogether(ctx, r.Nodes[:1]); err != nil {
		return err
	}
	return startTogether(ctx, r.Nodes[1:])
}

func startTogether(ctx context.Context, nodes []*Node) error {
	for _, n := range nodes {
		if err := n.Start(); err != nil {
			return err
		}
	}
	for _, n := range nodes {
		if err := n.WaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Hosts are the addresses as strings, for a driver.
func (r *Ring) Hosts() []string {
	var out []string
	for _, n := range r.Nodes {
		out = append(out, n.Address.String())
	}
	return out
}

// Kill ends all nodes at once with SIGKILL; Cassandra replays its commit log when it starts again.
func (r *Ring) Kill() {
	for _, n := range r.Nodes {
		n.Kill()
	}
}

// WaitUp waits until every node says of every node that it is up and normal.
func (r *Ring) WaitUp(ctx context.Context) error {
	for {
		up := true
		for _, n := range r.Nodes {
			out, err := n.RunNodetool(ctx, "status")
			up = up && err == nil && countUp(out) == len(r.Nodes)
		}
		if up {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(errors.New("the nodes do not all see each other up"), ctx.Err())
		case <-time.After(500 * time.Millisecond):
		}
	}
}

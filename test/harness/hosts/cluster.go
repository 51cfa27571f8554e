//go:build linux

package hosts

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// OpenFiles is the limit that Cassandra starts with. Other programs have another.
const OpenFiles = "4000"

// A Cluster is a running ring named shop.
type Cluster struct {
	Kind
	Hosts []*Host

	t    *testing.T
	dir  string
	dist *ring.Distribution
	// jolokia is the path of its jar.
	jolokia string
}

// A Host is a machine on which Cassandra is installed.
type Host struct {
	*machine
	Kind
	layout

	Number           int
	Datacenter, Rack string

	// addressNumber ends the host's addresses. It is Number, unless the host has moved or replaces another.
	addressNumber int
}

// Start starts a cluster, and ends it with the test. dir takes the machines' files, and cache Cassandra's jars.
func Start(t *testing.T, k Kind, dir, cache string) *Cluster {
	t.Helper()
	k.Ports = cmp.Or(k.Ports, Ports{Internode: ring.StoragePort, CQL: ring.NativePort, JMX: 7199})
	c := &Cluster{Kind: k, t: t, dir: dir}

	c.must(WithDownloads(func() (err error) {
		if k.Jolokia {
			c.jolokia = fetchJolokia(t)
		}
		c.dist, err = k.Release.Prepare(t.Context(), cache, false, func(text string) { t.Log(text) })
		return err
	}))

	removeNetwork, err := k.createNetwork(dir)
	c.must(err)
	t.Cleanup(func() { c.must(removeNetwork()) })

	// Cassandra 6.0 lets one node found the ring, and the others join one by one.
	for _, datacenter := range k.Datacenters {
		c.must(c.Add(datacenter).Start(t.Context(), "-Dcassandra.auto_bootstrap=false"))
	}
	return c
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// Add installs Cassandra on a new host, and does not start it.
func (c *Cluster) Add(datacenter string) *Host {
	c.t.Helper()
	number := len(c.Hosts) + 1
	h := c.create(number, number, datacenter)
	c.Hosts = append(c.Hosts, h)
	return h
}

func (c *Cluster) create(number, addressNumber int, datacenter string) *Host {
	c.t.Helper()
	h := &Host{Kind: c.Kind, layout: c.layout(), Number: number, Datacenter: datacenter, Rack: c.RackOf(number), addressNumber: addressNumber}

	var err error
	dir := filepath.Join(c.dir, fmt.Sprint("db", addressNumber))
	h.machine, err = boot(c.t.Context(), dir, h.Name(), filepath.Dir(c.dist.Dir), c.Hardened)
	c.must(err)
	c.t.Cleanup(h.init.Kill)

	c.must(h.plugIn())
	c.must(c.install(h))
	return h
}

// Name is the host's short name.
func (h *Host) Name() string { return fmt.Sprintf("db%d", h.Number) }

// FullName resolves to the host if its Addressing is Named, Blank or DualStack.
func (h *Host) FullName() string { return fullName(h.Number) }

// Addresses returns all addresses of the host. Peers use the last one.
func (h *Host) Addresses() (all []netip.Addr) {
	for _, n := range h.networks(h.addressNumber) {
		all = append(all, n.Addr())
	}
	return all
}

// Address is the one that peers use.
func (h *Host) Address() netip.Addr {
	all := h.Addresses()
	return all[len(all)-1]
}

// ClientAddress is the one that clients use.
func (h *Host) ClientAddress() netip.Addr {
	if h.Addressing == DualStack {
		return h.Addresses()[0]
	}
	return h.Address()
}

// ReverseName is what ClientAddress resolves back to.
func (h *Host) ReverseName() string {
	if h.Addressing == Named || h.Addressing == Blank {
		return h.FullName()
	}
	return cloudName(h.ClientAddress())
}

// CQL is the address of the CQL port.
func (h *Host) CQL() string {
	return netip.AddrPortFrom(h.ClientAddress(), uint16(h.Ports.CQL)).String()
}

// Log is the path of Cassandra's log, outside the machine.
func (h *Host) Log() string { return filepath.Join(h.Dir, h.Logs, "system.log") }

// Start starts Cassandra, as an init script does, and waits until it takes clients.
func (h *Host) Start(ctx context.Context, flags ...string) error {
	earlier, _ := os.ReadFile(h.Log()) // there is none before the first start

	// Without the right to lock memory, the JVM does not pin its heap.
	start := fmt.Sprintf("cd /; exec prlimit --memlock=65536 --nofile="+OpenFiles+" setpriv --reuid=%[1]s --regid=%[1]s --init-groups "+
		"%[2]s -R -p %[3]s/cassandra.pid %[4]s >%[5]s/output.log 2>&1", h.User, h.Script, h.Data, strings.Join(flags, " "), h.Logs)
	if _, err := h.Run(ctx, start); err != nil {
		return err
	}

	for {
		log, _ := os.ReadFile(h.Log()) // it appears during the start
		if strings.Contains(string(log[min(len(earlier), len(log)):]), "Startup complete") {
			return nil
		}

		if _, err := h.Run(ctx, "kill -0 $(cat "+h.Data+"/cassandra.pid)"); err != nil {
			output := filepath.Join(h.Dir, h.Logs, "output.log")
			return fmt.Errorf("start Cassandra: %w\n%s\n%s", err, process.Tail(output, 10), process.Tail(h.Log(), 20))
		}
		time.Sleep(time.Second)
	}
}

// Nodetool runs the real nodetool on the host.
func (h *Host) Nodetool(ctx context.Context, args string) (string, error) {
	if h.RemoteJMX {
		args = "-u " + JMXUser + " -pwf " + h.JMXPasswordFile() + " " + args
	}
	if h.Addressing == DualStack {
		args = "-h ::1 " + args
	}
	return h.Run(ctx, h.Tools+"/nodetool "+args)
}

//go:build linux

// Package ledgerring runs one real Cassandra node for tests and benchmarks of the ledger.
package ledgerring

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/rolering"
)

// Node is a ring of one node in the data centre dc1.
type Node struct {
	*ring.Node
	hosts *process.Range
}

// Start returns a running node without TLS and without logins.
func Start(ctx context.Context, dir string) (*Node, error) {
	n, err := New(ctx, ring.Options{Dir: dir, Plaintext: true})
	if err != nil {
		return nil, err
	}
	if err := n.Restart(ctx); err != nil {
		n.Stop()
		return nil, err
	}
	return n, nil
}

// Distribution returns Cassandra's jars from the repository's build folder.
func Distribution(ctx context.Context) (*ring.Distribution, error) {
	module, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return nil, fmt.Errorf("finding the repository: %w", err)
	}
	return ring.Prepare(ctx, filepath.Join(filepath.Dir(strings.TrimSpace(string(module))), "build/cassandra", ring.Version), false,
		func(string) {})
}

// New configures a node and does not start it. It chooses the address and the name of the cluster.
func New(ctx context.Context, o ring.Options) (*Node, error) {
	dist, err := Distribution(ctx)
	if err != nil {
		return nil, err
	}
	hosts, err := process.Claim(180, 1, ring.StoragePort, ring.NativePort)
	if err != nil {
		return nil, err
	}
	o.Cluster, o.Addresses = "ledger", []netip.Addr{hosts.Host(1)}
	r, err := ring.New(dist, o)
	if err != nil {
		hosts.Release()
		return nil, err
	}
	return &Node{Node: r.Nodes[0], hosts: hosts}, nil
}

// Restart kills the node if it runs, starts it, and waits until it takes clients.
func (n *Node) Restart(ctx context.Context) error {
	n.Kill()
	if err := n.Start(); err != nil {
		return err
	}
	return n.WaitReady(ctx)
}

// Stop kills the node and gives its address back.
func (n *Node) Stop() {
	n.Kill()
	n.hosts.Release()
}

// YAML returns the section ledger of controller.yaml.
func (n *Node) YAML(name string) string {
	return fmt.Sprintf("ledger:\n  kind: cassandra\n  hosts: [%s]\n  datacenter: dc1\n  keyspace: %s\n  replication: {dc1: 1}\n"+
		"  tls: {disabled: true}\n", n.Address, name)
}

// Config returns the same as YAML, with a time limit for a busy machine.
func (n *Node) Config(name string) keyspace.Config {
	c := keyspace.DefaultConfig()
	c.Kind, c.Keyspace, c.Timeout, c.TLS.Disabled = keyspace.Cassandra, name, time.Minute, true
	c.Hosts, c.Datacenter, c.Replication = []string{netip.AddrPortFrom(n.Address, ring.NativePort).String()}, "dc1", map[string]int{"dc1": 1}
	return c
}

// Exec runs statements as the superuser, without TLS.
func (n *Node) Exec(ctx context.Context, statements ...string) error {
	var session *gocql.Session
	if err := controllers.Eventually(ctx, rolering.Patience, func() (err error) { // the role appears some time after the port opens
		session, err = rolering.Client(n.Node).CreateSession()
		return err
	}); err != nil {
		return err
	}
	defer session.Close()
	for _, statement := range statements {
		if err := session.Query(statement).ExecContext(ctx); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// NewName returns the name of a keyspace that does not exist.
func NewName() string { return "csm_" + strings.ToLower(rand.Text()) }

// Leader returns the leader of a new system, for a Keyspace that runs without a controller.
func Leader() keyspace.Controller {
	return keyspace.Controller{SystemID: "0123456789abcdef", Clock: clockwork.NewRealClock(), Logger: slog.New(slog.DiscardHandler),
		IsLeader: func() bool { return true },
		InUse:    func(context.Context) (bool, error) { return false, nil },
		Era:      func(context.Context) (time.Time, error) { return time.Time{}, nil }}
}

// Open returns a connection to a new keyspace with the given tables. After an outage, Check connects it again.
func Open(t testing.TB, n *Node, tables ...keyspace.Table) *keyspace.Keyspace {
	t.Helper()
	k := keyspace.New(n.Config(NewName()), tables...)
	k.Controller = Leader()
	t.Cleanup(k.Close)
	if err := k.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	return k
}

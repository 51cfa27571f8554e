package proxy

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/pki/identity/identitytest"
)

const (
	host     = "cql.example.com"
	patience = time.Minute
)

// testCA is a root that signs leaves for the gateway's host.
type testCA struct {
	root *x509.Certificate
	key  any
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newCA(t *testing.T) testCA {
	key := identitytest.Key(t)
	root := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "root"}, NotAfter: time.Now().AddDate(1, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	return testCA{must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, root, root, key.Public(), key)))), key}
}

func (ca testCA) sign(public any) [][]byte {
	leaf := &x509.Certificate{SerialNumber: big.NewInt(2), DNSNames: []string{host}, NotAfter: ca.root.NotAfter,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}
	return [][]byte{must(x509.CreateCertificate(rand.Reader, leaf, ca.root, public, ca.key))}
}

func (ca testCA) pair(t *testing.T) []tls.Certificate {
	key := identitytest.Key(t)
	return []tls.Certificate{{Certificate: ca.sign(key.Public()), PrivateKey: key}}
}

// fixture is a Proxy on loopback. It is also that Proxy's Source.
type fixture struct {
	*Proxy
	t                           *testing.T
	ca                          testCA
	clock                       *clockwork.FakeClock
	cqlAddress, metadataAddress string

	mu        sync.Mutex
	table     RoutingTable
	failure   error
	reads     int
	certified int
}

func listen(t *testing.T) net.Listener {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	return l
}

// start serves a gateway with one running local node for each host ID.
func start(t *testing.T, maxConnections int, hostIDs ...string) *fixture {
	f := &fixture{t: t, ca: newCA(t), clock: clockwork.NewFakeClock()}
	f.table = RoutingTable{Host: host, CQLPort: 29042, Datacenter: "dc1", Authority: "first", Anchors: [][]byte{f.ca.root.Raw}}
	for _, id := range hostIDs {
		f.table.Routes = append(f.table.Routes, f.node(id))
	}
	f.Proxy = New(Options{Name: "g", Source: f, MaxConnections: maxConnections, Clock: f.clock, Logger: slog.New(slog.DiscardHandler),
		StateFile: t.TempDir() + "/state/g.json"})
	cql, metadata := listen(t), listen(t)
	f.cqlAddress, f.metadataAddress = cql.Addr().String(), metadata.Addr().String()
	var all sync.WaitGroup
	all.Go(func() { _ = f.Follow(t.Context()) })
	all.Go(func() { _ = f.ServeCQL(cql) })
	all.Go(func() { _ = f.ServeMetadata(metadata) })
	t.Cleanup(func() { f.Close(); all.Wait() })
	f.await("readiness", 0, func() bool { return f.Ready() == nil })
	return f
}

// node starts a TLS server that sends its host ID in a line, and then echoes.
func (f *fixture) node(id string) NodeRoute {
	l := tls.NewListener(listen(f.t), &tls.Config{Certificates: f.ca.pair(f.t)})
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				fmt.Fprintln(c, id)
				_, _ = io.Copy(c, c)
			}()
		}
	}()
	return NodeRoute{HostID: id, Address: l.Addr().String(), Local: true, Running: true}
}

func (f *fixture) Routes(context.Context) (RoutingTable, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.reads++; f.failure != nil {
		return RoutingTable{}, f.failure
	}
	return f.table, nil
}

func (f *fixture) Certify(_ context.Context, csr []byte) (MetadataCertificate, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.certified++
	return MetadataCertificate{Chain: f.ca.sign(must(x509.ParseCertificateRequest(csr)).PublicKey), Authority: f.table.Authority,
		RenewTime: f.clock.Now().AddDate(0, 0, 20)}, nil
}

func (f *fixture) locked(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

// change edits the Source, and returns when the Proxy has acted on it.
func (f *fixture) change(edit func()) {
	f.t.Helper()
	f.locked(func() { edit(); f.reads = 0 })
	f.await("two reads", time.Second, func() (done bool) {
		f.locked(func() { done = f.reads >= 2 })
		return done
	})
}

// await polls a condition, and advances the Proxy's clock by step each time.
func (f *fixture) await(what string, step time.Duration, holds func() bool) {
	f.t.Helper()
	for limit := time.Now().Add(patience); !holds(); f.clock.Advance(step) {
		if time.Now().After(limit) {
			f.t.Fatalf("waited in vain for %s", what)
		}
		time.Sleep(time.Millisecond)
	}
}

func (f *fixture) dial() net.Conn {
	c := must(net.Dial("tcp", f.cqlAddress))
	f.t.Cleanup(func() { c.Close() })
	_ = c.SetDeadline(time.Now().Add(patience))
	return c
}

// connect returns a connection through the gateway, and the host ID of the node that answered.
func (f *fixture) connect(serverName string) (net.Conn, string, error) {
	c := tls.Client(f.dial(), &tls.Config{ServerName: serverName, InsecureSkipVerify: true}) // the greeting identifies the node
	greeting, err := bufio.NewReader(c).ReadString('\n')
	return c, strings.TrimSpace(greeting), err
}

func (f *fixture) reaches(serverName, want string) net.Conn {
	f.t.Helper()
	c, got, err := f.connect(serverName)
	if got != want {
		f.t.Fatalf("server name %q leads to %q (%v), want %q", serverName, got, err, want)
	}
	return c
}

func (f *fixture) refuses(serverName, alert string) {
	f.t.Helper()
	done := make(chan error, 1)
	go func() { _, _, err := f.connect(serverName); done <- err }()
	f.await("a refusal", refreshRest, func() bool { return len(done) > 0 })
	if err := <-done; err == nil || !strings.Contains(err.Error(), alert) {
		f.t.Fatalf("server name %q: got %v, want the alert %q", serverName, err, alert)
	}
}

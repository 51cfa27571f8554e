//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/gateway/proxy"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// gateway measures queries to a real ring through a standalone gateway, through HAProxy and directly, and then idle connections.
func (b *bench) gateway(ctx context.Context) error {
	s, err := b.site(ctx)
	if err != nil {
		return err
	}
	defer s.stop()
	var ports [3]int // of the metadata service, the gateway and HAProxy
	for i := range ports {
		if ports[i], err = port.Free(); err != nil {
			return err
		}
	}
	if err := s.API.Do(ctx, http.MethodPost, clusterPath+"/gateways",
		map[string]any{"id": "main", "host": "localhost", "metadataPort": ports[0], "cqlPort": ports[1]}, nil); err != nil {
		return err
	}
	for _, n := range s.ring.Nodes {
		n.JVM = append(n.JVM, "-XX:TieredStopAtLevel=4") // test rings save the optimizing compiler
	}
	if err := s.up(ctx); err != nil {
		return err
	}
	var table proxy.RoutingTable
	if err := controllers.Eventually(ctx, 3*time.Minute, func() error {
		if err := s.API.Do(ctx, http.MethodGet, clusterPath+"/gateways/main/routes", nil, &table); err != nil || len(table.Routes) == 3 {
			return err
		}
		return fmt.Errorf("the gateway has %d routes", len(table.Routes))
	}); err != nil {
		return err
	}
	gateway, err := process.Start(process.Spec{Name: "gateway", Path: filepath.Join(b.bin, "csm"), Log: filepath.Join(b.work, "gateway.log"),
		Env: []string{"HOME=" + b.work}, Args: []string{"gateway", "run", siteCluster + "/main", "--bind", "127.0.0.1", "--max-connections", "20000",
			"--server", s.Controllers[0].Address(9640), "--ca-pin", s.API.Pin, "--cert", s.AdminFile, "--key", s.AdminFile}})
	if err != nil {
		return err
	}
	defer gateway.Kill()
	haproxy, err := b.haproxyBySNI(ports[2], table.Routes)
	if err != nil {
		return err
	}
	defer haproxy.Kill()
	if err := b.gatewayQueries(ctx, s, loopback(ports[1]), loopback(ports[2])); err != nil {
		return err
	}
	s.stopRing()
	return b.gatewayIdle(ctx, gateway, loopback(ports[1]), table.Routes[0])
}

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

func (b *bench) haproxyBySNI(port int, routes []proxy.NodeRoute) (*process.Process, error) {
	config := "defaults\n mode tcp\n timeout connect 5s\n timeout client 5m\n timeout server 5m\nfrontend cql\n bind " + loopback(port) +
		"\n tcp-request inspect-delay 5s\n tcp-request content accept if { req.ssl_hello_type 1 }\n use_backend %[req.ssl_sni]\n" +
		" default_backend " + routes[0].HostID + "\n"
	for _, r := range routes {
		config += fmt.Sprintf("backend %s\n server node %s\n", r.HostID, r.Address)
	}
	file := filepath.Join(b.work, "haproxy.cfg")
	if err := os.WriteFile(file, []byte("global\n maxconn 1000\n"+config), 0o600); err != nil {
		return nil, err
	}
	return process.Start(process.Spec{Name: "haproxy", Path: "haproxy", Args: []string{"-db", "-f", file}, Log: file + ".log"})
}

// sniDialer connects to a node through a proxy, or directly if via is empty.
type sniDialer struct {
	via  string
	pair tls.Certificate
}

func (d sniDialer) DialHost(ctx context.Context, host *gocql.HostInfo) (*gocql.DialedHost, error) {
	address := d.via
	if address == "" {
		address = host.ConnectAddressAndPort()
	}
	// Verifying the node costs nothing after the handshake, which is not measured.
	dialer := tls.Dialer{Config: &tls.Config{Certificates: []tls.Certificate{d.pair}, ServerName: host.HostID(), InsecureSkipVerify: true}}
	c, err := dialer.DialContext(ctx, "tcp", address)
	return &gocql.DialedHost{Conn: c, DisableCoalesce: true}, err
}

func (s *site) clientCertificate(ctx context.Context) (pair tls.Certificate, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return pair, err
	}
	csr, err := request(key, "client.bench.example")
	if err != nil {
		return pair, err
	}
	var issued struct{ Chain string }
	if err := s.API.Do(ctx, http.MethodPost, "/v1/tenants/default/certificates:issue", map[string]any{"authority": authorityID,
		"dns": []string{"client.bench.example"}, "csr": string(certificate.EncodeRequest(csr))}, &issued); err != nil {
		return pair, err
	}
	chain, err := certificate.DecodePEM([]byte(issued.Chain))
	return tls.Certificate{Certificate: certificate.Raw(chain), PrivateKey: key}, err
}

func (b *bench) gatewayQueries(ctx context.Context, s *site, gateway, haproxy string) error {
	pair, err := s.clientCertificate(ctx)
	if err != nil {
		return err
	}
	var ours, peer, direct result
	turns := []turn{{who: "gateway", sum: &ours}, {who: "HAProxy", sum: &peer}, {who: "direct", sum: &direct}}
	for i, via := range []string{gateway, haproxy, ""} {
		cluster := gocql.NewCluster(s.ring.Nodes[0].Address.String())
		cluster.HostDialer, cluster.ProtoVersion, cluster.Timeout = sniDialer{via, pair}, 5, time.Minute
		var session *gocql.Session
		if err := controllers.Eventually(ctx, time.Minute, func() (err error) { session, err = cluster.CreateSession(); return err }); err != nil {
			return fmt.Errorf("%s: %w", turns[i].who, err)
		}
		defer session.Close()
		turns[i].call = func(ctx context.Context, _, _ int) error {
			return session.Query("SELECT release_version FROM system.local WHERE key = 'local'").ScanContext(ctx, new(string))
		}
	}
	const warmUp = 3 // rounds in which the JVMs still compile
	for round := range warmUp + 6 {
		for i := range turns {
			t := turns[(round+i)%len(turns)]
			r, err := drive(ctx, most, b.phase(), t.call)
			if err != nil {
				return fmt.Errorf("%s: %w", t.who, err)
			}
			if round >= warmUp {
				t.sum.add(r)
			}
		}
	}
	load := fmt.Sprintf("%d clients read one row from three nodes of Cassandra %s over TLS; all on this machine", most, ring.Version)
	b.add(figure{Name: "queries/s through the gateway", Value: ours.rate, Unit: "1/s", Goal: ">= 90 % of HAProxy",
		Holds: yes(ours.rate >= 0.9*peer.rate), Peer: "HAProxy in TCP mode, by SNI", PeerValue: num(peer.rate), Load: load})
	b.add(figure{Name: "queries/s without a gateway", Value: direct.rate, Unit: "1/s", Load: load})
	return nil
}

// stopRing kills the agents first, so that the gateway keeps its routes.
func (s *site) stopRing() {
	for _, a := range s.agents {
		a.Process.Kill()
	}
	s.ring.Kill()
}

// gatewayIdle takes the place of one node, because a test ring's JVM cannot hold so many connections.
func (b *bench) gatewayIdle(ctx context.Context, gateway *process.Process, address string, route proxy.NodeRoute) error {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		return err
	}
	count := min(10_000, (int(files.Cur)-100)/2) // the gateway and this program each hold both ends
	node, err := net.Listen("tcp", route.Address)
	if err != nil {
		return err
	}
	defer node.Close()
	defer context.AfterFunc(ctx, func() { node.Close() })()
	hello, err := clientHello(route.HostID)
	if err != nil {
		return err
	}
	before, err := gateway.Usage()
	if err != nil {
		return err
	}
	for range count {
		client, server, err := openIdle(address, node.(*net.TCPListener), hello)
		if err != nil {
			return fmt.Errorf("%w; the gateway's log ends with: %s", err, gateway.Tail(3))
		}
		defer client.Close()
		defer server.Close()
	}
	after, err := gateway.Usage()
	each := float64(after.Resident-before.Resident) / 1000 / float64(count)
	b.add(figure{Name: "gateway memory for an idle connection", Value: each, Unit: "kB", Goal: "< 50 kB", Holds: yes(each < 50),
		Load: fmt.Sprintf("%d connections (ulimit -n is %d), each idle after an answer of 32 kB; resident memory, without the kernel's", count, files.Cur)})
	return err
}

func clientHello(serverName string) ([]byte, error) {
	client, server := net.Pipe()
	defer server.Close()
	go tls.Client(client, &tls.Config{ServerName: serverName}).Handshake()
	hello := make([]byte, 16<<10)
	n, err := server.Read(hello)
	return hello[:n], err
}

// openIdle returns both ends of a connection through the gateway that has carried data each way.
func openIdle(gateway string, node *net.TCPListener, hello []byte) (client, server net.Conn, err error) {
	deadline := time.Now().Add(time.Minute)
	if client, err = net.Dial("tcp", gateway); err != nil {
		return nil, nil, err
	}
	_, _ = client.SetDeadline(deadline), node.SetDeadline(deadline)
	if _, err = client.Write(hello); err != nil {
		return nil, nil, err
	}
	if server, err = node.Accept(); err != nil {
		return nil, nil, err
	}
	answer := make([]byte, 32_000)
	go server.Write(answer)
	_, err = io.CopyN(io.Discard, client, int64(len(answer)))
	return client, server, err
}

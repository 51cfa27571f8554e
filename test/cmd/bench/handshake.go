//go:build linux

package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// handshakes measures how often a client connects to the CQL port of a real Cassandra, whose chain and the client's are
// hybrid, beside a second Cassandra where both are classical.
func (b *bench) handshakes(ctx context.Context) error {
	dist, err := ring.Prepare(ctx, filepath.Join("build", "cassandra", ring.Version), true, func(what string) {
		fmt.Fprintf(os.Stderr, "  %s\n", what)
	})
	if err != nil {
		return err
	}
	p, release, err := b.plane(ctx, "handshakes", 1)
	if err != nil {
		return err
	}
	defer release()
	hosts, err := process.Claim(150, 2, ring.StoragePort, ring.NativePort)
	if err != nil {
		return err
	}
	defer hosts.Release()
	const clients = 4
	var turns []turn
	var results [2]result
	for i, signatures := range []string{"hybrid", "classical"} {
		r, err := ring.New(dist,
			ring.Options{Dir: filepath.Join(b.work, signatures), Cluster: signatures,
				Addresses: []netip.Addr{hosts.Host(i + 1)}, Formats: []string{"PEM"}})
		if err != nil {
			return err
		}
		defer r.Kill()
		n := r.Nodes[0]
		n.JVM = append(n.JVM, "-XX:TieredStopAtLevel=4") // test rings save the optimizing compiler
		conf, err := equip(ctx, p, n, signatures)
		if err != nil {
			return err
		}
		if err := r.Start(ctx); err != nil {
			return err
		}
		turns = append(turns, turn{who: signatures, sum: &results[i], call: func(ctx context.Context, _, _ int) error {
			return greet(ctx, n, conf)
		}})
	}
	for round := range 5 {
		for _, t := range turns {
			r, err := drive(ctx, clients, b.phase(), t.call)
			if err != nil {
				return fmt.Errorf("%s: %w", t.who, err)
			}
			fmt.Fprintf(os.Stderr, "  turn %d, %s: %.1f/s\n", round, t.who, r.rate)
			if round > 0 { // the first one warms up the JVM
				t.sum.add(r)
			}
		}
	}
	load := fmt.Sprintf("%d clients, TLS 1.3, client certificate, no resumption, to the first answer of Cassandra %s on port 9042; clients on this machine",
		clients, ring.Version)
	hybrid, classical := results[0], results[1]
	b.add(figure{Name: "handshakes/s with Cassandra, hybrid chains", Value: hybrid.rate, Unit: "1/s", Load: load,
		Peer: "classical chains", PeerValue: num(classical.rate)})
	b.add(figure{Name: "hybrid handshakes in the time of 100 classical ones", Value: 100 * hybrid.rate / classical.rate,
		Unit: "", Load: load})
	b.add(figure{Name: "handshake with Cassandra, hybrid chains, p50", Value: ms(hybrid.p50), Unit: "ms", Load: load,
		Peer: "classical chains", PeerValue: num(ms(classical.p50))})
	return nil
}

// equip makes an authority and writes the stores of a node. It gives what a client needs.
func equip(ctx context.Context, p *controllers.Plane, n *ring.Node, signatures string) (*tls.Config, error) {
	if err := p.API.Do(ctx, http.MethodPost, "/v1/tenants/default/authorities",
		map[string]any{"id": signatures, "signatures": signatures, "regions": p.Regions}, nil); err != nil {
		return nil, err
	}
	anchors, err := roots(ctx, p, signatures)
	if err != nil {
		return nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return nil, err
	}
	csr, err := request(key, "n1.bench.example")
	if err != nil {
		return nil, err
	}
	var c struct{ Chain string }
	if err := p.API.Do(ctx, http.MethodPost, "/v1/tenants/default/certificates:issue",
		map[string]any{"authority": signatures, "profile": "server", "dns": []string{"n1.bench.example"},
			"ips": []string{n.Address.String(), "127.0.0.1"},
			"csr": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}))}, &c); err != nil {
		return nil, err
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	store := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8}), c.Chain...)
	if err := os.WriteFile(n.Keystore, store, 0o600); err != nil {
		return nil, err
	}
	if err := os.WriteFile(n.Truststore, anchors, 0o600); err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(store, store)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(anchors)
	return &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: pool, ServerName: n.Address.String(),
		MinVersion: tls.VersionTLS13}, nil
}

// greet connects and asks for Cassandra's options. A TLS 1.3 client learns only from the answer that its certificate was accepted.
func greet(ctx context.Context, n *ring.Node, conf *tls.Config) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	d := tls.Dialer{Config: conf}
	c, err := d.DialContext(ctx, "tcp", net.JoinHostPort(n.Address.String(), strconv.Itoa(ring.NativePort)))
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.SetDeadline(time.Now().Add(10 * time.Second)); err != nil {
		return err
	}
	const version, options, supported = 4, 5, 6
	if _, err := c.Write([]byte{version, 0, 0, 0, options, 0, 0, 0, 0}); err != nil {
		return err
	}
	head := make([]byte, 9)
	if _, err := io.ReadFull(c, head); err != nil {
		return err
	}
	if !bytes.Equal(head[:5], []byte{0x80 | version, 0, 0, 0, supported}) {
		return fmt.Errorf("%s answers with %x", n.Name, head)
	}
	return nil
}

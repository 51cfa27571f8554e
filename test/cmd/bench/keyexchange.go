//go:build linux

package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// keyExchange measures full handshakes with a real node's CQL port. The groups take turns, so that both see the same load.
func (b *bench) keyExchange(ctx context.Context) error {
	const rounds, warmUp = 12, 3

	dist, err := ring.Prepare(ctx, filepath.Join("build", "cassandra", ring.Version), true, func(string) {})
	if err != nil {
		return err
	}
	hosts, err := process.Claim(170, 1, ring.StoragePort, ring.NativePort)
	if err != nil {
		return err
	}
	defer hosts.Release()

	r, err := ring.New(dist, ring.Options{Dir: filepath.Join(b.work, "key-exchange"), Cluster: "shop", Addresses: []netip.Addr{hosts.Host(1)},
		Formats: []string{"PEM"}})
	if err != nil {
		return err
	}
	defer r.Kill()

	n := r.Nodes[0]
	n.JVM = []string{nodeconfig.NamedGroups}
	if err := startSelfSigned(ctx, r, nil); err != nil {
		return fmt.Errorf("start the node: %w", err)
	}
	own, err := tls.LoadX509KeyPair(n.Keystore, n.Keystore)
	if err != nil {
		return fmt.Errorf("read the node's certificate: %w", err)
	}

	var rates [2][]float64
	for range rounds {
		for i, group := range []tls.CurveID{tls.X25519MLKEM768, tls.X25519} {
			rate, err := handshakeRate(ctx, netip.AddrPortFrom(n.Address, ring.NativePort).String(), own, group)
			if err != nil {
				return fmt.Errorf("handshake with %s: %w", group, err)
			}
			rates[i] = append(rates[i], rate)
		}
	}

	middle := func(all []float64) float64 { return slices.Sorted(slices.Values(all[warmUp:]))[(rounds-warmUp)/2] }
	b.add(figure{Name: "Cassandra handshakes, X25519MLKEM768", Value: middle(rates[0]), Unit: "1/s", Peer: "X25519", PeerValue: num(middle(rates[1])),
		Load: "one client, mutual TLS with P-384 keys, Cassandra " + ring.Version + "; " + loadAverage()})
	return nil
}

func handshakeRate(ctx context.Context, address string, own tls.Certificate, group tls.CurveID) (float64, error) {
	const handshakes = 100

	// The certificate is self-signed, and this program made it.
	d := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{own},
		CurvePreferences: []tls.CurveID{group}}}
	began := time.Now()
	for range handshakes {
		conn, err := d.DialContext(ctx, "tcp", address)
		if err != nil {
			return 0, err
		}

		// An answer to OPTIONS shows that the server has finished its side.
		_, sendErr := conn.Write([]byte{4, 0, 0, 0, 5, 0, 0, 0, 0})
		deadlineErr := conn.SetDeadline(time.Now().Add(time.Minute))
		_, err = conn.Read(make([]byte, 1024))
		if err := cmp.Or(sendErr, deadlineErr, err, conn.Close()); err != nil {
			return 0, err
		}
	}
	return handshakes / time.Since(began).Seconds(), nil
}

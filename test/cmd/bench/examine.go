//go:build linux

package main

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/netlab"
	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/standin"
)

// examine measures `csm examine` on three real nodes beside nmap, and on 100 stand-ins.
func (b *bench) examine(ctx context.Context) error {
	if err := b.examineRing(ctx); err != nil {
		return err
	}

	c, err := standin.New(100, func() (tls.Certificate, error) { return selfSignedPair(net.IPv4(127, 0, 0, 1)) })
	if err != nil {
		return err
	}
	defer c.Close()
	c.Start()

	closed, err := port.Free()
	if err != nil {
		return err
	}
	took, err := medianTimes(ctx, b.examineCommand(nil, c.Nodes[0].Address(), standin.User, standin.Password, closed, 100))
	if err != nil {
		return err
	}

	b.add(figure{Name: "examine, 100 stand-ins", Value: took[0], Unit: "s", Goal: "< 30 s", Holds: yes(took[0] < 30),
		Load: "200 TLS ports with P-384 keys, and a login on each node; " + loadAverage()})
	return nil
}

func (b *bench) examineRing(ctx context.Context) error {
	dist, err := ring.Prepare(ctx, filepath.Join("build", "cassandra", ring.Version), true, func(string) {})
	if err != nil {
		return err
	}
	lab, err := netlab.New("ring")
	if err != nil {
		return err
	}
	defer lab.Close()

	first := netip.MustParseAddr("127.0.0.2")
	r, err := ring.New(dist, ring.Options{Dir: b.work, Cluster: "shop", Addresses: []netip.Addr{first, first.Next(), first.Next().Next()},
		Formats: []string{"PEM"}, Passwords: true, PlaintextClients: true})
	if err != nil {
		return err
	}
	defer r.Kill()

	enter := lab.Host(1).Enter()
	if err := startSelfSigned(ctx, r, enter); err != nil {
		return fmt.Errorf("start the ring: %w", err)
	}
	ours := b.examineCommand(enter, first.String(), "cassandra", "cassandra", 7199, 3)
	if err := controllers.Eventually(ctx, 3*time.Minute, func() error { return ours.run(ctx) }); err != nil { // the first role comes late
		return err
	}

	nmap := slices.Concat(enter, strings.Fields("nmap -n -Pn -sT -p 7000,7199,9042 --script +ssl-enum-ciphers"), r.Hosts())
	took, err := medianTimes(ctx, ours, timedCommand{args: nmap, want: "least strength", times: 6})
	if err != nil {
		return err
	}

	b.add(figure{Name: "examine, three nodes", Value: took[0], Unit: "s", Goal: "< 5 s", Holds: yes(took[0] < 5),
		Peer: "nmap ssl-enum-ciphers", PeerValue: num(took[1]), Load: "six TLS ports of Cassandra " + ring.Version + "; " + loadAverage()})
	return nil
}

// startSelfSigned gives all nodes one certificate, and starts them.
func startSelfSigned(ctx context.Context, r *ring.Ring, enter []string) error {
	addresses := []net.IP{net.IPv4(127, 0, 0, 1)}
	for _, a := range r.Addresses {
		addresses = append(addresses, a.AsSlice())
	}
	pair, err := selfSignedPair(addresses...)
	if err != nil {
		return err
	}
	key, err := certificate.EncodeKeyPEM(pair.PrivateKey.(crypto.Signer))
	if err != nil {
		return err
	}

	chain := certificate.EncodeDER(pair.Certificate...)
	for _, n := range r.Nodes {
		n.Enter = enter
		if err := cmp.Or(os.WriteFile(n.Keystore, slices.Concat(key, chain), 0o600), os.WriteFile(n.Truststore, chain, 0o600)); err != nil {
			return err
		}
	}
	return r.Start(ctx)
}

func selfSignedPair(addresses ...net.IP) (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}

	c := &x509.Certificate{Subject: pkix.Name{CommonName: "node"}, IPAddresses: addresses, NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().AddDate(0, 3, 0)}
	der, err := signed(c, c, key, key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
}

// timedCommand has done its whole work if its output holds want exactly so many times.
type timedCommand struct {
	args        []string
	input, want string
	times       int
}

func (b *bench) examineCommand(enter []string, host, user, password string, jmxPort, nodes int) timedCommand {
	return timedCommand{input: password, want: `"allSuites": true`, times: 2 * nodes,
		args: slices.Concat(enter, []string{filepath.Join(b.bin, "csm"), "examine", host, "--user", user, "--password-file", "-", "--insecure",
			"--jmx-port", strconv.Itoa(jmxPort), "-o", "json"})}
}

func (t timedCommand) run(ctx context.Context) error {
	c := exec.CommandContext(ctx, t.args[0], t.args[1:]...)
	c.Stdin = strings.NewReader(t.input)
	out, err := c.CombinedOutput()
	if got := strings.Count(string(out), t.want); err != nil || got != t.times {
		return errors.Join(err, fmt.Errorf("%s examined %d of %d ports: %.2000s", t.args, got, t.times, out))
	}
	return nil
}

// medianTimes runs the commands three times in turn, and returns the median of each in seconds.
func medianTimes(ctx context.Context, commands ...timedCommand) (medians []float64, _ error) {
	seconds := make([][]float64, len(commands))
	for range 3 {
		for i, c := range commands {
			began := time.Now()
			if err := c.run(ctx); err != nil {
				return nil, err
			}
			seconds[i] = append(seconds[i], time.Since(began).Seconds())
		}
	}

	for _, s := range seconds {
		slices.Sort(s)
		medians = append(medians, s[1])
	}
	return medians, nil
}

func loadAverage() string {
	text, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "load average unknown"
	}
	return "load average " + strings.Fields(string(text))[0]
}

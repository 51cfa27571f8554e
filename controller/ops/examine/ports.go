package examine

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Port is what an open port accepted.
type Port struct {
	// Address is the IP address and port that answered.
	Address string `json:"address"`
	probe.Result
	// Certificates describes the leaf of each chain.
	Certificates []certificate.Description `json:"certificates,omitempty"`

	target Target
	ip     netip.Addr
	leaves []*x509.Certificate
	// stalled says that the first connection got no answer in time.
	stalled bool
}

// port returns the node's first port for a service, or the zero Port.
func (n *Node) port(service probe.Service) Port {
	if i := slices.IndexFunc(n.Ports, func(p Port) bool { return p.Service == service }); i >= 0 {
		return n.Ports[i]
	}
	return Port{}
}

// probePort fails only if the port cannot be reached. It stays with the address that answers first, because a name may have several.
func (x *observer) probePort(ctx context.Context, t Target, service probe.Service) (p Port, err error) {
	p.target = t
	var opened []time.Time
	dial := func(ctx context.Context) (net.Conn, error) {
		if len(opened) == 1 && time.Since(opened[0]) >= x.Timeout {
			p.stalled = true // the probe would take a silent internode port for one that waits for plaintext
			return nil, os.ErrDeadlineExceeded
		}

		c, err := (&net.Dialer{Timeout: x.Timeout}).DialContext(ctx, "tcp", cmp.Or(p.Address, t.String()))
		if err != nil {
			return nil, err
		}
		p.Address, p.ip = c.RemoteAddr().String(), c.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
		opened = append(opened, time.Now())
		return probe.Draining(c), nil
	}

	target := probe.Target{Dial: dial, Service: service, Timeout: x.Timeout, Deep: true}
	if net.ParseIP(t.Host) == nil {
		target.ServerName = t.Host
	}
	p.Result, err = probe.Probe(ctx, target)

	for _, chain := range p.Chains() {
		if leaf, err := probe.ParseCertificate(chain[0]); err == nil { // the rule chain-valid reports the others
			p.leaves, p.Certificates = append(p.leaves, leaf), append(p.Certificates, certificate.Describe(leaf))
		}
	}
	return p, err
}

// whyUnreachable words an error of probePort. It leaves out the host, so that nodes with the same fault share a line.
func whyUnreachable(t Target, err error) string {
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return "the name cannot be resolved"
	}

	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Sprintf("port %d is closed", t.Port)
	case net.ParseIP(t.Host).IsPrivate():
		return fmt.Sprintf("port %d of this private address is unreachable; run csm inside the cluster's network", t.Port)
	}
	return fmt.Sprintf("port %d is unreachable; the host is down, or a firewall blocks it", t.Port)
}

// examineCQL probes the CQL port, and reads the system tables if it gets a session.
func (x *observer) examineCQL(ctx context.Context, n *Node) {
	p, err := x.probePort(ctx, n.cql, probe.CQL)

	var obstacle string
	switch {
	case n.member && errors.Is(err, syscall.ECONNREFUSED):
		obstacle = whyUnreachable(n.cql, err) + "; the node is down, or serves no clients"
	case err != nil:
		obstacle = whyUnreachable(n.cql, err)
	case p.stalled:
		obstacle = fmt.Sprintf("port %d is open, but silent for %s; the node hangs, or this is not Cassandra", n.cql.Port, x.Timeout)
	case !p.Confirmed && p.ClientAuth == "":
		obstacle = fmt.Sprintf("port %d is open, but does not speak CQL", n.cql.Port)
	default:
		n.Ports = append(n.Ports, p)
		x.readNode(ctx, n, p)
		return
	}
	n.obstacles, n.whyNoSession = append(n.obstacles, obstacle), "the CQL port was not reached"
}

// internodeTargets returns the storage port, and the separate TLS port if the node may have one.
func (x *observer) internodeTargets(n *Node) []Target {
	t := n.internode
	if x.NoPeers {
		t.Host = n.cql.Host
	}

	switch {
	case x.InternodePort != 0:
		t.Port = x.InternodePort
	case n.Version == "" || n.before(4):
		return []Target{t, {t.Host, legacyTLSPort}}
	}
	return []Target{t}
}

// examineInternode returns the open ports, or why there is none.
func (x *observer) examineInternode(ctx context.Context, targets []Target) (open []Port, why string) {
	for i, t := range targets {
		switch p, err := x.probePort(ctx, t, probe.Internode); {
		case errors.Is(err, syscall.ECONNREFUSED):
			why = cmp.Or(why, whyUnreachable(t, err)+"; name another with --internode-port")
		case err != nil:
			why = cmp.Or(why, whyUnreachable(t, err))
		case p.Encryption == probe.Unknown || i > 0 && p.Encryption == probe.Plaintext:
			why = cmp.Or(why, fmt.Sprintf("port %d does not answer like Cassandra's internode port", t.Port))
		default:
			open = append(open, p)
		}
	}

	if len(open) > 0 {
		return open, ""
	}
	return nil, why
}

package examine

import (
	"context"
	"net"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

const forwardHides = "the CQL port seems to be forwarded, so other ports of that host may be another machine's; "

// isForwarded reports whether the CQL port was reached through a port forward. Another address alone shows that only on
// loopback, because a cloud's public address leads to all ports of its host.
func (n *Node) isForwarded() bool {
	ip := n.port(probe.CQL).ip
	if !ip.IsValid() {
		return false
	}

	if n.cluster == "" { // without a session, only the number of the port tells
		return ip.IsLoopback() && n.cql.Port != CQLPort
	}

	hasOtherPort := n.nativePort != 0 && !slices.Contains([]uint16{n.nativePort, n.tlsOnlyPort}, n.cql.Port)
	hasOtherAddress := len(n.ownAddresses) > 0 && !slices.Contains(n.ownAddresses, ip)
	return hasOtherPort || hasOtherAddress && ip.IsLoopback()
}

// otherPorts returns the internode and JMX ports to examine. Behind a port forward, it keeps only those that the user or the node named.
func (x *observer) otherPorts(n *Node) (internode, jmx []Target) {
	internode, jmx = x.internodeTargets(n), []Target{{n.cql.Host, x.JMXPort}}
	if !n.isForwarded() {
		return internode, jmx
	}

	if x.InternodePort == 0 && internode[0].Host == n.cql.Host {
		internode, n.partlyHidden = nil, true
		n.whyNoInternode = forwardHides + "forward this one too, and add --internode-port"
	}
	if x.JMXPort == JMXPort {
		jmx, n.partlyHidden = nil, true
		n.whyNoJMX = forwardHides + "forward this one to another number, and add --jmx-port"
	}
	return internode, jmx
}

// findOtherAddresses notes the further addresses of a given name. One of the other IP version is usually the same host.
func (x *observer) findOtherAddresses(ctx context.Context, n *Node) {
	used := n.port(probe.CQL).ip
	if !used.IsValid() {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, x.Timeout)
	defer cancel()
	all, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", n.cql.Host) // the name has just been resolved

	for _, a := range all {
		if a = a.Unmap(); a != used && a.Is4() == used.Is4() {
			n.otherAddresses = appendNew(n.otherAddresses, a)
		}
	}
}

// unexamined returns those of the addresses under which no node was examined.
func (c *Cluster) unexamined(addresses []netip.Addr) (out []string) {
	for _, a := range addresses {
		if !slices.ContainsFunc(c.Nodes, func(n *Node) bool { return n.port(probe.CQL).ip == a }) {
			out = append(out, a.String())
		}
	}
	return out
}

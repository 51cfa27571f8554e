package examine

import (
	"context"
	"fmt"
	"net/netip"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/jmx"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// examineJMX returns the JMX port if it is open, and either its facts or why they are not known. It sends no credentials.
func (x *observer) examineJMX(ctx context.Context, t Target) (open []Port, _ *agentv1.JMXFacts, why string) {
	p, err := x.probePort(ctx, t, probe.JMX)
	if err != nil {
		return nil, nil, fmt.Sprintf("port %d is closed from here, as it should be; if JMX uses another, add --jmx-port", t.Port)
	}
	if !p.Confirmed && p.ClientAuth == "" {
		return nil, nil, fmt.Sprintf("port %d does not answer like JMX; name another with --jmx-port", t.Port)
	}

	open = []Port{p}
	f := &agentv1.JMXFacts{Seen: true, Port: uint32(t.Port), Tls: p.Encryption == probe.TLS, ClientAuth: p.ClientAuth == "required",
		Remote: p.ip != netip.AddrFrom4([4]byte{127, 0, 0, 1}) && p.ip != netip.IPv6Loopback()}
	if f.ClientAuth {
		return open, f, ""
	}

	if why := x.tryJMXSession(ctx, Target{p.ip.String(), t.Port}, f); why != "" {
		return open, nil, why
	}
	return open, f, ""
}

// tryJMXSession completes the facts of a registry with those of its sessions, or returns why it cannot.
func (x *observer) tryJMXSession(ctx context.Context, t Target, f *agentv1.JMXFacts) (why string) {
	ctx, cancel := context.WithTimeout(ctx, sessionFactor*x.Timeout)
	defer cancel()

	registry := jmx.Registry{Host: t.Host, Port: t.Port, Encrypted: f.Tls, TLS: probe.ClientConfig(t.Host, nil)}
	connector, err := registry.Lookup(ctx)
	if err != nil {
		return "its registry shows no usable connector; run `csm-agent inspect` on a node"
	}
	f.Tls = connector.Encrypted()

	local := false
	switch conn, err := connector.Open(ctx, nil); {
	case fault.HasReason(err, "jmx-refused"):
		f.Authenticated = true
	case err != nil:
		return "its sessions need a certificate or an unreachable port; run `csm-agent inspect` on a node"
	default:
		defer conn.Close()
		if !f.Remote {
			local, f.Remote = readJMXBinding(ctx, conn)
		}
	}

	if !f.Remote && !local {
		return "localhost does not show whether other hosts reach it; give the node's network address"
	}
	return ""
}

// readJMXBinding asks the JVM where its JMX listens. Both results are false if it does not tell.
func readJMXBinding(ctx context.Context, conn *jmx.Conn) (local, remote bool) {
	value, err := conn.Attribute(ctx, "java.lang:type=Runtime", "SystemProperties")
	properties := jmx.Table(value)
	if err != nil || properties["com.sun.management.jmxremote.port"] != "" {
		return false, false
	}

	remote = properties["cassandra.jmx.remote.port"] != ""
	return !remote && properties["cassandra.jmx.local.port"] != "", remote
}

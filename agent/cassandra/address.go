package cassandra

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
)

// addresses computes the node's listen and broadcast addresses, in Cassandra's order of precedence
// (DatabaseDescriptor.applyAddressConfig).
func (r *reader) addresses(top *snakeyaml.Mapping) {
	i := r.inst
	i.StoragePort = r.port(top, "storage_port", 7000)
	i.NativePort = r.port(top, "native_transport_port", 9042)
	var ok bool
	if i.NativeTransport, ok = top.Boolean("start_native_transport", true); !ok {
		r.notUnderstood(top, "start_native_transport", "")
	}
	i.Listen = r.address(top, "listen_address", "listen_interface", r.local)
	if i.Listen.IsUnspecified() && i.Listen.IsValid() {
		r.add(Finding{Code: "listen-wildcard", Severity: Error, Blocks: true, Line: top.LineOf("listen_address"),
			Message: "listen_address is a wildcard, which Cassandra refuses", Remedy: "set the address that peers connect to"})
	}
	i.Broadcast = r.address(top, "broadcast_address", "", func() (netip.Addr, error) { return r.broadcastUnset(top), nil })
	i.PrefersLocal = r.prefersLocal(top)
	rpcAddress, rpcInterface, rpcBroadcast := r.rpcOptions(top)
	i.RPC = r.address(top, rpcAddress, rpcInterface, func() (netip.Addr, error) { return i.Listen, nil })
	i.BroadcastRPC = r.address(top, rpcBroadcast, "", func() (netip.Addr, error) {
		if publicBySnitch(top) != "" && !i.RPC.IsUnspecified() {
			return i.Broadcast, nil
		}
		return i.RPC, nil
	})
	if i.BroadcastRPC.IsValid() && i.BroadcastRPC.IsUnspecified() {
		r.add(Finding{Code: "no-broadcast-rpc-address", Severity: Error, Line: top.LineOf("rpc_address"),
			Message: "rpc_address is a wildcard and broadcast_rpc_address is not set, which Cassandra refuses",
			Remedy:  "set broadcast_rpc_address to the address that drivers connect to"})
	}
	if i.Broadcast != i.Listen && i.Broadcast.IsValid() {
		r.add(Finding{Code: "broadcast-differs", Severity: Info, Line: top.LineOf("broadcast_address"),
			Message: fmt.Sprintf("peers know this node as %s while it listens on %s: certificates carry both", i.Broadcast, i.Listen)})
	}
}

func (r *reader) port(top *snakeyaml.Mapping, key string, absent uint16) uint16 {
	if !top.Has(key) && !top.Empty(key) {
		return absent
	}
	s, _ := top.Scalar(key)
	n, ok := snakeyaml.Integer(s)
	if !ok || n <= 0 || n > 65535 {
		r.notUnderstood(top, key, "")
		return absent
	}
	return uint16(n)
}

func (r *reader) notUnderstood(m *snakeyaml.Mapping, key, store string) {
	r.add(Finding{Code: "not-understood", Severity: Error, Line: m.LineOf(key), Store: store, Blocks: true,
		Message: "the value of " + key + " is not understood", Remedy: "write it as Cassandra's documentation does, or report the line"})
}

func (r *reader) address(top *snakeyaml.Mapping, key, ifKey string, absent func() (netip.Addr, error)) netip.Addr {
	bad := func(k, why string) netip.Addr {
		r.add(Finding{Code: "address-unknown", Severity: Error, Line: top.LineOf(k), Blocks: true,
			Message: k + " gives no address: " + why, Remedy: "set " + key + " to an IP address"})
		return netip.Addr{}
	}
	host, ok := top.Scalar(key)
	if !ok && top.Has(key) {
		return bad(key, "it is not a single value")
	}
	if ifKey != "" && top.Has(ifKey) {
		if host != "" {
			return bad(key, ifKey+" is set as well, which Cassandra refuses")
		}
		name, _ := top.Scalar(ifKey)
		preferred := preferIPv4
		if six, _ := top.Boolean(ifKey+"_prefer_ipv6", false); six {
			preferred = preferIPv6
		}
		addrs, err := r.o.Interface(name)
		if err != nil {
			return bad(ifKey, err.Error())
		}
		if a, found := preferred.pick(fromNet(addrs)); found {
			return a
		}
		return bad(ifKey, "the interface "+name+" has none")
	}
	if host == "" && ok {
		return r.inst.family.loopback() // java.net.InetAddress resolves an empty name to loopback
	}
	if host == "" {
		a, err := absent()
		if err != nil {
			return bad(key, err.Error())
		}
		return a
	}
	a, err := r.lookup(strings.TrimSpace(host))
	if err != nil {
		return bad(key, err.Error())
	}
	return a
}

// local is Java's InetAddress.getLocalHost: the address of this host's own name.
func (r *reader) local() (netip.Addr, error) {
	name, err := r.o.Hostname()
	if err != nil {
		return netip.Addr{}, err
	}
	return r.lookup(name)
}

func (r *reader) lookup(host string) (netip.Addr, error) {
	if a, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return a.WithZone("").Unmap(), nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	all, err := r.o.Resolve(ctx, host)
	if err != nil {
		return netip.Addr{}, err
	}
	if a, found := r.inst.family.pick(all); found {
		return a, nil
	}
	return netip.Addr{}, fmt.Errorf("%s has no address", host)
}

func fromNet(addrs []net.Addr) (out []netip.Addr) {
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			out = append(out, p.Addr())
		}
	}
	return out
}

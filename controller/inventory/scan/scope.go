package scan

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan/target"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

func single(a netip.Addr) netip.Prefix { return netip.PrefixFrom(a, a.BitLen()) }

// portsOf returns the ports to try on a host.
func (s Spec) portsOf(t target.Target) []Port {
	if t.Port == 0 {
		return s.Ports
	}
	return []Port{{t.Port, cmp.Or(probe.Service(t.Service), usualServices[t.Port])}}
}

func hasPort(ports []Port, n uint16) bool {
	return slices.ContainsFunc(ports, func(p Port) bool { return p.Number == n })
}

// scope answers which endpoints a Spec examines.
type scope struct {
	ports   []Port
	targets map[target.Target]bool
}

func (s Spec) scope() scope {
	targets := map[target.Target]bool{}
	for _, p := range s.Prefixes {
		targets[target.Target{Prefix: p}] = true
	}
	for _, name := range s.Names {
		targets[target.Target{Name: name}] = true
	}
	for _, t := range s.Others {
		t.Service = ""
		targets[t] = true
	}
	return scope{s.Ports, targets}
}

// lists reports whether a host is a target with this port, be it its own or one of the scan.
func (s scope) lists(t target.Target, port uint16) bool {
	return s.targets[t] && hasPort(s.ports, port) || s.targets[target.Target{Prefix: t.Prefix, Name: t.Name, Port: port}]
}

// pairs reports whether a target gives the address for this name.
func (s scope) pairs(name string, at netip.AddrPort) bool {
	return s.lists(target.Target{Prefix: single(at.Addr()), Name: name}, at.Port())
}

// hasWider reports whether another range contains p.
func (s scope) hasWider(p netip.Prefix) bool {
	for bits := p.Addr().BitLen() - maxHostBits; bits < p.Bits(); bits++ {
		if s.targets[target.Target{Prefix: netip.PrefixFrom(p.Addr(), bits).Masked()}] {
			return true
		}
	}
	return false
}

func (s scope) covers(host string, at netip.AddrPort) bool {
	if host != at.Addr().String() {
		return s.pairs(host, at) || s.lists(target.Target{Name: host}, at.Port())
	}
	return s.pairs("", at) || s.hasWider(single(at.Addr())) && hasPort(s.ports, at.Port())
}

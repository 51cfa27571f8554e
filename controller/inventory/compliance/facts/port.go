package facts

import (
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/served"
	"github.com/cassandra-security-manager/csm/internal/probe"
)

// OfEndpoint leaves out a list that shows no weakness unless the scan has tried every weak choice.
func OfEndpoint(address string, r probe.Result) catalog.Facts {
	f := catalog.Facts{"address": address, "service": string(r.Service)}
	if a, err := netip.ParseAddrPort(address); err == nil {
		f["port"] = int(a.Port())
	}
	if e := string(r.Encryption); e != "unknown" {
		f["tls"], f["plaintext"] = e != "plaintext", e != "tls"
	}
	if r.Exhaustive || slices.ContainsFunc(r.Protocols, func(p string) bool { return p != "TLS 1.2" && p != "TLS 1.3" }) {
		f["protocols"] = r.Protocols
	}
	if r.Exhaustive || len(r.WeakSuites) > 0 {
		f["weak_suites"] = r.WeakSuites
	}
	return f
}

// OfChain returns the facts of the chains that a port serves for host. v is nil if it serves none.
func OfChain(host string, v *served.Verdict) catalog.Facts {
	f := catalog.Facts{"host": host}
	if v == nil {
		return f
	}

	f["problems"], f["trust_problems"] = v.Invalid, v.Untrusted
	if !v.Unnamed {
		f["name_problems"] = v.WrongName
	}
	return f
}

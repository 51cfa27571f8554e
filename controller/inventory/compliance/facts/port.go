package facts

import (
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/served"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
)

// OfEndpoint returns the facts of a port.
func OfEndpoint(address string, r probe.Result) catalog.Facts {
	return catalog.Facts(safety.OfPort(address, r))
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

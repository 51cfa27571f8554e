package export

import (
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

// protocol is a version of TLS with the ports that accept it, and all their suites.
type protocol struct {
	suites      map[string]bool
	occurrences []object
}

func (b *bom) addPort(p inventory.Port) error {
	for _, version := range p.Protocols {
		if b.protocols[version] == nil {
			b.protocols[version] = &protocol{suites: map[string]bool{}}
		}
		// Older stored results have only the first suite and the weak ones.
		suites := slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Suites, p.WeakSuites, strings.Fields(p.Suite)))))
		suites = probe.SuitesOf(version, suites)
		v, extent := b.protocols[version], "suites, possibly more: "
		for _, name := range suites {
			v.suites[name] = true
		}
		if p.AllSuites {
			extent = "suites: "
		}
		v.occurrences = append(v.occurrences, object{"location": p.Address, "symbol": p.Host,
			"additionalContext": p.Resource + " at " + timestamp(p.SeenTime) + "; " + extent + strings.Join(suites, " ")})
	}
	return nil
}

func (p *protocol) asset(name string) object {
	suites := []object{}
	for _, suite := range slices.Sorted(maps.Keys(p.suites)) {
		suites = append(suites, object{"name": suite})
	}
	a := asset("protocol/"+name, name, "protocol", "protocolProperties",
		object{"type": "tls", "version": strings.TrimPrefix(name, "TLS "), "cipherSuites": suites})
	a["evidence"] = object{"occurrences": p.occurrences}
	return a
}

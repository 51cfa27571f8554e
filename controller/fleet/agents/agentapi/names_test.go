package agentapi_test

import (
	"context"
	"crypto/x509"
	"net/netip"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// oneName is a resolver that gives each address the same name.
type oneName struct {
	name    string
	leadsTo []string
}

func (r oneName) LookupAddr(context.Context, string) ([]string, error) {
	return []string{r.name + "."}, nil
}

func (r oneName) LookupNetIP(context.Context, string, string) (found []netip.Addr, _ error) {
	for _, address := range r.leadsTo {
		found = append(found, netip.MustParseAddr(address))
	}
	return found, nil
}

func TestACertificateHasTheReverseNameOfTheClientsAddress(t *testing.T) {
	const given, other, name = "10.9.0.1", "10.9.0.2", "db1.apps.example"

	for title, c := range map[string]struct {
		rpcAddress string
		dns        oneName
		want       bool
	}{
		"confirmed":                  {given, oneName{name, []string{given}}, true},
		"it does not lead back":      {given, oneName{name, nil}, false},
		"it also leads elsewhere":    {given, oneName{name, []string{given, other}}, false},
		"the address is only a word": {other, oneName{name, []string{other}}, false},
		"the controller's loopback":  {"127.0.0.1", oneName{name, []string{"127.0.0.1"}}, false},
		"another node has it":        {given, oneName{"n2.example", []string{given}}, false},
		"Java cannot verify it":      {given, oneName{"db_1.example", []string{given}}, false},
	} {
		t.Run(title, func(t *testing.T) {
			w := newWorld(t)
			rules := &hostnames.Rules{Fleet: w.fleet, Authorities: w.cas, Issuance: w.door, Clock: w.log.Clock}
			w.server.AddNames = hostnames.ReverseNames{Store: w.log.Store, Log: w.log, Resolver: c.dns, Rules: rules}.Add
			a := w.listen().join("n1")
			w.token("n2")
			w.must(w.fleet.SetNames(t.Context(), a.node, nodenames.Names{IPs: []string{"127.0.0.1", given}}, ann))
			a.hello.Instance.RpcAddress = c.rpcAddress

			claim, err := a.claim(a.open(), agentv1.MoveKind_MOVE_KIND_FIRST)
			w.must(err)
			issued, err := a.call.IssueCertificate(t.Context(),
				&agentv1.IssueCertificateRequest{Claim: claim, RequestId: a.id(), Store: "node", Csr: w.csr(w.key(), nil, nil)})
			w.must(err)
			leaf, err := x509.ParseCertificate(issued.Chain[0])
			w.must(err)

			if got := slices.Contains(leaf.DNSNames, c.dns.name); got != c.want {
				t.Errorf("got the names %q, want %s among them: %t", leaf.DNSNames, c.dns.name, c.want)
			}
		})
	}
}

package readiness_test

import (
	"crypto/x509"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
)

func finding(r readiness.NodeReport, code string) readiness.Concern {
	if i := slices.IndexFunc(r.Findings, func(f readiness.Concern) bool { return f.Code == code }); i >= 0 {
		return r.Findings[i]
	}
	return readiness.Concern{}
}

func TestNamesThatTheNextCertificateWouldLackAreListed(t *testing.T) {
	root := ca(t, "root", time.Time{})
	dns := func(names ...string) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.DNSNames = names }
	}
	commonName := func(cn string) func(*x509.Certificate) {
		return func(c *x509.Certificate) { c.Subject.CommonName = cn }
	}
	verifies := func(n *readiness.Node) { n.Instance.Internode.EndpointVerification = true }
	for name, c := range map[string]struct {
		leaf    func(*x509.Certificate)
		ips     []string
		node    func(*readiness.Node)
		want    string // severity and code
		says    string
		missing string
	}{
		"nothing is lost":    {leaf: dns("N1.Example")},
		"a name for clients": {leaf: dns("n1.example", "CQL.shop.example"), want: "warning names-lost", missing: "cql.shop.example"},
		"a load balancer":    {ips: []string{"192.0.2.9"}, want: "warning names-lost", missing: "192.0.2.9"},
		"a common name":      {leaf: commonName("db.example"), want: "warning names-lost", missing: "db.example"},
		"keytool's default":  {leaf: commonName("Unknown")},
		"a peer's address":   {ips: []string{"10.0.0.2"}},
		"a wildcard":         {leaf: dns("*.shop.example"), want: "warning names-not-keepable", says: "*.shop.example"},
		"a URI": {leaf: func(c *x509.Certificate) { c.URIs = []*url.URL{{Scheme: "spiffe", Host: "corp", Path: "/db"}} },
			want: "warning names-not-keepable", says: "spiffe://corp/db"},
		"a name from our template": {leaf: dns("cql.example"),
			node: func(n *readiness.Node) { n.Stores[0].State = agentv1.InstallState_INSTALL_STATE_PROVEN }},
		"the listen address": {node: func(n *readiness.Node) { n.Names.IPs = nil },
			want: "blocker names-required", missing: "10.0.0.1"},
		"an address that peers may verify": {ips: []string{"192.0.2.9"}, node: verifies,
			want: "blocker link-address-lost", missing: "192.0.2.9"},
		"a source that peers do not verify yet": {node: func(n *readiness.Node) {
			n.Instance.LinkSources = []string{"10.0.0.1", "10.9.0.1"}
		},
			want: "warning link-address-missing", missing: "10.9.0.1"},
		"a source behind NAT": {node: func(n *readiness.Node) { verifies(n); n.Instance.LinkSources = []string{"172.17.0.2"} }},
	} {
		t.Run(name, func(t *testing.T) {
			n := member(1, leafOf(t, root, key(t), c.leaf, append(c.ips, "10.0.0.1")...), root)
			n.Name, n.Stores[0].State = "tenants/t/clusters/prod/nodes/n1", agentv1.InstallState_INSTALL_STATE_FOREIGN
			n.Names = &readiness.HostNames{DNS: []string{"n1.example"}, IPs: []string{"10.0.0.1"}}
			if c.node != nil {
				c.node(&n)
			}
			peer := member(2, leafOf(t, root, key(t), nil, "10.0.0.2"), root)
			judge := func() (readiness.NodeReport, []string) {
				r := readiness.Judge([]readiness.Node{n, peer}, now).Nodes[0]
				return r, slices.DeleteFunc(codes(r), func(s string) bool { return strings.HasPrefix(s, "info ") })
			}
			r, got := judge()
			if strings.Join(got, ",") != c.want {
				t.Fatalf("findings are %v, want %q", got, c.want)
			}
			_, code, _ := strings.Cut(c.want, " ")
			f := finding(r, code)
			if !strings.Contains(f.Message, c.says+c.missing) {
				t.Errorf("the message lacks the name: %s", f.Message)
			}
			if c.missing == "" {
				if r.MissingNames != nil {
					t.Errorf("missing names: %s", r.MissingNames)
				}
				return
			}
			if r.MissingNames.String() != c.missing || !strings.Contains(f.Remedy, "`csm cluster keep-names prod`") {
				t.Fatalf("missing names %s, remedy %q", r.MissingNames, f.Remedy)
			}
			n.Names.DNS, n.Names.IPs = append(n.Names.DNS, r.MissingNames.DNS...), append(n.Names.IPs, r.MissingNames.IPs...)
			if r, got := judge(); len(got) > 0 || r.MissingNames != nil {
				t.Errorf("after keeping the names: %v", got)
			}
		})
	}
}

func TestJMXWithTheStoresOfTheNodeNeedsARestartBeforeTheTakeOver(t *testing.T) {
	root := ca(t, "root", time.Time{})
	const foreign, proven = agentv1.InstallState_INSTALL_STATE_FOREIGN, agentv1.InstallState_INSTALL_STATE_PROVEN
	for name, c := range map[string]struct {
		state      agentv1.InstallState
		generation uint64
		changed    bool
		want       []string
	}{
		"before onboarding": {foreign, 0, false, []string{"blocker jmx-restart-needed", "warning jmx-node-keystore"}},
		"after onboarding":  {foreign, 7, true, []string{"blocker jmx-restart-needed", "warning jmx-node-keystore"}},
		"after the restart": {foreign, 7, false, []string{"warning jmx-node-keystore"}},
		"managed":           {proven, 9, false, []string{"warning jmx-node-keystore", "warning jmx-node-truststore"}},
	} {
		n := member(1, leafOf(t, root, key(t), nil, "10.0.0.1"), root)
		n.Stores[0].State, n.Stores[0].Generation = c.state, c.generation
		n.Instance.Jmx = &agentv1.JMXFacts{Seen: true, Remote: true, Tls: true, ClientAuth: true,
			KeystoreOf: "node", TruststoreOf: "node", TruststoreChanged: c.changed}
		got := codes(readiness.Judge([]readiness.Node{n}, now).Nodes[0])
		if got = slices.DeleteFunc(got, func(s string) bool { return !strings.Contains(s, "jmx") }); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestANodeIsNotReadyWhenAPeerCouldNotUseItsNextKey(t *testing.T) {
	root := ca(t, "root", time.Time{})
	nodes := []readiness.Node{member(1, leafOf(t, root, key(t), nil, "10.0.0.1"), root),
		member(2, leafOf(t, root, key(t), nil, "10.0.0.2"), root)}
	nodes[0].Instance.Internode.RsaOnly = true
	r := readiness.Judge(nodes, now)
	if f := finding(r.Nodes[1], "peer-needs-rsa"); !r.Nodes[0].Ready || r.Nodes[1].Ready || !strings.HasSuffix(f.Message, ": n1") {
		t.Errorf("%+v", r.Nodes)
	}
	nodes[1].Instance.Internode.RsaOnly = true
	if r := readiness.Judge(nodes, now); r.Ready != 2 {
		t.Errorf("with the same suites on both nodes: %+v", r.Nodes)
	}
}

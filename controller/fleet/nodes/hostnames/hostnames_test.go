package hostnames_test

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// twoNodes returns n1 at 10.0.0.1 and n2 at 10.0.0.2, which has the name db2. n1 dials a name that leads to addresses.
func twoNodes(name string, addresses ...string) (nodes []hostnames.Host) {
	for i := 1; i <= 2; i++ {
		address := fmt.Sprint("10.0.0.", i)
		nodes = append(nodes, hostnames.Host{Name: fmt.Sprint("n", i), Names: nodenames.Names{IPs: []string{address}},
			Instance: &agentv1.InstanceFacts{ListenAddress: address, BroadcastAddress: address, RpcAddress: fmt.Sprint("10.9.0.", i)}})
	}

	nodes[1].Names.DNS = []string{"db2"}
	nodes[0].Instance.Migration = &agentv1.MigrationFacts{Doors: &agentv1.DoorFacts{HostNames: &agentv1.HostNameFacts{
		Names: []*agentv1.HostName{{Name: name, Addresses: addresses, Dialled: true}}}}}
	return nodes
}

func lookup(_ context.Context, _, name string) ([]netip.Addr, error) {
	address, known := map[string]string{"db1": "10.0.0.1", "seed": "10.0.0.2", "bank": "10.5.0.1", "cql": "10.9.0.1", "debian": "127.0.1.1"}[name]
	if !known {
		return nil, errors.New("no such host")
	}
	return []netip.Addr{netip.MustParseAddr(address)}, nil
}

func TestANodeGetsOnlyItsOwnNames(t *testing.T) {
	for _, c := range []struct {
		name      string
		addresses []string
		want      []string
	}{
		{"db1", []string{"10.0.0.1"}, []string{"n1 confirmed"}},
		{"seed", []string{"10.0.0.2"}, []string{"n2 confirmed"}},
		{"db2", []string{"10.0.0.2"}, nil},
		{"former-seed", []string{"10.0.0.3"}, nil},
		{"private", []string{"10.0.0.1"}, []string{"n1 unconfirmed"}},
		{"debian", []string{"10.0.0.1"}, []string{"n1 unconfirmed"}},
		{"cql", []string{"10.9.0.1"}, []string{"n1 unconfirmed"}},
		{"bank", []string{"10.0.0.1"}, []string{"n1 the controller resolves bank to 10.5.0.1, which is no address of n1"}},
		{"db2", []string{"10.0.0.1"}, []string{"n1 db2 is a name of n2"}},
		{"all", []string{"10.0.0.1", "10.0.0.2"}, []string{"n1 all leads to several nodes", "n2 all leads to several nodes"}},
		{"db_1", []string{"10.0.0.1"}, []string{"n1 Java cannot verify the name db_1"}},
		{"*.example", []string{"10.0.0.1"}, []string{"n1 Java cannot verify the name *.example"}},
	} {
		missing := hostnames.Find(twoNodes(c.name, c.addresses...))
		if err := (hostnames.Judge{Lookup: lookup}).Confirm(t.Context(), missing); err != nil {
			t.Fatal(err)
		}

		var got []string
		for _, m := range missing {
			verdict := "unconfirmed"
			if m.Refusal != "" {
				verdict = m.Refusal
			} else if m.Confirmed {
				verdict = "confirmed"
			}
			got = append(got, m.Node.Name+" "+verdict)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s at %v: got %q, want %q", c.name, c.addresses, got, c.want)
		}
	}
}

func TestEachPodNeedsTheNameOfASeedService(t *testing.T) {
	const service = "prod-seed-service"

	for name, c := range map[string]struct {
		leadsTo              []string
		isNamed, uncertified bool
		want                 string
	}{
		"only the other pod is a seed": {leadsTo: []string{"10.0.0.1"}, want: "services of the pod rule"},
		"the seed has been replaced":   {leadsTo: []string{"10.0.0.9"}, want: "services of the pod rule"},
		"the certificate is older":     {leadsTo: []string{"10.0.0.1"}, isNamed: true, uncertified: true, want: "certificate of n2 lacks; run `csm node renew"},
		"certified":                    {leadsTo: []string{"10.0.0.1", "10.0.0.2"}, isNamed: true},
		"a Service without seeds":      {uncertified: true},
	} {
		nodes := twoNodes(service)
		for i := range nodes {
			dialled := &agentv1.HostName{Name: service, Addresses: c.leadsTo, Dialled: true, SeedService: true, Uncertified: c.uncertified && i == 1}
			nodes[i].Instance.Migration = &agentv1.MigrationFacts{Doors: &agentv1.DoorFacts{FollowsManifest: true,
				HostNames: &agentv1.HostNameFacts{Names: []*agentv1.HostName{dialled}}}}
			if i == 0 || c.isNamed {
				nodes[i].Names.DNS = []string{service}
			}
		}

		got := hostnames.WhyOtherName(nodes, hostnames.Find(nodes), true)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got the obstacle %q, want %q", name, got, c.want)
		}
	}
}

func TestAClientsNameIsLookedUpInTheFamilyOfItsAddress(t *testing.T) {
	nodes := twoNodes("cql", "10.9.0.1")
	nodes[0].Reported().Names[0].Dialled = false
	nodes[0].Instance.BroadcastAddress, nodes[0].Names.IPs = "fd00::1", []string{"fd00::1", "10.9.0.1"}
	onlyIPv4 := func(ctx context.Context, family, name string) ([]netip.Addr, error) {
		if family != "ip4" {
			return nil, errors.New("no such host")
		}
		return lookup(ctx, family, name)
	}

	missing := hostnames.Find(nodes)
	if err := (hostnames.Judge{Lookup: onlyIPv4}).Confirm(t.Context(), missing); err != nil {
		t.Fatal(err)
	}
	if len(missing) != 1 || !missing[0].IsForClients() || !missing[0].Confirmed {
		t.Errorf("got %+v, want one confirmed name for clients", missing)
	}
}

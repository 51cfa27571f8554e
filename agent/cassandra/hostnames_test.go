package cassandra_test

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

func parseWithNames(t *testing.T, yaml string) *cassandra.Instance {
	t.Helper()
	o := cassandra.Options{Proc: t.TempDir(), Hostname: func() (string, error) { return "Host7", nil },
		Resolve: func(context.Context, string) ([]netip.Addr, error) {
			return []netip.Addr{netip.MustParseAddr("10.0.0.7")}, nil
		}}

	inst, err := o.Parse("/etc/cassandra/cassandra.yaml", []byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	return inst
}

func seeds(class, list string) string {
	return fmt.Sprintf("seed_provider:\n  - class_name: %s\n    parameters:\n      - seeds: %q\n", class, list)
}

func TestWhichHostNamesCassandraDials(t *testing.T) {
	const simple = "org.apache.cassandra.locator.SimpleSeedProvider"

	for yaml, want := range map[string]map[string]bool{
		"listen_address: 10.0.0.7\n":                                  {},
		"listen_address: DB7.example.\n":                              {"db7.example": true},
		"listen_address:\n":                                           {"host7": true},
		"cluster_name: a\n":                                           {"host7": true},
		"listen_address: ''\n":                                        {"localhost": true},
		"listen_address: db7\nbroadcast_address: 10.1.0.7\n":          {"db7": false},
		"listen_address: db7\nbroadcast_address: public7\n":           {"db7": false, "public7": true},
		"listen_address: 10.0.0.7\nrpc_address: cql7\n":               {"cql7": false},
		"listen_address: 10.0.0.7\n" + seeds("io.Other", "seed1"):     {"seed1": true},
		"listen_address: 10.0.0.7\n" + seeds(simple, "[::1]:7, ::2,"): {},

		"listen_address: db7\nrpc_address: 0.0.0.0\nbroadcast_rpc_address: cql7\n":               {"db7": true, "cql7": false},
		"listen_address: db7\nbroadcast_address: 10.1.0.7\n" + seeds(simple, "db7:7000, Seed1 "): {"db7": true, "seed1": true},
	} {
		got := map[string]bool{}
		for _, h := range parseWithNames(t, yaml).HostNames {
			got[h.Name] = h.Dialled
		}
		if !maps.Equal(got, want) {
			t.Errorf("%q: got %v, want %v", yaml, got, want)
		}
	}
}

func TestWhatIsKnownOfEachSeedProvider(t *testing.T) {
	for class, want := range map[string]struct{ isService, isUnknown bool }{
		"org.apache.cassandra.locator.SimpleSeedProvider": {},
		"org.apache.cassandra.locator.K8SeedProvider":     {isService: true},
		"com.example.CloudSeeds":                          {isUnknown: true},
	} {
		inst := parseWithNames(t, "listen_address: 10.0.0.7\n"+seeds(class, "prod-seed-service"))

		if got := inst.HostNames[0].IsSeedService; got != want.isService {
			t.Errorf("%s dials a Service: got %t, want %t", class, got, want.isService)
		}
		if got := inst.UnknownSeedProvider == class; got != want.isUnknown {
			t.Errorf("%s is unknown: got %t, want %t", class, got, want.isUnknown)
		}
	}
}

func TestARenewalKeepsTheNamesThatCassandraVerifies(t *testing.T) {
	inst := parseWithNames(t, "listen_address: db7.example\n"+seeds("SimpleSeedProvider", "alias.example,other.example")+
		"server_encryption_options: {internode_encryption: all, require_endpoint_verification: true, keystore: /k, truststore: /t}\n")
	inst.HostNames[1].Addresses = []netip.Addr{inst.Listen}
	inst.HostNames[2].Addresses = []netip.Addr{netip.MustParseAddr("10.0.0.8")}

	for name, c := range map[string]struct {
		leaf *x509.Certificate
		want []string
	}{
		"the first certificate":       {nil, []string{"db7.example"}},
		"a wildcard":                  {&x509.Certificate{DNSNames: []string{"*.example"}}, []string{"db7.example", "alias.example"}},
		"one that lacks them already": {&x509.Certificate{}, nil},
	} {
		if got := inst.VerifiedNames(inst.Stores[0], c.leaf); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestSchemaVersionsAreReadFromDescribeCluster(t *testing.T) {
	const version = "d03783d7-b468-3c1a-82f1-8e30b2edde8b"
	got, err := cassandra.ParseSchemaVersions("Cluster Information:\n\tName: shop\n\tSchema versions:\n\t\t" + version +
		": [10.0.0.1, 10.0.0.1, 10.0.0.3:7001, [fd00:0:0:0:0:0:0:2]:7000]\n\n\t\tUNREACHABLE: [10.0.0.3:7000]\n\nDatabase versions:\n\t5.0.8: [10.0.0.3:7000]\n")

	at := netip.MustParseAddrPort
	want := map[netip.AddrPort]string{at("10.0.0.1:0"): version, at("[fd00::2]:7000"): version, at("10.0.0.3:7000"): "", at("10.0.0.3:7001"): version}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	if _, err := cassandra.ParseSchemaVersions("error: no such bean\n"); err == nil {
		t.Error("output without members: got no error, want one")
	}
	if _, err := cassandra.ParseSchemaVersions(version + ": [10.0.0.1]\nUNREACHABLE: [10.0.0.1]\n"); !errors.Is(err, cassandra.ErrNeedsPorts) {
		t.Errorf("one of two members on an address is silent: got %v, want %v", err, cassandra.ErrNeedsPorts)
	}
}

func TestAListingLacksPortsOnlyIfMembersShareAnAddress(t *testing.T) {
	const id = " d03783d7-b468-3c1a-82f1-8e30b2edde8b r1\n"

	for members, want := range map[[2]string]bool{
		{"10.0.0.1", "10.0.0.1"}:           true,
		{"10.0.0.1", "10.0.0.2"}:           false,
		{"10.0.0.1:7000", "10.0.0.1:7001"}: false,
	} {
		view, err := cassandra.ParseRing("UN " + members[0] + id + "UN " + members[1] + id)
		if got := cassandra.LacksPorts(view); err != nil || got != want {
			t.Errorf("%v: got %t, %v, want %t", members, got, err, want)
		}
	}
}

func TestANodeIsASeedIfItsOwnListNamesIt(t *testing.T) {
	const simple = "SimpleSeedProvider"

	for yaml, want := range map[string]bool{
		"listen_address: 10.0.0.7\n" + seeds(simple, "10.0.0.1, 10.0.0.7:7000"):               true,
		"listen_address: 10.0.0.7\nstorage_port: 7001\n" + seeds(simple, "10.0.0.7:7000"):     false,
		"listen_address: 10.0.0.7\nstorage_port: 7001\n" + seeds(simple, "10.0.0.7"):          true,
		"listen_address: db7\n" + seeds(simple, "db1,DB7"):                                    true,
		"listen_address: 10.0.0.7\n" + seeds(simple, "10.0.0.70"):                             false,
		"listen_address: 10.0.0.7\nbroadcast_address: 10.1.0.7\n" + seeds(simple, "10.1.0.7"): true,
		"listen_address: 10.0.0.7\n" + seeds("io.Other", "10.0.0.7"):                          false,
	} {
		if got := parseWithNames(t, yaml).IsSeed(); got != want {
			t.Errorf("%q: got %t, want %t", yaml, got, want)
		}
	}
}

package firstrun

import (
	"net"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestOnlyTheWholeFingerprintOfAWaitingControllerApprovesIt(t *testing.T) {
	second, third, member := strings.Repeat("2b", 32), strings.Repeat("3c", 32), strings.Repeat("1a", 32)
	all := []api.Controller{{Name: "csm1", State: "leader", KeyFingerprint: member},
		{Name: "csm2", State: "pending", KeyFingerprint: second}, {Name: "csm3", State: "pending", KeyFingerprint: third}}

	for line, want := range map[string]string{
		third:                              "csm3",
		strings.ToUpper(second):            "csm2",
		"key of this controller: " + third: "csm3",
		"waiting for approval: csm system approve csm2 --fingerprint " + second: "csm2",
		"yes":                   "",
		"csm2":                  "",
		second[:63]:             "",
		second + "0":            "",
		member:                  "",
		strings.Repeat("0", 64): "",
	} {
		got, err := findPending(all, line)
		if got.Name != want {
			t.Errorf("%q: got %q, want %q", line, got.Name, want)
		}
		if want == "" && !fault.HasReason(err, "bad-fingerprint") {
			t.Errorf("%q: got %v, want bad-fingerprint", line, err)
		}
	}
}

func TestEachRegionGetsAnIssuerThatOutlivesOneController(t *testing.T) {
	controllers := []api.Controller{{Region: "eu", Address: "10.0.0.1:9642"}, {Region: "eu", Address: "10.0.0.2:9642"},
		{Region: "us", Address: "10.1.0.1:9642"}}
	issuer := func(region, state string, urls ...string) api.Issuer {
		return api.Issuer{Kind: "issuing", State: state, Region: region, BaseURLs: urls}
	}
	const first, second = "http://10.0.0.1:9643", "http://10.0.0.2:9643"

	for name, c := range map[string]struct {
		issuers     []api.Issuer
		controllers []api.Controller
		want        []string
	}{
		"after init":     {[]api.Issuer{issuer("eu", "active", first)}, controllers, []string{"eu", "us"}},
		"one controller": {[]api.Issuer{issuer("eu", "active", first)}, controllers[:1], nil},
		"with pki_url":   {[]api.Issuer{issuer("eu", "active", "http://pki.example")}, controllers, []string{"us"}},
		"repeated": {[]api.Issuer{issuer("eu", "active", first), issuer("eu", "active", first, second),
			issuer("us", "active", first, second)}, controllers, nil},
		"retired": {[]api.Issuer{issuer("eu", "active", first, second), issuer("us", "retired", first, second)}, controllers, []string{"us"}},
	} {
		if diff := cmp.Diff(c.want, regionsToServe(c.issuers, c.controllers)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestTheDefaultNetworkIsThatOfTheAdvertisedAddress(t *testing.T) {
	var assigned []net.Addr
	for _, text := range []string{"127.0.0.1/8", "10.0.3.7/22", "172.17.0.1/16", "10.9.0.4/32", "2001:db8::5/64"} {
		ip, network, _ := net.ParseCIDR(text)
		assigned = append(assigned, &net.IPNet{IP: ip, Mask: network.Mask})
	}

	for own, want := range map[string]string{"10.0.3.7": "10.0.0.0/22", "2001:db8::5": "2001:db8::/64", "10.9.0.4": "", "203.0.113.9": ""} {
		if got := strings.Join(networksOf([]net.IP{net.ParseIP(own)}, assigned), ","); got != want {
			t.Errorf("%s: got %q, want %q", own, got, want)
		}
	}
}

func TestWrongOptionsAreRefusedBeforeASystemExists(t *testing.T) {
	for name, o := range map[string]Options{
		"Cassandra's name": {Cluster: "Prod EU", Controllers: 3},
		"no controller":    {Cluster: "prod"},
		"an address":       {Cluster: "prod", Controllers: 3, Networks: []string{"10.0.0.7"}},
		"the whole world":  {Cluster: "prod", Controllers: 3, Networks: []string{"0.0.0.0/0"}},
	} {
		if err := o.Check(); !fault.Is(err, fault.Invalid) {
			t.Errorf("%s: got %v, want a refusal", name, err)
		}
	}

	o := Options{Cluster: "prod", Controllers: 3, Networks: []string{"10.0.0.7/24"}}
	if err := o.Check(); err != nil || o.Networks[0] != "10.0.0.0/24" {
		t.Errorf("as `ip address` prints it: got %v, %v, want 10.0.0.0/24", o.Networks, err)
	}
}

func TestTheContextNamesOnlyControllersWhosePortIsKnown(t *testing.T) {
	got := apiURLs("csm1:9640", "csm1:9642", []api.Controller{{Address: "csm1:9642"}, {Address: "[2001:db8::2]:9642"}, {Address: "csm3:19642"}})
	if diff := cmp.Diff([]string{"https://csm1:9640", "https://[2001:db8::2]:9640"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

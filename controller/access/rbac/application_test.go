package rbac_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func application(t *testing.T, id string, dns ...string) *rbac.Application {
	t.Helper()
	a := &rbac.Application{Name: acme + "/applications/" + id, DNS: dns}
	if err := a.Normalise(); err != nil {
		t.Fatal(err)
	}
	return a
}

func TestAnApplicationGetsOnlyItsNamesAndOwnsWhatIdentifiesIt(t *testing.T) {
	a := application(t, "orders", "Orders.Example.com.", "*.orders.internal")
	a.IPs, a.URIs = []string{"10.0.0.7"}, []string{"spiffe://example.com/orders"}
	var index rbac.Index
	index.Add(application(t, "shop", "*.shop.internal"))
	index.Add(a)
	for _, c := range []struct {
		dns, ips, uris []string
		cn             string
		// want is for MayRequest. What an application may request, it also owns.
		want, ownsAnyway bool
	}{
		{dns: []string{"orders.example.com", "a.b.orders.internal"}, cn: "orders", want: true},
		{ips: []string{"10.0.0.7"}, uris: []string{"spiffe://example.com/orders"}, cn: "ORDERS.example.com", want: true},
		{cn: "orders", want: true},
		{cn: "A.B.Orders.Internal.", want: true},
		{cn: "10.0.0.7", want: true},
		{dns: []string{"a.b.orders.internal"}, want: true},
		{uris: []string{"spiffe://example.com/orders"}, want: true},
		{dns: []string{"former.example.com"}, uris: []string{"spiffe://example.com/orders"}, ownsAnyway: true},
		{dns: []string{"orders.example.com"}, uris: []string{"spiffe://example.com/shop"}},
		{dns: []string{"billing.example.com"}, cn: "orders"},
		{},
		{dns: []string{"orders.example.com", "billing.example.com"}},
		{dns: []string{"x.orders.example.com"}},
		{dns: []string{"orders.internal"}},
		{dns: []string{"myorders.internal"}},
		{ips: []string{"10.0.0.70"}},
		{uris: []string{"spiffe://example.com/orders/admin"}},
		{dns: []string{"orders.example.com"}, cn: "cassandra", ownsAnyway: true},
		{dns: []string{"orders.example.com"}, cn: "admin,OU=x.orders.internal", ownsAnyway: true},
		{dns: []string{"orders.example.com"}, cn: "*.orders.internal", ownsAnyway: true},
	} {
		names, err := certificate.ParseNames(c.dns, c.ips, c.uris)
		if err != nil || a.MayRequest(names, c.cn) != c.want {
			t.Errorf("%+v: %v", c, err)
		}

		owns := c.want || c.ownsAnyway
		if got := a.Owns(names, c.cn); got != owns {
			t.Errorf("%+v: it owns it: got %t, want %t", c, got, owns)
		}
		if got := index.Owning(names, c.cn) == a; got != owns {
			t.Errorf("%+v: the index finds it: got %t, want %t", c, got, owns)
		}
	}
}

func TestOverlappingNamesAreFound(t *testing.T) {
	a := application(t, "orders", "orders.example.com", "*.orders.internal")
	for name, want := range map[string]bool{"orders.example.com": true, "*.example.com": true, "x.orders.internal": true,
		"*.x.orders.internal": true, "*.orders.internal": true, "orders": true, "orders.internal": false, "shop.example.com": false} {
		if b := application(t, "shop", name); (a.Overlap(b) != "") != want || (b.Overlap(a) != "") != want {
			t.Errorf("%s: %q", name, a.Overlap(b))
		}
	}
}

func TestBadPatternsAreRefused(t *testing.T) {
	for _, name := range []string{"*", "*.", "*.com", "a.*.example.com", "*a.example.com", "*.*.example.com",
		"bücher.example", ""} {
		if a := (rbac.Application{DNS: []string{name}}); a.Normalise() == nil {
			t.Errorf("%q became %q", name, a.DNS)
		}
	}
}

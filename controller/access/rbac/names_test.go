package rbac_test

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const ordersIP, ordersURI = "10.0.0.1", "spiffe://acme/orders"

func ordersApplication() *rbac.Application {
	return &rbac.Application{Name: orders, DNS: []string{"*.orders.internal"}, IPs: []string{ordersIP}, URIs: []string{ordersURI}}
}

func TestACommonNameIsForeignUnlessTheApplicationHasIt(t *testing.T) {
	for name, c := range map[string]struct {
		commonName string
		names      certificate.Names
		want       []string
	}{
		"its ID":                      {commonName: "orders"},
		"its address":                 {commonName: ordersIP},
		"its URI":                     {commonName: ordersURI},
		"its wildcard":                {commonName: "*.orders.internal", names: certificate.Names{DNS: []string{"*.orders.internal"}}},
		"a foreign URI is named once": {"urn:shop", certificate.Names{URIs: []string{"urn:shop"}}, []string{"urn:shop"}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := ordersApplication().Foreign(c.names, c.commonName); !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestTwoApplicationsCannotClaimOneName(t *testing.T) {
	for want, other := range map[string]*rbac.Application{
		ordersIP:             {Name: "shop", IPs: []string{ordersIP}},
		ordersURI:            {Name: "shop", URIs: []string{ordersURI}},
		"db.orders.internal": {Name: "shop", DNS: []string{"db.orders.internal"}},
	} {
		if got := ordersApplication().Overlap(other); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestATenantWithoutApplicationsHasNoOwner(t *testing.T) {
	var none *rbac.Index
	if got := none.Owning(certificate.Names{}, "orders"); got != nil {
		t.Errorf("got %s, want none", got.Name)
	}
}

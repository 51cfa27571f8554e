package issuance_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

func TestServicesThatShareANameHaveTheirOwnCap(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{HourlyCap: 1})
	issue := func(dns ...string) error {
		n := names(t, dns, nil)
		_, err := w.issuance.Issue(ctx, issuance.Request{Actor: actor, Tenant: "default", Authority: w.authority, Template: "server",
			CSR: csr(t, key(t, algorithm.P384), n), Names: n})
		return err
	}
	must(t, issue("localhost", "orders.shop.svc"))
	must(t, issue("localhost", "web.shop.svc"))
	wantReason(t, issue("web.shop.svc", "localhost"), "hourly-cap")
}

package bundleapi_test

import (
	"testing"
	"time"
)

func TestANewApplicationInheritsNoBundleAndNoKey(t *testing.T) {
	f := newFixture(t)
	ada := f.world.Ada
	issue := fields{"authority": "internal", "serverKey": "P-384", "subject": "orders"}
	nameIn := func(answer []byte) string { return "/v1/" + decode[struct{ Name string }](f, answer).Name }
	take := fields{"keystore": true}
	f.create(f.alice, nil, 201)
	waiting := nameIn(f.post(f.alice, tenant+"/certificates:issue", issue, 201))
	f.post(ada, "/v1/system/users", fields{"username": "ci"}, 201)
	apiKey := nameIn(f.post(ada, "/v1/system/users/ci/apiKeys", fields{"label": "ci", "scope": "tenants/default/applications/orders"}, 201))

	f.post(ada, tenant+"/applications/orders:delete", nil, 204)
	f.world.Pass(time.Second)
	f.post(ada, tenant+"/applications", fields{"id": "orders", "owners": []string{"certificate:bob"}}, 201)

	f.send(&ada, "DELETE", apiKey, nil, 404, "no-api-key")
	f.post(f.bob, waiting+":takeKey", take, 403)
	f.get(f.bob, orders, 403)
	for _, verb := range []string{":download", ":link", ":renew"} {
		f.post(f.bob, orders+verb, fields{}, 403)
	}
	f.post(ada, orders+":renew", fields{}, 404, "a new one has its name")
	f.post(f.bob, nameIn(f.post(f.bob, tenant+"/certificates:issue", issue, 201))+":takeKey", take, 200)
	f.post(ada, orders+":revoke", fields{}, 200)
	f.create(f.bob, nil, 201)
	f.download(f.bob, orders)
}

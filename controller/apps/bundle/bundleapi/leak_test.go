package bundleapi_test

import (
	"crypto/rand"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundleapi"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// request returns a CSR in PEM for a new key.
func (f *fixture) request(hosts ...string) string {
	key, err := algorithm.Generate(algorithm.Default, rand.Reader)
	f.must(err)
	der, err := certificate.NewRequest(key, certificate.Names{DNS: hosts})
	f.must(err)
	return string(certificate.EncodeRequest(der))
}

func (f *fixture) wantExposed(want bool) {
	f.Helper()
	all, err := bundleapi.Feature(f.service).Conditions(f.Context())
	f.must(err)
	if got := slices.ContainsFunc(all, func(c health.Condition) bool { return c.Exposes(f.cluster) }); got != want {
		f.Errorf("the cluster is exposed: %t, want %t: %v", got, want, all)
	}
}

func TestALeakedVersionEndsInAnHourEvenIfItsSuccessorIsNeverFetched(t *testing.T) {
	f := newFixture(t)
	leakedKey := f.request()
	f.create(f.alice, fields{"csr": leakedKey}, 201)
	f.download(f.alice, orders)

	f.post(f.alice, orders+":renew", fields{"leaked": true, "csr": leakedKey}, 403, "which has leaked")
	f.post(f.alice, orders+":renew?planOnly=true", fields{"leaked": true}, 200, "version 1 and its copies stop renewing now")
	f.wantExposed(false)

	f.post(f.alice, orders+":renew", fields{"leaked": true}, 200)
	b := f.after(59*time.Minute, orders, "active: active waiting")
	f.wantExposed(true)
	stored, err := f.service.Get(t.Context(), b.Name)
	f.must(err)
	if stored.CheckExtend(stored.Versions[0], stored.CreateTime) == nil {
		t.Error("the leaked version may renew itself")
	}

	f.after(2*time.Minute, orders, "active: revoked waiting")
	f.wantExposed(false)
	f.get(f.world.Ada, "/v1/"+b.Versions[0].Certificate, 200, "keyCompromise")
	f.post(f.alice, orders+":renew", fields{"csr": leakedKey}, 403, "key-compromised")
}

func TestARevokedCertificateEndsItsVersionUnlessItIsSuperseded(t *testing.T) {
	for reason, want := range map[string]string{"privilegeWithdrawn": "active: revoked waiting", "superseded": "active: active waiting"} {
		t.Run(reason, func(t *testing.T) {
			f := newFixture(t)
			f.create(f.alice, nil, 201)
			f.download(f.alice, orders)
			b := decode[bundleapi.Bundle](f, f.post(f.alice, orders+":renew", fields{}, 200))

			f.post(f.world.Ada, "/v1/"+b.Versions[0].Certificate+":revoke", fields{"reason": reason}, 200)
			f.world.RunLoop("end the bundles of revoked certificates")
			f.after(0, orders, want)
		})
	}
}

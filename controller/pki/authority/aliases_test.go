package authority_test

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

func (w *world) list(t testing.TB, i *authority.Issuer) revocation.List {
	t.Helper()
	l, err := w.CRL(ctx, i.PublicID, 0)
	must(t, err)
	return l
}

func TestAnIssuerWithoutAddressesHasOneListWithAllRevocations(t *testing.T) {
	t.Parallel()
	w := newWorldAt(t, statetest.Start, authority.Options{CRLShards: 2})
	i := w.issuer(t, w.root(t), "eu")
	w.revoke(t, i, 1001)
	if got := serials(t, w.list(t, i)); i.Lists() != 1 || !slices.Equal(got, []int64{1001}) {
		t.Errorf("%d lists, the first with %v", i.Lists(), got)
	}
}

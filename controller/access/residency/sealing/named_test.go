package sealing_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
)

func TestASearchByNamesOpensSealedCertificatesOrSaysThatItCannot(t *testing.T) {
	s := newSystem(t)
	newSearch := func() *ledger.NameSearch {
		return &ledger.NameSearch{Tenant: "bank", Names: map[string]bool{"db.example": true}}
	}
	inside, outside := newSearch(), newSearch()

	for i, host := range []string{"db", "web", "db"} {
		_, err := s.propose(s.eu.log, s.record("bank", host, time.Hour))
		s.must(err)
		s.must(s.eu.ledger.Continue(t.Context(), inside))
		if got, want := len(inside.Found), 1+i/2; got != want || inside.IsPartial {
			t.Errorf("in the region: got %d certificates, partial %t; want %d, complete", got, inside.IsPartial, want)
		}
	}

	s.must(s.us.ledger.Continue(t.Context(), outside))
	if len(outside.Found) > 0 || !outside.IsPartial {
		t.Errorf("outside the region: got %d certificates, partial %t; want none, partial", len(outside.Found), outside.IsPartial)
	}
}

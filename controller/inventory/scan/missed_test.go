package scan_test

import (
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
)

func TestOnlyAnObservationEndsAResult(t *testing.T) {
	const day = 24 * time.Hour
	f := newFixture(t)
	s := f.create("10.2.0.0/30")
	var seen time.Time
	for i, step := range []struct {
		after time.Duration
		down  error
		want  string
	}{
		{0, nil, "open"}, {day, syscall.EHOSTUNREACH, "missed"}, {90 * day, syscall.EHOSTUNREACH, "missed"},
		{day, syscall.ECONNREFUSED, "missed"}, {day, nil, "open"}, {9 * day, syscall.ECONNREFUSED, "missed"},
		{2 * day, syscall.ECONNREFUSED, "missed"}, {day, syscall.ECONNREFUSED, "gone"}, {2 * day, syscall.ECONNREFUSED, ""},
	} {
		f.log.Clock.Advance(step.after)
		f.down = step.down
		run, got := f.await(f.Start(f.Context(), s)), ""
		for e, err := range s.Endpoints(f.Context(), f.Store, "") {
			switch f.must(err); {
			case e.Gone && len(f.items()) == 0:
				got = "gone"
			case e.Missed != "" && run.Missed == 1 && len(f.items()) == 1 && e.SeenTime.Equal(seen):
				got = "missed"
			case e.Missed == "" && len(e.Chain) == 1:
				got, seen = "open", e.SeenTime
			default:
				got = fmt.Sprint(e)
			}
		}
		if got != step.want {
			t.Fatalf("step %d: %q, want %q", i, got, step.want)
		}
	}
}

func TestTargetsWithOneNameKeepEachOthersResults(t *testing.T) {
	f := newFixture(t)
	f.dns = netip.MustParseAddr("10.2.0.9")
	s := f.create("db.example", "db.example@10.2.0.1:443", "db.example@10.2.0.1:8443")
	f.await(f.Start(f.Context(), s))
	if run := f.await(f.Start(f.Context(), s)); run.Missed != 0 || run.Open != 1 || f.items()[0].Uses[0].Missed != "" {
		t.Errorf("%+v", run)
	}
}

func TestANameReplacesTheResultOfItsAddress(t *testing.T) {
	for name, c := range map[string]struct {
		also    []string
		renewed bool
		want    int
	}{"same certificate": {want: 1}, "another certificate": {renewed: true, want: 2}, "still listed": {also: []string{"10.2.0.1"}, want: 2}} {
		f := newFixture(t)
		old := f.create("10.2.0.1")
		f.await(f.Start(f.Context(), old))
		if c.renewed {
			f.served = f.certificate(time.Hour)
		}
		spec, err := scan.Spec{Rate: 1e6}.With(append(c.also, "db.example@10.2.0.1"), []string{"443"})
		f.must(err)
		f.must(f.Update(f.Context(), "ada", old, scan.Scan{Name: old.Name, Tenant: old.Tenant, Spec: spec}))
		s, err := scan.Scans.Get(f.Context(), f.Store, old.Name)
		f.must(err)
		f.await(f.Start(f.Context(), s))
		got := 0
		for e, err := range s.Endpoints(f.Context(), f.Store, "") {
			f.must(err)
			got += len(e.Chain)
		}
		if got != c.want {
			t.Errorf("%s: %d results, want %d", name, got, c.want)
		}
	}
}

func TestThousandsOfTargetsAreStored(t *testing.T) {
	var targets []string
	for i := range 10_000 {
		targets = append(targets, fmt.Sprintf("shop-%d.example.com:8443", i))
	}
	s := newFixture(t).create(targets...)
	if !slices.Equal(s.From(0), targets) {
		t.Errorf("%d targets were read back", s.Hosts())
	}
}

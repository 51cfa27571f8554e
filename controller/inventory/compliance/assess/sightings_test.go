package assess

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/inventory/served"
)

func TestAChainsFindingSurvivesAChangeOfTheScans(t *testing.T) {
	t.Parallel()
	const address = "10.2.0.1"
	see := func(host string, chain byte, deep bool, problems ...string) sighting {
		s := sighting{scan: &scan.Scan{Name: "s", Tenant: "default"}, verdict: &served.Verdict{Invalid: problems}}
		s.Host, s.Address, s.digest[0] = host, address+":443", chain
		if deep {
			s.AllKeyTypes, s.Positions = true, [][]int{{0}, {1}}
		}
		return s
	}
	first := see(address, 1, true, "the second certificate has expired")
	for name, c := range map[string]struct {
		newestFirst []sighting
		want        string
	}{
		"a quick scan":                 {[]sighting{see(address, 1, false), first}, "10.2.0.1:443*"},
		"a quick scan after a renewal": {[]sighting{see(address, 2, false), first}, "10.2.0.1:443*?"},
		"a deep scan after the repair": {[]sighting{see(address, 1, true), first}, ""},
		"scanned by name":              {[]sighting{see("db", 1, true, "expired")}, "db@10.2.0.1:443*"},
		"scanned by name as well":      {[]sighting{first, see("db", 1, true, "expired")}, "10.2.0.1:443* db@10.2.0.1:443"},
	} {
		f := newFixture(t)
		assess := func(all ...sighting) stored {
			f.subjects = nil
			takeScannedChains(chooseChains(all), func(s *Subject) {
				s.Observed = f.log.Clock.Now()
				f.subjects = append(f.subjects, *s)
			})
			return f.assess()
		}
		f.pin(assess(first).findings[0].Name)
		if got := summary(assess(c.newestFirst...).findings); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

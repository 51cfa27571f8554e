package connection

import (
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/region"
)

var three = Known{Places: []Place{{"csm1", "eu", "10.1.0.1:9641", true}, {"csm2", "eu", "10.1.0.2:9641", true},
	{"csm3", "us", "10.2.0.1:9641", true}, {"csm4", "ap", "10.3.0.1:9641", true}}}

func TestTheAgentsRegionIsTheConfiguredOneThenItsDataCentresThenTheNearest(t *testing.T) {
	measured := three
	measured.Nearest = "ap"
	for _, c := range []struct {
		known                  Known
		configured, datacenter string
		want                   Own
	}{
		{three, "us", "eu", Own{"us", region.Config}},
		{three, "mars", "EU", Own{"eu", region.Datacenter}},
		{measured, "", "dc1", Own{"ap", region.Nearest}},
		{measured, "", "eu", Own{"eu", region.Datacenter}},
		{three, "", "dc1", Own{}},
		{Known{}, "eu", "eu", Own{}},
	} {
		if got := c.known.own(c.configured, c.datacenter); got != c.want {
			t.Errorf("%q, %q: %+v, want %+v", c.configured, c.datacenter, got, c.want)
		}
	}
}

func TestADifferenceThatIsNoiseMovesNobody(t *testing.T) {
	ms := time.Millisecond
	for _, c := range []struct {
		times   map[string]time.Duration
		present string
		want    string
	}{
		{map[string]time.Duration{"eu": 10 * ms, "us": 80 * ms}, "us", "eu"},
		{map[string]time.Duration{"eu": 10 * ms, "us": 14 * ms}, "us", "us"},
		{map[string]time.Duration{"eu": 100 * ms, "us": 120 * ms}, "us", "us"},
		{map[string]time.Duration{"eu": 100 * ms, "us": 130 * ms}, "us", "eu"},
		{map[string]time.Duration{"eu": 10 * ms, "us": 14 * ms}, "ap", "eu"},
		{nil, "eu", ""},
	} {
		if got := nearest(c.times, c.present); got != c.want {
			t.Errorf("%v from %s: %s, want %s", c.times, c.present, got, c.want)
		}
	}
}

func TestControllersOfTheOwnRegionComeFirstAndThoseThatDidNotAnswerLast(t *testing.T) {
	down := three
	down.Places = slices.Clone(three.Places)
	down.Places[0].Ready, down.Places[1].Ready = false, false
	yaml := []string{"csm1.eu:9641", "10.2.0.1:9641"}
	for name, c := range map[string]struct {
		known  Known
		own    string
		names  map[string]string
		failed string
		want   []string
	}{
		"nothing is known": {Known{}, "", nil, "", yaml},
		"one answered under its alias": {three, "eu", map[string]string{"csm1.eu:9641": "csm1"}, "",
			[]string{"csm1.eu:9641", "10.1.0.2:9641", "10.2.0.1:9641", "10.3.0.1:9641"}},
		"one did not answer": {three, "eu", map[string]string{"csm1.eu:9641": "csm1"}, "csm1.eu:9641",
			[]string{"10.1.0.2:9641", "10.2.0.1:9641", "10.3.0.1:9641", "csm1.eu:9641"}},
		"the region is lost": {down, "eu", map[string]string{"csm1.eu:9641": "csm1"}, "",
			[]string{"10.2.0.1:9641", "10.3.0.1:9641", "csm1.eu:9641", "10.1.0.2:9641"}},
		"behind a balancer": {three, "us", map[string]string{"csm1.eu:9641": ""}, "",
			[]string{"10.2.0.1:9641", "csm1.eu:9641", "10.1.0.1:9641", "10.1.0.2:9641", "10.3.0.1:9641"}},
	} {
		var got []string
		for _, x := range c.known.candidates(yaml, c.names, c.own, func(a string) bool { return a == c.failed }, 0, "") {
			got = append(got, x.address)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
	first := map[string]int{}
	for k := range 100 {
		first[three.candidates(nil, nil, "eu", func(string) bool { return false }, float64(k)/100, "")[0].address]++
	}
	if len(first) != 2 || first["10.1.0.1:9641"] < 20 || first["10.1.0.2:9641"] < 20 {
		t.Errorf("agents do not spread over the controllers of their region: %v", first)
	}
}

package authorityapi

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
)

func TestACAThatNearsItsEndIsNamedWithTheWayOut(t *testing.T) {
	now := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		left                        time.Duration
		kind                        authority.Kind
		authority                   string
		foreign, succeeded          bool
		wantSeverity, wantToContain string
	}{
		"an issuing CA with time": {left: 181 * day, kind: authority.Issuing},
		"one that was not replaced": {left: 179 * day, kind: authority.Issuing, wantSeverity: "warning",
			wantToContain: "csm ca create-issuer main --region eu"},
		"one that has a successor": {left: day, kind: authority.Issuing, succeeded: true},
		"one under the root of others": {left: 59 * day, kind: authority.Issuing, foreign: true, wantSeverity: "error",
			wantToContain: "csm ca csr main --region eu"},
		"a root with time": {left: 366 * day, kind: authority.Root},
		"a root": {left: 364 * day, kind: authority.Root, wantSeverity: "info",
			wantToContain: "csm ca get main"},
		"a root of others": {left: 60 * day, kind: authority.Root, foreign: true, wantSeverity: "error",
			wantToContain: "csm ca get main"},
		"the root of the system's own CA": {left: 179 * day, kind: authority.Root, authority: authority.SystemName,
			wantSeverity: "warning", wantToContain: "--system"},
	} {
		e := revocation.End{Authority: "tenants/default/authorities/main", Kind: c.kind, Region: "eu",
			NotAfter: now.Add(c.left), Foreign: c.foreign, Succeeded: c.succeeded}
		if c.authority != "" {
			e.Authority = c.authority
		}
		e.Issuer = e.Authority + "/issuers/eu-1"
		severity, remedy := "", ""
		root := revocation.End{Authority: e.Authority, Kind: authority.Root, NotAfter: now.Add(1000 * day)}
		for _, x := range expiryConditions([]revocation.End{e, root}, nil, now) {
			severity, remedy = severity+x.Severity, x.Remedy
		}
		if severity != c.wantSeverity || !strings.Contains(remedy, c.wantToContain) {
			t.Errorf("%s: %q %q", name, severity, remedy)
		}
	}
}

func TestAnIssuerThatNamesOnlyOneOfSeveralControllersIsReported(t *testing.T) {
	for urls, want := range map[string]int{
		"http://csm2.example:9643":                          1,
		"http://csm2.example:9643 http://csm3.example:9643": 0,
		"http://balancer.example":                           0,
		"":                                                  0,
	} {
		issuer := authority.Issuer{Authority: "tenants/default/authorities/main", BaseURLs: strings.Fields(urls)}
		if got := addressConditions([]authority.Issuer{issuer}, []string{"csm2.example", "csm3.example"}); len(got) != want {
			t.Errorf("%q: %v", urls, got)
		}
	}
}

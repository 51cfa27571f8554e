package issuance_test

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
)

func TestRulesSeeTheRegionOfTheIssuerThatSigns(t *testing.T) {
	w, books := ruled(t)
	const short = "base: application\nreplaces: {regions: [us]}\nvalidity: {default: 7d}\n"
	wantReason(t, w.set(t, rules.Templates, "short", 0, short), "bad-template")
	w.log.Clock.Advance(time.Minute)
	_, err := w.authorities.CreateIssuer(t.Context(), w.authority, "us", actor)
	must(t, err)
	must(t, w.set(t, rules.Templates, "short", 0, short))
	must(t, w.set(t, rules.Templates, "usual", 0, "base: application\nreplaces: {authorities: [internal]}\n"))
	wantReason(t, w.set(t, rules.Templates, "shorter", 0, short), "template-clash")
	must(t, w.set(t, rules.Policies, "names", 0, `
rules:
  - name: european-names
    when: region != 'eu'
    deny: names.dns.exists(region, region.endsWith('.eu.example'))
    message: only the EU signs these names
`))
	book, err := books.For(t.Context(), "default")
	must(t, err)
	for _, c := range []struct{ region, name, template, refusal string }{
		{"eu", "a.eu.example", "usual", ""},
		{"us", "a.us.example", "short", ""},
		{"us", "b.eu.example", "", policy.Refused},
		{"mars", "b.us.example", "short", ""}, // the newest issuer signs for a region that has none
	} {
		r := w.app(t, "", c.name)
		r.Region = c.region
		issued, err := w.issuance.Issue(t.Context(), r)
		if c.refusal != "" {
			wantReason(t, err, c.refusal)
			continue
		}
		must(t, err)
		recorded, err := w.ledger.Get(t.Context(), issued.Name)
		must(t, err)
		replayed, err := w.issuance.Replay(t.Context(), book, recorded)
		must(t, err)
		if recorded.Template != c.template || replayed.Template != c.template || replayed.Refused {
			t.Errorf("%+v: issued by %s, replayed as %+v", c, recorded.Template, replayed)
		}
	}
}

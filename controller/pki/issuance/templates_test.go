package issuance_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// own is a guard like the fleet's: a node may carry its own names alone.
func own(_ *state.Apply, c *clusterv1.RecordCertificate) error {
	for _, n := range c.Names {
		if c.Node != "" && !slices.Contains([]string{"n1.example", "10.0.0.1", "n1"}, n.Value) {
			return fault.New(fault.Refused, "name-not-allowed", "%s", n.Value)
		}
	}
	return nil
}

// ruled is a world whose tenants have templates and policies.
func ruled(t testing.TB) (*world, *rules.Rulebooks) {
	w := newWorld(t, algorithm.P384, issuance.Options{}, rules.Guard(own))
	books := rules.New(w.log.Store, w.log, w.log.Clock, issuance.Bases)
	w.issuance = w.with(w.log, books)
	return w, books
}

func (w *world) with(log state.Log, books *rules.Rulebooks) *issuance.Issuance {
	return issuance.New(w.authorities, log, w.log.Clock, rand.Reader,
		issuance.Options{HourlyCap: -1, Rules: books, Facts: issuance.Facts{Ledger: w.ledger,
			Node: func(context.Context, string) (policy.Node, error) {
				return policy.Node{Name: "n1", Datacenter: "dc1"}, nil
			},
			HasCluster: func(_ context.Context, name string) (bool, error) {
				return name == "tenants/default/clusters/prod", nil
			}}})
}

func (w *world) set(t testing.TB, k rules.Kind, name string, after uint32, text string) error {
	t.Helper()
	_, err := w.issuance.SetRules(context.Background(),
		issuance.Draft{Tenant: "default", Kind: k, Name: name, Text: text, After: after, Actor: actor})
	return err
}

func (w *world) app(t testing.TB, template string, dns ...string) issuance.Request {
	n := names(t, dns, nil)
	return issuance.Request{Actor: "spiffe://x.csm/admin/ada", Tenant: "default", Authority: w.authority, Template: template,
		CSR: csr(t, key(t, algorithm.P384), n), FromCSR: true}
}

func TestATemplateOfATenantMakesWhatItSays(t *testing.T) {
	w, _ := ruled(t)
	must(t, w.set(t, rules.Templates, "billing", 0, `
base: application
subject: {common_name: billing, organization: [Example AG], organizational_unit: ['{tenant}']}
names: {dns: [billing.example], leave_out: [uris]}
validity: {default: 7d, max: 14d}
usages: [clientAuth, serverAuth]
extensions: {policies: [1.3.6.1.4.1.32473.1.7], text: [{oid: 1.3.6.1.4.1.32473.2, value: 'from {authority}'}]}`))
	r := w.app(t, "billing", "a.example")
	issued, err := w.issuance.Issue(context.Background(), r)
	must(t, err)
	leaf, err := certificate.Parse(issued.Leaf())
	must(t, err)
	if got, want := leaf.Subject.String(), "CN=billing,OU=default,O=Example AG"; got != want {
		t.Errorf("subject %s, want %s", got, want)
	}
	if !slices.Equal(leaf.DNSNames, []string{"a.example", "billing.example"}) || len(leaf.ExtKeyUsage) != 2 ||
		leaf.NotAfter.Sub(w.log.Clock.Now()).Round(time.Hour) != 7*24*time.Hour {
		t.Errorf("%v %v %s", leaf.DNSNames, leaf.ExtKeyUsage, leaf.NotAfter)
	}
	if len(leaf.PolicyIdentifiers) != 1 || leaf.PolicyIdentifiers[0].String() != "1.3.6.1.4.1.32473.1.7" ||
		!strings.Contains(string(leaf.Raw), "from internal") {
		t.Errorf("extensions: %v", leaf.Extensions)
	}
	if c := issued.Record; c.Template != "billing" || c.TemplateVersion != 1 {
		t.Errorf("recorded as %s version %d", c.Template, c.TemplateVersion)
	}
	r.Validity = 15 * 24 * time.Hour
	_, err = w.issuance.Issue(context.Background(), r)
	wantReason(t, err, "validity-too-long")

	// What was issued keeps its version.
	must(t, w.set(t, rules.Templates, "billing", 1, "base: application\nkey: {algorithms: [P-521]}"))
	r.Validity = 0
	_, err = w.issuance.Issue(context.Background(), r)
	wantReason(t, err, "key-not-allowed")
	old, err := w.ledger.Get(context.Background(), issued.Name)
	if must(t, err); old.TemplateVersion != 1 {
		t.Errorf("the old certificate has version %d", old.TemplateVersion)
	}
}

func TestATemplateTakesLongerRSAKeys(t *testing.T) {
	w, _ := ruled(t)
	must(t, w.set(t, rules.Templates, "archive", 0, "base: server\nkey: {algorithms: [RSA-8192]}"))
	for file, reason := range map[string]string{"rsa-6144.csr": "key-not-allowed", "rsa-8192.csr": ""} {
		text, err := os.ReadFile("testdata/" + file) // made by openssl
		must(t, err)
		der, err := certificate.FindRequest(text)
		must(t, err)
		r := w.person(der)
		r.Template = "archive"
		issued, err := w.issuance.Issue(context.Background(), r)
		if reason != "" {
			wantReason(t, err, reason)
			r.Template = "server"
			issued, err = w.issuance.Issue(context.Background(), r)
		}
		must(t, err)
		if size := len(issued.Leaf()) + len(issued.Chain[1]); size > 12<<10 {
			t.Errorf("%s: the chain has %d bytes", file, size)
		}
	}
}

func TestATemplateLeavesOutTheSecondSignatureOfAHybridAuthority(t *testing.T) {
	w, _ := ruled(t)
	must(t, w.set(t, rules.Templates, "small", 0, "base: node\nreplaces: {clusters: [prod]}\nsignatures: classical"))
	for template, classical := range map[string]bool{"application": false, "node": true} {
		r := w.app(t, template, "a.example")
		if template == "node" {
			r = w.nodeRequest(t, "1")
		}
		for range 2 { // the second answer is the recorded one
			issued, err := w.issuance.Issue(context.Background(), r)
			must(t, err)
			leaf, err := certificate.Parse(issued.Leaf())
			must(t, err)
			if certificate.Hybrid(leaf.Extensions) == classical || issued.Classical != classical {
				t.Errorf("%s (repeated: %v): second signature %v, said to be classical: %v", template, issued.Repeated,
					certificate.Hybrid(leaf.Extensions), issued.Classical)
			}
			ca, err := certificate.Parse(issued.Chain[1])
			must(t, err)
			if err := certificate.CheckAlternative(leaf.RawTBSCertificate, ca); classical != fault.HasReason(err, "no-alternative") {
				t.Errorf("%s: %v", template, err)
			}
		}
	}
}

func TestATemplateReplacesThatOfTheNodesOfOneCluster(t *testing.T) {
	w, _ := ruled(t)
	must(t, w.set(t, rules.Templates, "prod", 0,
		"base: node\nreplaces: {clusters: [prod]}\nnames: {dns: ['{node}.{cluster}.db.example']}\nsubject: {common_name: '{node}.{cluster}'}"))
	issued, err := w.issuance.Issue(context.Background(), w.nodeRequest(t, "1"))
	must(t, err)
	leaf, err := certificate.Parse(issued.Leaf())
	must(t, err)
	if !slices.Equal(leaf.DNSNames, []string{"n1.example", "n1.prod.db.example"}) || leaf.Subject.CommonName != "n1.prod" ||
		issued.Record.Template != "prod" {
		t.Errorf("%v %s %s", leaf.DNSNames, leaf.Subject, issued.Record.Template)
	}
	err = w.set(t, rules.Templates, "other", 0, "base: node\nreplaces: {clusters: [prod]}")
	wantReason(t, err, "template-clash")
}

const onlyCorp = `
rules:
  - name: corporate-names
    when: node.name == ""
    require: names.dns.all(n, n.endsWith(".corp.example"))
    message: DNS names must end in .corp.example
    remedy: ask for a name below corp.example
`

func TestThePolicyTellsTheRequestAndItsDryRunTheSame(t *testing.T) {
	w, _ := ruled(t)
	must(t, w.set(t, rules.Policies, "names", 0, onlyCorp))
	_, err := w.issuance.Issue(context.Background(), w.app(t, "", "a.example"))
	wantReason(t, err, policy.Refused)
	_, dry := w.issuance.Validate(context.Background(), w.app(t, "", "a.example"))
	if want := "DNS names must end in .corp.example (policy names, rule corporate-names); ask for a name below corp.example"; err.Error() != want ||
		dry == nil || dry.Error() != want {
		t.Errorf("told %q and %q, want %q", err, dry, want)
	}
	if _, err := w.issuance.Issue(context.Background(), w.app(t, "", "a.corp.example")); err != nil {
		t.Error(err)
	}
	if _, err := w.issuance.Issue(context.Background(), w.nodeRequest(t, "1")); err != nil {
		t.Errorf("a node: %v", err)
	}
}

func TestPoliciesKnowWhatWasIssuedBefore(t *testing.T) {
	w, _ := ruled(t)
	must(t, w.set(t, rules.Policies, "keys", 0, `
rules:
  - {name: fresh-key, deny: key.certificates > 0, message: use a new key}
  - {name: same-caller, deny: 'previous.exists && previous.template != template.name', message: another template}
  - {name: place, deny: 'node.datacenter == "dc2"', message: not there}`))
	r := w.app(t, "application", "a.example")
	r.RequestID, r.Subject = "1", "a"
	for range 2 { // the second answers the first again
		_, err := w.issuance.Issue(context.Background(), r)
		must(t, err)
	}
	r.RequestID = "2"
	_, err := w.issuance.Issue(context.Background(), r)
	if wantReason(t, err, policy.Refused); !strings.HasPrefix(err.Error(), "use a new key") {
		t.Error(err)
	}
	other := w.app(t, "server", "a.example")
	other.Subject = "a"
	if _, err = w.issuance.Issue(context.Background(), other); err == nil || !strings.HasPrefix(err.Error(), "another template") {
		t.Error(err)
	}
	if _, err := w.issuance.Issue(context.Background(), w.nodeRequest(t, "1")); err != nil {
		t.Error(err)
	}
}

func TestARuleThatStopsTheRenewalsOfNodesIsNotSet(t *testing.T) {
	w, books := ruled(t)
	_, err := w.issuance.Issue(context.Background(), w.nodeRequest(t, "1"))
	must(t, err)
	all := strings.Replace(onlyCorp, `    when: node.name == ""`+"\n", "", 1)
	err = w.set(t, rules.Policies, "names", 0, all)
	if wantReason(t, err, "stops-renewals"); !strings.Contains(err.Error(), "1 of 1 certificates of nodes") ||
		!strings.Contains(err.Error(), "prod/n1: DNS names must end in") {
		t.Error(err)
	}
	_, err = w.issuance.SetRules(context.Background(),
		issuance.Draft{Tenant: "default", Kind: rules.Policies, Name: "names", Text: all, Actor: actor, Force: true})
	must(t, err)
	// Another change is not held up by what applies already.
	must(t, w.set(t, rules.Policies, "more", 0, "rules: [{name: a, require: 'true', message: no}]"))
	err = w.set(t, rules.Policies, "names", 0, onlyCorp)
	wantReason(t, err, "changed-meanwhile")

	b, err := books.For(context.Background(), "default")
	must(t, err)
	list, _, err := w.issuance.ReplayAll(context.Background(), b, ledger.Filter{}, 10)
	if must(t, err); len(list) != 1 || !list[0].Refused || list[0].Verdict.Rule != "corporate-names" || list[0].Verdict.Policy != "names" {
		t.Errorf("%+v", list)
	}
}

func TestARuleIsNotSetIfTheTimeRunsOutBeforeAllNodesAreTried(t *testing.T) {
	w, books := ruled(t)
	slow := func(context.Context, string) (policy.Node, error) {
		w.log.Clock.Advance(10 * time.Millisecond)
		return policy.Node{Name: "n1"}, nil
	}
	w.issuance = issuance.New(w.authorities, w.log, w.log.Clock, rand.Reader,
		issuance.Options{Rules: books, Facts: issuance.Facts{Ledger: w.ledger, Node: slow}})
	r := w.nodeRequest(t, "")
	for i := range 1001 { // one more than a page
		w.log.Clock.Advance(2 * time.Minute) // a node gets 60 certificates an hour
		r.RequestID = fmt.Sprint(i)
		_, err := w.issuance.Issue(t.Context(), r)
		must(t, err)
	}

	wantReason(t, w.set(t, rules.Policies, "names", 0, onlyCorp), "stops-renewals")
}

func TestTheCertificateOfAForgottenNodeHoldsUpNoRule(t *testing.T) {
	w, books := ruled(t)
	_, err := w.issuance.Issue(t.Context(), w.nodeRequest(t, "1"))
	must(t, err)
	forgotten := func(context.Context, string) (policy.Node, error) {
		return policy.Node{}, fault.New(fault.NotFound, "no-node", "there is no such node")
	}
	w.issuance = issuance.New(w.authorities, w.log, w.log.Clock, rand.Reader,
		issuance.Options{Rules: books, Facts: issuance.Facts{Ledger: w.ledger, Node: forgotten}})
	must(t, w.set(t, rules.Policies, "names", 0, onlyCorp))
}

// changing is a log that sets a policy just before the next certificate is recorded.
type changing struct {
	state.Log
	change func()
}

func (l *changing) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	if _, record := p.Command.(*clusterv1.RecordCertificate); record && l.change != nil {
		change := l.change
		l.change = nil
		change()
	}
	return l.Log.Propose(ctx, p)
}

func TestAPolicyThatChangesBetweenRequestAndRecordDecides(t *testing.T) {
	w, books := ruled(t)
	log := &changing{Log: w.log, change: func() { must(t, w.set(t, rules.Policies, "names", 0, onlyCorp)) }}
	service := w.with(log, books)
	_, err := service.Issue(context.Background(), w.app(t, "", "a.example"))
	wantReason(t, err, policy.Refused)
	if n, err := w.ledger.Count(context.Background(), ledger.Filter{Leaves: true, Tenant: "default"}); err != nil || n != 0 {
		t.Errorf("%d certificates were recorded, %v", n, err)
	}
	log.change = func() { must(t, w.set(t, rules.Policies, "names", 1, "rules: []")) }
	if _, err = service.Issue(context.Background(), w.app(t, "", "a.corp.example")); err != nil {
		t.Errorf("a lawful request during a change: %v", err)
	}
}

func TestAControllerThatLagsSignsNothingByAnOldPolicy(t *testing.T) {
	w, books := ruled(t)
	lagging := newWorld(t, algorithm.P384, issuance.Options{}, rules.Guard(own)) // its state never hears of the policy
	waits := clockwork.NewFakeClock()
	service := w.with(w.log, rules.New(lagging.log.Store, lagging.log, waits, issuance.Bases))
	must(t, w.set(t, rules.Policies, "names", 0, onlyCorp))
	answer := make(chan error, 1)
	go func() {
		_, err := service.Issue(context.Background(), w.app(t, "", "a.example"))
		answer <- err
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for range 2 { // it waits to catch up, twice
		if err := waits.BlockUntilContext(ctx, 1); err != nil {
			t.Fatalf("%v: %v", err, <-answer)
		}
		waits.Advance(time.Minute)
	}
	err := <-answer
	wantReason(t, err, rules.ReasonChanged)
	if !fault.Is(err, fault.Unavailable) {
		t.Errorf("%v cannot be asked again", err)
	}
	b, err := books.For(context.Background(), "default")
	if must(t, err); b.Revision == 0 {
		t.Error("the leading controller does not know the policy")
	}
}

func TestACertificateWhoseNamesJavaWouldNotReadIsRefused(t *testing.T) {
	w, _ := ruled(t)
	r := w.app(t, "", "a.example")
	n, err := certificate.ParseNames([]string{"a.example"}, nil, []string{"https://a.example/?x=|"})
	must(t, err)
	r.CSR = csr(t, key(t, algorithm.P384), n)
	_, err = w.issuance.Issue(context.Background(), r)
	if wantReason(t, err, "lint"); !strings.Contains(err.Error(),
		"csm_java_names: Java reads none of the names because of the URI https://a.example/?x=|: it holds |") {
		t.Error(err)
	}
}

func TestTheRequesterHearsOfPeersThatRefuseTheKey(t *testing.T) {
	w, _ := ruled(t)
	r := w.app(t, "", "a.example")
	r.CSR = csr(t, key(t, algorithm.P521), certificate.Names{DNS: []string{"a.example"}})
	issued, err := w.issuance.Issue(context.Background(), r)
	if must(t, err); len(issued.Warnings) != 1 || !strings.Contains(issued.Warnings[0], "P-521") {
		t.Errorf("warnings %q", issued.Warnings)
	}
}

// BenchmarkRules compares a tenant without rules to one with a template and policies.
func BenchmarkRules(b *testing.B) {
	for _, policies := range []int{0, 1, 10} {
		b.Run(fmt.Sprint(policies), func(b *testing.B) {
			w, _ := ruled(b)
			for i := range policies {
				must(b, w.set(b, rules.Policies, fmt.Sprintf("p%d", i), 0, strings.Replace(onlyCorp, ".corp", "", 2)))
			}
			r := w.app(b, "", "a.example")
			b.ResetTimer()
			for range b.N {
				if _, err := w.issuance.Issue(context.Background(), r); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestWhatDoesNotExistIsNamedOnlyByForce(t *testing.T) {
	w, _ := ruled(t)
	for text, kind := range map[string]rules.Kind{
		"base: node\nreplaces: {clusters: [prdo]}":                          rules.Templates,
		"base: server\nreplaces: {authorities: [mian]}":                     rules.Templates,
		`rules: [{name: a, message: a, deny: 'template.name == "biling"'}]`: rules.Policies,
	} {
		wantReason(t, w.set(t, kind, "x", 0, text), "bad-"+string(kind))
		forced := issuance.Draft{Tenant: "default", Kind: kind, Name: fmt.Sprint("n", len(text)), Text: text, Force: true, Actor: actor}
		_, err := w.issuance.SetRules(t.Context(), forced)
		must(t, err)
	}
	known := fmt.Sprintf(`rules: [{name: a, message: a, deny: 'template.name == "server" && authority == "%s"'}]`, path.Base(w.authority))
	must(t, w.set(t, rules.Policies, "x", 0, known))
}

func TestAServerCannotNameAForeignHostInItsCommonName(t *testing.T) {
	w, _ := ruled(t)
	must(t, w.set(t, rules.Policies, "names", 0, onlyCorp))
	r := w.app(t, "server")
	r.Subject = "db.other.example"
	_, err := w.issuance.Issue(t.Context(), r)
	wantReason(t, err, policy.Refused)
	r.Subject = "db.corp.example"
	_, err = w.issuance.Issue(t.Context(), r)
	must(t, err)
}

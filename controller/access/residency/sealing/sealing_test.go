package sealing_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func TestOnlyABoundTenantsApplicationsAreSealed(t *testing.T) {
	s := newSystem(t)
	name := s.issue("bank", "payments", day)
	s.issue("shop", "basket", day)
	node := s.record("bank", "cassandra1", day)
	node.Node = "tenants/bank/clusters/prod/nodes/n1"
	_, err := s.propose(s.eu.log, node)
	s.must(err)
	s.wantProposed("payments", false)
	s.wantProposed("basket", true)
	s.wantProposed("cassandra1", true)

	c, err := s.eu.ledger.Get(t.Context(), name)
	if s.must(err); c.Subject != "CN=payments" || !c.Sealed || c.Names.DNS[0] != "payments.example" && c.Names.DNS[0] != "payments.Example" {
		t.Errorf("%+v", c)
	}
	_, err = s.us.ledger.Get(t.Context(), name)
	s.wantReason(err, keyring.ReasonElsewhere)
}

func TestNoControllerRecordsABoundTenantsNames(t *testing.T) {
	s := newSystem(t)
	_, err := s.propose(s.us.log, s.record("bank", "payments", day))
	s.wantReason(err, keyring.ReasonElsewhere)
	s.wantProposed("payments", false)
	_, err = s.propose(s.state, s.record("bank", "payments", day))
	s.wantReason(err, "binding-changed")
}

func TestRepeatsAndTheHourlyCapOutlastAKeyRotation(t *testing.T) {
	s := newSystem(t)
	first := s.record("bank", "payments", day)
	_, err := s.propose(s.eu.log, first)
	s.must(err)
	s.bind("bank", "eu", "us")
	s.bind("bank", "eu") // retires the key that us has seen
	if again, err := s.propose(s.eu.log, first); err != nil || !again.Repeated {
		t.Fatal(again, err)
	}
	second := s.issue("bank", "payments", day)
	_, err = s.propose(s.eu.log, s.record("bank", "payments", day))
	if s.wantReason(err, "hourly-cap"); strings.Contains(err.Error(), "payments") {
		t.Errorf("every controller stores the refusal %q", err)
	}

	earlier := ledger.Earlier{Tenant: "bank", CommonName: "Payments", Scope: first.Scope, RequestID: "new", Key: first.KeySha256}
	if newest, err := s.eu.ledger.Newest(t.Context(), earlier); err != nil || newest == nil || newest.Name != second {
		t.Errorf("newest = %+v, %v", newest, err)
	}
	earlier.RequestID = first.RequestId
	if n, err := s.eu.ledger.KeyUses(t.Context(), earlier); err != nil || n != 0 {
		t.Errorf("a repeated request counts its own certificate: %d, %v", n, err)
	}
}

func TestSearchesMergeSealedAndReadableCertificates(t *testing.T) {
	s := newSystem(t)
	s.issue("late", "pay-before", 4*day)
	s.bind("late", "eu")
	s.issue("late", "pay-after", 2*day)
	s.issue("shop", "pay-shop", 3*day)
	mail := s.issue("bank", "mail", 5*day)
	s.issue("bank", "pay-bank", day)

	ctx := t.Context()
	s.wantList(ctx, s.eu, ledger.Filter{Text: "PAY"}, "pay-bank", "pay-shop", "pay-after", "pay-before")
	s.wantList(ctx, s.eu, ledger.Filter{NamePrefix: "pay", Order: ledger.ByExpiry}, "pay-bank", "pay-after", "pay-shop", "pay-before")
	s.wantList(ctx, s.eu, ledger.Filter{NameContains: "y-", Tenant: "late", Order: ledger.ByOldest}, "pay-before", "pay-after")
	s.wantList(ctx, s.eu, ledger.Filter{Text: resource.Last(mail)[:12]}, "mail")
	s.wantList(ctx, s.eu, ledger.Filter{Text: "pay", State: ledger.Revoked})
	s.wantList(ctx, s.eu, ledger.Filter{Scopes: &ledger.Scopes{Tenants: []string{"late"}, Names: map[string][]string{"bank": {"mail.example"}}}},
		"mail", "pay-after", "pay-before")
	if n, err := state.Read(ctx, s.state.Store, func(ctx context.Context, q state.Querier) (int64, error) {
		return ledger.CountReadable(ctx, q, "late")
	}); n != 1 || err != nil {
		t.Errorf("%d readable certificates, %v", n, err)
	}
	s.bind("bank")
	s.wantList(ctx, s.us, ledger.Filter{Tenant: "bank", Text: "pay"}, "pay-bank")
}

func TestAListElsewhereFailsOrSaysWhatItLacks(t *testing.T) {
	s := newSystem(t)
	s.issue("bank", "pay-bank", day)
	s.issue("shop", "pay-shop", day)
	for _, c := range []struct {
		filter  ledger.Filter
		want    []string
		omitted []string
	}{
		{ledger.Filter{}, []string{"pay-shop", "?"}, []string{"tenants/bank"}},
		{ledger.Filter{Text: "pay"}, []string{"pay-shop"}, []string{"tenants/bank"}},
		{ledger.Filter{Text: "pay", Scopes: &ledger.Scopes{Tenants: []string{"shop"}}}, []string{"pay-shop"}, nil},
	} {
		ctx := partial.Allow(t.Context())
		if s.wantList(ctx, s.us, c.filter, c.want...); !slices.Equal(partial.Omitted(ctx), c.omitted) {
			t.Errorf("%+v omits %v", c.filter, partial.Omitted(ctx))
		}
		if _, _, err := s.us.ledger.List(t.Context(), c.filter, ledger.Page{}); fault.HasReason(err, keyring.ReasonElsewhere) != (c.omitted != nil) {
			t.Errorf("%+v: %v", c.filter, err)
		}
	}
}

func TestAControllerElsewhereArchivesWithoutSeeingNames(t *testing.T) {
	s := newSystem(t)
	name := s.issue("bank", "payments", day)
	s.issue("bank", "mail", 3*day)
	s.state.Clock.Advance(2 * day)
	s.mover.Move(s.state.Clock.Now())
	if c, err := s.eu.ledger.Get(t.Context(), name); err != nil || !c.Archived || c.Subject != "CN=payments" {
		t.Fatal(c, err)
	}
	s.wantList(t.Context(), s.eu, ledger.Filter{Text: "paym"}, "payments")
	_, err := s.us.ledger.Get(t.Context(), name)
	s.wantReason(err, keyring.ReasonElsewhere)

	s.encoder.Stop()
	s.state.Clock.Advance(2 * day)
	if job := s.mover.Run(s.state.Clock.Now()); job.State == jobs.Succeeded {
		t.Error("the job succeeded without the tenant's region")
	}
	if segments, err := s.us.archive.List(t.Context(), archive.Query{}); err != nil || len(segments) != 1 {
		t.Errorf("%d segments, %v", len(segments), err)
	}
	s.wantList(t.Context(), s.eu, ledger.Filter{}, "mail", "payments")
}

func TestAShreddedTenantBreaksNeitherListsNorTheArchive(t *testing.T) {
	s := newSystem(t)
	s.issue("bank", "payments", day)
	s.must(s.eu.log.Keyring.Shred(t.Context(), "bank", "ada", "contract ended"))
	for range 2 {
		for _, c := range []controller{s.us, s.eu} {
			s.wantList(t.Context(), c, ledger.Filter{}, "?")
			s.wantList(t.Context(), c, ledger.Filter{Text: "payments"})
			if e := s.newest(t.Context(), c, "certificate.issue"); e.Reason != events.SealedText {
				t.Errorf("%+v", e)
			}
		}
		s.state.Clock.Advance(2 * day)
		s.mover.Move(s.state.Clock.Now())
	}
}

func (s *system) newest(ctx context.Context, c controller, eventType string) events.Event {
	s.Helper()
	found, _, err := c.audit.Search(ctx, audit.Query{Filter: events.Filter{Type: eventType}, Limit: 1})
	if err != nil || len(found) != 1 {
		s.Fatalf("%d events %s, %v", len(found), eventType, err)
	}
	return found[0]
}

func TestTheEventOfACommandOpensOnlyInside(t *testing.T) {
	s := newSystem(t)
	name := s.issue("bank", "payments", day)
	if e := s.newest(t.Context(), s.eu, "certificate.issue"); e.Reason != "for CN=payments" || e.Details["subject"] != "CN=payments" ||
		e.Details["serial"] == "" || !strings.Contains(e.Details["names"], "payments") || e.Sealed != nil {
		t.Errorf("inside: %+v", e)
	}
	ctx := partial.Allow(t.Context())
	if e := s.newest(ctx, s.us, "certificate.issue"); strings.Contains(string(e.Encode()), "payments") || e.Resource != name ||
		len(partial.Omitted(ctx)) != 1 {
		t.Errorf("outside: %+v", e)
	}
	_, _, err := s.us.audit.Search(t.Context(), audit.Query{Limit: 100})
	s.wantReason(err, keyring.ReasonElsewhere)

	_, err = s.us.log.Propose(t.Context(), state.Proposal{Command: &clusterv1.RevokeCertificate{Name: name}, Actor: "ada",
		Tenant: "bank", Reason: "eu is down"})
	if s.must(err); s.newest(t.Context(), s.us, "certificate.revoke").Reason != "eu is down" {
		t.Error("a revocation outside lost its reason")
	}
	if e := s.newest(t.Context(), s.us, "certificate.revoke"); len(e.Items) != 1 || strings.Contains(e.Items[0], "payments") {
		t.Errorf("revoked: %q", e.Items)
	}
}

func TestARefusedRequestIsSealedInsideAndWithheldOutside(t *testing.T) {
	s := newSystem(t)
	refused := events.Type{Name: "request.refuse"}.On("tenants/bank/certificates").Failed(fault.New(fault.Refused, "policy", "not payments"))
	refused.Source, refused.Reason, refused.After = "192.0.2.7", "payments moves", events.Values{"k": "v"}
	record := func(c controller, id string, batch ...events.Event) events.Event {
		s.must(c.log.Events(state.AppendEvents(s))(t.Context(), id, batch))
		return s.newest(t.Context(), s.eu, "request.refuse")
	}
	if e := record(s.eu, "1", refused); e.Message != "not payments" || e.Reason != "payments moves" || e.After["k"] != "v" {
		t.Errorf("inside: %+v", e)
	}
	if e := record(s.us, "2", refused); !strings.Contains(e.Message, "withheld") || !strings.Contains(e.Reason, "withheld") || e.Code != "policy" {
		t.Errorf("outside: %+v", e)
	}
	s.wantProposed("payments", false)
}

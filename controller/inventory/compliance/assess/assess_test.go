package assess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

const weakRule = "certificate-key-strength"

// fixture assesses certificates whose key sizes the test sets. A size of 0 is not known.
type fixture struct {
	t        *testing.T
	log      *statetest.Log
	bits     []int
	served   int
	failure  error
	subjects []Subject
	commands []*clusterv1.RecordAssessment
}

func newFixture(t *testing.T, bits ...int) *fixture {
	return &fixture{t: t, log: statetest.New(t, compliance.Module()), bits: bits, served: -1}
}

func (f *fixture) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	f.commands = append(f.commands, p.Command.(*clusterv1.RecordAssessment))
	return f.log.Propose(ctx, p)
}

func (f *fixture) source(_ context.Context, _ string, _ time.Time, take func(*Subject)) error {
	for i, bits := range f.bits {
		s := &Subject{Kind: catalog.Certificate, Resource: fmt.Sprint("tenants/default/inventory/", i), Label: "CN=<b>名",
			Source: compliance.FromRecords,
			Facts:  catalog.Facts{"key_type": "RSA", "key_bits": bits, "dns": slices.Repeat([]string{"a.example"}, 100)}}
		if bits == 0 {
			delete(s.Facts, "key_bits")
		}
		if i == f.served {
			s.Exposure = []compliance.RiskReason{onNetwork}
		}
		take(s)
	}
	for _, s := range f.subjects {
		take(&s)
	}
	return f.failure
}

func (f *fixture) assessor() *Assessor {
	return &Assessor{Store: f.log.Store, Log: f, Clock: f.log.Clock, Certificates: f.source}
}

func (f *fixture) assess() stored {
	f.t.Helper()
	f.commands = nil
	a := f.assessor()
	if err := a.Assess(f.t.Context(), "default"); !errors.Is(err, f.failure) {
		f.t.Fatal(err)
	}
	s, err := a.read(f.t.Context(), "default", f.log.Clock.Now())
	if err != nil {
		f.t.Fatal(err)
	}
	return s
}

func (f *fixture) apply(c proto.Message) {
	f.t.Helper()
	if _, err := f.log.Propose(f.t.Context(), state.Proposal{Actor: "ada", Command: c}); err != nil {
		f.t.Fatal(err)
	}
}

func TestAnEmptyTenantMeetsNothing(t *testing.T) {
	for _, p := range newFixture(t).assess().assessment.Profiles {
		if p.Result != compliance.Unknown || p.Tally.Unknown != len(p.Controls) {
			t.Errorf("%s is %s: %+v", p.ID, p.Result, p.Tally)
		}
	}
}

func TestOnlyTheHighestRisksAreStored(t *testing.T) {
	f := newFixture(t, slices.Repeat([]int{1024}, 1000)...)
	s := f.assess()
	if r := s.assessment.Rule(weakRule); len(s.findings) != compliance.MaxFindings || r.Tally.NotMet != 1000 || r.Unlisted != 900 {
		t.Fatalf("%d findings for %+v", len(s.findings), r)
	}
	if f.assess(); len(f.commands) != 1 || len(f.commands[0].Rows)+len(f.commands[0].Findings) > 0 {
		t.Errorf("an unchanged tenant wrote %v", f.commands)
	}
	f.bits, f.served = append(f.bits, 1024), 1000
	s = f.assess()
	if c := f.commands[0]; s.findings[0].Risk != 65 || len(c.Findings) != 1 || len(c.Dropped) != 1 || len(c.Resolved) != 0 {
		t.Errorf("a higher risk must displace one finding without resolving it: %v", c)
	}
	counts, err := state.Read(t.Context(), f.log.Store, func(ctx context.Context, q state.Querier) (map[[2]string]int, error) {
		return compliance.CountOpen(ctx, q, f.log.Clock.Now())
	})
	if err != nil || counts[[2]string{"default", "high"}] != 1001 || compliance.CountOpenIn(s.assessment, s.findings)["high"] != 1001 {
		t.Errorf("the counts are not totals: %v, %v", counts, err)
	}
	rows := 0
	_, err = f.assessor().Survey(t.Context(), "default", func(rule string, e compliance.RuleEvidence) {
		if rule == weakRule && e.ObserveTime.Equal(f.log.Clock.Now()) {
			rows++
		}
	})
	if err != nil || rows != 1001 {
		t.Errorf("a survey gave %d dated subjects, %v", rows, err)
	}
}

func TestAFindingIsResolvedOnlyByAKnownResult(t *testing.T) {
	f := newFixture(t, 1024)
	f.assess()
	f.bits, f.failure = nil, errors.New("disk failed")
	if len(f.assess().findings) != 1 {
		t.Error("a failed source resolved the finding")
	}
	f.bits, f.failure = []int{0}, nil
	if s := f.assess(); len(s.findings) != 1 || s.assessment.Rule(weakRule).Evidence[0].Result != compliance.Unknown {
		t.Error("an unknown result resolved the finding")
	}
	f.bits = []int{3072}
	if len(f.assess().findings) != 0 || len(f.commands[0].Resolved) != 1 {
		t.Error("the finding is not resolved")
	}
}

func TestAnExceptionExpiresAndNeverMeetsTheRule(t *testing.T) {
	f := newFixture(t, 1024)
	name := f.assess().findings[0].Name
	f.apply(&clusterv1.AcceptFinding{Name: name, Reason: "legacy", UntilMs: f.log.Clock.Now().Add(time.Hour).UnixMilli()})
	s := f.assess()
	if r := s.assessment.Rule(weakRule); s.findings[0].State != compliance.Accepted || r.Excepted != 1 || r.Result != compliance.NotMet {
		t.Errorf("%+v with %+v", s.findings[0], r)
	}
	f.log.Clock.Advance(time.Hour)
	if s = f.assess(); s.findings[0].State != compliance.Open || s.assessment.Rule(weakRule).Excepted != 0 {
		t.Errorf("after an hour: %+v", s.findings[0])
	}
}

func TestAnExpensiveRuleBecomesUnknown(t *testing.T) {
	f := newFixture(t, 4096)
	f.apply(&clusterv1.SetComplianceProfile{Name: "tenants/default/complianceProfiles/ours", Document: `title: Ours
rules: [{id: names, title: Names, subject: certificate, require: 'certificate.dns.all(n, n.endsWith(".example"))'}]`})
	if r := f.assess().assessment.Rule("ours.names"); r.Result != compliance.Met {
		t.Fatalf("%+v", r)
	}
	p, _ := catalog.Parse("ours", "", f.assess().profiles[0].Document)
	tr := newTracker("default", &p.Rules[0])
	tr.credit, f.bits = 0, slices.Repeat(f.bits, 10)
	_ = f.source(t.Context(), "", time.Time{}, func(s *Subject) { tr.assess(t.Context(), s) })
	if tr.tally.Unknown == 0 || tr.tally.Met == 0 {
		t.Errorf("without credit: %+v", tr.tally)
	}
}

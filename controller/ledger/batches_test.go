package ledger_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/ledgertest"
	"github.com/cassandra-security-manager/csm/controller/platform/grouping"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// recordTogether proposes the records as a batch does. Each has an actor of its own.
func recordTogether(l *statetest.Log, records ...*clusterv1.RecordCertificate) ([]state.Result, []error) {
	log := grouping.New(l, l.Store)
	results, errs := make([]state.Result, len(records)), make([]error, len(records))
	grouping.Together(context.Background(), len(records), 4, func(ctx context.Context, i int) {
		results[i], errs[i] = log.Propose(ctx, state.Proposal{Command: records[i], Actor: fmt.Sprint("actor", i), Whole: true})
	})
	return results, errs
}

func rowsOf(n int) (records []*clusterv1.RecordCertificate) {
	for i := range n {
		records = append(records, row(i, prod+"/nodes/n1"))
	}
	return records
}

func TestEachCertificateOfAGroupIsDecidedAlone(t *testing.T) {
	l := statetest.New(t, ledger.Module(ledgertest.AnyIssuer{}))
	records := rowsOf(5)
	for _, c := range records {
		c.HourlyCap = 2
	}
	records[1].Serial = records[0].Serial                     // refused after it was counted
	records[2] = proto.CloneOf(records[0])                    // a repeat within the group
	want := []string{"", "serial-used", "", "", "hourly-cap"} // so the fourth is the second within the cap
	before, earlier := l.Store.Applied(), len(l.Events(t))
	results, errs := recordTogether(l, records...)
	events := l.Events(t)[earlier:]
	if l.Store.Applied() != before+1 || len(events) != len(records) {
		t.Fatalf("%d entries and %d events", l.Store.Applied()-before, len(events))
	}
	for i, e := range events {
		if reason := want[i]; reason == "" && errs[i] != nil || reason != "" && !fault.HasReason(errs[i], reason) {
			t.Errorf("certificate %d: %v, want %q", i, errs[i], reason)
		}
		if e.Actor != fmt.Sprint("actor", i) || e.Code != want[i] || e.Part != i || e.Command != state.Kind(records[i]) {
			t.Errorf("event %d: %+v", i, e)
		}
	}
	if !results[2].Reply.(*clusterv1.RecordedCertificate).Repeated {
		t.Error("the repeated request got a new certificate")
	}
	all, _, err := ledger.NewReplicated(l.Store, l.Clock).List(t.Context(), ledger.Filter{Order: ledger.ByOldest}, ledger.Page{})
	if err != nil || len(all) != 2 {
		t.Fatalf("%d certificates, %v", len(all), err)
	}
	for n, i := range []int{0, 3} {
		got, want := all[n], ledger.Recorded(records[i], fmt.Sprint("actor", i), results[i])
		if got.Name != want.Name || got.Actor != want.Actor || got.Recorded != want.Recorded || ledger.RevisionOf(got.Recorded) != before+1 {
			t.Errorf("stored %s by %s as %d, handed out %s as %d", got.Name, got.Actor, got.Recorded, want.Name, want.Recorded)
		}
	}
}

func TestARepeatedGroupRunsOnceAndAMalformedOneNotAtAll(t *testing.T) {
	l := statetest.New(t, ledger.Module(ledgertest.AnyIssuer{}))
	propose := func(id string, commands ...proto.Message) (state.Result, error) {
		group := &clusterv1.RunGroup{}
		for _, c := range commands {
			part, err := state.EncodePart(state.Proposal{Command: c, Actor: "t"})
			if err != nil {
				t.Fatal(err)
			}
			group.Envelopes = append(group.Envelopes, part)
		}
		return l.Propose(t.Context(), state.Proposal{Command: group, Actor: "system", ID: id})
	}
	records := rowsOf(3)
	records[1].Serial = records[0].Serial
	for _, repeated := range []bool{false, true} {
		res, err := propose("one", records[0], records[1])
		if err != nil || res.Repeated != repeated {
			t.Fatalf("repeated = %v, %v", res.Repeated, err)
		}
		_, first := state.PartResult(res, 0)
		if _, second := state.PartResult(res, 1); first != nil || !fault.HasReason(second, "serial-used") || fault.From(second).Message == "" {
			t.Errorf("results: %v, %v", first, second)
		}
	}
	if _, err := propose("two", records[2], &clusterv1.RevokeCertificate{}); !fault.HasReason(err, "bad-group") {
		t.Errorf("a group with a revocation: %v", err)
	}
	if n, err := ledger.NewReplicated(l.Store, l.Clock).Count(t.Context(), ledger.Filter{}); n != 1 {
		t.Errorf("%d certificates, %v", n, err)
	}
}

func TestCertificatesShareEntries(t *testing.T) {
	l := statetest.New(t, ledger.Module(ledgertest.AnyIssuer{}))
	records := rowsOf(120)
	records[0].Names[0].Value, records[119].Names[0].Value = "both.example", "both.example"
	before := l.Store.Applied()
	if _, errs := recordTogether(l, records...); slices.ContainsFunc(errs, func(err error) bool { return err != nil }) {
		t.Fatal(errs)
	}
	if n := l.Store.Applied() - before; n != 3 {
		t.Errorf("120 certificates took %d entries", n)
	}
	found, _, err := ledger.NewReplicated(l.Store, l.Clock).List(t.Context(), ledger.Filter{NamePrefix: "both"}, ledger.Page{})
	if err != nil || len(found) != 2 || found[0].RequestID != "119" || found[1].RequestID != "0" {
		t.Errorf("found %d certificates, %v", len(found), err)
	}
}

func TestLargeCertificatesAreSplitIntoEntriesThatFit(t *testing.T) {
	records := rowsOf(20)
	for _, c := range records {
		c.Der = append(c.Der, make([]byte, 15_000)...)
	}
	if _, errs := recordTogether(statetest.New(t, ledger.Module(ledgertest.AnyIssuer{})), records...); slices.ContainsFunc(errs,
		func(err error) bool { return err != nil }) {
		t.Error(errs)
	}
}

// fillTail records certificates with many names until the tail has been indexed.
func (f *archiveFixture) fillTail() {
	for indexed := f.rows("certificate_name_uses"); f.rows("certificate_name_uses") == indexed; {
		f.issue("filler", 9000*day, func(c *clusterv1.RecordCertificate) {
			for i := range 198 {
				c.Names = append(c.Names, &clusterv1.CertificateName{Kind: "dns", Value: fmt.Sprintf("filler%d.test", i)})
			}
		})
	}
	if n := f.rows("certificate_name_tail"); n != 0 {
		f.t.Fatalf("%d names stayed in the tail", n)
	}
}

func TestSearchesSeeTheIndexAndTheTailAsOne(t *testing.T) {
	f := newArchiveFixture(t)
	want := []string{f.issue("orders", day, nil).Name}
	f.fillTail()
	filters := []ledger.Filter{{NamePrefix: "ORD"}, {NameContains: "ders.ex"}, {Text: "rder"},
		{Scopes: &ledger.Scopes{Names: map[string][]string{"default": {"orders.example"}}}}}
	for _, filter := range filters {
		want = append(want, f.issue("orders", day, nil).Name, f.issue("orders", day, nil).Name)
		newest, err := f.ledger.Newest(t.Context(), ledger.Earlier{Tenant: "default", CommonName: "Orders"})
		if err != nil || newest == nil || newest.Name != want[len(want)-1] {
			t.Errorf("the newest in the tail is %v, %v", newest, err)
		}
		var got []string
		for _, c := range slices.Backward(f.list(filter, 1, f.fillTail)) { // the second page starts in the index
			got = append(got, c.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v finds %d certificates, want %d", filter, len(got), len(want))
		}
	}
	f.issue("other", day, nil)
	newest, err := f.ledger.Newest(t.Context(), ledger.Earlier{Tenant: "default", CommonName: "orders"})
	if err != nil || newest == nil || newest.Name != want[len(want)-1] {
		t.Errorf("the newest in the index is %v, %v", newest, err)
	}
}

func TestArchivingLeavesNoNameBehindWhenTheTailIsIndexedMeanwhile(t *testing.T) {
	var interrupt func()
	source := ledger.ArchiveSource()
	next := source.Next
	source.Next = func(ctx context.Context, q state.Querier, before, now time.Time) (archive.Batch, error) {
		defer interrupt()
		return next(ctx, q, before, now)
	}
	f := newArchiveFixtureOf(t, source)
	interrupt = sync.OnceFunc(f.fillTail)
	c := f.issue("orders", day, nil)
	f.log.Clock.Advance(2 * day)
	f.Move(f.log.Clock.Now())
	if left := f.rows("certificate_names WHERE value LIKE 'orders%'"); left != 0 || !f.get(c.Name).Archived {
		t.Errorf("%d names are left", left)
	}
}

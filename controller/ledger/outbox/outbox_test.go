package outbox_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/controller/ledger/ledgertest"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// fixture is a state with an outbox, and the lease of a job that runs until the test ends.
type fixture struct {
	*statetest.Log
	t     *testing.T
	lease *clusterv1.JobLease
}

func newFixture(t *testing.T, phases ...outbox.Phase) fixture {
	modules := append(archivetest.Modules(nil), members.Module(), ledger.Module(ledgertest.AnyIssuer{}, outbox.Guard), outbox.Module())
	f := fixture{Log: statetest.New(t, modules...), t: t}
	runner, leases := archivetest.New(t, f.Log).Jobs, make(chan *clusterv1.JobLease)
	runner.Register(jobs.Kind{Name: "wait", Run: func(_ context.Context, run *jobs.Run) (any, error) {
		leases <- run.Lease()
		<-t.Context().Done()
		return nil, nil
	}})
	_, _, err := runner.Start(t.Context(), jobs.Request{Kind: "wait", Target: outbox.Name, Actor: "test"})
	f.must(err)
	f.must(runner.Claim(t.Context()))
	f.lease = <-leases
	for _, p := range phases {
		f.must(f.setPhase(p))
	}
	return f
}

func (f fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f fixture) refused(err error, reason string) {
	f.t.Helper()
	if !fault.HasReason(err, reason) {
		f.t.Fatalf("error = %v, want reason %s", err, reason)
	}
}

func (f fixture) propose(actor string, command proto.Message) error {
	_, err := f.Propose(f.t.Context(), state.Proposal{Command: command, Actor: actor})
	return err
}

func (f fixture) setPhase(p outbox.Phase) error {
	return f.propose("test", &clusterv1.SetLedgerPhase{Lease: f.lease, Phase: string(p)})
}

func application() *clusterv1.RecordCertificate {
	der := make([]byte, 700)
	_, _ = rand.Read(der)
	return &clusterv1.RecordCertificate{Tenant: "default", Scope: "app", Template: "application", Der: der, Serial: der[:16],
		KeySha256: der[:32], Issuer: "tenants/default/authorities/a/issuers/" + string('a'+der[0]%3)}
}

func node() *clusterv1.RecordCertificate {
	c := application()
	c.Template, c.Node = "node", "tenants/default/clusters/prod/nodes/n1"
	return c
}

func (f fixture) record(c *clusterv1.RecordCertificate) *clusterv1.RecordCertificate {
	f.t.Helper()
	f.must(f.propose("ada", c))
	return c
}

func (f fixture) view(read func(context.Context, state.Querier) error) {
	f.t.Helper()
	f.must(f.Store.View(f.t.Context(), read))
}

func (f fixture) status() (s outbox.Status) {
	f.view(func(ctx context.Context, q state.Querier) (err error) {
		s, err = outbox.ReadStatus(ctx, q)
		return err
	})
	return s
}

func (f fixture) after(seq uint64) (rows []outbox.Row) {
	f.view(func(ctx context.Context, q state.Querier) (err error) {
		rows, err = outbox.After(ctx, q, seq)
		return err
	})
	return rows
}

// next returns the acknowledgement of the next n certificates.
func (f fixture) next(n int) *clusterv1.AcknowledgeCertificates {
	ack := &clusterv1.AcknowledgeCertificates{After: f.status().CertificatesThrough}
	for _, r := range f.after(ack.After)[:n] {
		ack.Through, ack.Verified = r.Seq, append(ack.Verified, r.Seq)
	}
	return ack
}

func TestAFullOutboxRefusesOnlyApplications(t *testing.T) {
	f := newFixture(t, outbox.MigratingToCassandra)
	f.must(f.propose("system", &clusterv1.SetOutboxLimit{Certificates: 2}))
	for range 3 { // a migration has no limit
		f.record(application())
	}
	f.must(f.setPhase(outbox.Cassandra))
	f.refused(f.propose("ada", application()), outbox.ReasonFull)

	identity := application()
	identity.Tenant, identity.Identity = "", "spiffe://csm/controller/1"
	f.record(identity)
	sum := sha256.Sum256(f.record(node()).Der)
	f.must(f.propose("system", application()))
	f.must(f.propose("ada", &clusterv1.RevokeCertificate{Name: ledger.Name("default", sum[:])}))
	if s := f.status(); s.Waiting != 6 || len(f.after(0)) != 6 {
		t.Fatalf("status %+v, want 6 waiting", s)
	}

	f.must(f.propose("system", f.next(5)))
	f.record(application())
	f.refused(f.propose("ada", application()), outbox.ReasonFull)
	ofAPIPort := application()
	ofAPIPort.Own = true
	f.record(ofAPIPort)
}

func TestOnlyVerifiedBodiesOfApplicationsLeave(t *testing.T) {
	f := newFixture(t, outbox.MigratingToCassandra)
	f.record(application())
	f.record(node())
	found := f.record(application())
	f.must(f.propose("agent", &clusterv1.UpsertFound{Node: node().Node, Tenant: "default", Scan: []byte{1},
		Found: []*clusterv1.FoundRecord{{Der: found.Der, Path: "/app.pem"}}}))
	f.record(application())
	f.record(application())
	ack := f.next(4)
	ack.Verified[3] = f.after(0)[4].Seq // beyond the range
	f.must(f.propose("system", ack))

	var released []bool
	for _, r := range f.after(0) {
		released = append(released, r.Released())
	}
	if want := []bool{true, false, false, false, false}; !slices.Equal(released, want) {
		t.Errorf("released %v, want %v", released, want)
	}
	f.refused(f.propose("system", ack), "outbox-moved")
	f.view(func(ctx context.Context, q state.Querier) error {
		f.refused(outbox.CheckNoBodiesOutside(ctx, q, "default"), "certificates-on-cassandra")
		return outbox.CheckNoBodiesOutside(ctx, q, "other")
	})
}

func TestTheWayBackEndsOnlyWithEveryBody(t *testing.T) {
	f := newFixture(t, outbox.MigratingToCassandra)
	c := f.record(application())
	f.must(f.propose("system", f.next(1)))
	f.record(application())
	late := f.next(1)
	f.refused(f.setPhase(outbox.Embedded), "ledger-phase")
	f.must(f.setPhase(outbox.MigratingToEmbedded))
	f.refused(f.propose("system", late), "outbox-moved")
	f.refused(f.setPhase(outbox.Embedded), "ledger-phase")

	f.must(f.propose("test", &clusterv1.RestoreCertificateBodies{Lease: f.lease, Through: late.After, Der: [][]byte{c.Der}}))
	f.must(f.setPhase(outbox.Embedded))
	if !bytes.Equal(f.after(0)[0].DER, c.Der) {
		t.Error("the body did not return")
	}
	f.view(func(ctx context.Context, q state.Querier) error {
		return outbox.CheckNoBodiesOutside(ctx, q, "default")
	})
}

func TestRevocationsOfAllIssuersComeOncePerChange(t *testing.T) {
	f := newFixture(t, outbox.MigratingToCassandra)
	revoke := &clusterv1.RevokeCertificates{Tenant: "default", Reason: uint32(ledger.Superseded)}
	for range 12 {
		sum := sha256.Sum256(f.record(application()).Der)
		revoke.Sha256 = append(revoke.Sha256, sum[:])
	}
	drain := func(want int, reason ledger.Reason) {
		t.Helper()
		ack := &clusterv1.AcknowledgeRevocations{After: f.status().RevocationsThrough}
		var rows []outbox.Row
		f.view(func(ctx context.Context, q state.Querier) (err error) {
			rows, ack.Through, err = outbox.RevokedAfter(ctx, q, ack.After)
			return err
		})
		if len(rows) != want || want > 0 && rows[0].Reason != reason {
			t.Fatalf("got %d revocations, want %d for %s", len(rows), want, reason)
		}
		if want > 0 {
			f.must(f.propose("system", ack))
		}
	}
	drain(0, 0)
	f.must(f.propose("ada", revoke))
	drain(12, ledger.Superseded)
	drain(0, 0)
	revoke.Sha256, revoke.Reason = revoke.Sha256[:1], uint32(ledger.KeyCompromise)
	f.must(f.propose("ada", revoke))
	drain(1, ledger.KeyCompromise)
}

func TestReleasedBodiesFreeTheirPages(t *testing.T) {
	f := newFixture(t, outbox.MigratingToCassandra)
	free := func() (pages int) {
		f.view(func(ctx context.Context, q state.Querier) error {
			return q.QueryRowContext(ctx, `SELECT freelist_count FROM pragma_freelist_count`).Scan(&pages)
		})
		return pages
	}
	const certificates = 200
	for range certificates {
		f.record(application())
	}
	before := free()
	f.must(f.propose("system", f.next(certificates)))
	if freed, least := free()-before, certificates*700/4096/2; freed < least {
		t.Errorf("%d pages are free, want at least %d", freed, least)
	}
}

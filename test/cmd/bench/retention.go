//go:build linux

package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// A one-day certificate is renewed after two thirds of its life.
const renewEvery = 16 * time.Hour

// simulatedYear is one controller's real state machine, issuing, audit log and archive, in process and on a fake clock.
type simulatedYear struct {
	*resttest.World
	agents []*resttest.Agent
	// leafBytes is the size of the last certificate.
	leafBytes int
}

// retention measures whether the state stops growing. Every part that grows is proportional to the number of nodes, so
// the ratio holds for a fleet of any size.
func (b *bench) retention(ctx context.Context) error {
	nodes, days := 12, 365
	if b.short {
		nodes, days = 4, 120
	}
	// The in-process controller needs a testing.TB. A benchmark that takes over a second runs once.
	err := errors.New("the simulation failed; run the tests of controller/server/resttest to see why")
	testing.Init()
	testing.Benchmark(func(tb *testing.B) { err = b.simulateYear(ctx, resttest.New(tb, nil), nodes, days) })
	return err
}

func (b *bench) simulateYear(ctx context.Context, w *resttest.World, nodes, days int) error {
	y, cluster := &simulatedYear{World: w}, w.Cluster("ring")
	for n := range nodes {
		y.agents = append(y.agents, w.Join(cluster, fmt.Sprint("n", n)))
	}
	// The first retention period ends when the first certificate has been expired for that long.
	var atFirstPeriod, largest int64
	for age := renewEvery; age <= time.Duration(days)*24*time.Hour; age += renewEvery {
		if err := y.step(ctx); err != nil {
			return err
		}
		size, err := y.stateBytes(ctx)
		if err != nil {
			return err
		}
		if largest = max(largest, size); age <= archive.DefaultArchiveAfter+24*time.Hour {
			atFirstPeriod = size
		}
	}
	segments, err := state.Read(ctx, w.Log.Store, func(ctx context.Context, q state.Querier) ([]archive.Segment, error) {
		return archive.Segments(ctx, q, archive.Query{})
	})
	var archived int64
	for _, s := range segments {
		archived += s.Size
	}
	const mib = 1 << 20
	load := fmt.Sprintf("%d simulated days of %d nodes, scaled down from 1,000; one-day certificates of %d bytes, renewed every %s, "+
		"with claims, found certificates and audit events, without proofs", days, nodes, y.leafBytes, renewEvery)
	b.add(figure{Name: "largest replicated state in a simulated year", Value: float64(largest) / mib, Unit: "MiB",
		Peer: "after the first retention period", PeerValue: num(float64(atFirstPeriod) / mib), Goal: "<= 1.1 of peer",
		Holds: yes(float64(largest) <= 1.1*float64(atFirstPeriod)), Load: load})
	b.add(figure{Name: "archive after that year", Value: float64(archived) / mib, Unit: "MiB", Load: load})
	return err
}

// step renews every node's certificate, and runs the loops that a controller runs meanwhile.
func (y *simulatedYear) step(ctx context.Context) error {
	y.Log.Clock.Advance(renewEvery)
	for _, a := range y.agents {
		if err := y.renew(ctx, a); err != nil {
			return err
		}
	}
	for _, loop := range []string{"seal the audit log", "sign audit checkpoints", "prune jobs", "archive old records"} {
		y.RunLoop(loop)
	}
	queued, err := y.Env.Jobs.Unfinished(ctx)
	if err != nil || len(queued) == 0 {
		return err
	}
	if err := y.Env.Jobs.Claim(ctx); err != nil {
		return err
	}
	job, err := y.Env.Jobs.Wait(ctx, queued[0].Name)
	if err == nil && job.State == jobs.Failed {
		err = job.Fault
	}
	return err
}

func (y *simulatedYear) renew(ctx context.Context, a *resttest.Agent) error {
	node, err := y.Fleet.GetNode(ctx, a.Node)
	if err != nil {
		return err
	}
	claim, _, err := y.Fleet.Claim(ctx, a.UID, &agentv1.ClaimMoveRequest{Node: a.Node, Incarnation: a.Incarnation, Store: "node",
		Generation: node.Stores[0].Generation, Kind: agentv1.MoveKind_MOVE_KIND_FIRST, RequestId: rand.Text(),
		KeystoreSha256: a.Store.KeystoreSha256, TruststoreSha256: a.Store.TruststoreSha256})
	if err != nil {
		return err
	}
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return err
	}
	names, err := certificate.ParseNames(node.Names.DNS, node.Names.IPs, nil)
	if err != nil {
		return err
	}
	csr, err := certificate.NewRequest(key, names)
	if err != nil {
		return err
	}
	issued, err := y.Issue.Issue(ctx, issuance.Request{RequestID: rand.Text(), Actor: "agent", Tenant: "default", Region: "eu",
		Authority: "tenants/default/authorities/internal", Template: "node", Validity: 24 * time.Hour, CSR: csr, Names: names,
		Node: a.Node, Incarnation: a.Incarnation, Store: "node", Claim: claim})
	if err != nil {
		return err
	}
	leaf := certificate.Fingerprint(issued.Leaf())
	y.leafBytes = len(issued.Leaf())
	a.Store.LeafSha256, a.Store.KeystoreSha256, a.Store.TruststoreSha256 = leaf[:], leaf[:], leaf[:]
	a.Store.State = agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN
	if err := y.Fleet.Complete(ctx, a.UID, a.Incarnation, &agentv1.ReportMoveRequest{Claim: claim, Store: a.Store,
		Outcome: agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN, AfterSha256: leaf[:]}); err != nil {
		return err
	}
	seen := []ledger.Seen{{DER: issued.Leaf(), Path: a.Store.KeystorePath, Format: "PKCS12", HasPrivateKey: true}}
	_, err = ledger.ReportFound(ctx, y.Log.Store, y.Log, a.Node, "agent", seen)
	return err
}

// stateBytes returns the size of the state's file, with its free pages.
func (y *simulatedYear) stateBytes(ctx context.Context) (int64, error) {
	return state.Read(ctx, y.Log.Store, func(ctx context.Context, q state.Querier) (n int64, err error) {
		err = q.QueryRowContext(ctx, `SELECT page_count * page_size FROM pragma_page_count, pragma_page_size`).Scan(&n)
		return n, err
	})
}

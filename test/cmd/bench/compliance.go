//go:build linux

package main

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"fmt"
	"math/big"
	"path/filepath"
	"runtime"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// compliance measures an assessment of the inventory with all built-in profiles, and one of ten times as many certificates.
func (b *bench) compliance(ctx context.Context) error {
	size := 100_000
	if b.short {
		size = 1000
	}
	m, err := openInventory(ctx, filepath.Join(b.work, "compliance"))
	if err != nil {
		return err
	}
	defer m.Close()
	var took [2]time.Duration
	var heap [2]float64
	for i, span := range [][2]int{{0, size}, {size, 10 * size}} {
		if err := m.addCertificates(ctx, span[0], span[1]); err != nil {
			return err
		}
		if took[i], heap[i], err = m.assess(ctx, span[1]); err != nil {
			return err
		}
	}
	const load = "P-256 certificates of which none meets the baseline's lifetime, read from the state, in process"
	b.add(figure{Name: fmt.Sprintf("assessment of %d certificates", size), Value: took[0].Seconds(), Unit: "s", Goal: "< 10",
		Holds: yes(took[0] < 10*time.Second), Load: load})
	growth := took[1].Seconds() / took[0].Seconds()
	b.add(figure{Name: "time to assess ten times as many", Value: growth, Unit: "x", Goal: "<= 12", Holds: yes(growth <= 12), Load: load})
	b.add(figure{Name: "live heap while assessing ten times as many", Value: heap[1], Unit: "MB", Peer: "a tenth as many",
		PeerValue: num(heap[0]), Goal: "<= 1.5 x", Holds: yes(heap[1] <= 1.5*heap[0]), Load: "after a collection, at the last certificate"})
	return nil
}

// openInventory returns a state with the tables of all features, whose ledger accepts any issuer.
func openInventory(ctx context.Context, dir string) (*machine, error) {
	modules := server.Modules()
	open := ledger.Module(anyIssuer{})
	modules[slices.IndexFunc(modules, func(m state.Module) bool { return m.Name == open.Name })] = open
	store, err := state.Open(ctx, state.Options{Dir: dir, ClusterID: "bench", NodeID: "csm1", Modules: modules})
	if err != nil {
		return nil, err
	}
	m := &machine{Store: store, dir: dir}
	for {
		pending, err := store.Pending(ctx)
		if err != nil || len(pending) == 0 {
			return m, err
		}
		if _, err := m.Propose(ctx,
			state.Proposal{Command: &clusterv1.ChangeSchema{Number: uint32(pending[0])}, Actor: "system"}); err != nil {
			return nil, err
		}
	}
}

// addCertificates records copies of one certificate that differ in their signatures, which an assessment does not verify.
func (m *machine) addCertificates(ctx context.Context, from, to int) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	t := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "app.bench.example"},
		DNSNames: []string{"app.bench.example"}, NotBefore: time.Now(), NotAfter: time.Now().AddDate(3, 0, 0)}
	model, err := x509.CreateCertificate(rand.Reader, t, t, key.Public(), key)
	var batch []*raft.Log
	for i := from; i < to && err == nil && ctx.Err() == nil; i++ {
		serial := binary.BigEndian.AppendUint64(nil, uint64(i+1))
		var l *raft.Log
		if l, err = m.entry(state.Proposal{Actor: "bench", Tenant: "default", Command: &clusterv1.RecordCertificate{Tenant: "default",
			Der: slices.Concat(model[:len(model)-8], serial), Serial: serial, KeySha256: slices.Repeat(serial, 4), Template: "server",
			NotAfterMs: t.NotAfter.UnixMilli(), Issuer: "tenants/default/authorities/bench/issuers/eu-1"}}); err != nil {
			return err
		}
		if batch = append(batch, l); len(batch) == 1000 || i == to-1 {
			_, err = state.DecodeOutcome(m.ApplyBatch(batch)[0].(*clusterv1.Outcome), "")
			batch = nil
		}
	}
	return err
}

// assess returns the duration of an assessment, and the live heap in MB when it reaches the last certificate.
func (m *machine) assess(ctx context.Context, certificates int) (took time.Duration, heap float64, err error) {
	seen := 0
	counted := func(ctx context.Context, tenant string, now time.Time, take func(*assess.Subject)) error {
		return assess.Certificates(m.Store, nil)(ctx, tenant, now, func(s *assess.Subject) {
			take(s)
			if seen++; seen == certificates {
				var stats runtime.MemStats
				runtime.GC()
				runtime.ReadMemStats(&stats)
				heap = float64(stats.HeapAlloc) / 1e6
			}
		})
	}
	began := time.Now()
	a := assess.Assessor{Store: m.Store, Log: m, Clock: clockwork.NewRealClock(), Certificates: counted}
	if err := a.Assess(ctx, "default"); err != nil {
		return 0, 0, err
	}
	took = time.Since(began)
	result, err := state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (compliance.Assessment, error) {
		return compliance.ReadRecorded(ctx, q, "default")
	})
	if err == nil && result.Rule("certificate-lifetime").Tally.NotMet != certificates {
		err = fmt.Errorf("the assessment saw %d of %d certificates", seen, certificates)
	}
	return took, heap, err
}

//go:build linux

package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// auditLog measures what audit events cost issuing, and how fast a large log is searched and verified.
func (b *bench) auditLog(ctx context.Context) error {
	if err := b.auditCost(ctx); err != nil {
		return err
	}
	size := 1_000_000
	if b.short {
		size = 10_000
	}
	m, err := openMachine(ctx, filepath.Join(b.work, "large"))
	if err != nil {
		return err
	}
	defer m.Close()
	if err := m.recordMany(ctx, size); err != nil {
		return err
	}
	if err := b.auditSearch(ctx, m, size); err != nil {
		return err
	}
	return b.auditVerify(ctx, m)
}

// machine is the state machine of one controller, without raft.
type machine struct {
	*state.Store
	dir   string
	index uint64
}

type anyIssuer struct{}

func (anyIssuer) CheckIssuer(*state.Apply, *clusterv1.RecordCertificate) error { return nil }

// openMachine returns a state with the ledger and the audit log.
func openMachine(ctx context.Context, dir string) (*machine, error) {
	store, err := state.Open(ctx, state.Options{Dir: dir, ClusterID: "bench", NodeID: "csm1",
		Modules: []state.Module{members.Module(), ledger.Module(anyIssuer{}), audit.Module()}})
	if err != nil {
		return nil, err
	}
	m := &machine{Store: store, dir: dir}
	pending, err := store.Pending(ctx)
	for _, n := range pending {
		if err == nil {
			_, err = m.Propose(ctx, state.Proposal{Command: &clusterv1.ChangeSchema{Number: uint32(n)}, Actor: "system"})
		}
	}
	return m, err
}

func (m *machine) entry(p state.Proposal) (*raft.Log, error) {
	p.Timeout = state.MaxDeadline
	e, err := state.NewEnvelope(p, time.Now())
	if err != nil {
		return nil, err
	}
	e.Stamp = timestamppb.Now()
	m.index++
	data, err := proto.Marshal(e)
	return &raft.Log{Index: m.index, Term: 1, Type: raft.LogCommand, Data: data}, err
}

// Propose implements state.Log.
func (m *machine) Propose(_ context.Context, p state.Proposal) (state.Result, error) {
	l, err := m.entry(p)
	if err != nil {
		return state.Result{}, err
	}
	return state.DecodeOutcome(m.Apply(l).(*clusterv1.Outcome), "")
}

func (m *machine) seal(ctx context.Context) error {
	return audit.Sealer{Store: m.Store, Log: m, Origin: audit.Origin("bench")}.Seal(ctx)
}

// issue records and seals n certificates, and returns the processor time of that.
func (m *machine) issue(ctx context.Context, n int) (time.Duration, error) {
	const batch = 8
	logs := make([]*raft.Log, n)
	for i := range logs {
		der, name := make([]byte, 700), fmt.Sprintf("app%d.bench.example", i%512)
		rand.Read(der)
		key := sha256.Sum256(der)
		var err error
		if logs[i], err = m.entry(state.Proposal{Actor: "spiffe://csm.example/admin/bench", Tenant: "default",
			CorrelationID: rand.Text(),
			Source:        "192.0.2.7", Resource: "tenants/default/certificates", Command: &clusterv1.RecordCertificate{
				Tenant: "default", Der: der, Serial: der[:16], Subject: "CN=" + name, KeySha256: key[:], Template: "server",
				Issuer: "tenants/default/authorities/p256/issuers/eu-west-1", Names: []*clusterv1.CertificateName{{Kind: "dns",
					Value: name}},
			}}); err != nil {
			return 0, err
		}
	}
	before, err := process.UsageOf(os.Getpid())
	for i := 0; i < n && err == nil; i += batch {
		_, err = state.DecodeOutcome(m.ApplyBatch(logs[i:min(i+batch, n)])[0].(*clusterv1.Outcome), "")
	}
	if err == nil {
		err = m.seal(ctx)
	}
	after, usageErr := process.UsageOf(os.Getpid())
	return after.CPU - before.CPU, errors.Join(err, usageErr)
}

// auditCost measures the state machine's processor time for a certificate and its audit event.
func (b *bench) auditCost(ctx context.Context) error {
	turns, each := 20, 3000
	if b.short {
		turns, each = 2, 500
	}
	m, err := openMachine(ctx, filepath.Join(b.work, "cost"))
	if err != nil {
		return err
	}
	defer m.Close()

	var cpu time.Duration
	for range turns {
		took, err := m.issue(ctx, each)
		if err != nil {
			return err
		}
		cpu += took / time.Duration(turns*each)
	}
	b.add(figure{Name: "state machine's CPU for a certificate, with audit events and tree", Value: ms(cpu), Unit: "ms",
		Load: "batches of 8 commands, in process"})
	return nil
}

const auditActors = 1000

// recordMany appends events of issued certificates. The actors take turns, so each one's events are spread over the log.
func (m *machine) recordMany(ctx context.Context, n int) error {
	add := state.AppendEvents(m)
	for i := 0; i < n; {
		batch := make([]events.Event, 100)
		for j := range batch {
			sum := sha256.Sum256([]byte(strconv.Itoa(i)))
			e := events.Type{Name: "certificate.issue"}.On(fmt.Sprintf("tenants/default/certificates/%x", sum))
			e.Actor, e.Source, e.Correlation = fmt.Sprintf("user:u%03d", i%auditActors), "192.0.2.7", rand.Text()
			e.Details = events.Values{"keySha256": fmt.Sprintf("%x", sum), "serial": fmt.Sprintf("%.16x", sum),
				"subject": "CN=app.bench.example",
				"issuer":  "tenants/default/authorities/main/issuers/eu-west-1", "notAfter": "2027-01-31T12:00:00Z", "template": "server"}
			batch[j], i = e, i+1
		}
		if err := add(ctx, "", batch); err != nil {
			return err
		}
	}
	return m.seal(ctx)
}

func (b *bench) auditSearch(ctx context.Context, m *machine, size int) error {
	r, err := drive(ctx, 1, b.phase(), func(ctx context.Context, _, i int) error {
		actor, want := fmt.Sprintf("user:u%03d", i*37%auditActors), min(100, size/auditActors)
		if i%4 == 0 { // the whole index must be read to find nothing
			actor, want = "user:absent", 0
		}
		found, _, err := audit.Log{Store: m.Store}.Search(ctx, audit.Query{Filter: events.Filter{Actor: actor}, Limit: 100})
		if err == nil && len(found) != want {
			return fmt.Errorf("%d events of %s, want %d", len(found), actor, want)
		}
		return err
	})
	if err == nil {
		b.add(figure{Name: "audit search by actor, p95", Value: ms(r.p95), Unit: "ms", Goal: "< 50",
			Holds: yes(r.p95 < 50*time.Millisecond),
			Load: fmt.Sprintf("pages of 100 from %d events of %d actors, in process; one search in four finds nothing", size,
				auditActors)})
	}
	return err
}

// noKeyring leaves the witness's key unsealed. The bench times the export, and its machine has no keys.
type noKeyring struct{}

func (noKeyring) Unsealed() bool { return true }

func (noKeyring) Seal(_ context.Context, _ string, plaintext keyring.Secret) ([]byte, error) {
	return slices.Clone(plaintext.Reveal()), nil
}

func (noKeyring) Open(_ context.Context, _ string, blob []byte) (keyring.Secret, error) {
	return keyring.NewSecret(blob), nil
}

func (m *machine) export(ctx context.Context, path string) (size uint64, err error) {
	log := audit.Log{Store: m.Store}
	if err := (audit.Witness{Audit: log, Log: m, Keyring: noKeyring{}, Controller: "csm1", Dir: m.dir + "-witness"}).Cosign(ctx); err != nil {
		return 0, err
	}
	f, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	w := bufio.NewWriter(f) // Flush returns the first error of a write
	err = m.View(ctx, func(ctx context.Context, q state.Querier) error {
		signed, err := audit.SignedCheckpoints(ctx, q, 1)
		keys, keysErr := audit.Keys(ctx, q)
		if err := errors.Join(err, keysErr); err != nil {
			return err
		}
		size = signed[0].Size
		_, err = w.Write(auditfile.NewHeader(signed[0].Note(), []string{keys[0].Verifier}).Line())
		return err
	})
	for next := uint64(0); next < size && err == nil; next += audit.Block {
		var records []auditfile.Record
		records, err = log.Records(ctx, next, size)
		for _, r := range records {
			w.Write(r.AppendLine(nil))
		}
	}
	return size, errors.Join(err, w.Flush())
}

func (b *bench) auditVerify(ctx context.Context, m *machine) error {
	path := filepath.Join(b.work, "audit.jsonl")
	size, err := m.export(ctx, path)
	if err != nil {
		return err
	}
	verify := exec.CommandContext(ctx, filepath.Join(b.bin, "csm"), "audit", "verify", path)
	began := time.Now()
	if err := verify.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- verify.Wait() }()
	var peak int64 // sampled, because the rusage of a child includes its parent's memory at the fork
	for len(ended) == 0 {
		if u, err := process.UsageOf(verify.Process.Pid); err == nil {
			peak = max(peak, u.Peak)
		}
		time.Sleep(10 * time.Millisecond)
	}
	if err := <-ended; err != nil {
		return fmt.Errorf("csm audit verify: %w", err)
	}
	took, load := time.Since(began), fmt.Sprintf("csm audit verify, %d events", size)
	b.add(figure{Name: "offline verification", Value: took.Seconds(), Unit: "s", Goal: "< 60",
		Holds: yes(took < time.Minute), Load: load})
	b.add(figure{Name: "offline verification, peak memory", Value: float64(peak) / (1 << 20), Unit: "MiB", Goal: "< 64",
		Holds: yes(peak < 64<<20), Load: load})
	return nil
}

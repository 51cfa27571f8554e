package audit_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// system is one controller with its sealer and witness.
type system struct {
	*statetest.Log
	t       *testing.T
	audit   audit.Log
	witness audit.Witness
}

// newSystem has an open keyring. Its command StringValue is SQL, as an intruder on the host could run it.
func newSystem(t *testing.T, witnessDir string) *system {
	sql := state.Module{Name: "sql", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *wrapperspb.StringValue) (*clusterv1.Empty, error) {
			_, err := a.Exec(c.Value)
			return nil, err
		})
	}}
	log := statetest.New(t, members.Module(), keyring.Module(), hsmlog.Module(), audit.Module(), sql)
	s := &system{Log: log, t: t, audit: audit.Log{Store: log.Store}}

	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	s.must(err)
	recovery, _, err := keyring.NewRecovery()
	s.must(err)
	keys := keyring.New(log.Store, log, kek, "csm1")
	s.must(keys.Initialise(t.Context(), "test", recovery))

	s.witness = audit.Witness{Audit: s.audit, Log: log, Events: log.Recorder(), Keyring: keys, Controller: "csm1", Dir: witnessDir}
	return s
}

func (s *system) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *system) propose(c proto.Message) {
	s.t.Helper()
	_, err := s.Propose(s.t.Context(), state.Proposal{Command: c, Actor: "ann"})
	s.must(err)
}

func (s *system) record(n int) {
	for chunk := range slices.Chunk(slices.Repeat([]events.Event{{Type: "test.run", Result: events.OK}}, n), 200) {
		s.must(state.AppendEvents(s)(s.t.Context(), "", chunk))
	}
}

// seal runs the loops until they rest, and returns the newest signed checkpoint.
func (s *system) seal() audit.Checkpoint {
	s.t.Helper()
	for applied := uint64(0); applied != s.Store.Applied(); {
		applied = s.Store.Applied()
		s.must(audit.Sealer{Store: s.Store, Log: s, Origin: audit.Origin("1")}.Seal(s.t.Context()))
		s.must(s.witness.Cosign(s.t.Context()))
	}
	signed, err := state.Read(s.t.Context(), s.Store, func(ctx context.Context, q state.Querier) ([]audit.Checkpoint, error) {
		return audit.SignedCheckpoints(ctx, q, 1)
	})
	s.must(err)
	return signed[0]
}

func (s *system) parse(c audit.Checkpoint) auditfile.Checkpoint {
	parsed, err := auditfile.ParseCheckpoint(c.Note())
	s.must(err)
	return parsed
}

func (s *system) verify(earlier ...auditfile.Checkpoint) error {
	c := s.seal()
	keys, err := state.Read(s.t.Context(), s.Store, audit.Keys)
	s.must(err)
	file := auditfile.NewHeader(c.Note(), []string{keys[len(keys)-1].Verifier}).Line()
	for next := uint64(0); next < c.Size; {
		records, err := s.audit.Records(s.t.Context(), next, c.Size)
		if err != nil {
			return err
		}
		for _, r := range records {
			file, next = r.AppendLine(file), next+1
		}
	}
	_, err = auditfile.Verify(bytes.NewReader(file), auditfile.Trust{Checkpoints: earlier})
	return err
}

func (s *system) count(eventType string) int {
	return len(slices.DeleteFunc(s.Events(s.t), func(e events.Event) bool { return e.Type != eventType }))
}

func TestProofsHoldAcrossBlocks(t *testing.T) {
	s := newSystem(t, t.TempDir())
	all := []auditfile.Checkpoint{s.parse(s.seal())}
	for _, size := range []int{255, 256, 257, 512, 3000} {
		s.record(size - int(all[len(all)-1].Size))
		if all = append(all, s.parse(s.seal())); all[len(all)-1].Size != uint64(size) {
			t.Fatalf("checkpoint %+v, want size %d", all[len(all)-1], size)
		}
	}
	s.must(s.verify(all...))
	for i, later := range all {
		for _, earlier := range all[:i+1] {
			proof, err := s.audit.ProveConsistency(t.Context(), earlier.Size, later.Size)
			s.must(err)
			s.must(tlog.CheckTree(proof, int64(later.Size), later.Root, int64(earlier.Size), earlier.Root))
			seq := earlier.Size - 1
			path, err := s.audit.ProveInclusion(t.Context(), seq, later.Size)
			s.must(err)
			records, err := s.audit.Records(t.Context(), seq, seq+1)
			s.must(err)
			s.must(tlog.CheckRecord(path, int64(later.Size), later.Root, int64(seq), records[0].Hash))
		}
	}
	for _, r := range [][2]uint64{{0, 5}, {6, 5}, {5, 3001}, {5, 1 << 63}} {
		if _, err := s.audit.ProveConsistency(t.Context(), r[0], r[1]); err == nil || fault.From(err).Code == fault.Internal {
			t.Errorf("a proof from %d to %d: %v", r[0], r[1], err)
		}
	}
	if n := s.count("audit.fork"); n != 0 {
		t.Errorf("%d forks in an honest log", n)
	}
}

func TestSearchPagesThroughAllEvents(t *testing.T) {
	s := newSystem(t, t.TempDir())
	s.record(40)

	var got []uint64
	for query := (audit.Query{Filter: events.Filter{Type: "test"}, Limit: 6}); ; {
		found, next, err := s.audit.Search(t.Context(), query)
		s.must(err)
		for _, e := range found {
			got = append(got, e.Seq)
		}
		if query.Token = next; next == "" {
			break
		}
	}
	for i, seq := range got {
		if seq != got[0]-uint64(i) {
			t.Fatalf("got the positions %v, want each once, newest first", got)
		}
	}
	if len(got) != 40 {
		t.Errorf("got %d events, want 40", len(got))
	}

	for _, token := range []string{"x", "7"} {
		if _, _, err := s.audit.Search(t.Context(), audit.Query{Limit: 1, Token: token}); !fault.Is(err, fault.Invalid) {
			t.Errorf("token %q: got %v, want a refusal", token, err)
		}
	}
}

func TestAChangedRowIsFound(t *testing.T) {
	for name, c := range map[string]struct {
		sql, want string
		forks     int
	}{
		"in a hashed block": {"UPDATE audit_events SET time = time + 1 WHERE seq = 5", "do not match the signed checkpoint", 0},
		"in the last block": {"UPDATE audit_events SET time = time + 1 WHERE seq = 260", "the history has forked", 1},
		"deleted":           {"DELETE FROM audit_events WHERE seq = 5", "event 5 is missing", 0},
	} {
		s := newSystem(t, t.TempDir())
		s.record(300)
		saved := s.parse(s.seal())
		s.propose(wrapperspb.String(c.sql))
		if err := s.verify(saved); !strings.Contains(fmt.Sprint(err), c.want) || s.count("audit.fork") != c.forks {
			t.Errorf("%s: %v, and %d forks", name, err, s.count("audit.fork"))
		}
	}
}

func TestAWitnessRecordsALostHistoryOnce(t *testing.T) {
	lost := newSystem(t, t.TempDir())
	lost.record(50)
	saved := lost.parse(lost.seal())
	s := newSystem(t, lost.witness.Dir)
	for range 2 { // first the log is shorter than the saved checkpoint, then longer
		if err := s.verify(saved); !strings.Contains(fmt.Sprint(err), "the history has forked") || s.count("audit.fork") != 1 {
			t.Errorf("%v, and %d forks", err, s.count("audit.fork"))
		}
		s.record(100)
	}
}

func TestAControllerSignsOnlyWhatItHolds(t *testing.T) {
	s := newSystem(t, t.TempDir())
	c := s.seal()
	if info, err := os.Stat(filepath.Join(s.witness.Dir, "key")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the key: %v, %v", info, err)
	}
	keys, err := state.Read(t.Context(), s.Store, audit.Keys)
	s.must(err)
	s.record(1)
	s.propose(&clusterv1.GrowAuditTree{Origin: audit.Origin("1")})
	_, err = s.Propose(t.Context(), state.Proposal{Actor: "system",
		Command: &clusterv1.CosignCheckpoint{Size: c.Size + 1, Key: keys[0].Verifier, Signature: c.Signatures}})
	if !fault.HasReason(err, "bad-signature") {
		t.Errorf("the signature of another checkpoint: %v", err)
	}
	s.propose(wrapperspb.String("UPDATE audit_events SET time = 5 WHERE seq = 0"))
	if err := s.witness.Cosign(t.Context()); !strings.Contains(fmt.Sprint(err), "so it is not signed") {
		t.Error(err)
	}
}

func TestCheckpointsAreBounded(t *testing.T) {
	s := newSystem(t, t.TempDir())
	signed := s.seal()
	for range 120 {
		s.record(1)
		s.propose(&clusterv1.GrowAuditTree{})
	}
	var rows, oldest uint64
	s.must(s.Store.View(t.Context(), func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, "SELECT count(*), min(size) FROM audit_checkpoints").Scan(&rows, &oldest)
	}))
	if rows != 101 || oldest != signed.Size {
		t.Errorf("%d checkpoints from size %d on", rows, oldest)
	}
}

func TestEachUseOfAnHSMOrVaultIsAnEvent(t *testing.T) {
	s := newSystem(t, t.TempDir())
	before := len(s.Events(t))
	s.propose(&clusterv1.RecordHSMUses{Uses: []*clusterv1.HSMUse{
		{Token: "csm1.luna", Operation: "sign", Actor: "bob", KeyName: "tenants/acme/keys/k", Serial: "0a1b"},
		{Token: "vault", Operation: "test", Problem: "sealed"},
	}})
	var got []string
	for _, e := range s.Events(t)[before:] {
		got = append(got, fmt.Sprint(e.Type, " ", e.Actor, " ", e.Result, " ", e.Tenant, " ", e.Resources()))
	}
	if want := []string{"hsm.use bob ok acme [tenants/acme/keys/k/signatures serials/a1b]",
		"vault.use ann failed  [system/tokens/vault]"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestAJumpOfTheClockIsASecurityEvent(t *testing.T) {
	s := newSystem(t, t.TempDir())
	w := audit.ClockWatch{Events: s.witness.Events, Controller: "csm1"}
	for _, r := range []struct{ wall, monotonic time.Duration }{{0, 0}, {time.Hour, time.Hour},
		{time.Hour + 30*time.Second, time.Hour}, {0, time.Hour}} {
		w.Observe(t.Context(), statetest.Start.Add(r.wall), statetest.Start.Add(r.monotonic))
	}
	s.must(w.Events.Flush(t.Context()))
	all := s.Events(t)
	if e := all[len(all)-1]; s.count("clock.jump") != 1 || !e.Security || e.Severity != events.High ||
		!strings.Contains(e.Message, "-1h0m30s") {
		t.Errorf("%+v", e)
	}
}

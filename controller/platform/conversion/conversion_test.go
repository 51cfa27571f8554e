package conversion

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// notes stores each StringValue, and refuses the word "no". The old state lacks its alterations.
func notes(alterations ...state.Alteration) []state.Module {
	return []state.Module{{Name: "notes", Alterations: alterations,
		Migrations: []state.Migration{{Number: 9000, SQL: "CREATE TABLE notes (text TEXT PRIMARY KEY) STRICT"}},
		Commands: func(r *state.Registry) {
			state.Handle(r, func(a *state.Apply, c *wrapperspb.StringValue) (*clusterv1.Empty, error) {
				if c.Value == "no" {
					return nil, fault.New(fault.Refused, "no", "not this one")
				}
				_, err := a.Exec("INSERT INTO notes (text) VALUES (?)", c.Value)
				return &clusterv1.Empty{}, err
			})
		}}}
}

var addColour = state.Alteration{Number: 9001, SQL: "ALTER TABLE notes ADD COLUMN colour TEXT NOT NULL DEFAULT 'grey'"}

// oldFolder returns a state with the note "old" at index 1, after the given statements.
func oldFolder(t *testing.T, statements string) statetest.Folder {
	folder := statetest.Folder{Dir: t.TempDir(), ClusterID: "system", NodeID: "one"}
	log := folder.Open(t, statetest.Start, notes()...)
	log.Must(t, wrapperspb.String("old"))
	log.Close()

	if err := state.UseFile(t.Context(), folder.Dir, notes(), func(f *state.OfflineFile) error {
		_, err := f.Plain.ExecContext(t.Context(), statements)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return folder
}

// job opens an old state under the given modules, with a tail of commands.
func job(t *testing.T, modules []state.Module, tail ...proto.Message) (Job, statetest.Folder) {
	folder := oldFolder(t, "SELECT 1")
	store, err := state.Open(t.Context(),
		state.Options{Dir: folder.Dir, ClusterID: folder.ClusterID, NodeID: folder.NodeID, Modules: modules, MayBeBelowFloor: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })

	return Job{Store: store, Index: 100, Term: 2, Tail: func(yield func(*raft.Log, error) bool) {
		for i, command := range tail {
			e, made := state.NewEnvelope(state.Proposal{Command: command, Actor: "ann"}, statetest.Start)
			e.Stamp = timestamppb.New(statetest.Start)
			data, encoded := proto.Marshal(e)
			if !yield(&raft.Log{Index: uint64(i + 2), Term: 1, Type: raft.LogCommand, Data: data}, errors.Join(made, encoded)) {
				return
			}
		}
	}}, folder
}

func typesOf(all []events.Event) (types []string) {
	for _, e := range all {
		types = append(types, e.Type)
	}
	return types
}

func TestTheTailIsAppliedAndItsRefusalsAreReported(t *testing.T) {
	j, folder := job(t, notes(addColour), wrapperspb.String("no"), wrapperspb.String("tail"))
	var snapshot bytes.Buffer
	refused, err := j.Write(t.Context(), &snapshot)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]Refusal{{Index: 2, Kind: "google.protobuf.StringValue", Actor: "ann", Message: "not this one"}}, refused); diff != "" {
		t.Errorf("the refusals (-want +got):\n%s", diff)
	}

	if err := errors.Join(j.Store.Restore(io.NopCloser(&snapshot)), j.Store.Close()); err != nil {
		t.Fatal(err)
	}
	log := folder.Open(t, statetest.Start, notes(addColour)...)
	rows, err := state.Select(t.Context(), log.Store, state.Text, "SELECT text || ' ' || colour FROM notes ORDER BY text")
	if diff := cmp.Diff([]string{"old grey", "tail grey"}, rows); diff != "" || err != nil {
		t.Errorf("the notes (-want +got), with the error %v:\n%s", err, diff)
	}
	if diff := cmp.Diff([]string{Converted.Name, TailRefused.Name}, typesOf(log.Events(t))[3:]); diff != "" {
		t.Errorf("the last events (-want +got):\n%s", diff)
	}
}

func TestAConversionThatFailsChangesNothing(t *testing.T) {
	broken := state.Alteration{Number: 9002, SQL: "ALTER TABLE absent ADD COLUMN size INTEGER"}
	for name, c := range map[string]struct {
		modules []state.Module
		tail    []proto.Message
	}{
		"a step fails":                    {modules: notes(addColour, broken)},
		"the tail has an unknown command": {modules: notes(addColour), tail: []proto.Message{wrapperspb.Double(1)}},
	} {
		j, folder := job(t, c.modules, c.tail...)
		if _, err := j.Write(t.Context(), io.Discard); err == nil {
			t.Errorf("%s: got no error, want one", name)
		}

		if err := j.Store.Close(); err != nil {
			t.Fatal(err)
		}
		folder.Open(t, statetest.Start, notes()...).Must(t, wrapperspb.String("the old program goes on"))
	}
}

func TestAStateBelowTheFloorOpensOnlyAfterRaise(t *testing.T) {
	folder := oldFolder(t, "SELECT 1")
	options := state.Options{Dir: folder.Dir, ClusterID: folder.ClusterID, NodeID: folder.NodeID, Modules: notes(addColour)}
	if err := Rehearse(t.Context(), folder.Dir, options.Modules, func(s *state.Store) error {
		return s.View(t.Context(), func(ctx context.Context, q state.Querier) error {
			return q.QueryRowContext(ctx, "SELECT colour FROM notes").Scan(new(string))
		})
	}); err != nil {
		t.Fatalf("the rehearsal: %v", err)
	}
	if _, err := state.Open(t.Context(), options); !fault.HasReason(err, "below-floor") {
		t.Fatalf("after the rehearsal: got %v, want below-floor", err)
	}

	if err := Raise(t.Context(), folder.Dir, options.Modules); err != nil {
		t.Fatal(err)
	}
	folder.Open(t, statetest.Start, options.Modules...).Must(t, wrapperspb.String("new"))
}

func TestADeletedAuditRowIsReported(t *testing.T) {
	folder := oldFolder(t, `DELETE FROM audit_events; UPDATE audit_bounds SET first = 2, converting = 1;
		INSERT INTO audit VALUES (1, 5, 'ann', '', 'csm.cluster.v1.AddAdmin', 'id', '', '', x'', '', '', '', '')`)
	if err := Raise(t.Context(), folder.Dir, notes()); err != nil {
		t.Fatal(err)
	}

	got := typesOf(folder.Open(t, statetest.Start, notes()...).Events(t))
	if diff := cmp.Diff([]string{MissingRow.Name, "admin.add"}, got); diff != "" {
		t.Errorf("the events (-want +got):\n%s", diff)
	}
}

func TestEachCommandOfTheTableHasASeverity(t *testing.T) {
	for _, line := range strings.Split(strings.TrimSpace(commandsFile), "\n")[1:] {
		if _, err := events.ParseSeverity(strings.Fields(line)[2]); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestAConversionThatCouldFillTheDiskIsRefused(t *testing.T) {
	j, folder := job(t, notes(addColour))
	free, err := diskspace.FreeBytes(folder.Dir)
	if err != nil {
		t.Fatal(err)
	}

	// A sparse file counts with its whole size, and takes no space.
	files, err := filepath.Glob(filepath.Join(folder.Dir, "*", "state.db"))
	if err != nil || len(files) != 1 {
		t.Fatalf("got the state files %v, %v, want one", files, err)
	}
	large, err := os.Create(files[0] + "-large")
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(large.Truncate(int64(free/2)), large.Close()); err != nil {
		t.Fatal(err)
	}

	if _, err := j.Write(t.Context(), io.Discard); !fault.Is(err, fault.Exhausted) {
		t.Errorf("got %v, want a refusal for lack of space", err)
	}
}

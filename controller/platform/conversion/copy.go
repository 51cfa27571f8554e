package conversion

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strconv"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// The events of a conversion.
var (
	Converted = events.Type{Name: "state.convert", Severity: events.Medium,
		Doc: "The state of a release before 1.2.0, or of an upgrade that was not finalized, was converted."}
	TailRefused = events.Type{Name: "state.refuse-logged-command", Severity: events.High, Security: true,
		Doc: "The conversion refused a command from the end of the old log. The old release may have acknowledged it: check, and repeat it."}
)

// Refusal is a command of the log's tail that today's handlers have refused.
type Refusal struct {
	Index                uint64
	Kind, Actor, Message string
}

// Job converts the state of a controller that runs, without changing that state.
type Job struct {
	Store *state.Store
	// Tail yields the committed entries that Store has not applied, in order. It yields nothing more after an error.
	Tail iter.Seq2[*raft.Log, error]
	// Index and Term are for the entry that records the conversion. They follow those of the tail.
	Index, Term uint64
}

// Write writes the converted state to w, as a snapshot.
func (j Job) Write(ctx context.Context, w io.Writer) (refused []Refusal, err error) {
	dir, err := j.Store.Scratch()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := CheckRoom(filepath.Dir(dir)); err != nil {
		return nil, err
	}

	options := j.Store.OptionsForCopy(filepath.Join(dir, "state"))
	if err := j.Store.CopyTo(ctx, options.Dir); err != nil {
		return nil, fmt.Errorf("copy the state: %w", err)
	}
	if err := Raise(ctx, options.Dir, options.Modules); err != nil {
		return nil, err
	}

	var fatal error
	options.Fatal = func(err error) { fatal = err }
	converted, err := state.Open(ctx, options)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, converted.Close()) }()

	if refused, err = j.applyTail(converted); err == nil && fatal == nil {
		err = j.record(converted, refused)
	}
	if err = errors.Join(err, fatal); err != nil {
		return nil, fmt.Errorf("apply the end of the log: %w", err)
	}

	pinned, err := converted.Pin()
	if err != nil {
		return nil, err
	}
	defer pinned.Release()
	_, err = pinned.Write(w)
	return refused, err
}

func (j Job) applyTail(converted *state.Store) ([]Refusal, error) {
	var tail []*raft.Log // at most MaxTail
	var outcomes []any
	for entry, err := range j.Tail {
		if err != nil {
			return nil, err
		}
		tail, outcomes = append(tail, entry), append(outcomes, converted.Apply(entry))
	}
	return Refusals(tail, outcomes), nil
}

// Refusals picks the refused commands from entries and from what Apply has returned for each.
func Refusals(entries []*raft.Log, outcomes []any) (refused []Refusal) {
	for i, entry := range entries {
		outcome, _ := outcomes[i].(*clusterv1.Outcome)
		if outcome.GetFault() == nil {
			continue
		}

		var e clusterv1.Envelope
		_ = proto.Unmarshal(entry.Data, &e) // the refusal says so if the entry is no envelope
		refused = append(refused, Refusal{Index: entry.Index, Kind: e.Kind, Actor: e.Actor, Message: outcome.Fault.Message})
	}
	return refused
}

// mostReported bounds the size of the command that records the conversion. Each refusal also has its command's own event.
const mostReported = 100

// Record returns the command that adds a conversion and its refusals to the audit log. from is the index of the old state.
func Record(from uint64, refused []Refusal) *clusterv1.RecordEvents {
	done := Converted.On(state.UpgradeName)
	done.Details = events.Values{"fromRevision": strconv.FormatUint(from, 10), "refused": strconv.Itoa(len(refused))}
	all := []events.Event{done}
	for _, r := range refused[:min(len(refused), mostReported)] {
		e := TailRefused.On(state.UpgradeName)
		e.Details = events.Values{"revision": strconv.FormatUint(r.Index, 10), "command": r.Kind, "actor": r.Actor, "refusal": r.Message}
		all = append(all, e)
	}

	command := &clusterv1.RecordEvents{}
	for _, e := range all {
		e.Actor = "system"
		command.Bodies = append(command.Bodies, e.Bounded().Encode())
	}
	return command
}

func (j Job) record(converted *state.Store, refused []Refusal) error {
	command := Record(j.Store.Applied(), refused)
	envelope, err := state.NewEnvelope(state.Proposal{Command: command, Actor: "system", ID: rand.Text()}, converted.Now())
	if err != nil {
		return err
	}
	converted.Stamp(envelope, converted.Now())
	data, err := proto.Marshal(envelope)
	if err != nil {
		return err
	}

	outcome, _ := converted.Apply(&raft.Log{Index: j.Index, Term: j.Term, Type: raft.LogCommand, Data: data}).(*clusterv1.Outcome)
	_, err = state.DecodeOutcome(outcome, envelope.Kind)
	return err
}

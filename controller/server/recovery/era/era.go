// Package era hands a state over to new controllers.
package era

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/stopped"
	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/metrics"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Era gives a state a new set of controllers, after a restore or the loss of the majority. It applies ordinary
// commands to a private copy of the state. The copy takes effect only when it is installed as a Raft snapshot, which is
// one rename.
type Era struct {
	cfg    settings.Config
	in     datadir.Installation
	Store  *state.Store
	log    *privateLog
	Domain *domain.Domain

	// IsConverted means that the state was below the floor.
	IsConverted bool
	// Refused has the commands of that state's log that the conversion has refused.
	Refused []conversion.Refusal

	opened   uint64 // the index of the state before any command
	repeater *ended.Repeater
}

// privateLog applies commands to a state that only this process has. The first command has the index members.EraStart.
type privateLog struct {
	store *state.Store
	term  uint64
	// floor is the highest index that the lost period is known to have had.
	floor uint64

	mu    sync.Mutex
	index uint64
}

// Propose implements state.Log.
func (l *privateLog) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	if err := ctx.Err(); err != nil {
		return state.Result{}, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	stepsBack := l.store.Now().After(now) && l.store.NeedsStep(now) // a wrong clock has dated the state
	if last := l.store.Now(); last.After(now) && !stepsBack {
		now = last
	}
	if state.OnlyTries(ctx) {
		return state.Result{}, l.store.Try(p, now)
	}
	e, err := state.NewEnvelope(p, now)
	if err != nil {
		return state.Result{}, err
	}
	if err := l.store.Check(e); err != nil {
		return state.Result{}, err
	}

	result, err := l.apply(ctx, e, now)
	if fault.HasReason(err, state.DecisionStale) { // the entry has stepped the clock, which changes what the decision read
		return l.apply(ctx, e, now)
	}
	return result, err
}

// apply stamps an envelope and decides it, as a leader does, and applies it at the next index.
func (l *privateLog) apply(ctx context.Context, e *clusterv1.Envelope, now time.Time) (state.Result, error) {
	index := l.index + 1
	if l.index == 0 {
		index = members.EraStart(max(l.store.Applied(), l.floor), now)
	}

	l.store.Stamp(e, time.Now())
	if l.store.NeedsDecision(e) {
		if err := l.store.Decide(ctx, e, index); err != nil {
			return state.Result{}, fmt.Errorf("decide %s: %w", e.Kind, err)
		}
	}
	data, err := proto.Marshal(e)
	if err != nil {
		return state.Result{}, err
	}

	l.index = index
	out, ok := l.store.Apply(&raft.Log{Index: l.index, Term: l.term, Type: raft.LogCommand, Data: data}).(*clusterv1.Outcome)
	if !ok {
		return state.Result{}, fmt.Errorf("entry %d was answered with no outcome", l.index)
	}
	return state.DecodeOutcome(out, e.Kind)
}

// Open converts and opens the copy of the state in dir. kek opens the data keys that are wrapped for recipient. New entries get a
// term above both term and the state's own.
func Open(ctx context.Context, cfg settings.Config, in datadir.Installation, modules []state.Module, dir string, kek *keyring.KEK,
	recipient string, term uint64, log *slog.Logger) (*Era, error) {
	isOld, err := conversion.IsNeeded(ctx, dir, modules)
	if err != nil {
		return nil, err
	}
	if err := conversion.Raise(ctx, dir, modules); err != nil {
		return nil, err
	}

	repeater := &ended.Repeater{}
	modules = append(slices.Clone(modules), repeater.Module())
	store, err := state.Open(ctx,
		state.Options{Dir: dir, ClusterID: in.SystemID, NodeID: in.NodeID, Modules: modules, Logger: log, Checked: true})
	if err != nil {
		return nil, err
	}
	r := &Era{cfg: cfg, in: in, Store: store, IsConverted: isOld, opened: store.Applied(), repeater: repeater,
		log: &privateLog{store: store, term: max(term, store.AppliedTerm()) + 1}}
	r.Domain = domain.AssembleOn(cfg, keyring.New(store, r.log, kek, recipient), store, r.log, metrics.New(), clockwork.NewRealClock())
	return r, nil
}

// Begin makes next the only controllers, and leaves only them and the recovery share with the data keys. It also raises
// the agents' targets above any that they have received. from is the backup that the state came from, or nil.
func (r *Era) Begin(ctx context.Context, next []*clusterv1.Member, cause string, from *backup.File,
	actor string) (*clusterv1.EraReply, error) {
	source := restored.DiskSource(r.in.Name, r.Store.Applied())
	if from != nil {
		source = "backup " + from.Header.ID
	}
	if err := r.Domain.Keyring.Unseal(ctx); err != nil {
		return nil, err
	}
	era, err := state.Reply[*clusterv1.EraReply](ctx, r.log, state.Proposal{Actor: actor, Reason: cause,
		Command: &clusterv1.BeginEra{Members: next, Cause: cause, Source: source}})
	if err != nil {
		return nil, err
	}
	if r.IsConverted {
		if _, err := r.log.Propose(ctx, state.Proposal{Actor: "system", Command: conversion.Record(r.opened, r.Refused)}); err != nil {
			return nil, fmt.Errorf("record the conversion: %w", err)
		}
	}
	if err := storeupdate.RaiseTargets(ctx, r.log, actor, cause); err != nil {
		return nil, err
	}
	if err := backup.Settle(ctx, r.Store, r.log, from, actor); err != nil {
		return nil, err
	}
	if err := jobs.FailUnfinished(ctx, r.Store, r.log, actor); err != nil {
		return nil, err
	}
	return era, r.rekey(ctx, next, cause, actor)
}

func (r *Era) rekey(ctx context.Context, next []*clusterv1.Member, cause, actor string) error {
	kek := map[string]string{keyring.RecoveryRecipient: ""}
	for _, m := range next {
		kek[m.Name] = keyring.Fingerprint(m.KekPublic)
	}
	holders, err := r.Domain.Keyring.Recipients(ctx)
	if err != nil {
		return err
	}
	for _, h := range holders {
		if f, stays := kek[h.Name]; stays && (f == "" || f == keyring.Fingerprint(h.Public)) {
			continue
		}
		if _, err := r.Domain.Keyring.Rotate(ctx, h.Name, actor, cause); err != nil {
			return err
		}
	}
	for _, m := range next {
		if err := r.Domain.Keyring.WrapFor(ctx, m.Name, m.KekPublic, actor); err != nil {
			return err
		}
	}
	return nil
}

// Install makes the copy the state of this controller.
func (r *Era) Install(ctx context.Context, d datadir.Dir, ccfg consensus.Config) error {
	pinned, err := r.Store.Pin()
	if err != nil {
		return err
	}
	defer pinned.Release()
	info := pinned.Info()
	err = stopped.Plant(stopped.Seed{DataDir: string(d), NodeID: r.in.NodeID, Advertise: r.cfg.ClusterAddress(),
		Index: info.Applied, Term: info.AppliedTerm,
		Write: func(w io.Writer) error {
			_, err := pinned.Write(w)
			return err
		}})
	if err != nil {
		return err
	}
	_, err = consensus.Prepare(ctx, ccfg)
	return err
}

// Package grace owns one time-limited exception: agents may renew an identity that expired longer ago than the normal
// renewal grace allows. It lets a site that was powered off for a year return with its data, without joining every node
// again.
//
// The exception needs a reason and an end that is at most Longest away. It covers expiry only: suspended, replaced and
// revoked agents still cannot renew.
package grace

import (
	"context"
	"database/sql"
	"errors"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Longest is how far in the future a grace may end.
const Longest = 30 * 24 * time.Hour

// Name is the name of this package's only resource in audit entries and watches.
const Name = "system/grace"

// Given describes an active grace period.
type Given struct {
	Actor  string    `json:"actor"`
	Reason string    `json:"reason"`
	Since  time.Time `json:"since"`
	Until  time.Time `json:"until"`
}

// Reader reads the replicated state; *state.Store is one.
type Reader = state.Viewer

// Grace starts, ends and reads the grace period.
type Grace struct {
	read  Reader
	log   state.Log
	clock clockwork.Clock
	// last caches the result of Open, so that many expired agents cause only one read a second.
	last atomic.Pointer[answer]
}

type answer struct {
	at   time.Time
	open bool
}

// New makes a Grace.
func New(read Reader, log state.Log, clock clockwork.Clock) *Grace {
	return &Grace{read: read, log: log, clock: clock}
}

// Give lets agents with expired identities renew until the given time.
func (g *Grace) Give(ctx context.Context, until time.Time, reason, actor string) error {
	if until.IsZero() {
		return fault.New(fault.Invalid, "bad-until", "a grace needs an end").
			Do("add --until, at most %d days ahead", int(Longest.Hours()/24))
	}
	return g.set(ctx, until.UnixMilli(), reason, actor)
}

// End ends the grace period.
func (g *Grace) End(ctx context.Context, reason, actor string) error {
	return g.set(ctx, 0, reason, actor)
}

func (g *Grace) set(ctx context.Context, untilMs int64, reason, actor string) error {
	if reason == "" {
		return fault.NoReason()
	}
	_, err := g.log.Propose(ctx,
		state.Proposal{Actor: actor, Reason: reason, Command: &clusterv1.SetGrace{UntilMs: untilMs, Reason: reason}})
	g.last.Store(nil)
	return err
}

// Current returns the active grace period, or nil if there is none.
func (g *Grace) Current(ctx context.Context) (*Given, error) {
	var out *Given
	err := g.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		var v Given
		var since, until int64
		err := q.QueryRowContext(ctx, `SELECT actor, reason, since_ms, until_ms FROM renewal_grace WHERE id = 1`).
			Scan(&v.Actor, &v.Reason, &since, &until)
		if errors.Is(err, sql.ErrNoRows) {
			return nil
		}
		if v.Since, v.Until = time.UnixMilli(since).UTC(), time.UnixMilli(until).UTC(); err == nil && v.Until.After(g.clock.Now()) {
			out = &v
		}
		return err
	})
	return out, err
}

// Open reports whether a grace period is active. It is called during handshakes, so it caches the result for a second.
// It returns false if the read fails.
func (g *Grace) Open() bool {
	now := g.clock.Now()
	if a := g.last.Load(); a != nil && now.Sub(a.at).Abs() < time.Second {
		return a.open
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	given, err := g.Current(ctx)
	a := &answer{at: now, open: err == nil && given != nil}
	g.last.Store(a)
	return a.open
}

// Module returns this package's tables and commands for the state machine.
func Module() state.Module {
	return state.Module{
		Name: "grace",
		Migrations: []state.Migration{{Number: 610, SQL: `
CREATE TABLE renewal_grace (
	id INTEGER PRIMARY KEY CHECK (id = 1),
	actor TEXT NOT NULL,
	reason TEXT NOT NULL,
	since_ms INTEGER NOT NULL,
	until_ms INTEGER NOT NULL
) STRICT;`}},
		Commands:     func(r *state.Registry) { state.Handle(r, apply) },
		SystemTables: "renewal_grace",
	}
}

func apply(a *state.Apply, c *clusterv1.SetGrace) (*clusterv1.Empty, error) {
	until := time.UnixMilli(c.UntilMs)
	switch {
	case c.UntilMs != 0 && !until.After(a.Now):
		return nil, fault.New(fault.Invalid, "bad-until", "%s is past", until.UTC().Format(time.RFC3339)).Do("name a time to come")
	case until.After(a.Now.Add(Longest)):
		return nil, fault.New(fault.Refused, "grace-too-long", "a grace may last %d days at most", int(Longest.Hours()/24)).
			Do("name an earlier end, and give it again if it must be")
	}
	if _, err := a.Exec(`INSERT INTO renewal_grace (id, actor, reason, since_ms, until_ms) VALUES (1,?,?,?,?)
		ON CONFLICT (id) DO UPDATE SET actor = excluded.actor, reason = excluded.reason, since_ms = excluded.since_ms, until_ms = excluded.until_ms`,
		a.Envelope.GetActor(), c.Reason, a.Now.UnixMilli(), c.UntilMs); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, Name)
	return &clusterv1.Empty{}, nil
}

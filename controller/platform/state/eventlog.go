package state

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

var auditEvents = Alteration{Number: 940, SQL: `
CREATE TABLE audit_events (
	seq INTEGER PRIMARY KEY,
	revision INTEGER NOT NULL,
	time INTEGER NOT NULL,
	body BLOB NOT NULL,
	local_message TEXT NOT NULL
) STRICT;
CREATE TABLE audit_index (
	span INTEGER NOT NULL,
	term INTEGER NOT NULL,
	blocks INTEGER NOT NULL,
	PRIMARY KEY (span, term)
) STRICT, WITHOUT ROWID;
CREATE TABLE audit_bounds (
	id INTEGER PRIMARY KEY CHECK (id = 1),
	first INTEGER NOT NULL,
	converting INTEGER NOT NULL
) STRICT;
CREATE TABLE revision_times (idx INTEGER PRIMARY KEY, time INTEGER NOT NULL) STRICT;
CREATE INDEX revision_times_time ON revision_times (time);
CREATE TABLE local_changes (idx INTEGER PRIMARY KEY, lines TEXT NOT NULL) STRICT;
ALTER TABLE outcomes ADD COLUMN local_fault BLOB;
`}

// writeEvents appends the events of a command.
func (b *batch) writeEvents(a *Apply, refusal *fault.Error) error {
	if a.keepTime && refusal == nil {
		if err := b.exec("INSERT OR IGNORE INTO revision_times (idx, time) VALUES (?, ?)", a.Index, b.head.clock); err != nil {
			return err
		}
	}
	all, err := b.eventsOf(a, refusal)
	var message string
	if refusal != nil {
		message = clip.Bytes(refusal.Message, maxFaultText)
	} else {
		all = append(all, a.also...)
	}
	if err != nil || len(all) == 0 {
		return err
	}
	envelope := a.Envelope
	for i, e := range all {
		part := a.earlierEvents + i
		if envelope.Kind != recordKind {
			e.Command = envelope.Kind
			e = e.From(events.Origin{Actor: envelope.Actor, Source: envelope.Source, Reason: envelope.Reason,
				Correlation: envelope.CorrelationId}).WithSealed(envelope.Sealed)
		}
		e.Seq, e.Revision, e.Time, e.Part, e.ID = b.head.nextEvent, a.Index, a.Now, part, eventID(envelope.Id, a.Index, part)
		if e, err = a.registry.complete(a, e); err != nil {
			return err
		}
		e = e.Bounded()
		if err := insertEvent(b.w, e, message); err != nil {
			return err
		}
		if err := b.w.indexed.add(b.w, e); err != nil {
			return err
		}
		b.head.nextEvent++
	}
	b.wake(events.Name)
	return nil
}

func eventID(commandID string, revision uint64, part int) string {
	sum := sha256.Sum256([]byte(commandID + " " + strconv.FormatUint(revision, 10) + " " + strconv.Itoa(part)))
	return hex.EncodeToString(sum[:16])
}

func insertEvent(w querier, e events.Event, localMessage string) error {
	_, err := w.ExecContext(context.Background(), `INSERT INTO audit_events (seq, revision, time, body, local_message)
		VALUES (?, ?, ?, ?, ?)`, e.Seq, e.Revision, e.Time.UnixMilli(), e.Encode(), localMessage)
	return err
}

// EventBounds says which audit events the state holds: those with First <= Seq < Next.
// Those before First are in the archive.
type EventBounds struct {
	First, Next uint64
}

// ReadEventBounds returns the bounds of the audit log. A new reader that wants only future events starts at Next.
func ReadEventBounds(ctx context.Context, q Querier) (b EventBounds, err error) {
	err = q.QueryRowContext(ctx, `SELECT first, coalesce((SELECT max(seq) + 1 FROM audit_events), first) FROM audit_bounds`).
		Scan(&b.First, &b.Next)
	return b, err
}

// ReadEvents returns up to limit events from position from, oldest first. A consumer stores the Seq of its last event
// plus one as its cursor, and watches events.Name. If from is before EventBounds.First, the error is Stale with the
// reason "events-archived".
func ReadEvents(ctx context.Context, q Querier, from uint64, limit int) ([]events.Event, error) {
	b, err := ReadEventBounds(ctx, q)
	if err != nil {
		return nil, err
	}
	if from < b.First {
		return nil, fault.New(fault.Stale, "events-archived", "the state holds audit events from %d on, not from %d",
			b.First, from).
			Do("get the older events with `csm audit export`")
	}
	return Collect(ctx, q, scanEvent, selectEvents+"WHERE seq >= ? AND seq < ? ORDER BY seq", from, from+uint64(limit))
}

const selectEvents = "SELECT seq, revision, time, body, local_message FROM audit_events "

func scanEvent(row Scanner) (events.Event, error) {
	var entry events.Entry
	var at int64
	var message string
	if err := row.Scan(&entry.Seq, &entry.Revision, &at, &entry.Body, &message); err != nil {
		return events.Event{}, err
	}
	entry.Time = Time(at)
	e, err := entry.Event()
	if e.Message == "" {
		e.Message = message
	}
	return e, err
}

// ReadEntries returns the entries with from <= Seq < to that the state holds, oldest first.
func ReadEntries(ctx context.Context, q Querier, from, to uint64) ([]events.Entry, error) {
	return Collect(ctx, q, func(row Scanner) (e events.Entry, err error) {
		var at int64
		err = row.Scan(&e.Seq, &e.Revision, &at, &e.Body)
		e.Time = Time(at)
		return e, err
	}, "SELECT seq, revision, time, body FROM audit_events WHERE seq >= ? AND seq < ? ORDER BY seq", from, to)
}

// PruneEvents deletes the events before position below. The caller has archived them, and bounds their number.
func PruneEvents(a *Apply, below uint64) error {
	b, err := ReadEventBounds(a.ctx, a.q)
	if err != nil {
		return err
	}
	if below < b.First || below > b.Next {
		return fault.New(fault.Stale, "events-moved", "audit events before %d cannot be pruned: the state holds %d to %d",
			below, b.First, b.Next)
	}
	for _, statement := range []string{
		"DELETE FROM audit_events WHERE seq < ?",
		fmt.Sprintf("DELETE FROM audit_index WHERE span < ? / %d", EventSpan),
		"UPDATE audit_bounds SET first = ?",
	} {
		if _, err := a.Exec(statement, below); err != nil {
			return err
		}
	}
	return nil
}

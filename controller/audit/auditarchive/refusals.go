package auditarchive

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
)

// refusalText returns the Body of an event's record. The text of a refused command is not part of the hashed event,
// because releases word it differently. Searches and channels show it all the same.
func refusalText(e events.Event) []byte {
	if e.Result == events.OK {
		return nil
	}
	return []byte(e.Message)
}

// decode returns the event of a record of a segment, with the text of its refusal.
func (r Reader) decode(ctx context.Context, s archive.Segment, record archive.Record, texts *map[uint64][]byte) (events.Event, error) {
	e, err := entryOf(record).Event()
	if err != nil || e.Result == events.OK || e.Message != "" {
		return e, err
	}
	if *texts == nil {
		*texts, err = r.Archive.Bodies(ctx, s)
	}
	e.Message = string((*texts)[record.Key])
	return e, err
}

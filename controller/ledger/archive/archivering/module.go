// Package archivering keeps the archive's segments on Cassandra while the ledger is there, and moves audit events into
// such segments. It owns the table segments, and writes the catalog's note of where a segment is.
//
// An event leaves the state, and a segment changes its place, only by a command that follows the read-back of the copy.
package archivering

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Direction reports whether new records go to Cassandra. It must be deterministic, because Apply calls it.
type Direction func(context.Context, state.Querier) (bool, error)

// Module returns the commands that put segments on Cassandra. events is the source of audit events.
func Module(events archive.Source, toCassandra Direction) state.Module {
	return state.Module{
		Name: "archivering",
		Commands: func(r *state.Registry) {
			state.Handle(r, func(a *state.Apply, c *clusterv1.CommitLedgerSegments) (*clusterv1.Empty, error) {
				return &clusterv1.Empty{}, commit(a, c, events, toCassandra)
			})
			state.Handle(r, func(a *state.Apply, c *clusterv1.RelocateSegments) (*clusterv1.Empty, error) {
				return &clusterv1.Empty{}, relocate(a, c.Ids, c.ToLedger, toCassandra)
			})
			r.Routine(&clusterv1.CommitLedgerSegments{}, &clusterv1.RelocateSegments{})
			r.Untracked(&clusterv1.CommitLedgerSegments{})
			r.Untracked(&clusterv1.RelocateSegments{})
		},
	}
}

func commit(a *state.Apply, c *clusterv1.CommitLedgerSegments, events archive.Source, toCassandra Direction) error {
	if err := events.Remove(a, c.Receipt); err != nil {
		return err
	}
	if err := archive.AddSegments(a, c.Segments); err != nil {
		return err
	}
	var ids []string
	for _, s := range c.Segments {
		ids = append(ids, s.Id)
	}
	return relocate(a, ids, true, toCassandra)
}

// relocate is refused against the ledger's direction, so nothing reaches Cassandra after a migration back has begun.
func relocate(a *state.Apply, ids []string, toLedger bool, toCassandra Direction) error {
	wanted, err := toCassandra(a.Context(), a.Querier())
	if err != nil {
		return err
	}
	if wanted != toLedger {
		return fault.New(fault.Stale, "ledger-changed", "the kind of the ledger changed while segments were copied").Do("try again")
	}
	for _, id := range ids {
		if _, err := a.Exec(`UPDATE archive_segments SET in_ledger = ? WHERE id = ?`, toLedger, id); err != nil {
			return err
		}
		a.Touch(state.Updated, archive.Segment{ID: id}.Name())
	}
	return nil
}

package archive

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"time"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// isUnreachable reports whether a store could not be asked. That says nothing about the file.
func isUnreachable(err error) bool { return fault.Is(err, fault.Unavailable) }

// WriteToLedger stores records on Cassandra, one segment for each kind and tenant. A command must add them to the catalog.
func (a *Archive) WriteToLedger(ctx context.Context, records []Record) ([]*clusterv1.ArchiveSegment, error) {
	onLedger := a.Options
	onLedger.Store = a.Ledger
	return New(onLedger).write(ctx, records)
}

func (a *Archive) storeOf(s Segment) Store {
	if s.InLedger && a.Ledger != nil {
		return ledgerStore{Store: a.Ledger, local: a.Store}
	}
	return a.Store
}

// ledgerStore falls back on the controllers' own files. They have them after a restore, after a search of the backups,
// and for an hour after a migration.
type ledgerStore struct {
	Store
	local Store
}

func (s ledgerStore) Open(ctx context.Context, id string) (io.ReadCloser, error) {
	file, err := s.Store.Open(ctx, id)
	if isUnreachable(err) {
		if file, err := s.local.Open(ctx, id); err == nil {
			return file, nil
		}
	}
	return file, err
}

// Repair implements Repairer.
func (s ledgerStore) Repair(ctx context.Context, id string) error {
	file, err := ReadVerified(ctx, s.local, id)
	if isLost(err) && repair(ctx, s.local, id, err) == nil {
		file, err = ReadVerified(ctx, s.local, id)
	}
	if err != nil {
		return errors.New("no controller has a copy to give to Cassandra")
	}
	return s.Put(ctx, id, file)
}

// ledgerHolds reports whether a controller can do without its own file of a segment.
func (a *Archive) ledgerHolds(ctx context.Context, s Segment) bool {
	if !s.InLedger || a.Ledger == nil {
		return false
	}
	if s.Shredded {
		return true
	}
	_, err := ReadVerified(ctx, a.Ledger, s.ID)
	return err == nil
}

// listLedgerEvery spaces out the listings of the segments on Cassandra, because each asks all nodes.
const listLedgerEvery = time.Minute

// ledgerListing holds what Cassandra had of the segments that the catalog placed there.
type ledgerListing struct {
	at    time.Time
	files map[string]Object
}

// copies returns the files on Cassandra by ID, with an empty Object for a missing one. It leaves out the segments that
// are newer than the listing, and all of them while the ring is unreachable, which the connection reports.
func (l *ledgerListing) copies(ctx context.Context, a *Archive, catalog []Segment) map[string]Object {
	inLedger := slices.ContainsFunc(catalog, func(s Segment) bool { return s.InLedger })
	if inLedger && a.Ledger != nil && a.Clock.Since(l.at) > listLedgerEvery {
		*l = ledgerListing{}
		if objects, err := a.Ledger.List(ctx); err == nil {
			*l = ledgerListing{at: a.Clock.Now(), files: expected(catalog, objects)}
		}
	}
	copies := make(map[string]Object, len(catalog))
	maps.Copy(copies, l.files)
	return copies
}

func expected(catalog []Segment, objects []Object) map[string]Object {
	files := map[string]Object{}
	for _, s := range catalog {
		if s.InLedger {
			files[s.ID] = Object{}
		}
	}
	for _, o := range objects {
		if _, ok := files[o.ID]; ok {
			files[o.ID] = o
		}
	}
	return files
}

package archivering

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// orphanAge exceeds the time from writing a segment to its command.
const orphanAge = time.Hour

// Sweep deletes the segments that the catalog does not place on Cassandra: expired ones, those that have moved back,
// and those of interrupted moves. linearize waits until the local catalog is current.
//
// It keeps what was written before the last restore and is unknown since. That is what the backup lacked, and a newer
// backup may still need it. Known segments get a new time instead, so that their retention period applies again.
func (s Store) Sweep(ctx context.Context, a *archive.Archive, linearize func(context.Context) error) error {
	objects, err := s.List(ctx)
	if err != nil || len(objects) == 0 {
		return err
	}
	if err := linearize(ctx); err != nil {
		return err
	}
	era, err := state.Read(ctx, a.State, members.LastEra)
	if err != nil {
		return err
	}
	catalog, err := a.List(ctx, archive.Query{Shredded: true})
	if err != nil {
		return err
	}
	known := map[string]archive.Segment{}
	for _, segment := range catalog {
		known[segment.ID] = segment
	}
	for _, o := range objects {
		segment, isKnown := known[o.ID]
		switch inherited := o.Modified.Before(era.Begun); {
		case inherited && isKnown:
			err = s.touch(ctx, o.ID, era.Begun)
		case isKnown && !segment.InLedger && !segment.Shredded && !hasCopy(ctx, a, o.ID):
			// The ring was given up and has returned, so this may be the only copy.
			if file, unread := archive.ReadVerified(ctx, s, o.ID); unread == nil {
				err = a.Store.Put(ctx, o.ID, file)
			}
		case !inherited && !segment.InLedger && s.Clock.Since(o.Modified) > orphanAge:
			err = a.Ledger.Delete(ctx, o.ID) // also deletes a copy in a bucket
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func hasCopy(ctx context.Context, a *archive.Archive, id string) bool {
	_, err := a.File(ctx, id)
	return err == nil
}

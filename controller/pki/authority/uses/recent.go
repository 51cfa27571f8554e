package uses

import (
	"context"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"
)

// An answer that took longer than slowAfter, as in a large ledger, is kept for keepFor.
const (
	slowAfter = 250 * time.Millisecond
	keepFor   = time.Minute
)

type answer struct {
	uses []AuthorityUse
	at   time.Time
}

// Recent returns a Finder for health checks, which ask every few seconds. Its answers may be a minute old.
// Do not use it for plans, or to answer a user.
func (find Finder) Recent(clock clockwork.Clock) Finder {
	var slow sync.Map // CA's name -> answer

	return func(ctx context.Context, ca string) ([]AuthorityUse, error) {
		now := clock.Now()
		if kept, ok := slow.Load(ca); ok && now.Sub(kept.(answer).at) < keepFor {
			return kept.(answer).uses, nil
		}
		slow.Delete(ca)

		all, err := find(ctx, ca)
		if err == nil && clock.Since(now) > slowAfter {
			slow.Store(ca, answer{all, now})
		}
		return all, err
	}
}

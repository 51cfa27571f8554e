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

// Recent returns a Finder for health checks, metrics and the list of expiries, which ask about every CA every few seconds.
// Its answers may be a minute old, so nothing that changes or deletes a CA may rely on them.
func (find Finder) Recent(clock clockwork.Clock) Finder {
	var slow sync.Map // CA's name -> answer

	return func(ctx context.Context, ca string) ([]AuthorityUse, error) {
		now := clock.Now()

		// Drop every old answer, so that those of deleted CAs do not pile up.
		for name, kept := range slow.Range {
			if now.Sub(kept.(answer).at) >= keepFor {
				slow.Delete(name)
			}
		}

		if kept, ok := slow.Load(ca); ok {
			return kept.(answer).uses, nil
		}

		all, err := find(ctx, ca)
		if err == nil && clock.Since(now) > slowAfter {
			slow.Store(ca, answer{all, now})
		}
		return all, err
	}
}

package upkeep

import (
	"context"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// verifyEvery is how often the leader compares the states of all controllers.
const verifyEvery = 6 * time.Hour

// verifyLoop periodically checks that all controllers have the same state, while this one is the leader.
func (u *Upkeep) verifyLoop(ctx context.Context) error {
	for next := time.Minute; wait(ctx, nil, next); {
		next = verifyEvery
		if !u.Node.IsLeader() {
			u.Domain.Metrics.Mismatch.Set(0)
			next = 10 * time.Minute
			continue
		}
		bounded, cancel := context.WithTimeout(ctx, 5*time.Minute)
		differ, err := u.compareStates(bounded)
		cancel()
		if err != nil {
			u.Logger.Warn("failed to compare the states of the controllers", "error", err)
			next = 10 * time.Minute
			continue
		}
		u.Domain.Metrics.Mismatch.Set(float64(differ))
		if differ > 0 {
			u.Logger.Error("the states of controllers differ: `csm status --verify` shows them; remove those that differ and join them again",
				"controllers", differ)
			continue
		}
		u.Domain.Metrics.Verified.SetToCurrentTime()
	}
	return nil
}

// compareStates counts the controllers whose state differs from this one's at the same index. If none differs but some
// did not answer, it returns an error.
func (u *Upkeep) compareStates(ctx context.Context) (int, error) {
	sums, err := u.Node.Verify(ctx, "system")
	if err != nil {
		return 0, err
	}
	own, differ := -1, 0
	var missing []error
	for i, c := range sums {
		if c.Name == u.Installation.Name && c.Err == nil {
			own = i
		}
	}
	for _, c := range sums {
		switch {
		case c.Err != nil:
			missing = append(missing, fault.Wrap(c.Err, fault.Unavailable, "no-checksum", "%s gave no checksum", c.Name))
		case own >= 0 && c.Index == sums[own].Index && c.Sum != sums[own].Sum:
			differ++
		}
	}
	if differ > 0 {
		return differ, nil
	}
	return 0, errors.Join(missing...)
}

package localkek

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// CheckSealsEvery is the interval of the tests. So it is also how long an old version of a seal's key stays in use.
	CheckSealsEvery = 10 * time.Minute
	// recheckAfter is the interval while a seal has a problem.
	recheckAfter = time.Minute
	// staleAfter is the age at which a test says nothing any more.
	staleAfter = 3 * CheckSealsEvery
)

// SealStatus is the result of the latest test of the seals.
type SealStatus struct {
	Time  time.Time
	Seals []keyring.SealResult
	// HasCustodians says that custodians can open the key. Only they can test that.
	HasCustodians bool
	// FileErr is set if kek.json is damaged, and cannot be replaced.
	FileErr error
	// ProblemSince is when the present run of tests with a problem began. It is zero if there is none.
	ProblemSince time.Time
}

// RestartFails reports whether nothing would open the key at the next start.
func (s SealStatus) RestartFails() bool {
	opens := s.HasCustodians || slices.ContainsFunc(s.Seals, func(r keyring.SealResult) bool { return r.Opens })
	return s.FileErr != nil || !opens
}

func (s SealStatus) hasProblem() bool {
	return s.FileErr != nil || slices.ContainsFunc(s.Seals, func(r keyring.SealResult) bool { return r.Err != nil })
}

// Seals returns the latest test. known is false if there is no recent one.
func (k *Keeper) Seals() (s SealStatus, known bool) {
	latest := k.seals.Load()
	if latest == nil || k.Clock.Since(latest.Time) > staleAfter {
		return s, false
	}
	return *latest, true
}

// WatchSeals tests the seals as soon as the key is open, and then periodically until ctx is done.
func (k *Keeper) WatchSeals(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-k.Clock.After(k.CheckSeals()):
		}
	}
}

// CheckSeals tests the seals once, and returns the pause before the next test. Calls must not overlap.
func (k *Keeper) CheckSeals() (pause time.Duration) {
	if k.KEK.Sealed() {
		return retryPause
	}

	var previous SealStatus
	if latest := k.seals.Load(); latest != nil {
		previous = *latest
	}
	var skip []string
	kept := slices.DeleteFunc(slices.Clone(previous.Seals), func(r keyring.SealResult) bool { return !mayLockToken(r.Err) })
	for _, r := range kept {
		skip = append(skip, r.Kind)
	}

	results, err := k.KEK.CheckSeals(skip...)
	if errors.Is(err, keyring.ErrRewritten) {
		return retryPause
	}

	now := SealStatus{Time: k.Clock.Now(), Seals: append(results, kept...), FileErr: err}
	_, now.HasCustodians = k.KEK.Custodians()
	pause = CheckSealsEvery
	if now.hasProblem() {
		pause, now.ProblemSince = recheckAfter, previous.ProblemSince
		if now.ProblemSince.IsZero() {
			now.ProblemSince = now.Time
		}
	}

	k.logSeals(previous, now)
	k.seals.Store(&now)
	return pause
}

// mayLockToken reports whether an HSM refused its PIN, and the sealer could not record that. Each further test would
// send the PIN again.
func mayLockToken(err error) bool {
	return fault.Is(err, fault.Invalid) && fault.HasReason(err, "seal-token")
}

func (k *Keeper) logSeals(previous, now SealStatus) {
	if now.FileErr != nil {
		k.Logger.Warn("failed to replace the damaged file of the key encryption key", "error", now.FileErr)
	}
	for _, r := range now.Seals {
		if r.Err != nil {
			k.Logger.Warn("a seal failed its test", "seal", r.Kind, "opens", r.Opens, "error", r.Err)
		}
	}
	if previous.hasProblem() && !now.hasProblem() {
		k.Logger.Info("all seals pass their test again")
	}
}

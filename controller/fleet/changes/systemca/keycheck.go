package systemca

import (
	"context"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// testKeyEvery is long because the record of an HSM's operations keeps each test. A failed test is repeated at each call.
const testKeyEvery = 5 * time.Minute

var systemKeyOut = health.Define(health.Kind{Type: "system-key-out", Scope: health.System, Severity: health.Error,
	Check: health.CheckControllers, Runbook: "system-key-lost",
	Doc: "The system CA's key is in an HSM or Vault, and does not sign."})

// keyTest is the result of one test. since is when the key began to give this result.
type keyTest struct {
	key         string
	time, since time.Time
	err         error
}

// TestKey lets the system CA's key sign if an HSM or Vault holds it. Each unsealed controller calls it every few seconds.
// An idle system may not use the key for weeks, so a token that lost it would look well until identities are about to expire.
func (r *Rotations) TestKey(ctx context.Context) error {
	desired, err := r.DesiredRoots(ctx)
	if err != nil {
		return err
	}
	root := desired.Signing
	if root == nil || root.Holder() == "" {
		r.keyTest.Store(nil)
		return nil
	}

	last, now := r.keyTest.Load(), r.clock.Now()
	isSameKey := last != nil && last.key == root.Key
	if isSameKey && last.err == nil && now.Sub(last.time) < testKeyEvery {
		return nil
	}

	next := &keyTest{key: root.Key, time: now, since: now, err: r.roots.CheckSystemKey(ctx, root, systemActor)}
	if isSameKey && last.err != nil && next.err != nil {
		next.since = last.since
	}
	r.keyTest.Store(next)
	return nil
}

// KeyFails reports whether the key failed its last test on this controller. tested is false for a key in the state.
func (r *Rotations) KeyFails() (fails, tested bool) {
	last := r.keyTest.Load()
	return last != nil && last.err != nil, last != nil
}

// KeyConditions reports a failed test of the key. controller is this controller's name.
func (r *Rotations) KeyConditions(controller string) []health.Condition {
	last := r.keyTest.Load()
	if last == nil || last.err == nil {
		return nil
	}

	return []health.Condition{systemKeyOut.On(authority.SystemName,
		"%s cannot sign with the system CA's key, so no identity is issued or renewed: %s", controller,
		fault.From(errors.Unwrap(last.err)).Message).
		From(last.since).Do("bring the HSM or Vault back within 9 days, before the first identities expire")}
}

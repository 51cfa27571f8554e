package systemca

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// checkKeyEvery is long because the record of an HSM's operations keeps each test. A failed test is repeated sooner.
const checkKeyEvery = 5 * time.Minute

var systemKeyOut = health.Define(health.Kind{Type: "system-key-out", Scope: health.System, Severity: health.Error,
	Check: health.CheckControllers, Runbook: "system-key-lost",
	Doc: "The system CA's key is in an HSM or Vault, and does not sign."})

// KeyCheck tests the system CA's key if an HSM or Vault holds it. An idle system may not use that key for weeks, so a
// token that has lost it would otherwise look well until identities are about to expire.
type KeyCheck struct {
	Rotations  *Rotations
	Controller string
	// Unsealed reports whether this controller may use keys.
	Unsealed func() bool

	mu   sync.Mutex
	last keyTest
}

// keyTest is the result of one test. failingSince is zero if err is nil.
type keyTest struct {
	key                string
	time, failingSince time.Time
	err                error
}

// Run tests the key if that is due. Each controller calls it every few seconds.
func (c *KeyCheck) Run(ctx context.Context) error {
	desired, err := c.Rotations.DesiredRoots(ctx)
	if err != nil || desired.Signing == nil {
		return err
	}

	root, now := desired.Signing, c.Rotations.clock.Now()
	last := c.result()
	if last.key != root.Key {
		last = keyTest{}
	}
	if root.Holder() == "" || !c.Unsealed() { // a sealed controller has its own condition
		c.setResult(keyTest{})
		return nil
	}
	if last.err == nil && now.Sub(last.time) < checkKeyEvery {
		return nil
	}

	next := keyTest{key: root.Key, time: now, err: c.Rotations.roots.CheckSystemKey(ctx, root, systemActor)}
	switch {
	case ctx.Err() != nil:
		return nil
	case next.err != nil && last.err != nil:
		next.failingSince = last.failingSince
	case next.err != nil:
		next.failingSince = now
	}
	c.setResult(next)
	return nil
}

func (c *KeyCheck) result() keyTest {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

func (c *KeyCheck) setResult(t keyTest) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = t
}

// Conditions reports a failed test.
func (c *KeyCheck) Conditions() []health.Condition {
	last := c.result()
	if last.err == nil {
		return nil
	}

	return []health.Condition{systemKeyOut.On(authority.SystemName,
		"%s cannot sign with the system CA's key, so no identity is issued or renewed: %s", c.Controller, fault.From(errors.Unwrap(last.err)).Message).
		From(last.failingSince).Do("bring the HSM or Vault back within 9 days, before the first identities expire")}
}

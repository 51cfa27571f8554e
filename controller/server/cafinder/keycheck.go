package cafinder

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// testKeyEvery is long because the record of an HSM's operations keeps each test. A failed test is repeated at each call.
const testKeyEvery = 5 * time.Minute

// keyTests holds the newest test of each key, by the key's name.
type keyTests map[string]keyTest

type keyTest struct {
	time time.Time
	err  error
}

// TestKeys calls sign for each CA that signs for a ring with a key in an HSM or Vault. A peer CA may not sign for weeks, so a token
// that lost its key would look well until the next renewal. serves says whether this controller may use a tenant's keys.
func (f *Finder) TestKeys(ctx context.Context, serves func(tenant string) bool, sign func(context.Context, *authority.Issuer) error) error {
	now := f.Env.Clock.Now()
	rings, err := state.Read(ctx, f.Env.Store, func(ctx context.Context, q state.Querier) ([]ring, error) {
		return readRings(ctx, q, now, `1`)
	})
	if err != nil {
		return err
	}

	var issuers []authority.Issuer
	for _, r := range rings {
		if serves(r.ca.Tenant) {
			issuers = slices.Concat(issuers, r.issuing(), r.peerSigners())
		}
	}

	tests := f.lastKeyTests().repeat(issuers, now, func(i *authority.Issuer) error { return sign(ctx, i) })
	if ctx.Err() == nil {
		f.keyTests.Store(&tests)
	}
	return nil
}

func (f *Finder) lastKeyTests() keyTests {
	if tests := f.keyTests.Load(); tests != nil {
		return *tests
	}
	return nil
}

// repeat tests the keys that are due, and forgets those of other issuers.
func (t keyTests) repeat(issuers []authority.Issuer, now time.Time, sign func(*authority.Issuer) error) keyTests {
	next := keyTests{}
	for _, i := range issuers {
		if _, isDone := next[i.Key]; isDone || i.Holder() == "" {
			continue
		}

		last := t[i.Key]
		if last.err != nil || now.Sub(last.time) >= testKeyEvery {
			last = keyTest{now, sign(&i)}
		}
		next[i.Key] = last
	}
	return next
}

// issuing returns the ring's active issuing CAs. If one fails, another signs.
func (r ring) issuing() []authority.Issuer {
	return slices.DeleteFunc(slices.Clone(r.ca.Issuers), func(i authority.Issuer) bool {
		return i.Kind != authority.Issuing || i.State != authority.Active
	})
}

func (r ring) peerSigners() (out []authority.Issuer) {
	for _, s := range r.slots {
		if s.Signer != nil && s.Root.Authority == r.ca.Name {
			out = append(out, *s.Signer)
		}
	}
	return out
}

// judgeKeys returns why the ring's stores cannot be renewed although the state has its CAs. It is pure.
func (r ring) judgeKeys(tests keyTests) (_ health.Condition, found bool) {
	id := resource.Last(r.name)
	works := func(i authority.Issuer) bool { return tests[i.Key].err == nil }
	cause := func(i authority.Issuer) string { return fault.From(tests[i.Key].err).Message }

	if issuing := r.issuing(); len(issuing) > 0 && !slices.ContainsFunc(issuing, works) {
		return cannotRenew.On(r.name, "the nodes of %s cannot be renewed: no issuing key of %s signs: %s",
			id, resource.Last(r.ca.Name), cause(issuing[0])).
			Fix("bring the HSM or Vault back; if the keys are lost, create an issuing CA. See {}", "csm ca get "+resource.Last(r.ca.Name)), true
	}

	for _, peer := range r.peerSigners() {
		if !works(peer) {
			return cannotRenew.On(r.name, "the internode ports of %s cannot be renewed: the key of their peer CA does not sign: %s", id, cause(peer)).
				Fix("bring the HSM or Vault back; if the key is lost, replace the CA without a restart: {}", "csm rotation plan --internode -c "+id).
				Via(health.StartRotation), true
		}
	}
	return health.Condition{}, false
}

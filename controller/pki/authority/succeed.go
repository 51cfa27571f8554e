package authority

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// An issuing CA under our own root is replaced before it expires. Nodes trust the root, so they only see a different
// chain at their next renewal.

const (
	// longestLeaf is the longest leaf lifetime that public rules and the templates allow. No leaf outlives its issuer, so
	// an issuer with less time left shortens leaves.
	longestLeaf = 398 * 24 * time.Hour
	// renewalMargin is the time to fix a failure to create the successor before leaves get shorter.
	renewalMargin = 30 * 24 * time.Hour
)

// renewalDue reports whether an issuer is so close to expiry that it needs a successor. A short-lived issuer is
// replaced after half of its lifetime. until is when a new successor would expire; one that gains no time is not
// created.
func renewalDue(notBefore, notAfter, until, now time.Time) bool {
	left := notAfter.Sub(now)
	return left < min(notAfter.Sub(notBefore)/2, longestLeaf+renewalMargin) && until.Sub(notAfter) >= renewalMargin
}

// Signs reports whether an issuing CA is the one that signs for its region: the newest active one.
func (a *Authority) Signs(i *Issuer) bool {
	for k := range a.Issuers {
		o := &a.Issuers[k]
		if o.Kind == Issuing && o.State == Active && o.Region == i.Region && o.Name != i.Name &&
			(o.CreateTime.After(i.CreateTime) || o.CreateTime.Equal(i.CreateTime) && o.Name < i.Name) {
			return false
		}
	}
	return i.State == Active
}

// UnderOwnRoot reports whether the root that signed an issuing CA is in the keyring.
func (a *Authority) UnderOwnRoot(i *Issuer) bool {
	parent := a.findIssuer(i.Parent)
	return i.Kind == Issuing && !i.External() && parent != nil && parent.Kind == Root && !parent.External()
}

// upkeepPlan lists the work that is due for an authority's issuing CAs.
type upkeepPlan struct {
	// Issuers in replace need a successor. Those in retire have one, and are retired once their last certificate has expired.
	replace, retire []*Issuer
}

// planUpkeep returns the work that is due. It is pure.
func (a *Authority) planUpkeep(now time.Time) (u upkeepPlan) {
	root := newestRoot(a)
	if root == nil || root.External() || root.Shredded() || a.State != Active || a.Name == SystemName ||
		now.After(root.Certificate.NotAfter) {
		return u
	}
	until := now.Add(IssuerValidity)
	if end := root.Certificate.NotAfter; end.Before(until) {
		until = end
	}
	for k := range a.Issuers {
		i := &a.Issuers[k]
		if i.State != Active || !a.UnderOwnRoot(i) {
			continue
		}
		c := i.Certificate
		switch signs := a.Signs(i); {
		case signs && renewalDue(c.NotBefore, c.NotAfter, until, now):
			u.replace = append(u.replace, i)
		case !signs && renewalDue(c.NotBefore, c.NotAfter, c.NotAfter.Add(renewalMargin), now):
			u.retire = append(u.retire, i)
		}
	}
	return u
}

// Upkeep replaces the issuing CAs of all tenants that are close to expiry, and retires unused ones. The leader calls it
// regularly, and it is idempotent.
func (s *Authorities) Upkeep(ctx context.Context) error {
	if s.options.KeepIssuers {
		return nil
	}
	var all []Authority
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		all, err = readAuthorities(ctx, q, `a.tenant <> ''`)
		return err
	})
	for k := range all {
		if !tenantscope.Covers(ctx, all[k].Name) {
			continue
		}
		u := all[k].planUpkeep(s.clock.Now())
		for _, i := range u.replace {
			err = errors.Join(err, s.createSuccessor(ctx, &all[k], i))
		}
		if !s.store.MayPrune() { // a retirement is final
			continue
		}
		for _, i := range u.retire {
			err = errors.Join(err, s.retireIfUnused(ctx, i))
		}
	}
	return err
}

// systemActor is the actor of commands that CSM proposes by itself.
const systemActor = "system"

func (s *Authorities) createSuccessor(ctx context.Context, a *Authority, old *Issuer) error {
	root := newestRoot(a)
	if !s.keysReachable(ctx, root) { // otherwise each attempt would leave an unused key behind
		return fault.New(fault.Unavailable, "root-unreachable", "%s needs a successor, and the key of %s is out of reach",
			old.Name, root.Name).Do("`csm key hsm list` and `csm key kek list` show what is missing")
	}
	reason := fmt.Sprintf("%s ends on %s: its successor signs from now on", resource.Last(old.Name),
		old.Certificate.NotAfter.Format(time.DateOnly))
	_, err := s.createIssuer(ctx, a, root, old.Region, systemActor, reason)
	if fault.HasReason(err, "issuer-exists") { // another leader was faster
		return nil
	}
	return err
}

func (s *Authorities) retireIfUnused(ctx context.Context, i *Issuer) error {
	var needed bool
	err := s.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		needed, err = lookup.HasLiving(ctx, q, i.Name, s.clock.Now())
		return err
	})
	if err != nil || needed {
		return err
	}
	return s.SetState(ctx, i.Name, Retired, systemActor,
		"a newer issuing CA signs for "+i.Region+", and all certificates of this one have expired")
}

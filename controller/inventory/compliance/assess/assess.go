// Package assess evaluates a tenant's rules over its subjects, and records the results and findings.
//
// Subjects are streamed. For each rule it keeps counts, a few pieces of evidence and the findings with the highest risk,
// so its memory does not grow with the number of certificates.
package assess

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Assessor assesses tenants.
type Assessor struct {
	Store   state.Viewer
	Log     state.Log
	Clock   clockwork.Clock
	Sources []Source
	// Certificates is a source that also reads all tenants in one pass, for the tenant "".
	Certificates Source
}

// stored is what the state holds before an assessment.
type stored struct {
	settings   compliance.Settings
	profiles   []compliance.Profile
	assessment compliance.Assessment
	findings   []compliance.RiskFinding
}

func (a *Assessor) read(ctx context.Context, tenant string, now time.Time) (stored, error) {
	return state.Read(ctx, a.Store, func(ctx context.Context, q state.Querier) (s stored, _ error) {
		var errs [4]error
		s.settings, errs[0] = compliance.ReadSettings(ctx, q, tenant)
		s.profiles, errs[1] = compliance.Profiles.Where(ctx, q, `tenant = ?`, tenant)
		s.assessment, errs[2] = compliance.ReadRecorded(ctx, q, tenant)
		s.findings, errs[3] = compliance.ReadFindings(ctx, q, tenant, now)
		return s, errors.Join(errs[:]...)
	})
}

// Assess assesses tenants, given by their IDs. If a source fails, the tenant's results stay as they are, so that no
// finding is resolved by mistake.
func (a *Assessor) Assess(ctx context.Context, tenants ...string) (failures error) {
	now := a.Clock.Now()
	runs := map[string]*run{}
	for _, tenant := range tenants {
		r, err := a.begin(ctx, tenant, now, nil)
		if err == nil {
			err = a.readSources(ctx, tenant, now, func(s *Subject) { r.take(ctx, s) })
		}
		if err != nil {
			failures = errors.Join(failures, fmt.Errorf("assess tenant %s: %w", tenant, err))
		} else {
			runs[tenant] = r
		}
	}
	if len(runs) == 0 {
		return failures
	}
	only := ""
	if len(tenants) == 1 {
		only = tenants[0]
	}
	ctx = partial.AllowAcross(ctx, only)
	err := a.Certificates(ctx, only, now, func(s *Subject) {
		if r := runs[events.TenantOf(s.Resource)]; r != nil {
			r.take(ctx, s)
		}
	})
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return errors.Join(failures, err)
	}
	for tenant, r := range runs {
		if slices.Contains(partial.Omitted(ctx), resource.Tenant(tenant)) {
			failures = errors.Join(failures, fmt.Errorf("assess tenant %s: its certificates are readable only in its regions", tenant))
			continue
		}
		err := compliance.Record(ctx, a.Log, tenant, r.before.assessment, r.assessment(now), findingChanges(r.trackers, r.before.findings))
		if err != nil && !fault.HasReason(err, "assessment-overtaken") {
			failures = errors.Join(failures, fmt.Errorf("record the assessment of tenant %s: %w", tenant, err))
		}
	}
	return failures
}

// run is one assessment of one tenant.
type run struct {
	now      time.Time
	before   stored
	profiles []*catalog.Profile
	enforced []string
	trackers []*tracker
	byKind   map[string][]*tracker
	// current is a copy of the subject, because sources reuse theirs.
	current Subject
	nodes   map[string]nodeOrigin
}

// begin compiles a tenant's rules.
func (a *Assessor) begin(ctx context.Context, tenant string, now time.Time, each compliance.EachSubject) (*run, error) {
	before, err := a.read(ctx, tenant, now)
	if err != nil {
		return nil, err
	}
	r := &run{now: now, before: before, profiles: slices.Clone(catalog.BuiltIn()), enforced: before.settings.Enforced,
		byKind: map[string][]*tracker{}, nodes: map[string]nodeOrigin{}}
	for _, own := range before.profiles {
		id := resource.Last(own.Name)
		p, err := catalog.Parse(id, id, own.Document)
		if err != nil {
			return nil, err
		}
		r.profiles, r.enforced = append(r.profiles, p), append(r.enforced, id)
	}
	r.trackers = newTrackers(tenant, r.profiles, r.enforced, before.findings)
	for _, t := range r.trackers {
		t.now, t.each = now, each
		r.byKind[t.rule.Subject] = append(r.byKind[t.rule.Subject], t)
	}
	return r, nil
}

// readSources passes the subjects of Sources to take.
func (a *Assessor) readSources(ctx context.Context, tenant string, now time.Time, take func(*Subject)) error {
	for _, source := range a.Sources {
		if err := source(ctx, tenant, now, take); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) take(ctx context.Context, s *Subject) {
	r.current = *s
	r.dateByNode(&r.current)
	r.current.Unknown = r.current.doubt(r.now)
	for _, t := range r.byKind[s.Kind] {
		t.assess(ctx, &r.current)
	}
}

func (r *run) assessment(now time.Time) compliance.Assessment {
	a := compliance.Assessment{Time: now}
	for _, t := range r.trackers {
		a.Rules = append(a.Rules, t.result())
	}
	for _, p := range r.profiles {
		a.Profiles = append(a.Profiles, profileResult(p, slices.Contains(r.enforced, p.ID()), &a))
	}
	return a
}

func newTrackers(tenant string, profiles []*catalog.Profile, enforced []string, findings []compliance.RiskFinding) (all []*tracker) {
	byID := map[string]*tracker{}
	for _, p := range profiles {
		for i := range p.Rules {
			t := newTracker(tenant, &p.Rules[i])
			t.enforced = !slices.Contains(catalog.BuiltInIDs, p.ID())
			all, byID[t.rule.ID] = append(all, t), t
		}
		for _, c := range p.Controls {
			for _, id := range c.Rules {
				byID[id].enforced = byID[id].enforced || slices.Contains(enforced, p.ID())
			}
		}
	}
	for i, f := range findings {
		if t := byID[f.Rule]; t != nil {
			t.history.add(&findings[i])
		}
	}
	return all
}

// findingChanges also drops the findings of rules that no longer exist.
func findingChanges(trackers []*tracker, before []compliance.RiskFinding) (all []compliance.FindingChanges) {
	exists := map[string]bool{}
	for _, t := range trackers {
		all, exists[t.rule.ID] = append(all, t.changes()), true
	}
	orphans := map[string][]string{}
	for _, f := range before {
		if !exists[f.Rule] {
			orphans[f.Rule] = append(orphans[f.Rule], f.Name)
		}
	}
	for rule, names := range orphans {
		all = append(all, compliance.FindingChanges{Rule: rule, Dropped: names})
	}
	return slices.DeleteFunc(all, func(c compliance.FindingChanges) bool { return len(c.Put)+len(c.Resolved)+len(c.Dropped) == 0 })
}

// profileResult leaves attestations and reasons to readers, so that a profile's result fits into one command.
func profileResult(p *catalog.Profile, enforced bool, a *compliance.Assessment) compliance.ProfileResult {
	out := p.Decide(a)
	out.Enforced = enforced
	for i := range out.Controls {
		out.Controls[i].Reason = ""
	}
	return out
}

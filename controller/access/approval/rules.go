package approval

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Actions are the actions that rules can name.
var Actions = []string{plan.ChangePolicy, plan.ExportKey, plan.Remediate, plan.RetireRoot, plan.Shred, plan.SignCA,
	plan.AddNode, plan.GrantRole, plan.ImportCA, plan.ReachData, plan.Revoke}

// AllTemplates in Rules.Templates matches every template, also those that are created later.
const AllTemplates = "*"

// Bounds of Rules.ExpireAfter.
const (
	DefaultExpiry = 24 * time.Hour
	minExpiry     = 5 * time.Minute
	maxExpiry     = 30 * 24 * time.Hour
)

// Rules say which requests of a tenant need a second person. The zero value requires nothing.
type Rules struct {
	Actions, Templates []string
	// ExpireAfter is how long a request waits for a decision, and then how long it may be run.
	ExpireAfter time.Duration
	// Approvers is how many people approve a request: 1 or 2. In SetRules, zero keeps the present number.
	Approvers int
	Revision  uint64
}

// RulesName returns the resource name of a tenant's rules.
func RulesName(tenant string) string { return resource.Tenant(tenant) + "/approvalRules" }

// MayRequire reports whether some requests with this action need approval.
func (r Rules) MayRequire(action string) bool {
	switch action {
	case plan.Issue:
		return len(r.Templates) > 0
	case plan.RelaxApprovals:
		return len(r.Templates)+len(r.Actions) > 0 || r.Approvers > 1
	case plan.GrantAccess, plan.RemoveAccess:
		return true
	}
	return slices.Contains(r.Actions, action)
}

// Require reports whether the request with this plan needs approval.
func (r Rules) Require(p *plan.Plan) bool {
	covers := func(action string) bool {
		if action == plan.Issue {
			return r.coverTemplate(p.Template)
		}
		return r.MayRequire(action)
	}
	return covers(p.Action) || slices.ContainsFunc(p.Also, covers)
}

func (r Rules) coverTemplate(name string) bool {
	return slices.Contains(r.Templates, AllTemplates) || slices.Contains(r.Templates, name)
}

// Beyond returns the actions and templates that need approval under r but not under other.
func (r Rules) Beyond(other Rules) (actions, templates []string) {
	return slices.DeleteFunc(slices.Clone(r.Actions), other.MayRequire), slices.DeleteFunc(slices.Clone(r.Templates), other.coverTemplate)
}

// Normal validates the rules, and returns them sorted and with defaults.
func (r Rules) Normal() (Rules, error) {
	r.Actions = slices.Compact(slices.Sorted(slices.Values(r.Actions)))
	r.Templates = slices.Compact(slices.Sorted(slices.Values(r.Templates)))
	for _, action := range r.Actions {
		if !slices.Contains(Actions, action) {
			return r, fault.New(fault.Invalid, "bad-action", "there is no action %.40q", action).
				Do("use %s; choose certificates by their template", strings.Join(Actions, ", "))
		}
	}
	for _, name := range r.Templates {
		if err := resource.CheckID("template", name); err != nil && name != AllTemplates {
			return r, err
		}
	}
	if r.Approvers < 0 || r.Approvers > 2 {
		return r, fault.New(fault.Invalid, "bad-approvers", "a request cannot have %d approvers", r.Approvers).Do("use 1 or 2")
	}
	if r.ExpireAfter == 0 {
		r.ExpireAfter = DefaultExpiry
	}
	if r.ExpireAfter < minExpiry || r.ExpireAfter > maxExpiry {
		return r, fault.New(fault.Invalid, "bad-expiry", "approvals cannot expire after %s", r.ExpireAfter).Do("use 5m to 30d")
	}
	return r, nil
}

// SetRules replaces a tenant's rules. Rules that require less than before need the name of a running approval.
func (s *Approvals) SetRules(ctx context.Context, tenant string, r Rules, approval, actor string) error {
	r, err := r.Normal()
	if err != nil {
		return err
	}
	_, err = s.log.Propose(ctx, state.Proposal{Actor: actor, Tenant: tenant, Command: &clusterv1.SetApprovalRules{Tenant: tenant,
		Actions: r.Actions, Templates: r.Templates, ExpireAfterMs: r.ExpireAfter.Milliseconds(), Approval: approval,
		Approvers: uint32(r.Approvers)}})
	return err
}

// Rules returns a tenant's rules. It serves every request for a certificate, so it reads them only after a change.
func (s *Approvals) Rules(ctx context.Context, tenant string) (Rules, error) {
	all, err := s.rules.Get(s.store, []string{rulesChanged}, func(map[string]Rules) (map[string]Rules, error) {
		return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) (map[string]Rules, error) {
			return readRules(ctx, q, "")
		})
	})
	if err != nil {
		return Rules{}, err
	}
	return withDefaults(all[tenant]), nil
}

func withDefaults(r Rules) Rules {
	r.Approvers = max(r.Approvers, 1)
	if r.ExpireAfter == 0 {
		r.ExpireAfter = DefaultExpiry
	}
	return r
}

// readRules returns the rules of one tenant, or of all for "".
func readRules(ctx context.Context, q state.Querier, tenant string) (map[string]Rules, error) {
	all := map[string]Rules{}
	_, err := state.Collect(ctx, q, func(row state.Scanner) (none struct{}, err error) {
		var id, actions, templates string
		var ms int64
		var r Rules
		err = row.Scan(&id, &actions, &templates, &ms, &r.Approvers, &r.Revision)
		r.Actions, r.Templates, r.ExpireAfter = strings.Fields(actions), strings.Fields(templates), time.Duration(ms)*time.Millisecond
		all[id] = r
		return none, err
	}, `SELECT tenant, actions, templates, expire_after_ms, coalesce(approvers, 1), revision
		FROM approval_rules LEFT JOIN approver_counts USING (tenant) WHERE ?1 IN (tenant, '')`, tenant)
	return all, err
}

func rulesOf(a *state.Apply, tenant string) (Rules, error) {
	all, err := readRules(a.Context(), a.Querier(), tenant)
	return withDefaults(all[tenant]), err
}

func applyRules(a *state.Apply, c *clusterv1.SetApprovalRules) (*clusterv1.Empty, error) {
	old, err := rulesOf(a, c.Tenant)
	if err != nil {
		return nil, err
	}
	next := Rules{Actions: c.Actions, Templates: c.Templates, ExpireAfter: time.Duration(c.ExpireAfterMs) * time.Millisecond}
	if next.Approvers = old.Approvers; c.Approvers > 0 {
		next.Approvers = int(c.Approvers)
	}
	// The REST layer has judged the request by rules that another request may have tightened since.
	if actions, templates := old.Beyond(next); (len(actions)+len(templates) > 0 || next.Approvers < old.Approvers) && c.Approval == "" {
		return nil, fault.New(fault.Stale, "rules-changed", "the approval rules of tenant %s have just changed", c.Tenant).
			Do("read them again, then decide")
	}
	if next.Approvers != old.Approvers {
		if _, err := a.Exec(`INSERT OR REPLACE INTO approver_counts VALUES (?,?)`, c.Tenant, next.Approvers); err != nil {
			return nil, err
		}
	}
	_, err = a.Exec(`INSERT OR REPLACE INTO approval_rules (tenant, actions, templates, expire_after_ms, revision) VALUES (?,?,?,?,?)`,
		c.Tenant, strings.Join(c.Actions, " "), strings.Join(c.Templates, " "), c.ExpireAfterMs, a.Index)
	verb := state.Updated
	if old.Revision == 0 {
		verb = state.Created
	}
	a.Record(eventRules.On(RulesName(c.Tenant)).With("approval", c.Approval).Changed(old.values(), next.values()))
	a.Touch(verb, RulesName(c.Tenant))
	a.Touch(state.Signalled, rulesChanged)
	return &clusterv1.Empty{}, err
}

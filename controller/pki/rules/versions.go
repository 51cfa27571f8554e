package rules

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/template"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Rule is one version of a template or policy.
type Rule struct {
	Tenant     string
	Kind       Kind
	Name       string
	Version    uint32
	Text       string
	Actor      string
	Reason     string
	CreateTime time.Time
	// Revision is the raft index that recorded it.
	Revision uint64
	// grants holds a template's grants as they were stored with it.
	grants string
}

func (x Rule) resource() string { return x.Kind.Resource(x.Tenant, x.Name) }

const columns = `SELECT tenant, kind, name, version, text, actor, reason, create_time, revision, grants FROM rules `

func scanRule(s state.Scanner) (x Rule, err error) {
	var at int64
	err = s.Scan(&x.Tenant, &x.Kind, &x.Name, &x.Version, &x.Text, &x.Actor, &x.Reason, &at, &x.Revision, &x.grants)
	x.CreateTime = state.Time(at)
	return x, err
}

func readNewest(ctx context.Context, q state.Querier, tenant string, k Kind) ([]Rule, error) {
	is := "="
	if tenant == "-" { // all tenants (AIP-159)
		is = "<>"
	}
	return state.Collect(ctx, q, scanRule,
		columns+`r WHERE tenant `+is+
			` ? AND kind = ? AND version = (SELECT max(version) FROM rules n WHERE n.tenant = r.tenant AND n.kind = r.kind AND n.name = r.name) ORDER BY tenant, name`,
		tenant, k)
}

// List returns the newest version of each template or policy of a tenant, sorted by name. The tenant "-" selects all tenants.
func (r *Rulebooks) List(ctx context.Context, tenant string, k Kind) ([]Rule, error) {
	return state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) ([]Rule, error) { return readNewest(ctx, q, tenant, k) })
}

// Get returns one version of a rule, or the newest if version is 0.
func (r *Rulebooks) Get(ctx context.Context, tenant string, k Kind, name string, version uint32) (Rule, error) {
	list, err := state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) ([]Rule, error) {
		return state.Collect(ctx, q, scanRule,
			columns+`WHERE tenant = ? AND kind = ? AND name = ? AND (version = ? OR ? = 0) ORDER BY version DESC LIMIT 1`,
			tenant, k, name, version, version)
	})
	if err == nil && len(list) == 0 {
		what := ""
		if version > 0 {
			what = " in this version"
		}
		return Rule{}, fault.New(fault.NotFound, "no-"+string(k), "tenant %s has no %s %.63q%s", tenant, k, name, what).
			Do("see `csm certificate %s list`", k)
	}
	if err != nil {
		return Rule{}, err
	}
	return list[0], nil
}

// CheckTemplate returns a NotFound error unless the template is built in or one of the tenant's.
func (r *Rulebooks) CheckTemplate(ctx context.Context, tenant, name string) error {
	if _, builtIn := r.bases(name); builtIn {
		return nil
	}
	_, err := r.Get(ctx, tenant, Templates, name, 0)
	return err
}

// maxVersions limits the result of Versions.
const maxVersions = 1000

// Versions returns the versions of a rule, newest first.
func (r *Rulebooks) Versions(ctx context.Context, tenant string, k Kind, name string) ([]Rule, error) {
	if _, err := r.Get(ctx, tenant, k, name, 0); err != nil {
		return nil, err
	}
	return state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) ([]Rule, error) {
		return state.Collect(ctx, q, scanRule, columns+`WHERE tenant = ? AND kind = ? AND name = ? ORDER BY version DESC LIMIT ?`,
			tenant, k, name, maxVersions)
	})
}

// Draft returns the book that a tenant would have if one rule had this text. The error lists the mistakes in the text.
// If exists is not nil, a reference to a missing resource is a mistake too.
func (r *Rulebooks) Draft(ctx context.Context, tenant string, k Kind, name, text string, exists policy.Exists) (*Book, error) {
	if len(text) > MaxText {
		return nil, fault.New(fault.Invalid, "too-large", "a %s has at most %d KiB", k, MaxText>>10).Do("split it")
	}
	out, version, err := r.bookWithout(ctx, tenant, k, name)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, policy.Timeout)
	defer cancel()
	if err := out.addDraft(ctx, Rule{Kind: k, Name: name, Text: text, Version: version + 1}, r.bases, exists); err != nil {
		return nil, err
	}
	if k == Templates {
		return out, out.Template(name).CheckClash(out.Templates)
	}
	var cost uint64
	for _, p := range out.Policies {
		cost += p.Cost
	}
	if cost > maxCost {
		return nil, fault.New(fault.Refused, "policies-too-costly",
			"the policies of tenant %s together could cost %d, of at most %d", tenant, cost, maxCost).
			Do("remove rules, or look at fewer names in each")
	}
	return out, nil
}

// With returns the book that a tenant would have if the stored version x were the newest.
func (r *Rulebooks) With(ctx context.Context, x Rule) (*Book, error) {
	out, _, err := r.bookWithout(ctx, x.Tenant, x.Kind, x.Name)
	if err != nil {
		return nil, err
	}
	return out, out.addStored(ctx, x, r.bases)
}

// bookWithout returns a copy of a tenant's book without one rule, and that rule's version, or 0 if it does not exist.
func (r *Rulebooks) bookWithout(ctx context.Context, tenant string, k Kind, name string) (out *Book, version uint32, err error) {
	b, err := r.For(ctx, tenant)
	if err != nil {
		return nil, 0, err
	}
	out = &Book{Tenant: tenant, Revision: b.Revision, warnings: map[string]string{}}
	for _, t := range b.Templates {
		if k == Templates && t.Name == name {
			version = t.Version
		} else {
			out.Templates = append(out.Templates, t)
		}
	}
	for _, p := range b.Policies {
		if k == Policies && p.Name == name {
			version = p.Version
		} else {
			out.Policies = append(out.Policies, p)
		}
	}
	return out, version, nil
}

// maxCost limits the combined cost of a tenant's policies for one certificate.
const maxCost = 5 * policy.MaxCost

// Set records the next version, which applies from then on. after is the newest version that the caller knows.
func (r *Rulebooks) Set(ctx context.Context, tenant string, k Kind, name, text string, after uint32, actor string) (uint32, error) {
	var grants []string
	if k == Templates {
		t, err := template.Compile(name, after+1, text, r.bases, nil)
		if err != nil {
			return 0, err
		}
		grants = t.Grants()
	}
	noRules := false
	if k == Policies {
		p, err := policy.CompileStored(ctx, name, after+1, text)
		noRules = err == nil && len(p.Rules()) == 0
	}
	set, err := state.Reply[*clusterv1.RulesSet](ctx, r.log, state.Proposal{Actor: actor, Tenant: tenant,
		Command: &clusterv1.SetRules{Tenant: tenant, Kind: string(k), Name: name, Text: text, After: after, Grants: grants,
			NoRules: noRules}})
	return set.GetVersion(), err
}

// AppliedTo returns the policies that applied when a certificate was recorded at this index, in the form "names version
// 3". Guard ensures that these decided it, so the certificate need not store them.
func (r *Rulebooks) AppliedTo(ctx context.Context, tenant string, recorded uint64) ([]string, error) {
	return state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) ([]string, error) {
		return state.Collect(ctx, q, func(s state.Scanner) (string, error) {
			var name string
			var version uint32
			err := s.Scan(&name, &version)
			return fmt.Sprintf("%s version %d", name, version), err
		}, `SELECT name, max(version) FROM rules WHERE tenant = ? AND kind = 'policy' AND revision < ? GROUP BY name ORDER BY name`,
			tenant, int64(recorded))
	})
}

// Package trustrule owns trust rules: which ID tokens of pipelines and pods may log in, and as which subject.
//
// A rule is a subject like any user, so package access decides what it may do. A rule never accepts every token of an
// issuer, and deleting it removes all that was granted to it.
package trustrule

import (
	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Schema is the migration that creates the table of trust rules.
const Schema = 1200

// maxRules is the limit for each tenant.
const maxRules = 1000

const schema = `
CREATE TABLE trust_rules (
	name TEXT PRIMARY KEY,
	tenant TEXT NOT NULL,
	spec BLOB NOT NULL,
	create_ms INTEGER NOT NULL,
	update_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT;
CREATE INDEX trust_rules_tenant ON trust_rules (tenant);`

var (
	ruleSet = events.Type{Name: "trust-rule.set", Severity: events.Medium, Security: true,
		Doc: "A trust rule was created or changed."}
	ruleDeleted = events.Type{Name: "trust-rule.delete", Severity: events.Low, Security: true,
		Doc: "A trust rule was deleted with its roles."}
	// Login is the event of an exchange of an ID token.
	Login = events.Type{Name: "trust-rule.login", Severity: events.Low, Security: true,
		Doc: "A pipeline or pod logged in with an ID token."}

	// Events lists the types of this package's audit events.
	Events = []events.Type{ruleSet, ruleDeleted, Login}
)

// Module returns the table and the commands of this package.
func Module() state.Module {
	return state.Module{
		Name:       "trustrule",
		Migrations: []state.Migration{{Number: Schema, SQL: schema, Opens: "logins of pipelines by ID token (csm trust-rule)"}},
		Commands: func(r *state.Registry) {
			state.HandleSince(r, Schema, applySet)
			state.HandleSince(r, Schema, applyDelete)
			r.Audit(&clusterv1.SetTrustRule{}, ruleSet)
			r.Audit(&clusterv1.DeleteTrustRule{}, ruleDeleted)
		},
		TenantData:   []state.TenantData{{Tables: "trust_rules", Readable: "Trust rules"}},
		DeleteTenant: deleteTenant, DeleteOrder: 6,
	}
}

func applySet(a *state.Apply, c *clusterv1.SetTrustRule) (*clusterv1.Empty, error) {
	tenant := events.TenantOf(c.Name)
	var count, revision uint64
	if err := a.QueryRow(`SELECT count(*), coalesce(max(revision) FILTER (WHERE name = ?), 0) FROM trust_rules WHERE tenant = ?`,
		c.Name, tenant).Scan(&count, &revision); err != nil {
		return nil, err
	}
	verb := state.Updated
	switch {
	case revision != 0 && c.Revision == 0:
		return nil, fault.New(fault.Conflict, "exists", "the trust rule %s exists", resource.Last(c.Name)).
			Do("update it, or choose another name")
	case revision != c.Revision:
		return nil, Changed(c.Name)
	case revision == 0 && count >= maxRules:
		return nil, fault.New(fault.Exhausted, "too-many", "a tenant can have at most %d trust rules", maxRules).Do("delete some first")
	case revision == 0:
		verb = state.Created
	}
	if _, err := a.Exec(`INSERT INTO trust_rules VALUES (?1,?2,?3,?4,?4,?5)
		ON CONFLICT DO UPDATE SET spec = ?3, update_ms = ?4, revision = ?5`,
		c.Name, tenant, c.Spec, a.Now.UnixMilli(), int64(a.Index)); err != nil {
		return nil, err
	}
	a.Touch(verb, c.Name)
	a.Record(ruleSet.On(c.Name).With("rule", string(c.Spec)))
	if c.Role == "" {
		return &clusterv1.Empty{}, nil
	}
	return &clusterv1.Empty{}, access.Grant(a, Subject(c.Name), c.Role, c.Scope)
}

func applyDelete(a *state.Apply, c *clusterv1.DeleteTrustRule) (*clusterv1.Empty, error) {
	a.Record(ruleDeleted.On(c.Name))
	return &clusterv1.Empty{}, deleteRule(a, c.Name)
}

func deleteRule(a *state.Apply, name string) error {
	n, err := state.Affected(a.Exec(`DELETE FROM trust_rules WHERE name = ?`, name))
	if err != nil {
		return err
	}
	if n == 0 {
		return notFound(name)
	}
	a.Touch(state.Deleted, name)
	return access.ForgetSubject(a, Subject(name))
}

// deleteTenant deletes a tenant's rules, with the roles that they have in other scopes. It runs in Apply.
func deleteTenant(a *state.Apply, tenant string) error {
	names, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT name FROM trust_rules WHERE tenant = ? ORDER BY name`, tenant)
	for _, name := range names {
		if err == nil {
			err = deleteRule(a, name)
		}
	}
	return err
}

// Changed returns the fault for a rule that has another revision than the caller has read.
func Changed(name string) error {
	return fault.New(fault.Stale, "etag", "%s has changed since you read it", name).Do("read it again, then decide")
}

func notFound(name string) error {
	return fault.New(fault.NotFound, "no-trust-rule", "there is no trust rule %.100q", resource.Last(name)).
		Do("`csm trust-rule list` shows them")
}

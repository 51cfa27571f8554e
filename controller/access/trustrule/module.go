// Package trustrule owns trust rules: which ID tokens of pipelines and pods may log in, and as which subject.
//
// A rule is a subject like any user, so package access decides what it may do. A rule never accepts every token of an
// issuer, and deleting it removes all that was granted to it.
package trustrule

import (
	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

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

// Kind declares trust rules.
var Kind = &stored.Kind[Rule]{
	Noun: "trust rule", Collection: "trustRules", Hint: "`csm access trust-rule list` shows them",
	Table: "trust_rules", Max: 1000, Readable: "Trust rules",
	Columns: func(r *Rule) stored.Columns {
		return stored.Columns{"name": &r.Name, "tenant": &r.Tenant, "spec": state.JSON(&r.Spec), "revision": &r.Revision,
			"create_ms": state.Millis(&r.CreateTime), "update_ms": state.Millis(&r.UpdateTime)}
	},
	OnDelete: func(a *state.Apply, name string) error { return access.ForgetSubject(a, Subject(name)) },
	Created:  ruleSet, Updated: ruleSet, Deleted: ruleDeleted,
	Reasons: stored.Reasons{Missing: "no-trust-rule"},
}

// Module returns the table and the commands of this package.
func Module() state.Module {
	return Kind.AddTo(state.Module{
		Name:       "trustrule",
		Migrations: []state.Migration{{Number: 1200, SQL: schema}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, ruleSet, applySet)
			stored.Handle(r, ruleDeleted, stored.Deleter[*clusterv1.DeleteTrustRule](Kind))
		},
		AccessTables: Kind.Table,
		DeleteOrder:  6,
	})
}

func applySet(a *state.Apply, c *clusterv1.SetTrustRule) error {
	err := Kind.Save(a, stored.Change{Name: c.Name, Revision: c.Revision, Set: stored.Columns{"spec": c.Spec},
		Details: events.Values{"rule": string(c.Spec)}})
	if err == nil {
		err = person.AddMaker(a, c.Name)
	}
	if err != nil || c.Role == "" {
		return err
	}
	return access.Grant(a, Subject(c.Name), c.Role, c.Scope)
}

package rules

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/template"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A row of rulebooks covers all templates and policies of a tenant. Its revision is the index of the newest change.
const schema = `
CREATE TABLE rulebooks (
  tenant TEXT PRIMARY KEY,
  revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE rules (
  tenant TEXT NOT NULL,
  kind TEXT NOT NULL,
  name TEXT NOT NULL,
  version INTEGER NOT NULL,
  text TEXT NOT NULL,
  grants TEXT NOT NULL,
  actor TEXT NOT NULL,
  reason TEXT NOT NULL,
  create_time INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  PRIMARY KEY (tenant, kind, name, version)
) STRICT;
`

const (
	// MaxText is the maximum size of a template or a policy, in bytes.
	MaxText = 32 << 10
	// MaxNames is the maximum number of templates, and of policies, per tenant.
	MaxNames = 100
)

// Module registers the tables of rules and their command.
func Module() state.Module {
	return state.Module{Name: "rulebook",
		Migrations:  []state.Migration{{Number: 751, SQL: schema}},
		Alterations: []state.Alteration{{Number: 1331}, {Number: 9740}},
		Commands: func(r *state.Registry) {
			state.Handle(r, setRules)
		},
		TenantData:   []state.TenantData{{Tables: "rulebooks.tenant rules.tenant", Readable: "Templates and policies, with all versions"}},
		DeleteTenant: announceDeletion, DeleteOrder: 3,
	}
}

func setRules(a *state.Apply, c *clusterv1.SetRules) (*clusterv1.RulesSet, error) {
	kind := Kind(c.Kind)
	if err := resource.CheckID(c.Kind, c.Name); err != nil {
		return nil, err
	}
	if err := resource.CheckID("tenant", c.Tenant); err != nil {
		return nil, err
	}
	if kind != Templates && kind != Policies || len(c.Text) > MaxText {
		return nil, fault.New(fault.Invalid, "bad-rules", "a %.16q of %d bytes cannot be recorded", c.Kind, len(c.Text)).
			Do("write at most %d bytes", MaxText)
	}
	var newest uint32
	var text string
	_, err := state.Found(a.QueryRow(`SELECT version, text FROM rules WHERE tenant = ? AND kind = ? AND name = ? ORDER BY version DESC LIMIT 1`,
		c.Tenant, c.Kind, c.Name).
		Scan(&newest, &text))
	if err != nil {
		return nil, err
	}
	if newest > 0 && c.After == 0 {
		return nil, fault.New(fault.Stale, "changed-meanwhile", "the %s %s exists already", c.Kind, c.Name).
			Do("choose another name, or edit that one")
	}
	if newest != c.After {
		return nil, fault.New(fault.Stale, "changed-meanwhile", "%s %s has version %d now, not %d", c.Kind, c.Name, newest, c.After).
			Do("look at the change with `csm %s diff %s`, and set it again", c.Kind, c.Name)
	}
	if newest > 0 && text == c.Text {
		return &clusterv1.RulesSet{Version: newest}, nil
	}
	verb := state.Updated
	if newest == 0 {
		verb = state.Created
		var n int
		if err := a.QueryRow(`SELECT count(*) FROM rules WHERE tenant = ? AND kind = ? AND version = 1`, c.Tenant, c.Kind).
			Scan(&n); err != nil {
			return nil, err
		}
		if n >= MaxNames {
			return nil, fault.New(fault.Exhausted, "too-many-rules", "tenant %s has %d of them, which is the most", c.Tenant, n).
				Do("use an existing name for the new content")
		}
	}
	if _, err := a.Exec(`INSERT INTO rules (tenant, kind, name, version, text, grants, actor, reason, create_time, revision) VALUES (?,?,?,?,?,?,?,?,?,?)`,
		c.Tenant, c.Kind, c.Name, newest+1,
		c.Text, strings.Join(c.Grants, "\n"), a.Envelope.GetActor(), a.Envelope.GetReason(), a.Now.UnixMilli(),
		int64(a.Index)); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO rulebooks (tenant, revision) VALUES (?,?) ON CONFLICT (tenant) DO UPDATE SET revision = excluded.revision`,
		c.Tenant, int64(a.Index)); err != nil {
		return nil, err
	}
	a.Touch(verb, kind.Resource(c.Tenant, c.Name))
	a.Record(eventOf(c, text))
	return &clusterv1.RulesSet{Version: newest + 1}, nil
}

// ReasonChanged is the fault reason for a certificate that was decided by outdated rules.
const ReasonChanged = "rules-changed"

// Guard returns a guard that refuses a certificate decided by outdated templates or policies, and otherwise calls next.
// It first removes the names that the template grants to the node, because next knows only the node's own names.
func Guard(next ledger.Guard) ledger.Guard {
	return func(a *state.Apply, c *clusterv1.RecordCertificate) error {
		if c.Tenant == "" { // a system identity
			return next(a, c)
		}
		newest, err := state.Recall(a, "rules "+c.Tenant, func() (revision uint64, err error) {
			_, err = state.Found(a.QueryRow(`SELECT revision FROM rulebooks WHERE tenant = ?`, c.Tenant).Scan(&revision))
			return revision, err
		})
		if err != nil {
			return err
		}
		if newest != c.Rules {
			return fault.New(fault.Unavailable, ReasonChanged, "the templates or policies of tenant %s changed meanwhile", c.Tenant).
				Do("ask again")
		}
		if newest == 0 || c.Node == "" {
			return next(a, c)
		}
		own, err := withoutGrantedNames(a, c)
		if err != nil {
			return err
		}
		return next(a, own)
	}
}

// withoutGrantedNames returns the record without the names that the template grants to the node.
func withoutGrantedNames(a *state.Apply, c *clusterv1.RecordCertificate) (*clusterv1.RecordCertificate, error) {
	var grants string
	found, err := state.Found(a.QueryRow(`SELECT grants FROM rules WHERE tenant = ? AND kind = 'template' AND name = ? AND version = ?`,
		c.Tenant, c.Template, c.TemplateVersion).Scan(&grants))
	if err != nil || !found || grants == "" {
		return c, err
	}
	v := template.VariablesOf(c.Tenant, c.Issuer, c.Node)
	given := map[string]bool{}
	for g := range strings.SplitSeq(grants, "\n") {
		given[v.Expand(g)] = true
	}
	out := proto.CloneOf(c)
	out.Names = nil
	for _, n := range c.Names {
		if !given[n.Kind+" "+n.Value] {
			out.Names = append(out.Names, n)
		}
	}
	return out, nil
}

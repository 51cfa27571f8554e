// Package rules holds the certificate templates and policies of tenants, with all their versions.
// A version never changes, and the newest one applies. A text that does not compile is refused before it is proposed.
// Each signer caches a tenant's compiled rules as a Book. In Apply, Guard refuses any certificate that was decided by
// an outdated Book.
package rules

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/template"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Kind says whether a rule is a template or a policy.
type Kind string

// The kinds.
const (
	Templates Kind = "template"
	Policies  Kind = "policy"
)

// Collection returns the kind's collection in resource names.
func (k Kind) Collection() string {
	if k == Policies {
		return "policies"
	}
	return "templates"
}

// Resource returns the full name of a template or policy.
func (k Kind) Resource(tenant, name string) string {
	return resource.Tenant(tenant) + "/" + k.Collection() + "/" + name
}

// Book is an immutable snapshot of a tenant's compiled templates and policies.
type Book struct {
	Tenant string
	// Revision is the index of the newest change, or 0 if the tenant has no rules.
	Revision  uint64
	Templates []*template.Template
	Policies  []*policy.Policy
	// warnings maps a rule's full name to the reason why its stored version would be refused if it were set today.
	warnings map[string]string
}

// Template returns the named template, or nil.
func (b *Book) Template(name string) *template.Template {
	for _, t := range b.Templates {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// Uses reports whether any policy reads the named variable.
func (b *Book) Uses(fact string) bool {
	for _, p := range b.Policies {
		if p.Uses(fact) {
			return true
		}
	}
	return false
}

// ByRegion reports whether a template or a policy depends on the region of the issuing CA.
func (b *Book) ByRegion() bool {
	return b.Uses("region") || slices.ContainsFunc(b.Templates, func(t *template.Template) bool { return len(t.Replaces.Regions) > 0 })
}

// Rulebooks reads, caches and sets the rules of all tenants. It is safe for concurrent use.
type Rulebooks struct {
	store *state.Store
	log   state.Log
	clock clockwork.Clock
	bases template.Bases

	cached watched.Map[string, *Book]
}

// New returns a Rulebooks for store. bases looks up the built-in templates.
func New(store *state.Store, log state.Log, clock clockwork.Clock, bases template.Bases) *Rulebooks {
	return &Rulebooks{store: store, log: log, clock: clock, bases: bases}
}

// For returns the book of a tenant. It is cached until the tenant's rules change.
func (r *Rulebooks) For(ctx context.Context, tenant string) (*Book, error) {
	return r.cached.Get(r.store, tenant, collectionsOf(tenant), func(old *Book) (*Book, error) { return r.readBook(ctx, tenant, old) })
}

func collectionsOf(tenant string) []string {
	return []string{Templates.Resource(tenant, ""), Policies.Resource(tenant, "")}
}

// readBook compiles the newest version of each rule. It reuses the compiled rules of old whose version is unchanged.
func (r *Rulebooks) readBook(ctx context.Context, tenant string, old *Book) (*Book, error) {
	b := &Book{Tenant: tenant, warnings: map[string]string{}}
	var rules []Rule
	err := r.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		if _, err := state.Found(q.QueryRowContext(ctx, `SELECT revision FROM rulebooks WHERE tenant = ?`, tenant).
			Scan(&b.Revision)); err != nil || b.Revision == 0 {
			return err
		}
		for _, k := range []Kind{Templates, Policies} {
			list, err := readNewest(ctx, q, tenant, k)
			if err != nil {
				return err
			}
			rules = append(rules, list...)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, x := range rules {
		if old.hasVersion(x) {
			b.copyRule(old, x)
		} else if err := b.addStored(ctx, x, r.bases); ctx.Err() != nil {
			return nil, fault.From(ctx.Err())
		} else if err != nil {
			return nil, fault.Wrap(err, fault.Unavailable, "rules-unreadable", "this controller cannot read version %d of %s %s",
				x.Version, x.Kind, x.Name).Do("update this controller, or set the %s again", x.Kind)
		}
	}
	return b, nil
}

func (b *Book) hasVersion(x Rule) bool {
	if b == nil {
		return false
	}
	if x.Kind == Templates {
		t := b.Template(x.Name)
		return t != nil && t.Version == x.Version
	}
	p := b.findPolicy(x.Name)
	return p != nil && p.Version == x.Version
}

func (b *Book) findPolicy(name string) *policy.Policy {
	for _, p := range b.Policies {
		if p.Name == name {
			return p
		}
	}
	return nil
}

func (b *Book) copyRule(old *Book, x Rule) {
	b.warnings[x.resource()] = old.warnings[x.resource()]
	if x.Kind == Templates {
		b.Templates = append(b.Templates, old.Template(x.Name))
	} else {
		b.Policies = append(b.Policies, old.findPolicy(x.Name))
	}
}

// addDraft compiles a version that is about to be set.
func (b *Book) addDraft(ctx context.Context, x Rule, bases template.Bases, exists policy.Exists) error {
	if x.Kind == Templates {
		return b.keepTemplate(template.Compile(x.Name, x.Version, x.Text, bases, exists))
	}
	return b.keepPolicy(policy.Compile(ctx, x.Name, x.Version, x.Text, exists))
}

// addStored compiles a version from the state. A version that would be refused today still applies, but gets a warning.
func (b *Book) addStored(ctx context.Context, x Rule, bases template.Bases) error {
	if x.Kind == Templates {
		return b.addStoredTemplate(x, bases)
	}
	err := b.addDraft(ctx, x, bases, nil)
	if err == nil {
		return nil
	}
	b.warnings[x.resource()] = err.Error()
	return b.keepPolicy(policy.CompileStored(ctx, x.Name, x.Version, x.Text))
}

func (b *Book) addStoredTemplate(x Rule, bases template.Bases) error {
	t, refused := template.Compile(x.Name, x.Version, x.Text, bases, nil)
	if refused != nil {
		var err error
		if t, err = template.CompileStored(x.Name, x.Version, x.Text, bases); err != nil {
			return err
		}
	}
	if err := errors.Join(refused, t.KeepGrants(x.grants)); err != nil {
		b.warnings[x.resource()] = err.Error()
	}
	b.Templates = append(b.Templates, t)
	return nil
}

func (b *Book) keepTemplate(t *template.Template, err error) error {
	if err == nil {
		b.Templates = append(b.Templates, t)
	}
	return err
}

func (b *Book) keepPolicy(p *policy.Policy, err error) error {
	if err == nil {
		b.Policies = append(b.Policies, p)
	}
	return err
}

// Warning returns the reason why x would be refused if it were set today. It returns "" if there is none, or if x is
// not the current version.
func (r *Rulebooks) Warning(ctx context.Context, x Rule) string {
	b, err := r.For(ctx, x.Tenant)
	if err != nil || !b.hasVersion(x) {
		return ""
	}
	return b.warnings[x.resource()]
}

// catchUpFor is how long a signer waits for newer rules after Apply has refused its certificate.
const catchUpFor = 3 * time.Second

// Await waits up to catchUpFor for this controller to have newer rules than revision, so that a lagging controller does
// not retry with the same rules.
func (r *Rulebooks) Await(ctx context.Context, tenant string, revision uint64) {
	w := r.store.Watch(collectionsOf(tenant)...)
	defer w.Close()
	limit := r.clock.After(catchUpFor)
	for {
		if b, err := r.For(ctx, tenant); err != nil || b.Revision != revision {
			return
		}
		select {
		case <-w.C():
		case <-limit:
			return
		case <-ctx.Done():
			return
		}
	}
}

package issuance

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/template"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Facts supplies what policies can read beyond the request. Each fact is loaded only if a policy uses it.
type Facts struct {
	// Ledger supplies earlier certificates.
	Ledger *ledger.Replicated
	// Node describes a node by its full name.
	Node func(ctx context.Context, name string) (policy.Node, error)
	// HasCluster reports whether there is a cluster of this full name.
	HasCluster func(ctx context.Context, name string) (bool, error)
	// NodeName returns one of names that a node of the tenant has too, or "".
	NodeName func(ctx context.Context, tenant string, names []string) (string, error)
}

// Bases looks up a built-in template that a tenant's template may extend.
func Bases(name string) (template.Base, bool) {
	for _, t := range []Template{nodeTemplate, appTemplate, serverTemplate} {
		if t.Name == name {
			return template.Base{Name: t.Name, Usages: t.Usages, Validity: t.Validity, Max: t.Max, Min: t.Min,
				Node: t.NeedsNode, Keys: algorithm.Default}, true
		}
	}
	return template.Base{}, false
}

// loadBook returns a tenant's rules. The book is empty if rules are not available, as in offline signing.
func (s *Issuance) loadBook(ctx context.Context, tenant string) (*rules.Book, error) {
	if s.options.Rules == nil || tenant == "" {
		return &rules.Book{Tenant: tenant}, nil
	}
	return s.options.Rules.For(ctx, tenant)
}

// chooseTemplates returns the built-in template for a request, and the tenant's template that extends it, or nil.
func chooseTemplates(b *rules.Book, name, authority, region, node string) (Template, *template.Template, error) {
	own := b.Template(name)
	if own == nil {
		own = template.Choose(b.Templates, name, resource.Segment(node, "clusters"), region, resource.Segment(authority, "authorities"))
	}
	if own != nil {
		name = own.Base
	}
	t, err := templateOf(name)
	return t, own, err
}

// applyRules applies the tenant's template to an order. If the template or a policy refuses it, it logs and returns the
// refusal.
func (s *Issuance) applyRules(ctx context.Context, b *rules.Book, own *template.Template, o *order) error {
	v, violated, err := s.decide(ctx, b, own, o)
	if err != nil || !violated {
		return err
	}
	if !o.at.IsZero() { // do not log a rehearsal
		return v.Err()
	}
	s.refusals.InfoContext(ctx, "certificate refused", "reason", v.Reason, "message", v.Message, "policy", v.Policy, "rule",
		v.Rule, "template", o.template.Name,
		"tenant", o.record.Tenant, "node", o.record.Node, "subject", o.subject.String(), "actor", o.actor)
	return v.Err()
}

// allowedValidity returns the nearest lifetime that the template allows, or zero for its default if a policy refuses that.
func (s *Issuance) allowedValidity(ctx context.Context, b *rules.Book, own *template.Template, o order, want time.Duration) time.Duration {
	o.validity = min(max(want, o.template.Min), o.template.Max)
	if own != nil {
		o.validity = min(o.validity, own.Max)
	}
	if _, violated, err := s.decide(ctx, b, own, &o); err != nil || violated { // the real decision reports an error
		return 0
	}
	return o.validity
}

// decide runs the chain of checks for a certificate. Dry runs and policy tests use it too, so they match real requests.
func (s *Issuance) decide(ctx context.Context, b *rules.Book, own *template.Template,
	o *order) (v policy.Verdict, violated bool, err error) {
	o.record.Rules = b.Revision
	// A probe is exempt: it lives for minutes and only tests what a port trusts.
	if own == nil && len(b.Policies) == 0 || o.template.Name == probeTemplate.Name {
		return v, false, nil
	}
	var chain []policy.Check
	base := o.template.Name
	if own != nil {
		if err := o.applyTemplate(own); err != nil {
			return v, false, err
		}
		chain = append(chain, own.Check)
	}
	ctx, cancel := context.WithTimeout(ctx, policy.Timeout)
	defer cancel()
	for _, p := range b.Policies {
		chain = append(chain, func(in *policy.Input) (policy.Verdict, bool) { return p.Check(ctx, in) })
	}
	in, err := s.policyInput(ctx, b, o, base)
	if err != nil {
		return v, false, err
	}
	v, violated = policy.Decide(in, chain)
	if err := ctx.Err(); err != nil { // an interrupted rule has decided nothing
		return policy.Verdict{}, false, fault.From(err)
	}
	return v, violated, nil
}

// applyTemplate applies a tenant's template to an order that was created for its base.
func (o *order) applyTemplate(own *template.Template) (err error) {
	v := template.VariablesOf(o.record.Tenant, o.authority, o.record.Node)
	o.template.Name, o.template.Version = own.Name, own.Version
	o.template.Usages, o.template.Validity, o.template.Max = own.Usages, own.Validity, own.Max
	o.template.Classical = own.Classical()
	if o.names, err = own.NamesOf(o.names, v); err != nil {
		return err
	}
	o.subject = own.SubjectOf(o.subject, v)
	if o.extensions, err = own.ExtensionsOf(v); err != nil {
		return fault.Wrap(err, fault.Internal, "bad-template", "the extensions of template %s cannot be encoded", own.Name)
	}
	return checkHost(o.template, o.names, o.subject.CommonName)
}

// policyInput returns what the policies see of an order.
func (s *Issuance) policyInput(ctx context.Context, b *rules.Book, o *order, base string) (*policy.Input, error) {
	c := o.record
	in := &policy.Input{Tenant: c.Tenant, Authority: resource.Last(o.authority), Region: o.ruledIn,
		Names:    policy.Names{DNS: o.names.DNS, IPs: o.names.IPStrings(), URIs: o.names.URIs},
		Key:      policy.Key{Algorithm: string(o.parsedRequest.algorithm)},
		Template: policy.Template{Name: o.template.Name, Base: base, Version: int64(o.template.Version)},
		Validity: cmp.Or(o.validity, o.template.Validity), Node: policy.Node{Name: resource.Segment(c.Node, "nodes")},
		Cluster: resource.Segment(c.Node, "clusters"),
		Caller:  callerOf(o.actor), Reason: o.reason, Now: cmp.Or(o.at, s.clock.Now())}
	for _, u := range o.template.Usages {
		in.Template.Usages = append(in.Template.Usages, certificate.UsageName(u))
	}
	var subject pkix.Name
	list := o.subject.ToRDNSequence()
	subject.FillFromRDNSequence(&list)
	in.Subject = policy.Subject{CommonName: subject.CommonName, Organization: subject.Organization,
		OrganizationalUnit: subject.OrganizationalUnit}
	return in, s.loadFacts(ctx, b, o, in)
}

// loadFacts adds the facts that the policies use to in.
func (s *Issuance) loadFacts(ctx context.Context, b *rules.Book, o *order, in *policy.Input) (err error) {
	c, facts := o.record, s.options.Facts
	key := o.key
	if key == nil {
		sum := sha256.Sum256(o.parsedRequest.spki)
		key = sum[:]
	}
	e := ledger.Earlier{Tenant: c.Tenant, Scope: c.Scope, RequestID: c.RequestId, Node: c.Node, Store: c.Store,
		CommonName: in.Subject.CommonName, Key: key, Before: o.before, SkipRing: c.Own || outbox.Essential(c, o.actor)}
	if b.Uses("key") && facts.Ledger != nil {
		if in.Key.Certificates, err = facts.Ledger.KeyUses(ctx, e); err != nil {
			return err
		}
	}
	if b.Uses("previous") && facts.Ledger != nil {
		p, err := facts.Ledger.Newest(ctx, e)
		if err != nil {
			return err
		}
		if p != nil {
			in.Previous = policy.Previous{Exists: true, Template: p.Template, State: string(p.State),
				SameKey: p.KeySHA256 == certificate.Hex([32]byte(key)), Created: p.CreateTime, Expires: p.NotAfter}
		}
	}
	if b.Uses("node") && c.Node != "" && facts.Node != nil {
		in.Node, err = facts.Node(ctx, c.Node)
	}
	return err
}

// callerOf converts an actor to the kind and name that policies see.
func callerOf(actor string) policy.Caller {
	id, err := identity.Parse(actor)
	if err != nil {
		return policy.Caller{Kind: "other", Name: actor}
	}
	return policy.Caller{Kind: string(id.Kind), Name: id.Path}
}

// rulesChanged reports whether to decide again, because the rules or the signer's region changed. For new rules, it
// first waits until this controller has them.
func (s *Issuance) rulesChanged(ctx context.Context, o order, err error, attempt int) bool {
	if fault.HasReason(err, regionChanged) {
		return attempt <= 2
	}
	if !fault.HasReason(err, rules.ReasonChanged) || attempt > 2 || s.options.Rules == nil {
		return false
	}
	s.options.Rules.Await(ctx, o.record.Tenant, o.record.Rules)
	return ctx.Err() == nil
}

// hasExtensions reports whether a certificate has all these extensions, unchanged.
func hasExtensions(c *x509.Certificate, all []pkix.Extension) bool {
	for _, e := range all {
		if !slices.ContainsFunc(c.Extensions, func(x pkix.Extension) bool {
			return x.Id.Equal(e.Id) && x.Critical == e.Critical && bytes.Equal(x.Value, e.Value)
		}) {
			return false
		}
	}
	return true
}

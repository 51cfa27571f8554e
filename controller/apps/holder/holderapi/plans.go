package holderapi

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/approval/approvalapi"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// maxListed limits each list in a plan.
const maxListed = 10

// plans makes the changes of other features name the renewals that they stop.
func (s api) plans(a *rest.API) {
	a.DescribeAlso(s.describeAllBelow, "deleteApplication", "suspendTenant")
	a.DescribeAlso(s.describeApprovalRules, "setApprovalRules")
	a.DescribeAlso(s.describeRetirement, "retireIssuer")
	a.DescribeAlso(s.describeRevocation, "revokeCertificate")
	a.DescribeAlso(s.describeBulkRevocation, "revokeCertificates")
	a.DescribeAlso(s.describeRule(rules.Templates), "setTemplate")
	a.DescribeAlso(s.describeRule(rules.Policies), "setPolicy")
	a.DescribeAlso(s.describeUpgrade, "finalizeUpgrade")
	a.Intercept(s.warnOfChange)
}

// requestFields are the REST fields that plans need from a revocation, or from a new template or policy.
type requestFields struct{ Reason, Issuer, KeySHA256, Text string }

func fieldsOf(c *rest.Call) (f requestFields, _ error) {
	body, err := c.Body()
	if err == nil {
		err = json.Unmarshal(body, &f)
	}
	return f, err
}

// describeStopped returns a line for each working holder below parent that stops accepts.
func (s api) describeStopped(ctx context.Context, parent string, stops func(holder.Holder) bool) (lines []string, _ error) {
	all, err := holder.Kind.List(ctx, s.Store, parent)
	for _, h := range all {
		if !h.IsRevoked() && s.Clock.Now().Before(h.NotAfter) && stops(h) {
			lines = append(lines, "stops: "+h.DescribeRenewal())
		}
	}
	return few.Lines(lines, maxListed), err
}

func (s api) describeAllBelow(ctx context.Context, c *rest.Call) ([]string, error) {
	return s.describeStopped(ctx, c.Name, func(holder.Holder) bool { return true })
}

// describeApprovalRules names the holders that would need an approval, which they cannot ask for.
func (s api) describeApprovalRules(ctx context.Context, c *rest.Call) ([]string, error) {
	body := rest.BodyOf[approvalapi.ApprovalRulesBody](c)
	next := approval.Rules{Actions: body.Actions, Templates: body.Templates}
	return s.describeStopped(ctx, resource.Tenant(c.Tenant), func(h holder.Holder) bool {
		return next.Require(&plan.Plan{Action: plan.Issue, Template: h.Template}) || h.Bundle != "" && next.MayRequire(plan.ReachData)
	})
}

// maxReplayed limits the certificates that the plan of a template or policy tries.
const maxReplayed = 500

// describeRule names the holders whose certificate a new template or policy refuses.
func (s api) describeRule(k rules.Kind) func(context.Context, *rest.Call) ([]string, error) {
	return func(ctx context.Context, c *rest.Call) ([]string, error) {
		body, err := fieldsOf(c)
		if err != nil {
			return nil, err
		}
		name := resource.Last(strings.TrimSuffix(c.Name, "/versions"))
		book, err := s.rules.Draft(ctx, c.Tenant, k, name, body.Text, nil)
		if err != nil {
			return nil, err
		}

		var all, tried int
		lines, err := s.describeStopped(ctx, resource.Tenant(c.Tenant), func(h holder.Holder) bool {
			if all++; all > maxReplayed {
				return false
			}
			record, err := s.ledger.Get(ctx, h.Certificate())
			if err != nil {
				return false
			}
			verdict, err := s.issuer.Replay(ctx, book, record)
			if err == nil {
				tried++
			}
			return verdict.Refused
		})
		if tried < all {
			lines = append(lines, fmt.Sprintf("it is unknown whether %d more holders can still renew", all-tried))
		}
		return lines, err
	}
}

// describeRetirement names the holders of a CA that is left without an issuer.
func (s api) describeRetirement(ctx context.Context, c *rest.Call) ([]string, error) {
	ca := resource.Parent(c.Name)
	others, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]authority.Issuer, error) {
		return authority.ReadIssuers(ctx, q, `authority = ?1 AND kind = ?2 AND state = ?3 AND ?4 NOT IN (name, parent)`,
			ca, string(authority.Issuing), string(authority.Active), c.Name)
	})
	if err != nil || len(others) > 0 {
		return nil, err
	}
	return s.describeStopped(ctx, resource.Tenant(c.Tenant), func(h holder.Holder) bool { return resource.Parent(h.Issuer) == ca })
}

func (s api) describeRevocation(ctx context.Context, c *rest.Call) ([]string, error) {
	body, err := fieldsOf(c)
	if err != nil {
		return nil, err
	}
	why, err := ledger.ParseReason(body.Reason)
	if err != nil {
		return nil, err
	}
	keys, err := state.Select(ctx, s.Store, state.Text, `SELECT hex(key_sha256) FROM certificates WHERE sha256 = unhex(?)`,
		resource.Last(c.Name))
	if err != nil || len(keys) == 0 {
		return nil, err
	}

	if why == ledger.Superseded {
		return s.describeStopped(ctx, resource.Tenant(c.Tenant), func(h holder.Holder) bool { return h.Certificate() == c.Name })
	}
	return s.describeExposure(ctx, c, keys[0], why, holder.WithName(c.Name))
}

func (s api) describeBulkRevocation(ctx context.Context, c *rest.Call) ([]string, error) {
	body, err := fieldsOf(c)
	if err != nil {
		return nil, err
	}
	why, err := ledger.ParseReason(body.Reason)
	if err != nil {
		return nil, err
	}
	if body.Issuer == "" {
		return s.describeExposure(ctx, c, body.KeySHA256, why, holder.WithKey(c.Tenant, body.KeySHA256))
	}

	ended, err := s.endedBy(ctx, holder.WithIssuer(body.Issuer), why)
	if err != nil {
		return nil, err
	}
	stopped, err := s.describeStopped(ctx, resource.Tenant(c.Tenant), func(h holder.Holder) bool { return h.Issuer == body.Issuer })
	return append(s.describeVersions(ctx, ended), stopped...), err
}

// endedBy returns the versions of bundles that end if the selected certificates are revoked.
func (s api) endedBy(ctx context.Context, revoked holder.Selection, why ledger.Reason) ([]holder.Version, error) {
	if why == ledger.Superseded || !s.Store.InForce(state.Release13) {
		return nil, nil
	}
	return revoked.Versions(ctx, s.Store)
}

func (s api) describeVersions(ctx context.Context, ended []holder.Version) (lines []string) {
	sessions := s.db.SessionReader(ctx)
	for i, v := range ended {
		line := fmt.Sprintf("also revoked: the database login of version %d of the bundle %s", v.Number, resource.Last(v.Bundle))
		if i < maxListed {
			line += ", which has " + sessions(v.Cluster).Describe(v.Role)
		}
		lines = append(lines, line)
	}
	return few.Lines(lines, maxListed)
}

func (s api) describeExposure(ctx context.Context, c *rest.Call, key string, why ledger.Reason, revoked holder.Selection) ([]string, error) {
	e, err := holder.ExposureOf(ctx, s.Store, c.Tenant, key, s.Clock.Now())
	if err != nil {
		return nil, err
	}

	outcome := "stays valid"
	if why == ledger.KeyCompromise {
		outcome, revoked = "also revoked", holder.WithKey(c.Tenant, key)
	}
	ended, err := s.endedBy(ctx, revoked, why)
	if err != nil {
		return nil, err
	}
	if len(ended) > 0 { // a version takes all its certificates with it
		outcome = "also revoked"
	}

	var lines []string
	for _, b := range e.Bundles {
		if len(ended) == 0 {
			lines = append(lines, fmt.Sprintf("%s: the database login of version %d of the bundle %s (`csm bundle revoke`)",
				outcome, b.Number, resource.Last(b.Name)))
		}
	}
	for _, name := range e.Certificates {
		if name != c.Name && (why == ledger.KeyCompromise || c.Operation == "revokeCertificate") {
			lines = append(lines, fmt.Sprintf("%s: the certificate %.12s, which has the same key or is a renewal of the same file",
				outcome, resource.Last(name)))
		}
	}

	stopped, err := s.describeStopped(ctx, resource.Tenant(c.Tenant), func(h holder.Holder) bool {
		return slices.Contains(e.Certificates, h.Certificate())
	})
	return slices.Concat(s.describeVersions(ctx, ended), few.Lines(lines, maxListed), stopped), err
}

// warnOfChange uses warnings for the changes that csm sends without a plan. A dry run gets them too.
func (s api) warnOfChange(ctx context.Context, c *rest.Call, next func() error) error {
	var describe func(context.Context, *rest.Call) ([]string, error)
	switch c.Operation {
	case "updateApplication":
		describe = s.describeUpdate
	case "setTemplate":
		describe = s.describeRule(rules.Templates)
	case "setPolicy":
		describe = s.describeRule(rules.Policies)
	}

	result := next()
	if describe == nil || c.PlanOnly() || rest.Effect(result) != nil {
		return result
	}

	lines, err := describe(ctx, c)
	if err != nil {
		s.Logger.Warn("failed to find the holders that a change stops", "resource", c.Name, "error", err)
		lines = []string{"it is unknown whether this stops self-renewals; see `csm app holder list`"}
	}
	for _, line := range lines {
		rest.AddWarning(ctx, line)
	}
	return result
}

func (s api) describeUpdate(ctx context.Context, c *rest.Call) ([]string, error) {
	body := rest.BodyOf[accessapi.ApplicationBody](c)
	return s.describeStopped(ctx, c.Name, func(h holder.Holder) bool { return s.forbids(ctx, body, h) })
}

// forbids reports whether an application with these settings refuses a holder's renewal.
func (s api) forbids(ctx context.Context, b accessapi.ApplicationBody, h holder.Holder) bool {
	switch {
	case b.SelfRenewal != nil && !*b.SelfRenewal, len(b.Templates) > 0 && !slices.Contains(b.Templates, h.Template):
		return true
	case h.Bundle != "": // its CA is that of its cluster, and its names are its own
		return b.Authority != "" && resource.Last(b.Authority) != resource.Segment(h.Issuer, "authorities")
	}

	record, err := s.ledger.Get(ctx, h.Certificate())
	var leaf *x509.Certificate
	if err == nil {
		leaf, err = record.Parsed()
	}
	if err != nil {
		s.Logger.Warn("failed to compare a holder's names with its application", "holder", h.Name, "error", err)
		return false
	}

	var app access.Application
	app.Name, app.DNS, app.IPs, app.URIs = h.Application(), slices.Clone(b.DNS), slices.Clone(b.IPs), slices.Clone(b.URIs)
	return app.Normalise() == nil && !app.MayRequest(certificate.OfCertificate(leaf), leaf.Subject.CommonName)
}

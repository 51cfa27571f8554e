package issuance

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/template"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// replayPoint holds the time, index and key of a replayed certificate.
type replayPoint struct {
	at     time.Time
	before uint64
	key    []byte
}

// Replayed is the verdict of a set of rules on a recorded certificate.
type Replayed struct {
	Certificate *ledger.Certificate
	// Template and TemplateVersion identify the template that the request would get now.
	Template        string
	TemplateVersion uint32
	// Refused is true if the certificate would not be issued, and Verdict says why.
	Refused bool
	Verdict policy.Verdict
}

// Replay checks recorded certificates against a set of rules. The ledger keeps no requests, so each certificate serves
// as its own request, with its names, subject, key and lifetime, at the time of issue.
func (s *Issuance) Replay(ctx context.Context, b *rules.Book, c *ledger.Certificate) (Replayed, error) {
	out := Replayed{Certificate: c}
	key, err := hex.DecodeString(c.KeySHA256)
	if err != nil || len(key) != 32 {
		return out, fault.New(fault.Internal, "bad-record", "the key of %s cannot be read", c.Name)
	}
	leaf, err := s.options.Facts.Ledger.ParsedOrOutline(ctx, c)
	if err != nil {
		return out, err
	}
	base, names := c.Template, certificate.OfCertificate(leaf)
	names.Wildcards = true                           // the certificate may come from ACME
	if made := b.Template(c.Template); made != nil { // names from the template were not requested
		names = made.Asked(names, template.VariablesOf(c.Tenant, c.Issuer, c.Node))
		if made.On.Node { // agents name no template, so the node's cluster decides
			base = made.Base
		}
	}
	var region string
	if b.ByRegion() {
		issuer, err := s.authorities.Issuer(ctx, c.Issuer)
		if err != nil {
			return out, err
		}
		region = issuer.Region
	}
	t, own, err := chooseTemplates(b, base, c.Issuer, region, c.Node)
	if err != nil { // the template no longer exists
		t, own = appTemplate, nil
	}
	o := order{template: t, parsedRequest: &parsedRequest{algorithm: algorithm.Key(c.Algorithm)}, names: names,
		subject: leaf.Subject, authority: resource.Parent(c.Issuer), ruledIn: region,
		validity: c.NotAfter.Sub(c.CreateTime).Round(time.Minute), actor: c.Actor,
		replayPoint: replayPoint{at: c.CreateTime, before: c.Recorded, key: key},
		record:      &clusterv1.RecordCertificate{Tenant: c.Tenant, Node: c.Node, Store: c.Store}}
	out.Verdict, out.Refused, err = s.decide(ctx, b, own, &o)
	if err == nil && !out.Refused && own != nil {
		err = s.checkCAConstraints(ctx, o)
	}
	out.Template, out.TemplateVersion = o.template.Name, o.template.Version
	if f := fault.From(err); err != nil && (f.Code == fault.Refused || f.Code == fault.Invalid) {
		out.Refused, out.Verdict, err = true, policy.Verdict{Reason: f.Reason, Message: f.Message, Remedy: f.Remedy}, nil
	}
	return out, err
}

// checkCAConstraints checks the order against the CAs above it, because a name that a template adds may violate their
// constraints.
func (s *Issuance) checkCAConstraints(ctx context.Context, o order) error {
	i, err := s.authorities.IssuerFor(ctx, o.authority, o.region)
	if err != nil { // an authority that no longer signs says nothing about the template
		return nil
	}
	_, err = s.chainAbove(ctx, i, o)
	return err
}

package rulesapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// TestBody chooses what is tested.
type TestBody struct {
	Text  string `json:"text" maxLength:"32768" doc:"YAML, as in docs/guides/templates.md"`
	Limit int    `json:"limit,omitempty" minimum:"0" maximum:"1000" doc:"newest valid certificates to look at; default all"`
}

// Decision is the verdict of the tested rules on the request behind a recorded certificate.
type Decision struct {
	Certificate string `json:"certificate"`
	Subject     string `json:"subject"`
	Node        string `json:"node,omitempty"`
	Template    string `json:"template" doc:"that a request would get now"`
	Allowed     bool   `json:"allowed"`
	Reason      string `json:"reason,omitempty"`
	Policy      string `json:"policy,omitempty" doc:"that decided"`
	Rule        string `json:"rule,omitempty" doc:"that decided"`
	Message     string `json:"message,omitempty" doc:"what the requester would be told"`
}

// Tested is the result of a test.
type Tested struct {
	Allowed int        `json:"allowed"`
	Refused int        `json:"refused"`
	Partial bool       `json:"partial,omitempty" doc:"older certificates were not tried, because of the limit or for lack of time"`
	Items   []Decision `json:"items" doc:"the first 1,000 refusals, and the first 100 others or as many as the limit"`
}

// The bounds of Tested.Items.
const (
	listedRefusals = 1000
	listedOthers   = 100
)

func testedOf(all []issuance.Replayed, isPartial bool, limit int) Tested {
	t := Tested{Partial: isPartial, Items: []Decision{}}
	for _, r := range all {
		count, listed := &t.Allowed, cmp.Or(limit, listedOthers)
		if r.Refused {
			count, listed = &t.Refused, listedRefusals
		}
		if *count++; *count <= listed {
			t.Items = append(t.Items, decisionOf(r))
		}
	}
	return t
}

func (s *api) registerTests(k rules.Kind, title, noun string) {
	test := func(ctx context.Context, b *rules.Book, limit int) (*rest.Body[Tested], error) {
		all, isPartial, err := s.Issuance.ReplayAll(ctx, b, ledger.Filter{}, limit)
		return &rest.Body[Tested]{Body: testedOf(all, isPartial, limit)}, err
	}
	base, description := "/v1/tenants/{tenant}/"+k.Collection()+
		"/{rule}", "Each certificate in the ledger stands for the request that it was issued for. Nothing is changed."
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "test" + title, Method: http.MethodPost, Path: base + ":test",
		Tags: []string{"rules"}, Description: description,
		Summary: "Test the text of a " + noun + " on recorded certificates, without setting it"}), string(k)+":test",
		func(ctx context.Context, in *struct {
			RulePath
			Body TestBody
		}) (*rest.Body[Tested], error) {
			b, err := s.Rules.Draft(ctx, in.Tenant, k, in.Rule, in.Body.Text, nil)
			if err != nil {
				return nil, err
			}
			return test(ctx, b, in.Body.Limit)
		})
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "test" + title + "Version", Method: http.MethodPost,
		Path: base + "/versions/{version}:test", Tags: []string{"rules"}, Description: description,
		Summary: "Test one version of a " + noun + " on recorded certificates"}), string(k)+":test",
		func(ctx context.Context, in *struct {
			VersionPath
			Body struct {
				Limit int `json:"limit,omitempty" minimum:"0" maximum:"1000" doc:"newest valid certificates to look at; default all"`
			}
		}) (*rest.Body[Tested], error) {
			x, err := s.Rules.Get(ctx, in.Tenant, k, in.Rule, in.Version)
			if err != nil {
				return nil, err
			}
			b, err := s.Rules.With(ctx, x)
			if err != nil {
				return nil, err
			}
			return test(ctx, b, in.Body.Limit)
		})
}

func decisionOf(r issuance.Replayed) Decision {
	c, v := r.Certificate, r.Verdict
	return Decision{Certificate: c.Name, Subject: c.Subject, Node: c.Node, Template: r.Template, Allowed: !r.Refused,
		Reason: v.Reason, Policy: v.Policy, Rule: v.Rule, Message: v.Message}
}

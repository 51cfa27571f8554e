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
	Limit int    `json:"limit,omitempty" minimum:"0" maximum:"1000" doc:"newest valid certificates to look at; default 100"`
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
	Items   []Decision `json:"items"`
}

func (s *api) registerTests(k rules.Kind, title, noun string) {
	test := func(ctx context.Context, b *rules.Book, limit int) (*rest.Body[Tested], error) {
		all, err := s.Issuance.ReplayAll(ctx, b, ledger.Filter{}, cmp.Or(limit, 100))
		out := &rest.Body[Tested]{Body: Tested{Items: []Decision{}}}
		for _, r := range all {
			out.Body.Items = append(out.Body.Items, decisionOf(r))
			if r.Refused {
				out.Body.Refused++
			} else {
				out.Body.Allowed++
			}
		}
		return out, err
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
				Limit int `json:"limit,omitempty" minimum:"0" maximum:"1000" doc:"newest valid certificates to look at; default 100"`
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

package complianceapi

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// FindingPath is the path of a finding.
type FindingPath struct {
	rest.TenantPath
	Finding string `path:"finding" maxLength:"63" example:"5f0c9a7e41d2b386"`
}

func (p FindingPath) name() string { return resource.Tenant(p.Tenant) + "/findings/" + p.Finding }

// FindingAcceptance grants an exception.
type FindingAcceptance struct {
	Reason   string `json:"reason" minLength:"1" maxLength:"1024" example:"replaced in March"`
	Duration string `json:"duration" minLength:"1" maxLength:"32" example:"30d" doc:"from now; at most 366d"`
}

// FindingClosure closes a finding.
type FindingClosure struct {
	Reason string `json:"reason" minLength:"1" maxLength:"1024" example:"the host was retired"`
}

// FindingOwner assigns a finding.
type FindingOwner struct {
	Owner string `json:"owner" maxLength:"200" example:"payments-team" doc:"a person or a team; empty restores the default"`
}

type (
	findingResponse = rest.One[compliance.RiskFinding]
	findingWrite    struct {
		FindingPath
		rest.Created
	}
)

func (s *service) finding(ctx context.Context, name string) (*findingResponse, error) {
	f, err := state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (compliance.RiskFinding, error) {
		return compliance.ReadFinding(ctx, q, name, s.env.Clock.Now())
	})
	return &findingResponse{ETag: rest.Etag(f.Revision), Body: withCommand(f)}, err
}

func (s *service) findingRoutes(a *rest.API) {
	const one = "findings/{finding}"
	a.Kind("findings", func(ctx context.Context, name string) (any, error) {
		f, err := s.finding(ctx, name)
		return f.Body, err
	})
	op := operation("listFindings", http.MethodGet, "findings", "List findings, the highest risk first; filter by "+findingFilters)
	rest.Handle(a, a.Watchable(rest.Filtered(op)), "finding:list",
		func(ctx context.Context, in *tenantList) (*rest.PageOutput[compliance.RiskFinding], error) {
			return s.listFindings(ctx, a, in)
		})
	op = operation("getFinding", http.MethodGet, one, "Get a finding with the reasons for its risk")
	rest.Handle(a, op, "finding:get", func(ctx context.Context, in *struct {
		FindingPath
		rest.Read
	}) (*findingResponse, error) {
		return s.finding(ctx, in.name())
	})
	op = operation("assignFinding", http.MethodPost, one+":assign", "Set the owner of a finding")
	rest.Handle(a, op, "finding:assign", func(ctx context.Context, in *struct {
		FindingPath
		rest.Created
		Body FindingOwner
	}) (*findingResponse, error) {
		return s.changeFinding(ctx, in.FindingPath, &clusterv1.AssignFinding{Name: in.name(), Owner: strings.TrimSpace(in.Body.Owner)})
	})
	op = operation("acceptFinding", http.MethodPost, one+":accept", "Grant an exception that expires; the rule remains not met")
	rest.Handle(a, op, "finding:accept", func(ctx context.Context, in *struct {
		FindingPath
		rest.Created
		Body FindingAcceptance
	}) (*findingResponse, error) {
		d, err := rest.Span("duration", in.Body.Duration)
		if err != nil {
			return nil, err
		}
		return s.changeFinding(ctx, in.FindingPath,
			&clusterv1.AcceptFinding{Name: in.name(), Reason: in.Body.Reason, UntilMs: s.env.Clock.Now().Add(d).UnixMilli()})
	})
	op = operation("closeFinding", http.MethodPost, one+":close", "Close a finding whose subject is no longer observed, and return it")
	rest.Handle(a, op, "finding:accept", func(ctx context.Context, in *struct {
		FindingPath
		rest.Created
		Body FindingClosure
	}) (*findingResponse, error) {
		f, err := s.finding(ctx, in.name())
		if err != nil {
			return nil, err
		}
		return f, s.propose(ctx, in.Tenant, &clusterv1.CloseFinding{Name: in.name(), Reason: in.Body.Reason})
	})
	op = operation("reopenFinding", http.MethodPost, one+":reopen", "Withdraw the exception of a finding")
	rest.Handle(a, op, "finding:accept", func(ctx context.Context, in *findingWrite) (*findingResponse, error) {
		return s.changeFinding(ctx, in.FindingPath, &clusterv1.AcceptFinding{Name: in.name()})
	})
}

func (s *service) changeFinding(ctx context.Context, p FindingPath, command proto.Message) (*findingResponse, error) {
	if err := s.propose(ctx, p.Tenant, command); err != nil {
		return nil, err
	}
	return s.finding(ctx, p.name())
}

const findingFilters = "state=, level=, rule=, owner="

var findingChoices = map[string][]string{"state": {compliance.Open, compliance.Accepted}, "level": verdict.Levels}

func (s *service) listFindings(ctx context.Context, a *rest.API, in *tenantList) (*rest.PageOutput[compliance.RiskFinding], error) {
	all, err := state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) ([]compliance.RiskFinding, error) {
		return compliance.ReadFindings(ctx, q, in.Tenant, s.env.Clock.Now())
	})
	if err != nil {
		return nil, err
	}
	if all, err = rest.Visible(ctx, "finding:list", all, func(f compliance.RiskFinding) string { return f.Name }); err != nil {
		return nil, err
	}
	if in.OrderBy != "" {
		return nil, fault.New(fault.Invalid, "bad-order", "findings are listed by risk").Do("leave orderBy out")
	}
	err = rest.ApplyFilter(in.Filter, findingFilters, func(t rest.Term) (ok bool, err error) {
		field := func(f compliance.RiskFinding) (string, bool) {
			v, ok := map[string]string{"state": f.State, "level": f.Level, "rule": f.Rule, "owner": f.Owner}[t.Field]
			return v, ok
		}
		if choices := findingChoices[t.Field]; choices != nil {
			_, err = chosen(t.Field, []string{t.Value}, choices)
		}
		all = slices.DeleteFunc(all, func(f compliance.RiskFinding) bool { v, _ := field(f); return v != t.Value })
		_, ok = field(compliance.RiskFinding{})
		return ok && t.Op == "=", err
	})
	if err != nil {
		return nil, err
	}
	return rest.Paged(ctx, a, in.List, withCommand, func(token string) ([]compliance.RiskFinding, string, error) {
		position := func(f compliance.RiskFinding) string { return fmt.Sprintf("%03d %s", 100-f.Risk, f.Name) }
		page, next := rest.SlicePage(all, position, in.Size(), token)
		return page, next, nil
	})
}

package protectionapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ProtectionsToKeep is the body of keepProtections.
type ProtectionsToKeep struct {
	Names  []string `json:"names,omitempty" maxItems:"32" example:"logins" doc:"default: those that all nodes run with"`
	Reason string   `json:"reason,omitempty" maxLength:"1024"`
}

// ProtectionsToLower is the body of lowerProtections.
type ProtectionsToLower struct {
	Names  []string `json:"names" minItems:"1" maxItems:"32" example:"audit-log" doc:"those that need them end too"`
	Reason string   `json:"reason" minLength:"1" maxLength:"1024"`
}

// PortToAccept is the body of acceptPort.
type PortToAccept struct {
	Port   int    `json:"port" minimum:"1" maximum:"65535" example:"8778"`
	Reason string `json:"reason" minLength:"1" maxLength:"1024"`
}

// PortToWithdraw is the body of withdrawPort.
type PortToWithdraw struct {
	Port   int    `json:"port" minimum:"1" maximum:"65535" example:"8778"`
	Reason string `json:"reason,omitempty" maxLength:"1024"`
}

type answer = rest.Body[protection.ClusterProtections]

type request struct {
	rest.ClusterPath
	rest.Created
}

type requestWith[B any] struct {
	rest.ClusterPath
	rest.Created
	Body B
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/clusters/{cluster}" + path,
		Summary: summary, Tags: []string{"protections"}}
}

func action(verb, summary string) huma.Operation {
	return operation(verb+"Protections", http.MethodPost, ":"+verb+"Protections", summary)
}

func (s service) routes(a *rest.API) {
	rest.Handle(a, operation("getProtections", http.MethodGet, "/protections", "Compare the required protections of a cluster with its nodes"),
		"protection:get", func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Read
		}) (*answer, error) {
			return s.status(ctx, in.Name())
		})

	rest.Handle(a, action("keep", "Require protections that the nodes already run with"), "protection:keep",
		func(ctx context.Context, in *requestWith[ProtectionsToKeep]) (*answer, error) {
			return s.propose(ctx, in.Name(), in.Body.Reason, &clusterv1.KeepProtections{Cluster: in.Name(), Names: in.Body.Names})
		})

	rest.Handle(a, action("lower", "Stop requiring protections; no node changes"), "protection:lower",
		func(ctx context.Context, in *requestWith[ProtectionsToLower]) (*answer, error) {
			return s.propose(ctx, in.Name(), in.Body.Reason, &clusterv1.LowerProtections{Cluster: in.Name(), Names: in.Body.Names})
		})
	a.Dangerous(rest.Danger{Verb: "lower the protections of", Describe: s.describeLowering,
		Effects: []string{"no node changes, but CSM no longer tries, repairs or reports these protections"}}, "lowerProtections")

	rest.Handle(a, action("repair", "Ask the agents to write the required protections into cassandra.yaml; no node restarts"),
		"protection:repair", func(ctx context.Context, in *request) (*answer, error) {
			return s.propose(ctx, in.Name(), "", &clusterv1.RepairProtections{Cluster: in.Name()})
		})

	rest.Handle(a, action("prove", "Ask the agents to try each required protection now"), "protection:prove",
		func(ctx context.Context, in *request) (*answer, error) {
			return s.propose(ctx, in.Name(), "", &clusterv1.ProveProtections{Cluster: in.Name()})
		})

	rest.Handle(a, operation("acceptPort", http.MethodPost, ":acceptPort", "Accept an open or unexamined port; no node changes"),
		"protection:accept", s.accept)
	a.Dangerous(rest.Danger{Verb: "accept a port of", Describe: s.describeAcceptance,
		Effects: []string{"no node changes, but CSM no longer raises a condition for this port on any node"}}, "acceptPort")

	rest.Handle(a, operation("withdrawPort", http.MethodPost, ":withdrawPort", "Withdraw the acceptance of a port"), "protection:accept",
		func(ctx context.Context, in *requestWith[PortToWithdraw]) (*answer, error) {
			return s.propose(ctx, in.Name(), in.Body.Reason, &clusterv1.AcceptPort{Cluster: in.Name(), Port: uint32(in.Body.Port), Withdraw: true})
		})
}

func (s service) accept(ctx context.Context, in *requestWith[PortToAccept]) (*answer, error) {
	c, err := s.read(ctx, in.Name())
	if err != nil {
		return nil, err
	}

	command, _, err := c.Acceptance(in.Body.Port)
	if err != nil {
		return nil, err
	}
	return s.propose(ctx, in.Name(), in.Body.Reason, command)
}

func (s service) describeAcceptance(ctx context.Context, call *rest.Call, p *plan.Plan) error {
	c, err := s.read(ctx, call.Name)
	if err != nil {
		return err
	}
	_, reports, err := c.Acceptance(rest.BodyOf[PortToAccept](call).Port)
	if err != nil {
		return err
	}

	for _, report := range reports {
		p.Add("%s", report)
	}
	p.Version = strings.Join(reports, "\n")
	return nil
}

func (s service) describeLowering(ctx context.Context, call *rest.Call, p *plan.Plan) error {
	names := rest.BodyOf[ProtectionsToLower](call).Names
	c, err := s.read(ctx, call.Name)
	if err := cmp.Or(err, protection.CheckNames(names)); err != nil {
		return err
	}

	lowered := strings.Join(protection.Lowered(c.Required(), names), ", ")
	p.Add("no longer required: %s", cmp.Or(lowered, "nothing changes"))
	p.Version = strings.Join(c.Required(), " ") + "\n" + lowered
	return nil
}

func (s service) propose(ctx context.Context, cluster, reason string, command proto.Message) (*answer, error) {
	_, err := s.env.Log.Propose(ctx, state.Proposal{Command: command, Actor: rest.Actor(ctx), Reason: reason,
		Tenant: resource.Segment(cluster, "tenants")})
	if err := rest.Effect(err); err != nil {
		return nil, err
	}
	return s.status(ctx, cluster)
}

func (s service) read(ctx context.Context, cluster string) (protection.Cluster, error) {
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (protection.Cluster, error) {
		found, err := state.Found(q.QueryRowContext(ctx, `SELECT 1 FROM clusters WHERE name = ?`, cluster).Scan(new(int)))
		if !found {
			return protection.Cluster{}, cmp.Or(err, fleetdb.NoCluster(cluster))
		}
		return protection.ReadCluster(ctx, q, cluster, s.env.Clock.Now())
	})
}

func (s service) status(ctx context.Context, cluster string) (*answer, error) {
	c, err := s.read(ctx, cluster)
	if err != nil {
		return nil, err
	}
	return &answer{Body: c.Status()}, nil
}

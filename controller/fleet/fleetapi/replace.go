package fleetapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ResumeBody is the request to resume a suspended agent.
type ResumeBody struct {
	rest.ReasonBody
	Keep string `json:"keep,omitempty" maxLength:"64" pattern:"^[0-9a-fA-F]*$" doc:"when two machines came with one identity: the one that stays, by the beginning of its hash"`
}

// ReplaceBody is the request to give a node's name to another host.
type ReplaceBody struct {
	NamesBody
	TTL    string `json:"ttl,omitempty" doc:"how long the token for the new host lives; default 1h" example:"1h"`
	Reason string `json:"reason" minLength:"1" maxLength:"1024"`
}

// RejoinBody requests a token with which the same host joins again.
type RejoinBody struct {
	TTL string `json:"ttl,omitempty" doc:"how long the token lives; default 1h" example:"1h"`
}

func (s *api) resumeNode() {
	rest.Handle(s.API, huma.Operation{OperationID: "resumeNode", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}:resume", Tags: []string{"nodes"},
		Summary: "Resume a suspended agent"}, "node:resume",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body ResumeBody
		}) (*rest.One[Node], error) {
			err := s.refuseStolenIdentity(ctx, in.name())
			if err != nil {
				return nil, err
			}

			if in.Body.Keep == "" {
				err = s.Fleet.Resume(ctx, in.name(), in.Body.Reason, rest.Actor(ctx))
			} else {
				err = s.Fleet.ResumeMachine(ctx, in.name(), in.Body.Keep, in.Body.Reason, rest.Actor(ctx))
			}
			if err := rest.Effect(err); err != nil {
				return nil, err
			}
			return s.oneNode(ctx, in.name())
		})
}

// nodeTokens registers the verbs that return a token.
func (s *api) nodeTokens() {
	const base = "/v1/tenants/{tenant}/clusters/{cluster}/nodes/{node}"
	rest.Handle(s.API, huma.Operation{OperationID: "replaceNode", Method: http.MethodPost, Path: base + ":replace", Tags: []string{"nodes"},
		Summary:     "Replace a lost host: revoke its identity now, and create a join token for the new host",
		Description: "Names, where given, become those of the new host. The old host loses its access as after a removal."},
		"node:replace",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body ReplaceBody
		}) (*rest.Body[JoinToken], error) {
			ttl, err := s.tokenLifetime(ctx, in.Body.TTL)
			if err != nil {
				return nil, err
			}
			secret, t, err := s.Joining.Replace(ctx, in.name(), nodenames.Names{DNS: in.Body.DNS, IPs: in.Body.IPs}, ttl,
				in.Body.Reason, rest.Actor(ctx))
			return shownOnce(secret, t, err)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "rejoinNode", Method: http.MethodPost, Path: base + ":rejoin", Tags: []string{"nodes"},
		Summary: "Create a token with which the same host joins again; its old identity ends when it has joined"}, "node:rejoin",
		func(ctx context.Context, in *struct {
			NodePath
			rest.Created
			Body RejoinBody
		}) (*rest.Body[JoinToken], error) {
			n, err := s.Fleet.GetNode(ctx, in.name())
			if err != nil {
				return nil, err
			}
			if n.Incarnation == 0 {
				return nil, fault.New(fault.NotFound, "no-agent", "no agent has ever joined for this node").
					Do("let it join: `csm cluster join-command`")
			}
			ttl, err := s.tokenLifetime(ctx, in.Body.TTL)
			if err != nil {
				return nil, err
			}
			secret, t, err := s.Joining.CreateToken(ctx, resource.Parent(in.name()),
				joining.TokenSpec{Node: in.Node, TTL: ttl, Rejoin: true}, rest.Actor(ctx))
			return shownOnce(secret, t, err)
		})
}

// tokenLifetime returns the lifetime of a join token for the time span in a request, which may be empty.
func (s *api) tokenLifetime(ctx context.Context, span string) (time.Duration, error) {
	ttl, err := rest.Span("ttl", span)
	if err != nil {
		return 0, err
	}
	return s.CapToken(ctx, cmp.Or(ttl, joining.DefaultTokenTTL))
}

// shownOnce builds the only response that contains a token.
func shownOnce(secret string, t joining.Token, err error) (*rest.Body[JoinToken], error) {
	if err != nil {
		return nil, err
	}
	return &rest.Body[JoinToken]{Body: JoinToken{Token: t, Secret: secret}}, nil
}

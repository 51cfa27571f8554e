package pushapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push/sshhost"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// PushTarget is a node that the controllers reach over SSH.
type PushTarget struct {
	Name          string     `json:"name" example:"tenants/default/clusters/prod/pushTargets/n1"`
	Node          string     `json:"node" example:"tenants/default/clusters/prod/nodes/n1"`
	Host          SSHHost    `json:"host"`
	CassandraYAML string     `json:"cassandraYaml,omitempty"`
	AgentYAML     string     `json:"agentYaml,omitempty"`
	State         string     `json:"state" enum:"new,requested,installing,connected,idle,failed"`
	Pending       bool       `json:"pending" doc:"the push for the newest request has not ended"`
	StayUntil     time.Time  `json:"stayUntilTime,omitzero" doc:"the agent keeps running until then, also without work"`
	LastAttempt   time.Time  `json:"lastAttemptTime,omitzero" doc:"when the last push ended"`
	LastSuccess   time.Time  `json:"lastSuccessTime,omitzero"`
	Error         *PushError `json:"error,omitempty" doc:"why the last push failed"`
}

// PushError is why a push failed.
type PushError struct {
	Reason  string `json:"reason" example:"host-key-changed"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

// NewPushTarget creates or replaces a target.
type NewPushTarget struct {
	Node          string   `json:"node" maxLength:"63" example:"n1"`
	Host          SSHHost  `json:"host"`
	DNS           []string `json:"dns,omitempty" maxItems:"100" doc:"names for a new node's certificates"`
	IPs           []string `json:"ips,omitempty" maxItems:"100" doc:"addresses for them; without either list, that of the host"`
	CassandraYAML string   `json:"cassandraYaml,omitempty" maxLength:"1024" doc:"default: found on the host"`
	AgentYAML     string   `json:"agentYaml,omitempty" maxLength:"1024" doc:"default: ~/.local/state/csm/agent.yaml of runAs"`
	Rejoin        bool     `json:"rejoin,omitempty" doc:"the next push replaces the identity that the node has now"`
}

// PushSelection names targets of a cluster.
type PushSelection struct {
	Nodes []string `json:"nodes,omitempty" maxItems:"1000" doc:"short names; default: all targets of the cluster"`
}

// PushRequest asks for a push.
type PushRequest struct {
	PushSelection
	Stay string `json:"stay,omitempty" example:"1h" doc:"how long the agents keep running without work, at most 7d"`
}

// TargetPath is the path of a push target.
type TargetPath struct {
	rest.ClusterPath
	Target string `path:"target" maxLength:"63" example:"n1"`
}

func (p TargetPath) name() string { return push.TargetName(p.Name(), p.Target) }

type (
	targetList struct {
		rest.ClusterPath
		rest.List
	}
	targetRead struct {
		TargetPath
		rest.Read
	}
	targetChange struct {
		TargetPath
		rest.Created
	}
)

const maxStay = 7 * 24 * time.Hour

func (s api) targetRoutes() {
	s.Kind("pushTargets", func(ctx context.Context, name string) (any, error) { return s.target(ctx, name) })
	rest.Handle(s.API, s.Watchable(operation("listPushTargets", http.MethodGet, "/pushTargets", "List the nodes that are reached over SSH")),
		"pushTarget:list", s.list)
	rest.Handle(s.API, operation("getPushTarget", http.MethodGet, "/pushTargets/{target}", "Get a push target with its last result"),
		"pushTarget:get", func(ctx context.Context, in *targetRead) (*rest.Body[PushTarget], error) {
			v, err := s.target(ctx, in.name())
			return &rest.Body[PushTarget]{Body: v}, err
		})
	rest.Handle(s.API, operation("setPushTarget", http.MethodPost, "/pushTargets", "Create or replace a push target"), "pushTarget:set", s.set)
	s.Dangerous(rest.Approvable(plan.AddNode, "set a target in", "the host gets the node's certificates"), "setPushTarget")
	rest.Handle(s.API, operation("deletePushTarget", http.MethodDelete, "/pushTargets/{target}", "Stop pushing to a node"),
		"pushTarget:delete", func(ctx context.Context, in *targetChange) (*struct{}, error) {
			return nil, s.pusher.Propose(ctx, rest.Actor(ctx), in.Name(), &clusterv1.DeletePushTarget{Name: in.name()})
		})
	s.Dangerous(rest.Danger{Effects: []string{"the node's certificates are no longer renewed, unless it gets an agent"}}, "deletePushTarget")

	op := operation("runPush", http.MethodPost, "/pushTargets:run", "Request a push; the targets show its result")
	rest.Handle(s.API, op, "pushTarget:run", s.run)
	op = operation("installPushedAgents", http.MethodPost, "/pushTargets:installAgent", "Request the installation of the packaged agent")
	rest.Handle(s.API, op, "pushTarget:installAgent", func(ctx context.Context, in *withBody[PushSelection]) (*struct{}, error) {
		return nil, s.pusher.Propose(ctx, rest.Actor(ctx), in.Name(),
			&clusterv1.RequestPush{Cluster: in.Name(), Nodes: in.Body.Nodes, InstallAgent: true})
	})
	s.Dangerous(rest.Danger{Verb: "install-agent", Effects: []string{"root installs the package csm-agent on the hosts and starts its service",
		"each node gets a new identity, and its push target is deleted"}}, "installPushedAgents")
}

func (s api) list(ctx context.Context, in *targetList) (*rest.PageOutput[PushTarget], error) {
	if err := cmp.Or(rest.PlainList(in.List, "push targets"), s.Lookup(ctx, in.Name())); err != nil {
		return nil, err
	}
	all, err := push.ListTargets(ctx, s.pusher.Store, in.Name())
	var unreadable error
	page, err := rest.Listed(ctx, s.API, in.List, all, err, func(t push.Target) PushTarget {
		v, err := s.view(t)
		unreadable = cmp.Or(unreadable, err)
		return v
	}, func(t push.Target) string { return t.Name })
	return page, cmp.Or(err, unreadable)
}

// set needs the permission to create join tokens too, because the host joins with one.
func (s api) set(ctx context.Context, in *withBody[NewPushTarget]) (*rest.Body[PushTarget], error) {
	b := in.Body
	if err := rest.Authorize(ctx, "joinToken:create", in.Name()); err != nil {
		return nil, err
	}
	spec := push.TargetSpec{Host: sshhost.Host(b.Host), Names: nodenames.Names{DNS: b.DNS, IPs: b.IPs},
		CassandraYAML: b.CassandraYAML, AgentYAML: b.AgentYAML}
	if err := s.pusher.SaveTarget(ctx, rest.Actor(ctx), in.Name(), b.Node, spec, b.Rejoin); err != nil {
		return nil, err
	}
	v, err := s.target(ctx, push.TargetName(in.Name(), b.Node))
	return &rest.Body[PushTarget]{Body: v}, err
}

func (s api) run(ctx context.Context, in *withBody[PushRequest]) (*struct{}, error) {
	stay, err := rest.Span("stay", in.Body.Stay)
	if err != nil {
		return nil, err
	}
	if stay > maxStay {
		return nil, fault.New(fault.Invalid, "stay-too-long", "agents can stay for at most 7d").Do("install them: `csm node push install-agent`")
	}
	return nil, s.pusher.Propose(ctx, rest.Actor(ctx), in.Name(),
		&clusterv1.RequestPush{Cluster: in.Name(), Nodes: in.Body.Nodes, StayMs: stay.Milliseconds()})
}

func (s api) target(ctx context.Context, name string) (PushTarget, error) {
	t, err := push.GetTarget(ctx, s.pusher.Store, name)
	if err != nil {
		return PushTarget{}, err
	}
	return s.view(t)
}

func (s api) view(t push.Target) (PushTarget, error) {
	spec, err := t.Spec()
	v := PushTarget{Name: t.Name, Node: t.Node, Host: SSHHost(spec.Host), CassandraYAML: spec.CassandraYAML, AgentYAML: spec.AgentYAML,
		State: stateOf(t), Pending: t.Pending(), LastAttempt: t.LastAttempt, LastSuccess: t.LastSuccess}
	if t.StayUntil.After(s.pusher.Clock.Now()) {
		v.StayUntil = t.StayUntil
	}
	if t.Failures > 0 {
		v.Error = &PushError{t.Reason, t.Message, t.Remedy}
	}
	return v, err
}

func stateOf(t push.Target) string {
	switch {
	case t.InstallAgent:
		return "installing"
	case t.Connected():
		return "connected"
	case t.Pending():
		return "requested"
	case t.Failures > 0:
		return "failed"
	case t.MayJoin:
		return "new"
	}
	return "idle"
}

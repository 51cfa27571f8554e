package rolloutapi

import (
	"context"
	"encoding/hex"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Rollout is a change of many nodes, wave by wave.
type Rollout struct {
	rollout.Rollout
	ETag   string            `json:"etag"`
	Labels map[string]string `json:"labels,omitempty"`
}

func rolloutOf(r rollout.Rollout) Rollout { return Rollout{Rollout: r, ETag: rest.Etag(r.Revision)} }

// RolloutPath is the path of a rollout.
type RolloutPath struct {
	rest.ClusterPath
	Rollout string `path:"rollout" maxLength:"63"`
}

func (p RolloutPath) name() string { return p.ClusterPath.Name() + "/rollouts/" + p.Rollout }

// RolloutBody describes a requested rollout.
type RolloutBody struct {
	Kind           string    `json:"kind,omitempty" enum:"renew,trust,leaf,shrink,back" doc:"default renew; the others are steps of a rotation"`
	Nodes          []string  `json:"nodes,omitempty" maxItems:"1000" doc:"short names; each node that can when empty"`
	Width          int       `json:"width,omitempty" minimum:"0" maximum:"64" doc:"nodes of a wave that may change at once; default 1"`
	MaxUnavailable int       `json:"maxUnavailable,omitempty" minimum:"0" maximum:"1000" doc:"members that may be down or unproved while further nodes begin; default 0"`
	Canary         *int      `json:"canary,omitempty" minimum:"0" maximum:"1000" doc:"nodes of the first wave; default 1"`
	Bake           string    `json:"bake,omitempty" doc:"rest between waves; default 1m" example:"10m"`
	FailureBudget  int       `json:"failureBudget,omitempty" minimum:"0" maximum:"1000" doc:"failed nodes that do not halt it; default 0"`
	Windows        []string  `json:"windows,omitempty" maxItems:"32" doc:"nodes begin only then, UTC" example:"Mon-Fri 01:00-05:00"`
	Blackouts      []string  `json:"blackouts,omitempty" maxItems:"32" doc:"no node begins then: two RFC 3339 times with a slash between"`
	Start          time.Time `json:"startTime,omitzero" required:"false" doc:"no node begins before"`
}

// RolloutStart is the request to start a reviewed plan.
type RolloutStart struct {
	RolloutBody
	PlanHash string `json:"planHash" minLength:"64" maxLength:"64" doc:"of rollouts:plan for the same body"`
	Reason   string `json:"reason" minLength:"1" maxLength:"1024"`
}

func (b RolloutBody) spec(cluster string) (rollout.Spec, error) {
	s := rollout.DefaultSpec(cluster, rollout.Renew)
	if b.Kind != "" {
		s = rollout.DefaultSpec(cluster, b.Kind)
	}
	s.Nodes, s.MaxUnavailable, s.FailureBudget, s.Windows, s.Blackouts, s.Start = b.Nodes, b.MaxUnavailable, b.FailureBudget, b.Windows, b.Blackouts, b.Start.UTC()
	if b.Start.IsZero() {
		s.Start = time.Time{}
	} else {
		s.Start = s.Start.Truncate(time.Millisecond)
	}
	if b.Width > 0 {
		s.Width = b.Width
	}
	if b.Canary != nil {
		s.Canary = *b.Canary
	}
	if b.Bake != "" {
		d, err := duration.Parse(b.Bake)
		if err != nil {
			return s, fault.New(fault.Invalid, "bad-bake", "bake: %.40q is not a time span", b.Bake).Do("write it like 0s, 10m or 1h")
		}
		s.Bake = d.Truncate(time.Millisecond)
	}
	return s, nil
}

func (s *api) rollouts() {
	tags := []string{"rollouts"}
	const base = "/v1/tenants/{tenant}/clusters/{cluster}/rollouts"
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listRollouts", Method: http.MethodGet,
		Path: base, Tags: tags, Summary: "List the newest 1000 rollouts of a cluster; use - as the cluster for all clusters"})),
		"rollout:list",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.List
		}) (*rest.PageOutput[Rollout], error) {
			if err := rest.PlainList(in.List, "rollouts"); err != nil {
				return nil, err
			}
			all, err := s.visibleRollouts(ctx, in.ClusterPath.Name())
			return rest.Listed(ctx, s.API, in.List, all, err, rolloutOf, func(r rollout.Rollout) string { return r.Name })
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getRollout", Method: http.MethodGet, Path: base + "/{rollout}",
		Tags: tags, Summary: "Get a rollout: its waves, each node's phase, what it waits for and what comes next"}, "rollout:get",
		func(ctx context.Context, in *struct {
			RolloutPath
			rest.Read
		}) (*rest.One[Rollout], error) {
			return s.oneRollout(ctx, in.name())
		})
	rest.Handle(s.API, huma.Operation{OperationID: "explainRollout", Method: http.MethodGet, Path: base + "/{rollout}:explain",
		Tags: tags, Summary: "Explain what a rollout waits for, since when, and what to do"}, "rollout:get",
		func(ctx context.Context, in *struct {
			RolloutPath
			rest.Read
		}) (*rest.Body[Explanation], error) {
			r, err := s.Rollouts.Get(ctx, in.name())
			return &rest.Body[Explanation]{Body: Explanation{Name: r.Name, State: r.State, Note: r.Note, Awaits: r.Awaits,
				Since: r.AwaitsSince, Next: r.Next}}, err
		})
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "planRollout", Method: http.MethodPost, Path: base + ":plan", Tags: tags,
		Summary: "Show the waves of a rollout, and how long it takes; nothing is changed or stored"}), "rollout:plan",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			Body RolloutBody
		}) (*rest.Body[Plan], error) {
			spec, err := in.Body.spec(in.Name())
			if err != nil {
				return nil, err
			}
			if _, err := s.Fleet.GetCluster(ctx, in.Name()); err != nil {
				return nil, err
			}
			p, err := s.Rollouts.Plan(ctx, spec)
			if err != nil {
				return nil, err
			}
			safe, err := s.Rollouts.SafeWidth(ctx, in.Name())
			if err != nil {
				return nil, err
			}
			return &rest.Body[Plan]{Body: Plan{p, s.risks(ctx, p), p.Impact(safe)}}, nil
		})
	rest.Handle(s.API, huma.Operation{OperationID: "startRollout", Method: http.MethodPost, Path: base + ":start",
		Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Start a planned rollout; refused as stale when the plan is outdated"}, "rollout:start",
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Created
			Body RolloutStart
		}) (*rest.One[Rollout], error) {
			return s.startRollout(ctx, in.Name(), in.Body)
		})
	s.rolloutVerb(rollout.Pause, "Let no further node begin; changes that have begun finish")
	s.rolloutVerb(rollout.Resume, "Let a paused or halted rollout go on; what failed is tried again")
	s.rolloutVerb(rollout.AbortIt, "End a rollout: what has not begun is taken back, what moved stays")
	s.rolloutVerb(rollout.Rollback,
		"Take a rollout back: the nodes that moved move again, in reverse order, to a leaf of the authority that signed for them before")
}

// Plan is a plan with its risks, which are not part of its hash.
type Plan struct {
	rollout.Plan
	Risks []readiness.Risk `json:"risks,omitempty" doc:"what the new certificates would break; the rollout fails on a node with a blocker"`

	Impact rollout.PlanImpact `json:"impact,omitzero"`
}

func (s *api) risks(ctx context.Context, p rollout.Plan) []readiness.Risk {
	closed := s.Readiness.ClosedPaths(ctx, p.Cluster)
	if p.Kind != rollout.Renew && p.Kind != rollout.Leaf {
		return closed
	}
	change := readiness.Change{Cluster: p.Cluster}
	for _, w := range p.Waves {
		for _, m := range w.Nodes {
			change.Nodes = append(change.Nodes, m.Node)
		}
	}
	return append(s.Readiness.Risks(ctx, change, s.Clock.Now()), closed...)
}

// Explanation says what a rollout is waiting for.
type Explanation struct {
	Name   string           `json:"name"`
	State  string           `json:"state"`
	Note   string           `json:"note,omitempty"`
	Awaits []rollout.Reason `json:"awaits"`
	Since  time.Time        `json:"awaitsSince,omitzero"`
	Next   string           `json:"next,omitempty"`
}

func (s *api) startRollout(ctx context.Context, cluster string, b RolloutStart) (*rest.One[Rollout], error) {
	spec, err := b.spec(cluster)
	if err != nil {
		return nil, err
	}
	hash, err := hex.DecodeString(b.PlanHash)
	if err != nil {
		return nil, fault.New(fault.Invalid, "bad-hash", "planHash is not hexadecimal").Do("use the planHash of rollouts:plan")
	}
	name, err := s.Rollouts.Start(ctx, spec, hash, b.Reason, rest.Actor(ctx))
	if err != nil {
		return nil, err
	}
	return s.oneRollout(ctx, name)
}

func (s *api) rolloutVerb(verb, summary string) {
	rest.Handle(s.API, huma.Operation{OperationID: verb + "Rollout", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/clusters/{cluster}/rollouts/{rollout}:" + verb, Tags: []string{"rollouts"}, Summary: summary},
		"rollout:"+verb,
		func(ctx context.Context, in *struct {
			RolloutPath
			rest.Created
			Body struct {
				Reason string `json:"reason" minLength:"1" maxLength:"1024"`
			}
		}) (*rest.One[Rollout], error) {
			if err := rest.Effect(s.Rollouts.Set(ctx, in.name(), verb, in.Body.Reason, rest.Actor(ctx))); err != nil {
				return nil, err
			}
			return s.oneRollout(ctx, in.name())
		})
}

// visibleRollouts returns the newest rollouts that the caller may see. The tenant and the cluster in the name may be "-".
func (s *api) visibleRollouts(ctx context.Context, cluster string) (all []rollout.Rollout, err error) {
	reach, err := rest.ReachOf(ctx, "rollout:list")
	for _, part := range reach.Within(cluster) {
		some, err := s.Rollouts.List(ctx, part, 1000)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, err
}

func (s *api) oneRollout(ctx context.Context, name string) (*rest.One[Rollout], error) {
	r, err := s.Rollouts.Get(ctx, name)
	out := rolloutOf(r)
	return &rest.One[Rollout]{ETag: out.ETag, Body: out}, err
}

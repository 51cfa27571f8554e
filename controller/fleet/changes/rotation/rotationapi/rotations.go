package rotationapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Rotation is a change of the CA of a ring.
type Rotation struct {
	rotation.Rotation
	ETag   string            `json:"etag"`
	Labels map[string]string `json:"labels,omitempty"`
}

func rotationOf(r rotation.Rotation) Rotation {
	return Rotation{Rotation: r, ETag: rest.Etag(r.Revision)}
}

// RotationPlan is a plan with its risks, which are not part of its hash.
type RotationPlan struct {
	rotation.RotationPlan
	Risks []readiness.Risk `json:"risks,omitempty" doc:"what the new certificates would break; the rotation fails on a node with a blocker"`

	Impact rollout.PlanImpact `json:"impact,omitzero"`
}

// RotationPath is the path of a rotation.
type RotationPath struct {
	fleetapi.TrustDomainPath
	Rotation string `path:"rotation" maxLength:"63"`
}

func (p RotationPath) name() string { return p.TrustDomainPath.Name() + "/rotations/" + p.Rotation }

// RotationBody names the CA to rotate to.
type RotationBody struct {
	Authority string `json:"authority,omitempty" maxLength:"256" doc:"authority that signs from then on; name or id. The present one: its newest issuer, or, where leaves are another CA's, the take-over"`
	Peers     bool   `json:"peers,omitempty" doc:"in place of authority: replace only the CA of the internode ports"`
	// Emergency is for a CA whose key may be compromised.
	Emergency bool     `json:"emergency,omitempty" doc:"what the plan lists under relaxed is given up, and the old CA is withdrawn by itself"`
	Keep      []string `json:"keep,omitempty" maxItems:"16" doc:"with emergency: what is not given up all the same" enum:"width,canary,seen,by-hand,streams,one-version"`
}

func (b RotationBody) wanted(p fleetapi.TrustDomainPath) rotation.Wanted {
	w := rotation.Wanted{Cluster: clusterOf(p), Peers: b.Peers, Emergency: b.Emergency, Keep: b.Keep}
	if b.Authority != "" {
		w.Authority = rest.FullName(p.Tenant, "authority", b.Authority)
	}
	return w
}

// authorizeCA checks that the caller may read the CA that the request names.
func authorizeCA(ctx context.Context, w rotation.Wanted) error {
	if w.Authority == "" {
		return nil
	}
	return rest.Authorize(ctx, "authority:get", w.Authority)
}

// RotationStart starts a confirmed plan.
type RotationStart struct {
	RotationBody
	PlanHash string `json:"planHash" minLength:"64" maxLength:"64" doc:"of rotations:plan for the same body"`
	Bake     string `json:"bake,omitempty" doc:"rest between two waves; default 1m, in an emergency none" example:"10m"`
	Reason   string `json:"reason" minLength:"1" maxLength:"1024"`
	// Except is required if the ring's CQL clients are unknown.
	Except []string `json:"except,omitempty" maxItems:"1000" doc:"clients that may break, as the plan names them"`
}

// RotationControl holds the reason, and the clients that the rotation stops waiting for.
type RotationControl struct {
	rest.Why
	Except []string `json:"except,omitempty" maxItems:"1000" doc:"with resume: clients that are not waited for any more, as the reasons name them; on the way back of a take-over leaf-NODE lets a node keep our certificate"`
}

// RotationAside names a member that is down.
type RotationAside struct {
	Member      string `json:"member" minLength:"1" maxLength:"512" doc:"full name of its node, or the host id of a member that has none"`
	Incarnation uint64 `json:"incarnation,omitempty" doc:"of that node, as the rotation shows it"`
	Reason      string `json:"reason" minLength:"1" maxLength:"1024"`
}

// RotationRetire is the request to withdraw the old CA.
type RotationRetire struct {
	PlanHash string   `json:"planHash" minLength:"64" maxLength:"64" doc:"of the rotation's :planRetire"`
	Except   []string `json:"except,omitempty" maxItems:"1000" doc:"clients that may break, as the plan names them"`
	Reason   string   `json:"reason" minLength:"1" maxLength:"1024"`
}

func (s *api) rotations() {
	tags := []string{"rotations"}
	const base = "/v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations"
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "listRotations", Method: http.MethodGet, Path: base,
		Tags: tags, Summary: "List the rotations of a trust domain, without members and timelines",
		Description: "Use - as the trust domain for the unfinished rotations of all trust domains."})), "rotation:list", s.listRotations)
	rest.Handle(s.API, huma.Operation{OperationID: "getRotation", Method: http.MethodGet, Path: base + "/{rotation}",
		Tags: tags, Summary: "Get a rotation: phase, open checks, nodes and timeline"}, "rotation:get",
		func(ctx context.Context, in *struct {
			RotationPath
			rest.Read
		}) (*rest.One[Rotation], error) {
			r, err := s.Rotations.Get(ctx, in.name())
			return oneRotation(r, err)
		})
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "planRotation", Method: http.MethodPost, Path: base + ":plan", Tags: tags,
		Summary: "Show what a rotation would do, and which clients would lose access; nothing is changed or stored"}), "rotation:plan",
		func(ctx context.Context, in *struct {
			fleetapi.TrustDomainPath
			Body RotationBody
		}) (*rest.Body[RotationPlan], error) {
			w := in.Body.wanted(in.TrustDomainPath)
			if err := authorizeCA(ctx, w); err != nil {
				return nil, err
			}
			p, err := s.Rotations.Plan(ctx, w)
			if err != nil {
				return nil, err
			}
			for _, ca := range p.Outgoing {
				usedBy, err := s.UsedBy.Describe(ctx, ca)
				if err != nil {
					return nil, err
				}
				p.Notes = append(p.Notes, usedBy...)
			}
			change := readiness.Change{Cluster: p.Cluster, Authority: p.After, NewCA: p.Kind != rotation.Rekey && p.Kind != rotation.Peer}
			for _, m := range p.Members {
				change.Nodes = append(change.Nodes, m.Node)
			}
			risks := append(s.Readiness.Risks(ctx, change, s.Clock.Now()), s.Readiness.ClosedPaths(ctx, p.Cluster)...)
			return &rest.Body[RotationPlan]{Body: RotationPlan{p, risks, p.Impact()}}, nil
		})
	rest.Handle(s.API, huma.Operation{OperationID: "startRotation", Method: http.MethodPost, Path: base, Tags: tags,
		DefaultStatus: http.StatusCreated,
		Summary:       "Start a planned rotation; refused as stale when the plan is outdated"}, "rotation:start",
		func(ctx context.Context, in *struct {
			fleetapi.TrustDomainPath
			rest.Created
			Body RotationStart
		}) (*rest.One[Rotation], error) {
			return s.startRotation(ctx, in.TrustDomainPath, in.Body)
		})
	s.rotationVerb("pause", "Let no further node begin; changes that have begun finish")
	s.rotationVerb("resume", "Let a paused or halted rotation go on")
	s.rotationVerb("rollback", "Turn round: leaves of the CA before again, then the new anchors go. Until the retire begins")
	s.operatorRoutes(tags, base+"/{rotation}")
}

func (s *api) listRotations(ctx context.Context, in *struct {
	fleetapi.TrustDomainPath
	rest.List
}) (*rest.PageOutput[Rotation], error) {
	err := rest.PlainList(in.List, "rotations")
	if err != nil {
		return nil, err
	}
	var all []rotation.Rotation
	if in.TrustDomain == "-" {
		all, err = s.Rotations.Unfinished(ctx, func(name string) bool { return rest.Selects(in.Name(), name) })
	} else {
		all, err = s.Rotations.List(ctx, in.Name())
	}
	return rest.Listed(ctx, s.API, in.List, all, err, rotationOf, func(r rotation.Rotation) string { return r.Name })
}

// clusterOf returns the full name of the trust domain's cluster.
func clusterOf(p fleetapi.TrustDomainPath) string { return resource.Cluster(p.Tenant, p.TrustDomain) }

func oneRotation(r rotation.Rotation, err error) (*rest.One[Rotation], error) {
	out := rotationOf(r)
	return &rest.One[Rotation]{ETag: out.ETag, Body: out}, err
}

func (s *api) startRotation(ctx context.Context, p fleetapi.TrustDomainPath, b RotationStart) (*rest.One[Rotation], error) {
	bake := time.Minute
	if b.Emergency {
		bake = 0
	}
	if b.Bake != "" {
		d, err := duration.Parse(b.Bake)
		if err != nil || d < 0 {
			return nil, fault.New(fault.Invalid, "bad-bake", "bake: %.40q is not a time span", b.Bake).Do("write it like 0s, 10m or 1h")
		}
		bake = d
	}
	w := b.wanted(p)
	if err := authorizeCA(ctx, w); err != nil {
		return nil, err
	}
	if w.Emergency { // an emergency withdraws the old CA by itself, so it needs that permission
		if err := rest.Authorize(ctx, "rotation:retire", p.Name()+"/rotations"); err != nil {
			return nil, err
		}
	}
	return oneRotation(s.Rotations.Start(ctx, w, b.PlanHash, bake, b.Reason, rest.Actor(ctx), b.Except...))
}

func (s *api) rotationVerb(verb, summary string) {
	rest.Handle(s.API, huma.Operation{OperationID: verb + "Rotation", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/trustDomains/{trustDomain}/rotations/{rotation}:" + verb,
		Tags: []string{"rotations"}, Summary: summary}, "rotation:"+verb,
		func(ctx context.Context, in *struct {
			RotationPath
			rest.Created
			Body RotationControl
		}) (*rest.One[Rotation], error) {
			r, err := s.Rotations.Control(ctx, in.name(), verb, in.Body.Reason, rest.Actor(ctx), in.Body.Except...)
			if errors.Is(err, state.ErrTried) {
				r, err = s.Rotations.Get(ctx, in.name())
			}
			return oneRotation(r, err)
		})
}

// operatorRoutes registers the steps that only an operator takes: setting a member aside, and retiring the old CA.
func (s *api) operatorRoutes(tags []string, base string) {
	rest.Handle(s.API, huma.Operation{OperationID: "setAsideRotation", Method: http.MethodPost, Path: base + ":setAside", Tags: tags,
		Summary: "Skip a node that is down, until it is up again"}, "rotation:setAside",
		func(ctx context.Context, in *struct {
			RotationPath
			rest.Created
			Body RotationAside
		}) (*rest.One[Rotation], error) {
			r, err := s.Rotations.SetAside(ctx, in.name(), in.Body.Member, in.Body.Incarnation, in.Body.Reason, rest.Actor(ctx))
			if errors.Is(err, state.ErrTried) {
				r, err = s.Rotations.Get(ctx, in.name())
			}
			return oneRotation(r, err)
		})
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "planRetireRotation", Method: http.MethodPost,
		Path: base + ":planRetire", Tags: tags,
		Summary: "Show what withdrawing the old CA would do, which clients would lose access, and what blocks it; nothing is changed or stored"}),
		"rotation:get",
		func(ctx context.Context, in *struct{ RotationPath }) (*rest.Body[rotation.RetirePlan], error) {
			p, err := s.Rotations.PlanRetire(ctx, in.name())
			return &rest.Body[rotation.RetirePlan]{Body: p}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "retireRotation", Method: http.MethodPost, Path: base + ":retire", Tags: tags,
		Summary: "Withdraw the old CA; this cannot be undone"}, "rotation:retire",
		func(ctx context.Context, in *struct {
			RotationPath
			rest.Created
			Body RotationRetire
		}) (*rest.One[Rotation], error) {
			r, err := s.Rotations.Retire(ctx, in.name(), in.Body.PlanHash, in.Body.Except, in.Body.Reason, rest.Actor(ctx))
			if errors.Is(err, state.ErrTried) {
				r, err = s.Rotations.Get(ctx, in.name())
			}
			return oneRotation(r, err)
		})
}

package systemcaapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// SystemRotation is a change of the root of the system CA.
type SystemRotation struct {
	systemca.Rotation
	ETag   string            `json:"etag"`
	Labels map[string]string `json:"labels,omitempty"`
}

func systemRotationOf(r systemca.Rotation) SystemRotation {
	return SystemRotation{Rotation: r, ETag: rest.Etag(r.Revision)}
}

// SystemRotationPath holds the path parameter that names a rotation.
type SystemRotationPath struct {
	Rotation string `path:"rotation" maxLength:"63"`
}

const systemRotations = "/v1/system/authorities/system/rotations"

func (p SystemRotationPath) name() string { return systemRotations[len("/v1/"):] + "/" + p.Rotation }

// SystemRotationStart is the request to start a reviewed plan.
type SystemRotationStart struct {
	systemca.NewRoot
	PlanHash string `json:"planHash" minLength:"64" maxLength:"64" doc:"of rotations:plan, or of rotations:planKeyChange with the same choices"`
	Reason   string `json:"reason" minLength:"1" maxLength:"1024"`
}

// SystemRotationControl is the request to pause, resume or roll back.
type SystemRotationControl struct {
	rest.Why
	Except []string `json:"except,omitempty" maxItems:"1000" doc:"with resume: nodes and administrators that are not waited for any more, by full name"`
}

// SystemRotationRetire is the request to withdraw the old root.
type SystemRotationRetire struct {
	PlanHash string   `json:"planHash" minLength:"64" maxLength:"64" doc:"of the rotation's :planRetire"`
	Except   []string `json:"except,omitempty" maxItems:"1000" doc:"nodes and administrators that are not waited for, by full name"`
	Reason   string   `json:"reason" minLength:"1" maxLength:"1024"`
}

func oneSystemRotation(r systemca.Rotation, err error) (*rest.One[SystemRotation], error) {
	out := systemRotationOf(r)
	return &rest.One[SystemRotation]{ETag: out.ETag, Body: out}, err
}

func (s *api) systemRotations() {
	tags := []string{"rotations"}
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listSystemRotations", Method: http.MethodGet,
		Path: systemRotations, Tags: tags,
		Summary: "List the rotations of the system CA, without identities and timelines"}), "systemRotation:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[SystemRotation], error) {
			if err := rest.PlainList(in.List, "rotations"); err != nil {
				return nil, err
			}
			all, err := s.SystemCA.List(ctx)
			return rest.Listed(ctx, s.API, in.List, all, err, systemRotationOf, func(r systemca.Rotation) string { return r.Name })
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getSystemRotation", Method: http.MethodGet,
		Path: systemRotations + "/{rotation}", Tags: tags,
		Summary: "Get a rotation of the system CA: phase, open checks, controllers, number of agents, and timeline"}, "systemRotation:get",
		func(ctx context.Context, in *struct {
			SystemRotationPath
			rest.Read
		}) (*rest.One[SystemRotation], error) {
			return oneSystemRotation(s.SystemCA.Get(ctx, in.name()))
		})
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "planSystemRotation", Method: http.MethodPost,
		Path: systemRotations + ":plan", Tags: tags,
		Summary: "Show what a rotation of the system CA would do; nothing is changed or stored"}), "systemRotation:plan",
		func(ctx context.Context, _ *struct{}) (*rest.Body[systemca.SystemPlan], error) {
			p, err := s.plan(ctx, systemca.NewRoot{})
			return &rest.Body[systemca.SystemPlan]{Body: p}, err
		})
	// The SDKs have released :plan without a body.
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "planSystemKeyChange", Method: http.MethodPost,
		Path: systemRotations + ":planKeyChange", Tags: tags,
		Summary: "Like :plan, for a rotation that moves the key to another place or replaces a lost key"}), "systemRotation:plan",
		func(ctx context.Context, in *struct{ Body systemca.NewRoot }) (*rest.Body[systemca.SystemPlan], error) {
			p, err := s.plan(ctx, in.Body)
			return &rest.Body[systemca.SystemPlan]{Body: p}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "startSystemRotation", Method: http.MethodPost, Path: systemRotations,
		Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Start a planned rotation of the system CA; refused as stale when the plan is outdated"}, "systemRotation:start",
		func(ctx context.Context, in *struct {
			rest.Created
			Body SystemRotationStart
		}) (*rest.One[SystemRotation], error) {
			return oneSystemRotation(s.SystemCA.Start(ctx, in.Body.NewRoot, in.Body.PlanHash, in.Body.Reason, rest.Actor(ctx)))
		})
	s.systemRotationVerb("pause", "Pause a rotation: no further identity is replaced")
	s.systemRotationVerb("resume", "Resume a paused rotation")
	s.systemRotationVerb("rollback", "Roll a rotation back to the old root; possible until the retire")
	s.systemRotationRetire(tags, systemRotations+"/{rotation}")
}

func (s *api) systemRotationVerb(verb, summary string) {
	rest.Handle(s.API, huma.Operation{OperationID: verb + "SystemRotation", Method: http.MethodPost,
		Path: systemRotations + "/{rotation}:" + verb,
		Tags: []string{"rotations"}, Summary: summary}, "systemRotation:"+verb,
		func(ctx context.Context, in *struct {
			SystemRotationPath
			rest.Created
			Body SystemRotationControl
		}) (*rest.One[SystemRotation], error) {
			r, err := s.SystemCA.Control(ctx, in.name(), verb, in.Body.Reason, rest.Actor(ctx), in.Body.Except...)
			if errors.Is(err, state.ErrTried) {
				r, err = s.SystemCA.Get(ctx, in.name())
			}
			return oneSystemRotation(r, err)
		})
}

func (s *api) systemRotationRetire(tags []string, base string) {
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "planRetireSystemRotation", Method: http.MethodPost,
		Path: base + ":planRetire", Tags: tags,
		Summary: "Show what withdrawing the old root would do, and what blocks it; nothing is changed or stored"}), "systemRotation:get",
		func(ctx context.Context, in *struct{ SystemRotationPath }) (*rest.Body[systemca.SystemRetirePlan], error) {
			p, err := s.SystemCA.PlanRetire(ctx, in.name())
			return &rest.Body[systemca.SystemRetirePlan]{Body: p}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "retireSystemRotation", Method: http.MethodPost, Path: base + ":retire", Tags: tags,
		Summary: "Withdraw the old root; this cannot be undone"}, "systemRotation:retire",
		func(ctx context.Context, in *struct {
			SystemRotationPath
			rest.Created
			Body SystemRotationRetire
		}) (*rest.One[SystemRotation], error) {
			r, err := s.SystemCA.Retire(ctx, in.name(), in.Body.PlanHash, in.Body.Except, in.Body.Reason, rest.Actor(ctx))
			if errors.Is(err, state.ErrTried) {
				r, err = s.SystemCA.Get(ctx, in.name())
			}
			return oneSystemRotation(r, err)
		})
}

// plan adds what depends on the present root.
func (s *api) plan(ctx context.Context, next systemca.NewRoot) (systemca.SystemPlan, error) {
	p, err := s.SystemCA.Plan(ctx, next)
	if err != nil {
		return p, err
	}

	usedBy, err := s.UsedBy.Describe(ctx, p.Before)
	p.Notes = append(p.Notes, usedBy...)
	return p, err
}

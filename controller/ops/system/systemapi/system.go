package systemapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func (s *api) systemRoutes() {
	tags := []string{"system"}
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "getSystem", Method: http.MethodGet, Path: "/v1/system",
		Tags: tags, Summary: "Get the state of the system"}), "system:get",
		func(ctx context.Context, _ *struct{ rest.Read }) (*rest.Body[Status], error) {
			reach, err := rest.ReachOf(ctx, "system:get")
			if err != nil {
				return nil, err
			}
			st, err := s.status(ctx)
			st = st.within(reach)
			st.AgentAddresses = s.AgentAddresses() // tenants need them to join nodes
			return &rest.Body[Status]{Body: st}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "verifySystem", Method: http.MethodPost, Path: "/v1/system:verify",
		Tags:    tags,
		Summary: "Compare the states of all controllers"}, "system:verify",
		func(ctx context.Context, _ *struct{}) (*rest.Body[Verification], error) {
			v, err := s.verify(ctx)
			return &rest.Body[Verification]{Body: v}, err
		})
	s.systemVerb("freezeSystem", "freeze", "Stop all changes on all nodes", func(ctx context.Context, w rest.Why) error {
		return s.Fleet.Freeze(ctx, fleetdb.System, w.Reason, w.Until, rest.Actor(ctx))
	})
	s.systemVerb("unfreezeSystem", "unfreeze", "Lift the freeze of the system; freezes below it stay",
		func(ctx context.Context, w rest.Why) error {
			return s.Fleet.Unfreeze(ctx, fleetdb.System, w.Reason, rest.Actor(ctx))
		})
	s.systemVerb("giveGrace", "grace",
		"Let agents renew identities that expired too long ago, until a time; revoked identities stay revoked",
		func(ctx context.Context, w rest.Why) error {
			return s.Grace.Give(ctx, w.Until, w.Reason, rest.Actor(ctx))
		})
	s.systemVerb("endGrace", "endGrace", "End a grace period now", func(ctx context.Context, w rest.Why) error {
		return s.Grace.End(ctx, w.Reason, rest.Actor(ctx))
	})
	s.systemVerb("confirmClock", "confirmClock", "Confirm the controllers' time after a jump or a long stop, so that pruning goes on",
		func(ctx context.Context, w rest.Why) error {
			return state.ConfirmClock(ctx, s.Env.Store, s.Env.Log, rest.Actor(ctx), w.Reason)
		})
	rest.Handle(s.API, s.Watchable(rest.Filtered(huma.Operation{OperationID: "watchEvents", Method: http.MethodGet,
		Path: "/v1/events", Tags: tags,
		Summary: "Watch all changes (watch=true); without watch: get the current revision"})), "event:watch",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[rest.Named], error) {
			if err := rest.PlainList(in.List, "events"); err != nil {
				return nil, err
			}
			return rest.Listed(ctx, s.API, in.List, nil, nil, func(n rest.Named) rest.Named { return n },
				func(n rest.Named) string { return n.Name })
		})
}

func (s *api) systemVerb(id, verb, summary string, do func(ctx context.Context, w rest.Why) error) {
	rest.Handle(s.API, huma.Operation{OperationID: id, Method: http.MethodPost, Path: "/v1/system:" + verb,
		Tags: []string{"system"}, Summary: summary}, "system:"+verb,
		func(ctx context.Context, in *struct {
			rest.Created
			Body rest.Why
		}) (*rest.Body[Status], error) {
			if err := rest.Effect(do(ctx, in.Body)); err != nil {
				return nil, err
			}
			st, err := s.status(registry.AfterFreeze(ctx))
			return &rest.Body[Status]{Body: st}, err
		})
}

func (s *api) status(ctx context.Context) (Status, error) {
	st, err := s.Members.Status(ctx)
	if err != nil {
		return Status{}, err
	}
	freezes, err := s.Fleet.ListFreezes(ctx)
	if err != nil {
		return Status{}, err
	}
	out := Status{Name: "system", ClusterID: st.ClusterID, TrustDomain: s.TrustDomain, Controller: st.Name,
		Leader: st.Leader, Term: st.Term,
		Applied: st.Applied, AgeMs: -1, Quorum: st.Quorum, Writes: string(st.Writes), Problems: append([]string{}, st.Problems...),
		Controllers: []Controller{},
		Freezes:     append([]freeze.Freeze{}, freezes...), Pin: s.Pin(ctx), control: st, isTrial: s.Env.IsTrial}
	out.FIPS, out.FIPSModule = term.FIPS()
	if out.Grace, err = s.Grace.Current(ctx); err != nil {
		return Status{}, err
	}
	if st.Age != consensus.AgeUnknown {
		out.AgeMs = millis(st.Age)
	}
	for _, f := range freezes {
		if f.Alarm != "" {
			out.Problems = append(out.Problems, f.Alarm)
		}
	}
	if out.Regions, err = s.regions(ctx, st.Members); err != nil {
		return Status{}, err
	}
	conditions, err := s.conditions(ctx, st.Members, out.Regions)
	if err != nil {
		return Status{}, err
	}
	nodes, err := s.Fleet.Troubles(ctx)
	if err != nil {
		return Status{}, err
	}
	if out.steps, err = s.Fleet.Steps(ctx); err != nil {
		return Status{}, err
	}
	out.Conditions, out.Nodes = append([]health.Condition{}, out.steps.Unexplained(conditions)...), append([]registry.Trouble{}, nodes...)
	for _, m := range st.Members {
		out.Controllers = append(out.Controllers, controllerOf(m))
	}
	out.State = stateOf(out)
	return out, nil
}

// notSecuredYet are the problems with which every trial begins. A secured cluster that gets them also has a lost protection.
var notSecuredYet = []string{"cql-plaintext", "internode-plaintext", "optional"}

func (s Status) isDegradedBy(t registry.Trouble) bool {
	isExpected := s.isTrial && slices.Contains(notSecuredYet, t.Type)
	return t.First.Degrades() && !isExpected
}

// stateOf summarises a status in one word.
func stateOf(s Status) string {
	switch {
	case !s.Quorum:
		return "no-quorum"
	case len(s.Problems) > 0, slices.ContainsFunc(s.Conditions, health.Condition.Degrades),
		slices.ContainsFunc(s.Nodes, s.isDegradedBy):
		return "degraded"
	}
	for _, f := range s.Freezes {
		if f.Scope == fleetdb.System {
			return "frozen"
		}
	}
	return "healthy"
}

func (s *api) verify(ctx context.Context) (Verification, error) {
	sums, err := s.Members.Verify(ctx, rest.Actor(ctx))
	if err != nil {
		return Verification{}, err
	}
	v := Verification{Consistent: len(sums) > 0, Controllers: []Checksum{}}
	for _, c := range sums {
		v.Index = max(v.Index, c.Index)
		v.Controllers = append(v.Controllers, checksumOf(c))
		if c.Err != nil || c.Sum != sums[0].Sum || c.Index != sums[0].Index {
			v.Consistent = false
		}
	}
	return v, nil
}

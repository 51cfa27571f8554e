package systemapi

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

func (s *api) system() {
	tags := []string{"system"}
	rest.Handle(s.API, huma.Operation{OperationID: "getSystem", Method: http.MethodGet, Path: "/v1/system", Tags: tags, Summary: "Get the state of the system"}, "system:get",
		func(ctx context.Context, _ *struct{ rest.Read }) (*rest.Body[Status], error) {
			st, err := s.status(ctx)
			return &rest.Body[Status]{Body: st}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "verifySystem", Method: http.MethodPost, Path: "/v1/system:verify", Tags: tags,
		Summary: "Compare the states of all controllers"}, "system:verify",
		func(ctx context.Context, _ *struct{}) (*rest.Body[Verification], error) {
			v, err := s.verify(ctx)
			return &rest.Body[Verification]{Body: v}, err
		})
	s.systemVerb("freezeSystem", "freeze", "Stop all changes on all nodes", func(ctx context.Context, w rest.Why) error {
		return s.Fleet.Freeze(ctx, fleet.System, w.Reason, w.Until, rest.Actor(ctx))
	})
	s.systemVerb("unfreezeSystem", "unfreeze", "Lift the freeze of the system; freezes below it stay", func(ctx context.Context, w rest.Why) error {
		return s.Fleet.Unfreeze(ctx, fleet.System, w.Reason, rest.Actor(ctx))
	})
	s.systemVerb("giveGrace", "grace", "Let agents renew identities that expired too long ago, until a time; revoked identities stay revoked", func(ctx context.Context, w rest.Why) error {
		return s.Grace.Give(ctx, w.Until, w.Reason, rest.Actor(ctx))
	})
	s.systemVerb("endGrace", "endGrace", "End a grace period now", func(ctx context.Context, w rest.Why) error {
		return s.Grace.End(ctx, w.Reason, rest.Actor(ctx))
	})
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "watchEvents", Method: http.MethodGet, Path: "/v1/events", Tags: tags,
		Summary: "Watch all changes (watch=true); without watch: get the current revision"}), "event:watch",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[rest.Named], error) {
			if err := rest.PlainList(in.List, "events"); err != nil {
				return nil, err
			}
			return rest.Paged(ctx, s.API, in.List, func(n rest.Named) rest.Named { return n }, func(string) ([]rest.Named, string, error) { return nil, "", nil })
		})
	s.audit()
}

func (s *api) systemVerb(id, verb, summary string, do func(ctx context.Context, w rest.Why) error) {
	rest.Handle(s.API, huma.Operation{OperationID: id, Method: http.MethodPost, Path: "/v1/system:" + verb, Tags: []string{"system"}, Summary: summary}, "system:"+verb,
		func(ctx context.Context, in *struct {
			rest.Created
			Body rest.Why
		}) (*rest.Body[Status], error) {
			if err := rest.Effect(do(ctx, in.Body)); err != nil {
				return nil, err
			}
			st, err := s.status(ctx)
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
	out := Status{Name: "system", ClusterID: st.ClusterID, TrustDomain: s.TrustDomain, Controller: st.Name, Leader: st.Leader, Term: st.Term,
		Applied: st.Applied, AgeMs: -1, Quorum: st.Quorum, Problems: append([]string{}, st.Problems...), Controllers: []Controller{},
		Freezes: append([]FreezeView{}, freezes...), Pin: s.pin(ctx)}
	out.FIPS, out.FIPSModule = cli.FIPS()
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
	conditions, nodes, err := s.conditions(ctx)
	if err != nil {
		return Status{}, err
	}
	if out.Regions, err = s.regions(ctx, st.Members); err != nil {
		return Status{}, err
	}
	conditions = slices.Concat(conditions, regionConditions(out.Regions, st.Members),
		movedConditions(st.Members), s.rollbackConditions())
	out.Conditions, out.Nodes = append([]fleet.Condition{}, conditions...), append([]fleet.Trouble{}, nodes...)
	for _, m := range st.Members {
		out.Controllers = append(out.Controllers, controllerOf(m))
	}
	out.State = stateOf(out)
	return out, nil
}

// stateOf sums a status up: the worst comes first.
func stateOf(s Status) string {
	switch {
	case !s.Quorum:
		return "no-quorum"
	case len(s.Problems)+len(s.Nodes) > 0, slices.ContainsFunc(s.Conditions, func(c fleet.Condition) bool { return c.Type != noBackup && c.Severity != "info" }):
		return "degraded"
	}
	for _, f := range s.Freezes {
		if f.Scope == fleet.System {
			return "frozen"
		}
	}
	return "healthy"
}

// pin of the root of the system CA that signs identities now.
func (s *api) pin(ctx context.Context) string {
	if s.SystemCA == nil {
		return ""
	}
	w, err := s.SystemCA.Wish(ctx)
	if err != nil || w.Signing == nil {
		return ""
	}
	return identity.Pin(w.Signing.Certificate)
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

// AuditEntry is one command as it was decided.
type AuditEntry struct {
	Name          string        `json:"name"`
	Revision      uint64        `json:"revision"`
	Time          time.Time     `json:"time"`
	Actor         string        `json:"actor"`
	Tenant        string        `json:"tenant,omitempty"`
	Command       string        `json:"command"`
	CorrelationID string        `json:"correlationId,omitempty"`
	Reason        string        `json:"reason,omitempty"`
	Touched       []AuditChange `json:"touched"`
	Refused       string        `json:"refused,omitempty" doc:"why it was refused; empty when it took effect"`
	RefusedReason string        `json:"refusedReason,omitempty"`
}

// AuditChange is one resource that a command touched.
type AuditChange struct {
	Type string `json:"type"`
	Name string `json:"name"`
}

func (s *api) audit() {
	const fields = "actor, tenant, command, resource, refused=true, time< and time>"
	rest.Handle(s.API, huma.Operation{OperationID: "listAuditEntries", Method: http.MethodGet, Path: "/v1/system/auditEntries", Tags: []string{"system"},
		Summary: "List audit entries, newest first", Description: "Filter fields: " + fields + "."}, "auditEntry:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[AuditEntry], error) {
			var f state.AuditFilter
			if err := s.auditFilter(&f, in.Filter, fields); err != nil {
				return nil, err
			}
			return rest.Paged(ctx, s.API, in.List, auditOf, func(token string) ([]state.AuditEntry, string, error) {
				return s.State.Audit(ctx, f, state.AuditPage{Size: in.Size(), Token: token})
			})
		})
}

func (s *api) auditFilter(f *state.AuditFilter, filter, fields string) error {
	return rest.ApplyFilter(filter, fields, func(t rest.Term) (bool, error) {
		if t.Field == "time" && (t.Op == "<" || t.Op == ">") {
			at, err := rest.TimeOf(s.Clock.Now(), t.Value)
			if t.Op == "<" {
				f.To = at
			} else {
				f.From = at
			}
			return true, err
		}
		if t.Op != "=" {
			return false, nil
		}
		switch t.Field {
		case "actor":
			f.Actor = t.Value
		case "tenant":
			f.Tenant = t.Value
		case "command":
			f.Kind = t.Value
		case "resource":
			f.Resource = t.Value
		case "refused":
			f.Refused = true
			if t.Value != "true" {
				return false, fault.New(fault.Invalid, "bad-filter", "refused can only be true").Do("leave it out for all")
			}
		default:
			return false, nil
		}
		return true, nil
	})
}

func auditOf(e state.AuditEntry) AuditEntry {
	out := AuditEntry{Name: "system/auditEntries/" + strconv.FormatUint(e.Index, 10), Revision: e.Index, Time: e.Time, Actor: e.Actor, Tenant: e.Tenant, Command: e.Kind,
		CorrelationID: e.CorrelationID, Reason: e.Reason, Touched: []AuditChange{}}
	for _, c := range e.Touched {
		out.Touched = append(out.Touched, AuditChange{Type: string(c.Verb), Name: c.Resource})
	}
	if e.Fault != nil {
		out.Refused, out.RefusedReason = e.Fault.Message, e.Fault.Reason
	}
	return out
}

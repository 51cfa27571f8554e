package systemapi

import (
	"cmp"
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Check is one thing that readiness depends on.
type Check struct {
	Name   string `json:"name"`
	OK     bool   `json:"ok"`
	Detail string `json:"detail,omitempty"`
	Remedy string `json:"remedy,omitempty" doc:"what to do when it is not ok"`
}

// Health is the response of /livez and /readyz.
type Health struct {
	OK     bool    `json:"ok"`
	Checks []Check `json:"checks,omitempty" doc:"with verbose"`
}

// Version is the response of /v1/version.
type Version struct {
	term.Build
	API         string `json:"api" doc:"version of this API"`
	Controller  string `json:"controller"`
	Region      string `json:"region"`
	TrustDomain string `json:"trustDomain"`
}

// healthResponse is a Health with its HTTP status.
type healthResponse struct {
	Status int
	Body   Health
}

// A controller is ready while its state is at most staleAfter old and at most maxLag entries behind.
const (
	staleAfter = 10 * time.Second
	maxLag     = 10_000
)

func (s *api) healthRoutes() {
	type probe struct {
		Verbose string `query:"verbose" doc:"list each check"`
	}
	rest.Handle(s.API, huma.Operation{OperationID: "livez", Method: http.MethodGet, Path: "/livez",
		Tags:    []string{"health"},
		Summary: "Liveness of this controller"}, rest.Public,
		func(context.Context, *probe) (*rest.Body[Health], error) {
			return &rest.Body[Health]{Body: Health{OK: true}}, nil
		})
	rest.Handle(s.API, huma.Operation{OperationID: "readyz", Method: http.MethodGet, Path: "/readyz",
		Tags:    []string{"health"},
		Summary: "Readiness of this controller: leader, lag, keys, disk, clock, identity",
		Description: "200 if the controller is ready, 503 if not. With verbose, both list every check. Without it, the " +
			"503 is a problem document that names the first failed check."}, rest.Public,
		func(_ context.Context, in *probe) (*healthResponse, error) {
			h := Health{OK: true, Checks: s.checks()}
			out := &healthResponse{Status: http.StatusOK}
			verbose := in.Verbose != "" && in.Verbose != "false"
			for _, c := range h.Checks {
				if c.OK {
					continue
				}
				if !verbose { // csm reads the name with older.CutCode
					return nil, fault.New(fault.Unavailable, "not-ready", "%s: %s", c.Name, c.Detail).Do("%s", c.Remedy)
				}
				h.OK, out.Status = false, http.StatusServiceUnavailable
			}
			if !verbose {
				h.Checks = nil
			}
			out.Body = h
			return out, nil
		})
	rest.Handle(s.API, huma.Operation{OperationID: "version", Method: http.MethodGet, Path: "/v1/version",
		Tags:    []string{"health"},
		Summary: "Get the version of the controller that answers"}, rest.Public,
		func(context.Context, *struct{}) (*rest.Body[Version], error) {
			return &rest.Body[Version]{Body: Version{Build: term.BuildInfo(), API: "v1", Controller: s.Name,
				Region: s.Env.Region, TrustDomain: s.TrustDomain}}, nil
		})
}

// checks use only local data, so a probe every second is cheap.
func (s *api) checks() []Check {
	h := s.Members.Health()
	checks := []Check{leaderCheck(h), lagCheck(h)}
	if s.Stopping() {
		checks = append([]Check{{Name: "running", Detail: "this controller is shutting down",
			Remedy: "use another controller until this one has restarted"}}, checks...)
	}
	c := Check{Name: "keys", OK: s.Keyring.Unsealed(), Detail: "unsealed"}
	if !c.OK {
		c.Detail, c.Remedy = "the keys are sealed",
			"`csm key kek list` shows what opens them; a new controller must be approved first: csm system approve"
	}
	checks = append(checks, c)
	checks = append(checks, diskCheck(h), clockCheck(h), identityCheck(s.Identity(), s.Env.Clock.Now()))

	// If no controller signs, this one stays ready: clients still need revocation lists, and operators a way in to repair it.
	if f := s.Outages.Misdirected(); f != nil {
		checks = append(checks, Check{Name: "signing", Detail: "requests for certificates fail here: " + f.Message, Remedy: f.Remedy})
	}
	return checks
}

// identityCheck fails while agents and csm refuse this controller's certificate. No identity outlives the system CA.
func identityCheck(leaf *x509.Certificate, now time.Time) Check {
	c := Check{Name: "identity", Detail: "valid until " + duration.FormatTime(leaf.NotAfter)}
	switch {
	case now.After(leaf.NotAfter):
		c.Detail = "this controller's certificate expired at " + duration.FormatTime(leaf.NotAfter)
		c.Remedy = "start all controllers, and they renew it within a minute; see docs/runbooks/ca-expired.md"
	case now.Before(leaf.NotBefore):
		c.Detail = "this controller's certificate is not valid before " + duration.FormatTime(leaf.NotBefore)
		c.Remedy = "check the clocks; once they are right, it is renewed within a minute; see docs/runbooks/clock-wrong.md"
	default:
		c.OK = true
	}
	return c
}

func leaderCheck(h consensus.Health) Check {
	c := Check{Name: "leader", OK: true, Detail: "follows " + h.Leader}
	switch {
	case h.Excluded != nil:
		c.OK, c.Detail, c.Remedy = false, h.Excluded.Message, h.Excluded.Remedy
	case h.MissingState != nil:
		c.Name, c.OK, c.Detail, c.Remedy = "state", false, h.MissingState.Message, h.MissingState.Remedy
	case h.Stalled != nil: // the check of the disk names the cause
		c.Detail = "unknown while the disk is stalled"
	case h.Moved != nil && h.Age > staleAfter:
		c.Name, c.OK, c.Detail, c.Remedy = "address", false, h.Moved.Message, h.Moved.Remedy
	case h.Age == consensus.AgeUnknown:
		c.OK, c.Detail, c.Remedy = false, "no contact with a leader since startup", noLeaderRemedy
	case h.Age > staleAfter:
		c.OK, c.Detail, c.Remedy = false, "the state is "+duration.Short(h.Age)+" old: no leader, or cut off", noLeaderRemedy
	case h.Leader == "":
		c.Detail = "an election is under way"
	}
	return c
}

const noLeaderRemedy = "`csm status` on any controller shows which ones are missing; start them, or repair the network " +
	"on port 9642"

func lagCheck(h consensus.Health) Check {
	c := Check{Name: "applied", OK: h.Lag <= maxLag,
		Detail: fmt.Sprintf("index %d, %d behind the leader", h.Applied, h.Lag)}
	if !c.OK {
		c.Remedy = "wait until it has caught up; if the number does not fall, check this controller's disk"
	}
	return c
}

func diskCheck(h consensus.Health) Check {
	if f := cmp.Or(h.Stalled, h.DiskLow); f != nil {
		return Check{Name: "disk", Detail: f.Message, Remedy: f.Remedy}
	}
	return Check{Name: "disk", OK: true, Detail: fmt.Sprintf("%.0f %% free", h.DiskFree*100)}
}

func clockCheck(h consensus.Health) Check {
	c := Check{Name: "clock", OK: true, Detail: "agrees with the other controllers"}
	switch {
	case h.ClockWrong != nil:
		c.OK, c.Detail, c.Remedy = false, h.ClockWrong.Message, h.ClockWrong.Remedy
	case h.ClockAhead > consensus.MaxClockOffset:
		c.Detail = "the clock of the state is " + duration.Short(h.ClockAhead) + " ahead; it steps back once the upgrade is finalized"
	}
	return c
}

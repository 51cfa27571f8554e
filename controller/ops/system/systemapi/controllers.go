package systemapi

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Members is what consensus does for the commands of administrators; *consensus.Node is one.
type Members interface {
	Health() consensus.Health
	Status(ctx context.Context) (consensus.Status, error)
	Regions() []consensus.RegionStatus
	Verify(ctx context.Context, actor string) ([]consensus.MemberChecksum, error)
	CreateJoinToken(ctx context.Context, spec consensus.TokenSpec, actor string) (token string, info consensus.Token, err error)
	JoinTokens(ctx context.Context) ([]consensus.Token, error)
	RevokeJoinToken(ctx context.Context, id, actor string) error
	Approve(ctx context.Context, name, fingerprint, actor string) (consensus.Member, error)
	Remove(ctx context.Context, name, actor, reason string) error
	Upgrade(ctx context.Context) (consensus.Upgrade, error)
	FinalizeUpgrade(ctx context.Context, actor, reason string) (consensus.Upgrade, error)
}

// Controller is one member of the control plane, as the controller that answers sees it.
type Controller struct {
	Name     string            `json:"name"`
	UID      string            `json:"uid"`
	Revision uint64            `json:"revision" doc:"index that it has applied"`
	ETag     string            `json:"etag"`
	Labels   map[string]string `json:"labels,omitempty"`
	State    string            `json:"state" doc:"pending, approved, unsealed; or once it takes part: leader, voter, non-voter (it stands by for a vote), reader (it never votes)"`
	Region   string            `json:"region"`
	Zone     string            `json:"zone"`
	Address  string            `json:"address"`
	Voter    bool              `json:"voter"`
	Leader   bool              `json:"leader"`
	// Reachable from the controller that answers, just now.
	Reachable      bool    `json:"reachable"`
	Applied        uint64  `json:"applied"`
	Lag            uint64  `json:"lag" doc:"entries behind the leader"`
	Version        string  `json:"version,omitempty"`
	FeatureLevel   uint32  `json:"featureLevel"`
	ClockOffsetMs  float64 `json:"clockOffsetMs" doc:"its clock minus that of the controller that answers"`
	LastContactMs  float64 `json:"lastContactMs" doc:"since it heard a leader; negative when unknown"`
	DiskFree       float64 `json:"diskFree" doc:"share of its disk that is free, 0 to 1"`
	KeyFingerprint string  `json:"keyFingerprint" doc:"SHA-256 of its public key, to compare before approving"`
}

// Status is the control plane as the controller that answers sees it.
type Status struct {
	Name        string   `json:"name"`
	ClusterID   string   `json:"clusterId"`
	TrustDomain string   `json:"trustDomain"`
	Controller  string   `json:"controller" doc:"that answers"`
	Leader      string   `json:"leader,omitempty"`
	Term        uint64   `json:"term"`
	Applied     uint64   `json:"applied"`
	AgeMs       float64  `json:"ageMs" doc:"age of the state of the controller that answers; negative when unknown"`
	Quorum      bool     `json:"quorum"`
	State       string   `json:"state" enum:"healthy,degraded,no-quorum,frozen"`
	Problems    []string `json:"problems" doc:"each with what to do"`
	// Conditions and Nodes are what else is wrong: a state is healthy only without them.
	Conditions  []fleet.Condition `json:"conditions" doc:"what is wrong with the system apart from its controllers"`
	Nodes       []fleet.Trouble   `json:"nodes" doc:"what is wrong with nodes, counted by cluster; at most a minute old"`
	Regions     []Region          `json:"regions" doc:"what the controllers of each region can do"`
	Controllers []Controller      `json:"controllers"`
	Freezes     []FreezeView      `json:"freezes"`
	Grace       *grace.Given      `json:"grace,omitempty" doc:"while it is in force, agents may renew an identity that expired however long ago"`
	Pin         string            `json:"caPin,omitempty" doc:"of the system CA: for agents, joining controllers and contexts of csm"`
	FIPS        bool              `json:"fips140" doc:"the controller that answers runs in FIPS 140-3 mode"`
	FIPSModule  string            `json:"fips140Module,omitempty" doc:"version of the Go Cryptographic Module in that mode"`
}

// FreezeView is a freeze in force.
type FreezeView = fleet.Freeze

// Verification compares the state of all controllers at one index.
type Verification struct {
	Consistent  bool       `json:"consistent" doc:"every controller answered with the same checksum"`
	Index       uint64     `json:"index"`
	Controllers []Checksum `json:"controllers"`
}

// Checksum of one controller's state.
type Checksum struct {
	Controller string `json:"controller"`
	Index      uint64 `json:"index"`
	SHA256     string `json:"sha256,omitempty"`
	Rows       int64  `json:"rows"`
	Error      string `json:"error,omitempty"`
}

func controllerOf(m consensus.MemberStatus) Controller {
	return Controller{Name: resource.Controller(m.Name), UID: m.ID, Revision: m.Applied, ETag: rest.Etag(m.Applied), State: m.State, Region: m.Region,
		Zone: m.Zone, Address: m.Address, Voter: m.Voter, Leader: m.State == "leader", Reachable: m.Reachable, Applied: m.Applied, Lag: m.Lag,
		Version: m.Version, FeatureLevel: m.FeatureLevel, ClockOffsetMs: millis(m.ClockOffset), LastContactMs: millis(m.LastContact),
		DiskFree: m.DiskFree, KeyFingerprint: m.KeyFingerprint}
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func (s *api) controllers() {
	s.Kind("controllers", func(ctx context.Context, name string) (any, error) {
		c, err := s.oneController(ctx, resource.Last(name))
		if err != nil {
			return nil, err
		}
		return c.Body, nil
	})
	tags := []string{"controllers"}
	name := func(c Controller) string { return c.Name }
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listControllers", Method: http.MethodGet, Path: "/v1/system/controllers", Tags: tags, Summary: "List controllers"}), "controller:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Controller], error) {
			if err := rest.PlainList(in.List, "controllers"); err != nil {
				return nil, err
			}
			all, err := s.allControllers(ctx)
			if err != nil {
				return nil, err
			}
			return rest.Paged(ctx, s.API, in.List, func(c Controller) Controller { return c }, func(token string) ([]Controller, string, error) {
				page, next := rest.SlicePage(rest.ByName(all, name), name, in.Size(), token)
				return page, next, nil
			})
		})
	type Path struct {
		Controller string `path:"controller" maxLength:"63"`
	}
	rest.Handle(s.API, huma.Operation{OperationID: "getController", Method: http.MethodGet, Path: "/v1/system/controllers/{controller}", Tags: tags, Summary: "Get a controller"}, "controller:get",
		func(ctx context.Context, in *struct {
			Path
			rest.Read
		}) (*rest.One[Controller], error) {
			return s.oneController(ctx, in.Controller)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "approveController", Method: http.MethodPost, Path: "/v1/system/controllers/{controller}:approve", Tags: tags,
		Summary: "Approve a controller that asks to join, with the fingerprint from its console"}, "controller:approve",
		func(ctx context.Context, in *struct {
			Path
			rest.Created
			Body struct {
				Fingerprint string `json:"fingerprint" pattern:"^[0-9a-fA-F]{64}$" doc:"SHA-256 of its public key, as the joining controller prints it"`
			}
		}) (*rest.One[Controller], error) {
			m, err := s.Members.Approve(ctx, in.Controller, in.Body.Fingerprint, rest.Actor(ctx))
			if errors.Is(err, state.ErrTried) {
				return s.oneController(ctx, in.Controller)
			}
			if err != nil {
				return nil, err
			}
			if s.AfterApprove != nil {
				if err := s.AfterApprove(ctx, m, rest.Actor(ctx)); err != nil {
					return nil, err
				}
			}
			return s.oneController(ctx, in.Controller)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "removeController", Method: http.MethodPost, Path: "/v1/system/controllers/{controller}:remove", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Remove a controller for good; it can only join again with a new id"}, "controller:remove",
		func(ctx context.Context, in *struct {
			Path
			rest.Created
			Body struct {
				Reason string `json:"reason" minLength:"1" maxLength:"1024"`
			}
		}) (*struct{}, error) {
			return nil, s.Members.Remove(ctx, in.Controller, rest.Actor(ctx), in.Body.Reason)
		})
	s.controllerTokens()
}

func (s *api) allControllers(ctx context.Context) ([]Controller, error) {
	st, err := s.Members.Status(ctx)
	if err != nil {
		return nil, err
	}
	out := make([]Controller, 0, len(st.Members))
	for _, m := range st.Members {
		out = append(out, controllerOf(m))
	}
	return out, nil
}

func (s *api) oneController(ctx context.Context, short string) (*rest.One[Controller], error) {
	all, err := s.allControllers(ctx)
	if err != nil {
		return nil, err
	}
	for _, c := range all {
		if c.Name == resource.Controller(short) {
			return &rest.One[Controller]{ETag: c.ETag, Body: c}, nil
		}
	}
	return nil, fault.New(fault.NotFound, "no-controller", "there is no controller %.80q", short).Do("`csm system controllers` lists them")
}

// ControllerToken is what is known of a controller's join token; Secret is set in the answer that made it.
type ControllerToken struct {
	Name       string    `json:"name"`
	Controller string    `json:"controller,omitempty" doc:"the only one that may use it"`
	CreateTime time.Time `json:"createTime"`
	ExpireTime time.Time `json:"expireTime"`
	Uses       int       `json:"uses"`
	Used       int       `json:"used"`
	Creator    string    `json:"creator"`
	State      string    `json:"state" enum:"open,used,expired"`
	Secret     string    `json:"token,omitempty" doc:"shown once"`
	Pin        string    `json:"caPin,omitempty" doc:"of the system CA, for the joining controller"`
}

func (s *api) tokenOf(t consensus.Token) ControllerToken {
	out := ControllerToken{Name: resource.ControllerJoinToken(t.ID), Controller: t.Name, CreateTime: t.Created, ExpireTime: t.Expires,
		Uses: t.Uses, Used: t.Used, Creator: t.CreatedBy, State: "open"}
	switch {
	case t.Used >= t.Uses:
		out.State = "used"
	case s.Clock.Now().After(t.Expires):
		out.State = "expired"
	}
	return out
}

func (s *api) controllerTokens() {
	tags := []string{"controllers"}
	rest.Handle(s.API, huma.Operation{OperationID: "listControllerJoinTokens", Method: http.MethodGet, Path: "/v1/system/controllerJoinTokens", Tags: tags, Summary: "List join tokens of controllers"}, "controllerJoinToken:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[ControllerToken], error) {
			if err := rest.PlainList(in.List, "join tokens"); err != nil {
				return nil, err
			}
			all, err := s.Members.JoinTokens(ctx)
			if err != nil {
				return nil, err
			}
			id := func(t consensus.Token) string { return t.ID }
			return rest.Paged(ctx, s.API, in.List, s.tokenOf, func(token string) ([]consensus.Token, string, error) {
				page, next := rest.SlicePage(rest.ByName(all, id), id, in.Size(), token)
				return page, next, nil
			})
		})
	rest.Handle(s.API, huma.Operation{OperationID: "createControllerJoinToken", Method: http.MethodPost, Path: "/v1/system/controllerJoinTokens", Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Create a join token for a controller, which an administrator must then approve"}, "controllerJoinToken:create",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Controller string `json:"controller,omitempty" maxLength:"63" doc:"the only controller that may use it"`
				TTL        string `json:"ttl,omitempty" doc:"time span; default 1h, at most 168h"`
				Uses       int    `json:"uses,omitempty" minimum:"0" maximum:"100" doc:"default 1"`
			}
		}) (*rest.Body[ControllerToken], error) {
			ttl, err := rest.Span("ttl", in.Body.TTL)
			if err != nil {
				return nil, err
			}
			secret, t, err := s.Members.CreateJoinToken(ctx, consensus.TokenSpec{TTL: ttl, Uses: in.Body.Uses, Name: in.Body.Controller}, rest.Actor(ctx))
			if rest.RequestOf(ctx).Repeated.Load() {
				return nil, fault.New(fault.Conflict, "token-shown", "this request made a token before, and a token is shown once").
					Do("revoke that token and ask with a new Idempotency-Key")
			}
			if err != nil {
				return nil, err
			}
			out := s.tokenOf(t)
			out.Secret, out.Pin = secret, s.pin(ctx)
			return &rest.Body[ControllerToken]{Body: out}, nil
		})
	rest.Handle(s.API, huma.Operation{OperationID: "revokeControllerJoinToken", Method: http.MethodPost, Path: "/v1/system/controllerJoinTokens/{token}:revoke", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Revoke a controller's join token"}, "controllerJoinToken:revoke",
		func(ctx context.Context, in *struct {
			Token string `path:"token" maxLength:"63"`
		}) (*struct{}, error) {
			return nil, s.Members.RevokeJoinToken(ctx, in.Token, rest.Actor(ctx))
		})
}

func checksumOf(c consensus.MemberChecksum) Checksum {
	out := Checksum{Controller: resource.Controller(c.Name), Index: c.Index, Rows: c.Rows}
	if c.Err != nil {
		out.Error = fault.From(c.Err).Error()
	} else {
		out.SHA256 = hex.EncodeToString(c.Sum[:])
	}
	return out
}

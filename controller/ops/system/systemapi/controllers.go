package systemapi

import (
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Members manages the controllers. *consensus.Node implements it.
type Members interface {
	Health() consensus.Health
	Status(ctx context.Context) (consensus.Status, error)
	Regions() []consensus.RegionStatus
	Verify(ctx context.Context, actor string) ([]consensus.MemberChecksum, error)
	JoinTokens(ctx context.Context) ([]consensus.Token, error)
	RevokeJoinToken(ctx context.Context, id, actor string) error
	Approve(ctx context.Context, name, fingerprint, actor string) (consensus.Member, error)
	Remove(ctx context.Context, name, actor, reason string) error
	Upgrade(ctx context.Context) (consensus.Upgrade, error)
	FinalizeUpgrade(ctx context.Context, actor, reason string) (consensus.Upgrade, error)
}

// Controller is one member of the control plane, as the responding controller sees it.
type Controller struct {
	Name           string            `json:"name"`
	UID            string            `json:"uid"`
	Revision       uint64            `json:"revision" doc:"index that it has applied"`
	ETag           string            `json:"etag"`
	Labels         map[string]string `json:"labels,omitempty"`
	State          string            `json:"state" doc:"pending, approved, unsealed; or as a member: leader, voter, non-voter (a standby), reader (never votes)"`
	Region         string            `json:"region"`
	Zone           string            `json:"zone"`
	Address        string            `json:"address"`
	Voter          bool              `json:"voter"`
	Leader         bool              `json:"leader"`
	Reachable      bool              `json:"reachable" doc:"from the responding controller"`
	Applied        uint64            `json:"applied"`
	Lag            uint64            `json:"lag" doc:"entries behind the leader"`
	Version        string            `json:"version,omitempty"`
	FeatureLevel   uint32            `json:"featureLevel"`
	ClockOffsetMs  float64           `json:"clockOffsetMs" doc:"its clock minus that of the controller that answers"`
	LastContactMs  float64           `json:"lastContactMs" doc:"time since its last contact with a leader; negative when unknown"`
	DiskFree       float64           `json:"diskFree" doc:"share of its disk that is free, 0 to 1"`
	KeyFingerprint string            `json:"keyFingerprint" doc:"SHA-256 of its public key, to compare before approving"`
}

// Status is the control plane as the responding controller sees it.
type Status struct {
	Name        string   `json:"name"`
	ClusterID   string   `json:"clusterId"`
	TrustDomain string   `json:"trustDomain"`
	Controller  string   `json:"controller" doc:"the responding controller"`
	Leader      string   `json:"leader,omitempty" doc:"absent if the responding controller knows none"`
	Term        uint64   `json:"term"`
	Applied     uint64   `json:"applied"`
	AgeMs       float64  `json:"ageMs" doc:"age of the state of the controller that answers; negative when unknown"`
	Quorum      bool     `json:"quorum" doc:"the responding controller knows a leader and reaches a majority; if not, the others may still have a quorum"`
	Writes      string   `json:"writes,omitempty" enum:"possible,impossible,unknown" doc:"whether the system takes writes. possible: a majority follows a leader that has just answered; impossible: that leader's disk refuses them; unknown: the responding controller reaches no such leader"`
	State       string   `json:"state" enum:"healthy,degraded,no-quorum,frozen" doc:"no-quorum describes only the responding controller"`
	Problems    []string `json:"problems" doc:"problems of controllers, each with its remedy"`
	// Conditions and Nodes also make the state degraded.
	Conditions  []health.Condition `json:"conditions" doc:"what is wrong with the system apart from its controllers"`
	Nodes       []registry.Trouble `json:"nodes" doc:"what is wrong with nodes, counted by cluster; at most a minute old"`
	Regions     []Region           `json:"regions" doc:"what the controllers of each region can do"`
	Controllers []Controller       `json:"controllers"`
	Freezes     []freeze.Freeze    `json:"freezes"`
	Grace       *grace.Given       `json:"grace,omitempty" doc:"while it is in force, agents may renew an identity that expired however long ago"`
	Pin         string             `json:"caPin,omitempty" doc:"pin of the system CA, for agents, joining controllers and contexts of csm"`
	FIPS        bool               `json:"fips140" doc:"the controller that answers runs in FIPS 140-3 mode"`
	FIPSModule  string             `json:"fips140Module,omitempty" doc:"version of the Go Cryptographic Module in that mode"`

	AgentAddresses []string `json:"agentAddresses,omitempty" doc:"where agents reach the controllers, as host:port"`
	// control is the source of Controllers and Problems.
	control consensus.Status
	isTrial bool
	// steps are those whose effects Conditions leaves out.
	steps health.Steps
}

// Verification compares the state of all controllers at one index.
type Verification struct {
	Consistent  bool       `json:"consistent" doc:"every controller answered with the same checksum"`
	Index       uint64     `json:"index"`
	Controllers []Checksum `json:"controllers"`
}

// Checksum is the hash of one controller's state.
type Checksum struct {
	Controller string `json:"controller"`
	Index      uint64 `json:"index"`
	SHA256     string `json:"sha256,omitempty"`
	Rows       int64  `json:"rows"`
	Error      string `json:"error,omitempty"`
}

func controllerOf(m consensus.MemberStatus) Controller {
	return Controller{Name: resource.Controller(m.Name), UID: m.ID, Revision: m.Applied, ETag: rest.Etag(m.Applied),
		State: m.State, Region: m.Region,
		Zone: m.Zone, Address: m.Address, Voter: m.Voter, Leader: m.State == "leader", Reachable: m.Reachable,
		Applied: m.Applied, Lag: m.Lag,
		Version: m.Version, FeatureLevel: m.FeatureLevel, ClockOffsetMs: millis(m.ClockOffset),
		LastContactMs: millis(m.LastContact),
		DiskFree:      m.DiskFree, KeyFingerprint: m.KeyFingerprint}
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func (s *api) controllerRoutes() {
	s.Kind("controllers", func(ctx context.Context, name string) (any, error) {
		c, err := s.oneController(ctx, resource.Last(name))
		if err != nil {
			return nil, err
		}
		return c.Body, nil
	})
	tags := []string{"controllers"}
	name := func(c Controller) string { return c.Name }
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listControllers", Method: http.MethodGet,
		Path: "/v1/system/controllers", Tags: tags, Summary: "List controllers"}), "controller:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Controller], error) {
			if err := rest.PlainList(in.List, "controllers"); err != nil {
				return nil, err
			}
			all, err := s.allControllers(ctx)
			if err != nil {
				return nil, err
			}
			return rest.Paged(ctx, s.API, in.List, func(c Controller) Controller { return c },
				func(token string) ([]Controller, string, error) {
					page, next := rest.SlicePage(rest.ByName(all, name), name, in.Size(), token)
					return page, next, nil
				})
		})
	type Path struct {
		Controller string `path:"controller" maxLength:"63"`
	}
	rest.Handle(s.API, huma.Operation{OperationID: "getController", Method: http.MethodGet,
		Path: "/v1/system/controllers/{controller}", Tags: tags, Summary: "Get a controller"}, "controller:get",
		func(ctx context.Context, in *struct {
			Path
			rest.Read
		}) (*rest.One[Controller], error) {
			return s.oneController(ctx, in.Controller)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "approveController", Method: http.MethodPost,
		Path: "/v1/system/controllers/{controller}:approve", Tags: tags,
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
			if err := s.Keyring.WrapFor(ctx, m.Name, m.KEKPublic, rest.Actor(ctx)); err != nil {
				return nil, err
			}
			return s.oneController(ctx, in.Controller)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "removeController", Method: http.MethodPost,
		Path: "/v1/system/controllers/{controller}:remove", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Remove a controller permanently; it can only join again with a new ID"}, "controller:remove",
		func(ctx context.Context, in *struct {
			Path
			rest.Created
			Body struct {
				Reason string `json:"reason" minLength:"1" maxLength:"1024"`
			}
		}) (*struct{}, error) {
			return nil, s.removeController(ctx, in.Controller, rest.Actor(ctx), in.Body.Reason)
		})
	s.joinTokenRoutes()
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
	return nil, fault.New(fault.NotFound, "no-controller", "there is no controller %.80q",
		short).Do("`csm system controllers` lists them")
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

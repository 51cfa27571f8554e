package vaultapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Vault is the state of Vault as one controller sees it.
type Vault struct {
	Name            string    `json:"name" doc:"system/vaults/ and the name of the controller"`
	Address         string    `json:"address,omitempty"`
	LoginMethod     string    `json:"loginMethod,omitempty"`
	State           string    `json:"state" enum:"connecting,ready,failing,refused,sealed,unreachable,unknown" doc:"failing: a key or the next login fails; refused: the controller gets no token; unknown: the controller does not answer"`
	StateTime       time.Time `json:"stateTime,omitzero" doc:"since when"`
	TokenExpireTime time.Time `json:"tokenExpireTime,omitzero"`
	Problem         string    `json:"problem,omitempty"`
	Remedy          string    `json:"remedy,omitempty"`
}

// VaultCheck is the result of one check in a test.
type VaultCheck struct {
	Check   string `json:"check" enum:"login,seal,sign,decrypt"`
	Subject string `json:"subject" doc:"the login method, the transit key, or the issuer"`
	Problem string `json:"problem,omitempty" doc:"empty if the check passed"`
	Remedy  string `json:"remedy,omitempty"`
}

// VaultTest is the result of a test.
type VaultTest struct {
	Passed bool         `json:"passed"`
	Checks []VaultCheck `json:"checks"`
}

// Rewrapped is one ciphertext of a transit key.
type Rewrapped struct {
	Name            string `json:"name" doc:"a signing key, or the key-encryption key of a controller"`
	TransitKey      string `json:"transitKey,omitempty"`
	PreviousVersion int    `json:"previousVersion,omitempty"`
	Version         int    `json:"version,omitempty" doc:"of the transit key that encrypts it now"`
	Problem         string `json:"problem,omitempty"`
	Remedy          string `json:"remedy,omitempty"`
}

// VaultRewrap is the result of a rewrap.
type VaultRewrap struct {
	Complete bool        `json:"complete" doc:"true: no item has a problem, so versions below those of the items can be retired"`
	Items    []Rewrapped `json:"items"`
}

// VaultPath names a controller.
type VaultPath struct {
	Controller string `path:"controller" maxLength:"63"`
}

// Time limits for the answer of one controller.
const (
	statusTimeout = 3 * time.Second
	workTimeout   = 20 * time.Second
)

func (s *api) routes() {
	tags := []string{"vault"}
	const base = "/v1/system/vaults"
	rest.Handle(s.API, huma.Operation{OperationID: "listVaults", Method: http.MethodGet, Path: base, Tags: tags,
		Summary: "List the state of Vault as each controller sees it"}, "vault:list", s.list)
	rest.Handle(s.API, huma.Operation{OperationID: "getVault", Method: http.MethodGet, Path: base + "/{controller}", Tags: tags,
		Summary: "Get the state of Vault as one controller sees it"}, "vault:get", s.get)
	rest.Handle(s.API, huma.Operation{OperationID: "testVault", Method: http.MethodPost, Path: base + "/{controller}:test", Tags: tags,
		Summary: "Have a controller try its login, its seal and the keys of the active issuers"}, "vault:test", s.test)
	rest.Handle(s.API, huma.Operation{OperationID: "rewrapVaults", Method: http.MethodPost, Path: base + ":rewrap", Tags: tags,
		Summary: "Re-encrypt all that Vault encrypts with the newest versions of its transit keys"}, "vault:rewrap", s.rewrap)
}

// statusOf asks a controller for its status. State is empty if the controller has no Vault.
func (d Deps) statusOf(ctx context.Context, controller string) Vault {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	var r *clusterv1.VaultStatusResponse
	c, err := d.clientFor(ctx, controller)
	if err == nil {
		r, err = c.VaultStatus(ctx, &clusterv1.VaultStatusRequest{})
	}
	v := Vault{Name: "system/vaults/" + controller, Address: r.GetAddress(), LoginMethod: r.GetLoginMethod(), State: r.GetState(),
		Problem: r.GetProblem(), Remedy: r.GetRemedy()}
	if err != nil {
		v.State = "unknown"
		v.Problem, v.Remedy = problemAndRemedy(fault.FromGRPC(err))
	}
	if t := r.GetSince(); t != nil {
		v.StateTime = t.AsTime()
	}
	if t := r.GetTokenExpires(); t != nil {
		v.TokenExpireTime = t.AsTime()
	}
	return v
}

func (s *api) list(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Vault], error) {
	if err := rest.PlainList(in.List, "vaults"); err != nil {
		return nil, err
	}
	all, err := askAll(ctx, s.Deps, s.statusOf)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(v Vault) bool { return v.State == "" })
	return rest.Paged(ctx, s.API, in.List, func(v Vault) Vault { return v }, func(token string) ([]Vault, string, error) {
		page, next := rest.SlicePage(all, func(v Vault) string { return v.Name }, in.Size(), token)
		return page, next, nil
	})
}

func (s *api) checkController(ctx context.Context, controller string) error {
	names, err := s.controllerNames(ctx)
	if err == nil && !slices.Contains(names, controller) {
		err = fault.New(fault.NotFound, "no-controller", "there is no controller %.63q", controller).Do("list them with `csm key vault status`")
	}
	return err
}

func (s *api) get(ctx context.Context, in *struct {
	VaultPath
	rest.Read
}) (*rest.One[Vault], error) {
	if err := s.checkController(ctx, in.Controller); err != nil {
		return nil, err
	}
	v := s.statusOf(ctx, in.Controller)
	if v.State == "" {
		return nil, errNoVault(in.Controller)
	}
	return &rest.One[Vault]{Body: v}, nil
}

func (s *api) test(ctx context.Context, in *struct {
	VaultPath
	rest.Created
	Body struct {
		RetryLogin bool `json:"retryLogin,omitempty" doc:"send a refused secret ID once more; Vault locks the role after five failures"`
	}
}) (*rest.One[VaultTest], error) {
	out := VaultTest{Checks: []VaultCheck{}}
	if err := s.checkController(ctx, in.Controller); err != nil || in.ValidateOnly {
		return &rest.One[VaultTest]{Body: out}, err
	}
	ctx, cancel := context.WithTimeout(ctx, workTimeout)
	defer cancel()
	c, err := s.clientFor(ctx, in.Controller)
	if err != nil {
		return nil, err
	}
	r, err := c.VaultTest(ctx, &clusterv1.VaultTestRequest{Actor: rest.Actor(ctx), RetryLogin: in.Body.RetryLogin})
	if err != nil {
		return nil, fault.FromGRPC(err)
	}
	for _, c := range r.GetChecks() {
		out.Checks = append(out.Checks, VaultCheck{c.GetCheck(), c.GetSubject(), c.GetProblem(), c.GetRemedy()})
	}
	out.Passed = !slices.ContainsFunc(out.Checks, func(c VaultCheck) bool { return c.Problem != "" })
	return &rest.One[VaultTest]{Body: out}, nil
}

func (s *api) rewrap(ctx context.Context, in *struct {
	rest.Created
	Body struct {
		Reason string `json:"reason,omitempty" maxLength:"1024"`
	}
}) (*rest.One[VaultRewrap], error) {
	actor := rest.Actor(ctx)
	keys, err := s.Local.rewrapKeys(ctx, "", actor, cmp.Or(in.Body.Reason, "transit key was rotated"), in.ValidateOnly)
	if err != nil {
		return nil, err
	}
	seals, err := askAll(ctx, s.Deps, func(ctx context.Context, controller string) Rewrapped {
		return s.resealOn(ctx, controller, &clusterv1.VaultResealRequest{Actor: actor, DryRun: in.ValidateOnly})
	})
	if err != nil {
		return nil, err
	}
	seals = slices.DeleteFunc(seals, func(r Rewrapped) bool { return r.TransitKey == "" && r.Problem == "" })
	out := VaultRewrap{Items: append(seals, keys...)}
	out.Complete = !slices.ContainsFunc(out.Items, func(r Rewrapped) bool { return r.Problem != "" })
	return &rest.One[VaultRewrap]{Body: out}, nil
}

func (s *api) resealOn(ctx context.Context, controller string, request *clusterv1.VaultResealRequest) Rewrapped {
	ctx, cancel := context.WithTimeout(ctx, workTimeout)
	defer cancel()
	var r *clusterv1.VaultResealResponse
	c, err := s.clientFor(ctx, controller)
	if err == nil {
		r, err = c.VaultReseal(ctx, request)
	}
	out := Rewrapped{Name: kekName(controller), TransitKey: r.GetKey(), PreviousVersion: int(r.GetPreviousVersion()),
		Version: int(r.GetVersion())}
	if err != nil {
		out.Problem, out.Remedy = problemAndRemedy(fault.FromGRPC(err))
	}
	return out
}

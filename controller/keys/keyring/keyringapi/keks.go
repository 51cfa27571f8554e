package keyringapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// KEK is the key encryption key of a controller, or that of the recovery share.
type KEK struct {
	Name       string    `json:"name" doc:"system/keks/ and the name of the controller, or recovery"`
	State      string    `json:"state" enum:"open,sealed,offline" doc:"sealed: the controller runs and cannot use its keys; offline: the recovery share, which no controller holds"`
	StateTime  time.Time `json:"stateTime,omitzero" doc:"sealed since"`
	SHA256     string    `json:"sha256" doc:"fingerprint of its public key"`
	Seals      []string  `json:"seals" doc:"what opens it; any one of them does"`
	Custodians string    `json:"custodians,omitempty" doc:"set of the shares that open it; none: it has that seal, and no shares were made yet"`
	Have       int       `json:"have" doc:"shares that custodians have given since it is sealed"`
	Need       int       `json:"need" doc:"shares that open it"`
	Problem    string    `json:"problem,omitempty"`
	Waiting    bool      `json:"waiting,omitempty" doc:"the recovery share waits on the controllers until a person proves its receipt"`
	Rotating   bool      `json:"rotating" doc:"it is being replaced"`
	RotateTime time.Time `json:"rotateTime,omitzero" doc:"when it was last replaced"`
}

func kekOf(s keyring.KEKStatus, isShareWaiting bool) KEK {
	v := KEK{Name: keyring.KEKs + s.Name, State: "open", StateTime: s.SealedSince, SHA256: keyring.Fingerprint(s.Public),
		Seals: append([]string{}, s.Seals...), Custodians: s.Custodians,
		Have: s.Have, Need: s.Need, Problem: s.Problem, Rotating: !s.Asked.IsZero(), RotateTime: s.Renewed}
	switch {
	case s.Name == keyring.RecoveryRecipient:
		v.State, v.Waiting = "offline", isShareWaiting
	case !s.SealedSince.IsZero():
		v.State = "sealed"
	}
	return v
}

// Custodians describes the people whose shares together unseal a controller.
type Custodians struct {
	Name       string    `json:"name"`
	Set        string    `json:"set" doc:"names their shares"`
	Need       int       `json:"need" doc:"shares that open a controller"`
	Of         int       `json:"of" doc:"shares that were made"`
	CreateTime time.Time `json:"createTime"`
}

// Unsealing shows how many shares a sealed controller has received.
type Unsealing struct {
	Controller string `json:"controller"`
	Have       int    `json:"have" doc:"shares that were given"`
	Need       int    `json:"need" doc:"shares that open it"`
	Open       bool   `json:"open"`
}

func (s *api) registerKEKs() {
	tags := []string{"keys"}
	rest.Handle(s.API, huma.Operation{OperationID: "listKeks", Method: http.MethodGet, Path: "/v1/system/keks", Tags: tags,
		Summary: "List the key encryption keys of the controllers and of the recovery share, what opens them, and which are sealed"},
		"kek:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[KEK], error) {
			if err := rest.PlainList(in.List, "keks"); err != nil {
				return nil, err
			}
			all, err := s.Keyring.KEKStatuses(ctx)
			if err != nil {
				return nil, err
			}
			since, err := s.Keyring.UnreceivedSince(ctx)
			if err != nil {
				return nil, err
			}
			view := func(k keyring.KEKStatus) KEK { return kekOf(k, !since.IsZero()) }
			name := func(k keyring.KEKStatus) string { return k.Name }
			return rest.Paged(ctx, s.API, in.List, view, func(token string) ([]keyring.KEKStatus, string, error) {
				page, next := rest.SlicePage(all, name, in.Size(), token)
				return page, next, nil
			})
		})
	rest.Handle(s.API, huma.Operation{OperationID: "rotateKeks", Method: http.MethodPost, Path: "/v1/system/keks:rotate",
		Tags: tags, DefaultStatus: http.StatusAccepted,
		Summary: "Have controllers replace their key encryption keys. Each does it by itself, as soon as it is open"}, "kek:rotate",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Controllers []string `json:"controllers,omitempty" maxItems:"64" doc:"default: all"`
				Reason      string   `json:"reason,omitempty" maxLength:"1024"`
			}
		}) (*struct{}, error) {
			return nil, rest.Effect(s.Keyring.RotateKEKs(ctx, in.Body.Controllers, rest.Actor(ctx), in.Body.Reason))
		})
	rest.Handle(s.API, huma.Operation{OperationID: "replaceRecoveryKey", Method: http.MethodPost,
		Path: "/v1/system/keks/recovery:replace", Tags: tags,
		Summary: "Replace the recovery share. Only the public half of the new one is sent"}, "kek:replace",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Public []byte `json:"public" maxLength:"2048" doc:"public half of the new recovery share"`
				Reason string `json:"reason,omitempty" maxLength:"1024"`
			}
		}) (*struct{}, error) {
			return nil, rest.Effect(s.Keyring.ReplaceRecovery(ctx, in.Body.Public, rest.Actor(ctx), in.Body.Reason))
		})
}

func (s *api) registerCustodians() {
	tags := []string{"keys"}
	rest.Handle(s.API, huma.Operation{OperationID: "getCustodians", Method: http.MethodGet,
		Path: "/v1/" + keyring.CustodiansName, Tags: tags,
		Summary: "Get the custodians who together open controllers"}, "custodians:get",
		func(ctx context.Context, _ *struct{ rest.Read }) (*rest.One[Custodians], error) {
			c, since, err := s.Keyring.NamedCustodians(ctx)
			if err == nil && c.Set == "" {
				err = fault.New(fault.NotFound, "no-custodians", "no custodians are named").
					Do("make their shares: `csm key custodians replace`")
			}
			return &rest.One[Custodians]{Body: Custodians{Name: keyring.CustodiansName, Set: c.Set, Need: c.Need, Of: c.Of,
				CreateTime: since}}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "replaceCustodians", Method: http.MethodPost,
		Path: "/v1/" + keyring.CustodiansName + ":replace", Tags: tags,
		Summary: "Name the custodians who together open controllers. Only the public half of their key is sent, never a share"},
		"custodians:replace",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Set    string `json:"set" pattern:"^[0-9a-f]{32}$" doc:"of their shares"`
				Need   int    `json:"need" minimum:"2" maximum:"32"`
				Of     int    `json:"of" minimum:"2" maximum:"32"`
				Public []byte `json:"public" maxLength:"2048" doc:"public half of the key that the shares give"`
				Reason string `json:"reason,omitempty" maxLength:"1024"`
			}
		}) (*struct{}, error) {
			b := in.Body
			return nil, rest.Effect(s.Keyring.SetCustodians(ctx,
				keyring.Custodians{Set: b.Set, Need: b.Need, Of: b.Of, Public: b.Public}, rest.Actor(ctx), b.Reason))
		})
	// While all controllers are sealed, an expiring client certificate cannot be renewed. So this route accepts an expired
	// one; the share is the real credential.
	rest.Handle(s.API, rest.TakesExpired(huma.Operation{OperationID: "unsealController", Method: http.MethodPost,
		Path: "/v1/system/controllers/{controller}:unseal", Tags: tags,
		Summary:     "Give the share of a custodian to a sealed controller. With the last one that it needs, it opens",
		Description: "Any controller passes the share on. With validateOnly it is only checked, also by a controller that is open. A client certificate is taken up to 180 days after its end."}),
		"controller:unseal",
		func(ctx context.Context, in *struct {
			Controller string `path:"controller" maxLength:"63"`
			rest.Created
			Body struct {
				Share string `json:"share" minLength:"1" maxLength:"65536" doc:"one line; each custodian gives his own"`
			}
		}) (*rest.One[Unsealing], error) {
			p, err := s.giveShare(ctx, in.Controller, rest.Actor(ctx), in.Body.Share, in.ValidateOnly)
			return &rest.One[Unsealing]{Body: Unsealing{Controller: resource.Controller(in.Controller), Have: p.Have,
				Need: p.Need, Open: p.Open}}, err
		})
}

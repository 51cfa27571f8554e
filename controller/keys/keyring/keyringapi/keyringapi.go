// Package keyringapi serves the keyring over REST, and forwards custodians' shares to other controllers. No key leaves
// the keyring.
package keyringapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env     feature.Env
	Keyring *keyring.Keyring
	// Keeper maintains the key encryption key of this controller.
	Keeper *localkek.Keeper
	// RewrapInVault re-encrypts the signing keys that Vault encrypts, of one tenant or of all.
	RewrapInVault func(ctx context.Context, tenant, actor, reason string) (moved int, problem string)
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the keyring's routes, jobs and loops.
func Feature(d Deps) feature.Feature {
	f := feature.Feature{Conditions: d.conditions,
		Permissions: permissions, Peers: d.servePeers, Routes: func(a *rest.API) {
			s := &api{a, d}
			s.registerDataKeys()
			s.registerKEKs()
			s.registerShare()
			s.registerCustodians()
			s.registerPlans()
		}}
	f.Jobs = []jobs.Kind{d.rotationJob()}
	f.Events = []events.Type{keyring.EventBind, keyring.EventShareStored, keyring.EventShareReceived, eventDownload}
	f.Loops = []feature.Loop{{Name: "settle the keys of bound tenants", AfterRestore: feature.Local, Every: 10 * time.Second,
		Rest: 50 * time.Millisecond,
		Wake: []string{keyring.BindingsChanged, keyring.DEKs, keyring.KEKs, resource.Controller("")}, Run: d.Keyring.SettleBindings},
		{Name: "look after the key encryption key", AfterRestore: feature.Local, Run: d.Keeper.Run},
		{Name: "test the seals", AfterRestore: feature.Local, Run: d.Keeper.WatchSeals}}
	f.Metrics = []feature.Metrics{d.sealMetrics()}
	return f
}

// DataKey is a data encryption key, which encrypts keys and secrets in the state.
type DataKey struct {
	Name       string    `json:"name"`
	UID        string    `json:"uid"`
	State      string    `json:"state" enum:"active,retired,shredded" doc:"retired: it still opens older content"`
	CreateTime time.Time `json:"createTime"`
	Scope      string    `json:"scope" doc:"what it encrypts: a tenant, or system"`
	Recipients int       `json:"recipients" doc:"who can open it: controllers, and the recovery share"`
	Keys       int       `json:"keys" doc:"signing keys that it encrypts"`
}

func keyOf(k keyring.DataKey) DataKey {
	v := DataKey{Name: "system/deks/" + k.ID, UID: k.ID, State: k.State, CreateTime: k.CreateTime, Scope: k.Scope,
		Recipients: k.Recipients, Keys: k.Keys}
	if v.Scope == "" {
		v.Scope = "system"
	}
	return v
}

// Rotated is the result of a rotation.
type Rotated struct {
	Resealed     int    `json:"resealed" doc:"signing keys that are encrypted by the new keys now"`
	Rewrapped    int    `json:"rewrapped,omitempty" doc:"signing keys that moved to a newer version of Vault's transit key"`
	VaultProblem string `json:"vaultProblem,omitempty" doc:"why a key that Vault encrypts was not encrypted again"`
}

func (s *api) registerDataKeys() {
	tags := []string{"keys"}
	rest.KindAmong(s.API, "deks", func(ctx context.Context) ([]keyring.DataKey, error) { return s.Keyring.DataKeys(ctx) }, keyOf)
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listDataKeys", Method: http.MethodGet, Path: "/v1/system/deks",
		Tags: tags, Summary: "List the data encryption keys"}), "dek:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[DataKey], error) {
			if err := rest.PlainList(in.List, "deks"); err != nil {
				return nil, err
			}
			all, err := s.Keyring.DataKeys(ctx)
			return rest.Listed(ctx, s.API, in.List, all, err, keyOf, func(k keyring.DataKey) string { return k.ID })
		})
	rest.Handle(s.API, huma.Operation{OperationID: "rotateDataKeys", Method: http.MethodPost, Path: "/v1/system/deks:rotate", Tags: tags,
		Summary: "Replace the data encryption keys of the system and of all tenants, or of one tenant, and re-encrypt every signing key"},
		"dek:rotate",
		func(ctx context.Context, in *struct {
			rest.Created
			Body struct {
				Tenant string `json:"tenant,omitempty" maxLength:"63" doc:"default: the system and all tenants"`
				Reason string `json:"reason,omitempty" maxLength:"1024"`
			}
		}) (*rest.One[Rotated], error) {
			if in.ValidateOnly {
				return &rest.One[Rotated]{}, nil
			}
			out, err := s.rotateAndWait(ctx, in.Body.Tenant, in.Body.Reason)
			return &rest.One[Rotated]{Body: out}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "shredTenant", Method: http.MethodPost, Path: "/v1/tenants/{tenant}:shred", Tags: tags,
		Summary: "Destroy the data encryption keys of a tenant: its keys in the state cannot be used any more. Keys in an HSM or in Vault stay. This cannot be undone"},
		"tenant:shred",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body struct {
				Reason string `json:"reason" minLength:"1" maxLength:"1024"`
			}
		}) (*struct{}, error) {
			if in.ValidateOnly {
				if err := s.checkShreddable(ctx, in.Tenant); err != nil {
					return nil, err
				}
			}
			return nil, s.Keyring.Shred(ctx, in.Tenant, rest.Actor(ctx), in.Body.Reason)
		})
}

// checkShreddable refuses a tenant that has nothing to shred.
func (s *api) checkShreddable(ctx context.Context, tenant string) error {
	found, err := s.Keyring.Shreddable(ctx, tenant)
	if err == nil && !found {
		err = fault.New(fault.NotFound, "no-dek", "the tenant %.63q has no signing key that CSM encrypts", tenant).
			Do("see `csm key list`; shredding does not reach keys in an HSM or in Vault")
	}
	return err
}

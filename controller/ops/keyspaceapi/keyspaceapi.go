// Package keyspaceapi runs the connection to the ledger's keyspace: its loop, its certificates, its health and the
// statements for a DBA.
package keyspaceapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const permission = "ledgerSchema:get"

// Deps are the packages behind the feature.
type Deps struct {
	Keyspace    *keyspace.Keyspace
	Authorities *authority.Authorities
	Issuance    *issuance.Issuance
}

// Feature returns the loop, the route, the conditions and the metrics of the connection. It sets the Controller of d.Keyspace.
func Feature(env feature.Env, d Deps) feature.Feature {
	d.Keyspace.Controller = controllerOf(env, d)
	return feature.Feature{
		Permissions: rest.Permissions{permission: rest.Readers},
		Routes:      func(a *rest.API) { routes(a, d) },
		Loops:       []feature.Loop{{Name: "connect to the ledger's ring", AfterRestore: feature.Live, Run: d.Keyspace.Run}},
		Conditions: func(context.Context) ([]health.Condition, error) {
			return conditions(d.Keyspace.Status(), env.Controller), nil
		},
		Metrics: []feature.Metrics{metrics(d.Keyspace)},
	}
}

func controllerOf(env feature.Env, d Deps) keyspace.Controller {
	return keyspace.Controller{SystemID: env.SystemID, Clock: env.Clock, Logger: env.Logger,
		Credentials: &credentials{Config: d.Keyspace.Config.TLS, Env: env, Authorities: d.Authorities, Issuance: d.Issuance},
		InUse:       func(ctx context.Context) (bool, error) { return state.Read(ctx, env.Store, outbox.InUse) },
		Era: func(ctx context.Context) (time.Time, error) {
			era, err := state.Read(ctx, env.Store, members.LastEra)
			return era.Begun, err
		},
		IsLeader: func() bool {
			leading, cancel := env.Quorum.WhileLeader(context.Background())
			defer cancel()
			return leading.Err() == nil
		},
	}
}

var (
	loginNotRenewed = health.Define(health.Kind{Type: "ledger-login-not-renewed", Scope: health.Controller,
		Severity: health.Warning, Check: health.CheckControllers, OfRecords: true,
		Doc: "A controller's session on the ledger's ring works, but cannot be replaced."})
	_ = health.Define(health.Kind{Type: keyspace.NotConfigured, Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, OfRecords: true, Doc: "A controller lacks settings for the ledger's ring."})
	_ = health.Define(health.Kind{Type: keyspace.Unreachable, Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, OfRecords: true, Doc: "A controller cannot reach the ledger's ring."})
	_ = health.Define(health.Kind{Type: keyspace.LoginRefused, Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, OfRecords: true, Doc: "The ledger's ring refuses a controller's login."})
	_ = health.Define(health.Kind{Type: keyspace.SchemaMissing, Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, OfRecords: true, Doc: "The ledger's keyspace or tables do not exist."})
	_ = health.Define(health.Kind{Type: keyspace.SchemaDiffers, Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, OfRecords: true,
		Doc: "The ledger's keyspace differs from the schema that CSM needs."})
	_ = health.Define(health.Kind{Type: keyspace.Foreign, Scope: health.Controller, Severity: health.Error,
		Check: health.CheckControllers, OfRecords: true, Doc: "The ledger's keyspace belongs to another system."})
)

func conditions(s keyspace.Status, controller string) []health.Condition {
	if s.Problem == nil {
		return nil
	}

	// The reason of the fault is the type of the condition.
	c := health.KindOf(s.Problem.Reason).On(resource.Controller(controller), "%s", s.Problem.Message).As(health.Error)
	if s.Connected {
		c = loginNotRenewed.On(c.Resource, "the session on the ledger's ring works, but cannot be replaced: %s", c.Message)
	}
	return []health.Condition{c.From(s.Since).Do(s.Problem.Remedy)}
}

// LedgerSchema is the CQL that prepares a ring for the ledger.
type LedgerSchema struct {
	Keyspace []string `json:"keyspace" doc:"statements that create the keyspace and its tables"`
	Role     []string `json:"role" doc:"statements that let the controllers log in and use them; a password is set apart"`
}

func routes(a *rest.API, d Deps) {
	op := huma.Operation{OperationID: "getLedgerSchema", Method: http.MethodGet, Path: "/v1/system/ledger/schema",
		Summary: "Get the CQL that prepares a ring for the ledger", Tags: []string{"ledger"}}
	rest.Handle(a, op, permission, func(ctx context.Context, _ *struct{ rest.Read }) (*rest.Body[LedgerSchema], error) {
		if !d.Keyspace.Config.Configured() {
			return nil, d.Keyspace.Ready()
		}
		domain, err := d.Authorities.TrustDomain(ctx)
		return &rest.Body[LedgerSchema]{Body: LedgerSchema{d.Keyspace.CQL(), roleCQL(d.Keyspace.Config, domain)}}, err
	})
}

// roleCQL returns the statements for the login that the configuration describes.
func roleCQL(c keyspace.Config, trustDomain string) []string {
	if c.Username == "" && !issuesOwn(c.TLS) && c.TLS.Certificate == "" {
		return []string{}
	}
	name := cmp.Or(c.Username, "csm_ledger")
	role := `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	all := []string{"CREATE ROLE IF NOT EXISTS " + role + " WITH LOGIN = true"}
	if c.Username == "" && issuesOwn(c.TLS) {
		all = append(all, fmt.Sprintf("ADD IDENTITY IF NOT EXISTS %s TO ROLE %s", keyspace.Literal(identityIn(trustDomain)),
			keyspace.Literal(name)))
	}
	permissions := []string{"SELECT", "MODIFY"}
	if c.CreateSchema { // for the tables of later releases
		permissions = append(permissions, "CREATE")
	}
	for _, p := range permissions {
		all = append(all, fmt.Sprintf("GRANT %s ON KEYSPACE %q TO %s", p, c.Keyspace, role))
	}
	return all
}

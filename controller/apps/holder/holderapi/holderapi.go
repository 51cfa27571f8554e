// Package holderapi serves the holders of application certificates, reports their failures, and names them in plans.
package holderapi

import (
	"cmp"
	"context"
	"encoding/hex"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/holder"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

var permissions = rest.Permissions{
	"holder:list holder:get": rest.Readers | rest.OwningDeveloper,
	"holder:delete":          rest.SecurityOfficer | rest.Operator | rest.OwningDeveloper,
}

// ApplicationHolder is one set of files that `csm app refresh` renews.
type ApplicationHolder struct {
	Name        string    `json:"name" example:"tenants/default/applications/orders/holders/5f0c9a17e2b84d36"`
	ETag        string    `json:"etag"`
	Revision    uint64    `json:"revision"`
	CreateTime  time.Time `json:"createTime"`
	State       string    `json:"state" enum:"renewing,failing,silent,expired,revoked" doc:"silent: no contact for 26 hours"`
	Location    string    `json:"location,omitempty" example:"web1:/etc/orders/orders.zip" doc:"host and file, as the holder reports them"`
	Bundle      string    `json:"bundle,omitempty"`
	Requester   string    `json:"requester" example:"user:alice" doc:"who requested its first certificate"`
	Certificate string    `json:"certificate" doc:"the one that it confirmed to be in use"`
	KeySHA256   string    `json:"keySha256"`
	ExpireTime  time.Time `json:"expireTime"`
	ContactTime time.Time `json:"contactTime" doc:"its last check, recorded once an hour"`
	Problem     string    `json:"problem,omitempty" doc:"why its last check failed"`
}

type api struct {
	feature.Env
	ledger ledger.Ledger
	issuer *issuance.Issuance
	rules  *rules.Rulebooks
	db     *database.Service
}

// Feature returns the routes, loops, conditions and metrics of holders. It must follow the features whose plans it adds to.
func Feature(env feature.Env, l ledger.Ledger, issuer *issuance.Issuance, books *rules.Rulebooks, db *database.Service) feature.Feature {
	s := api{env, l, issuer, books, db}
	return feature.Feature{
		Permissions: permissions, Events: holder.Events, Routes: s.routes, Conditions: s.conditions,
		Metrics: []feature.Metrics{{Descs: []*prometheus.Desc{holderCount}, Collect: s.collect}},
		Loops: []feature.Loop{
			{Name: "revoke what compromised keys expose", AfterRestore: feature.Live, Leader: true, Every: time.Minute,
				Rest: time.Second, Wake: []string{ledger.CompromiseSignal},
				Run: func(ctx context.Context) error { return holder.RevokeExposed(ctx, env, issuer) }},
			{Name: "end the bundles of revoked certificates", AfterRestore: feature.Live, Leader: true, Every: time.Minute,
				Rest: time.Second, Wake: []string{ledger.WithdrawalSignal},
				Run: func(ctx context.Context) error { return holder.EndWithdrawn(ctx, env) }},
			{Name: "prune holders", Prunes: true, AfterRestore: feature.Live, Leader: true, Every: time.Hour,
				Run: func(ctx context.Context) error { return holder.Prune(ctx, env.Store, env.Log) }},
		},
	}
}

func (s api) routes(a *rest.API) {
	c := &storedapi.Collection[holder.Holder, ApplicationHolder]{API: a, Store: s.Store, Kind: holder.Kind, View: s.view,
		Parent: storedapi.Tenant + "/applications/{application}", Singular: "holder", Example: "5f0c9a17e2b84d36", Tag: "applications"}
	c.Serve("List the hosts that renew an application's certificates; - stands for all applications", "Get a holder")

	storedapi.Delete(c, storedapi.Op{Summary: "Dismiss a holder that no longer exists", Danger: &rest.Danger{Verb: "dismiss",
		Effects: []string{"its alerts end, and CSM no longer warns before its certificate expires",
			"its certificate stays valid, and it is listed again if it checks again; `csm certificate revoke` prevents that"}}},
		func(ctx context.Context, name string) error {
			return storedapi.Propose(ctx, s.Log, name, &clusterv1.DismissHolder{Name: name})
		})

	s.plans(a)
}

func (s api) view(_ context.Context, h holder.Holder) (ApplicationHolder, error) {
	return ApplicationHolder{Name: h.Name, ETag: rest.Etag(h.Revision), Revision: h.Revision, CreateTime: h.CreateTime,
		State: h.State(s.Clock.Now()), Location: h.Location, Bundle: h.Bundle, Requester: h.Requester, Certificate: h.Certificate(),
		KeySHA256: hex.EncodeToString(h.KeySHA256), ExpireTime: h.NotAfter, ContactTime: h.ContactTime,
		Problem: cmp.Or(h.Problem, h.ProblemCode)}, nil
}

// Package notifyapi serves notification channels, alerts and their settings over REST, and runs their loops.
package notifyapi

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Deps are the packages behind the feature.
type Deps struct {
	Keyring notify.Sealer
	Ledger  ledger.Ledger
	Audit   audit.Log
	// Observe returns every health condition of the system.
	Observe func(context.Context) (health.Observation, error)
	// MissingVoters and CannotWrite are for the Notifier's WatchQuorum and WatchDisk. Address is that of the Notifier.
	CannotWrite   func() *fault.Error
	MissingVoters func(context.Context) ([]string, bool)
	Address       string
	// AlertOwners returns the owners of a credential or an exception that an alert is about. It may be nil.
	AlertOwners func(ctx context.Context, alertType, name string) ([]string, error)
}

// A channel reads the audit log of its scope, so only a role that may read the log can change one.
var permissions = rest.Permissions{
	"channel:create channel:update channel:delete channel:skip": rest.SecurityOfficer,
	"channel:replay":                      rest.SecurityOfficer,
	"channel:test channel:resolve":        rest.SecurityOfficer | rest.Operator,
	"channel:list channel:get":            rest.SecurityOfficer | rest.Operator | rest.Auditor,
	"alert:list notificationSettings:get": rest.Readers,
	"notificationSettings:update":         rest.AdministratorOnly,
	"silence:list silence:get":            rest.Readers,
	"silence:create silence:delete":       rest.SecurityOfficer | rest.Operator,
}

type api struct {
	*rest.API
	notifier *notify.Notifier
	commands *alert.CommandFinder
}

// Feature returns the routes, loops, conditions and metrics of notifications.
func Feature(env feature.Env, d Deps) feature.Feature {
	ownership := notify.Ownership{Store: env.Store, Applications: access.NewApplications(env.Store), Ledger: d.Ledger}
	n := &notify.Notifier{Env: env, Keyring: d.Keyring, Audit: notify.StoredLog{Log: d.Audit}, Open: d.Audit.Open,
		Owners: ownership.Owners, AlertOwners: d.AlertOwners, Address: d.Address}
	conditions := &alert.ConditionTracker{Store: env.Store, Log: env.Log, Clock: env.Clock, Observe: d.Observe}
	expiry := &alert.ExpiryTracker{Store: env.Store, Log: env.Log, Clock: env.Clock, Bodies: d.Ledger, Application: ownership.Application}
	warn := paced(n, "warn of expiring certificates", 1, func(ctx context.Context, s notify.Settings) error {
		return expiry.Run(ctx, s.ExpiryThresholds, s.Delays)
	})
	warn.ByTenant = true
	return feature.Feature{
		Permissions: permissions, Events: slices.Concat(notify.EventTypes, alert.NoticeEvents),
		Conditions: n.Conditions, Diagnose: expiry.Conditions,
		Metrics: []feature.Metrics{metrics(n), alertMetrics(n)}, Jobs: []jobs.Kind{n.ReplayKind()},
		Routes: func(a *rest.API) {
			s := &api{a, n, alert.NewCommandFinder(d.Observe)}
			for _, in := range scopes {
				s.channelRoutes(in)
				s.silenceRoutes(in)
			}
			n.Describe = s.describeEvent
			s.alertRoutes()
			s.settingsRoutes()
		},
		Loops: []feature.Loop{
			{Name: "deliver notifications", AfterRestore: feature.Live, Leader: true, ByTenant: true, Every: time.Second,
				Run: n.Dispatch},
			paced(n, "announce changes of health conditions", 6, func(ctx context.Context, s notify.Settings) error {
				return n.Judged(conditions.Run(ctx, s.Delays))
			}),
			warn,
			{Name: "announce a lost quorum", AfterRestore: feature.Live, Every: time.Second, Run: n.WatchQuorum(d.MissingVoters).Run},
			{Name: "announce a disk that takes no writes", AfterRestore: feature.Live, Every: time.Second, Run: n.WatchDisk(d.CannotWrite).Run},
			{Name: "send digests and delete expired silences", AfterRestore: feature.Live, Leader: true, Every: time.Minute,
				Run: func(ctx context.Context) error {
					now := env.Clock.Now()
					return errors.Join(alert.DeleteExpiredSilences(ctx, env.Store, env.Log, env.Store.SteadyTime(now)),
						alert.RecordDigests(ctx, env.Store, env.Log, now))
				}},
		},
	}
}

// paced returns a loop that runs so many times a minute, or within the delay of alerts if that is shorter. Slow runs
// make it rarer, so that it takes about a twentieth of a core at most.
func paced(n *notify.Notifier, name string, times time.Duration, run func(context.Context, notify.Settings) error) feature.Loop {
	var ended time.Time
	var took time.Duration
	return feature.Loop{Name: name, AfterRestore: feature.Live, Leader: true, Every: time.Second, Run: func(ctx context.Context) error {
		settings, err := n.Settings(ctx)
		if err != nil || n.Clock.Since(ended) < max(min(settings.Delays.Raise, time.Minute)/times,
			min(20*took, time.Minute)) {
			return err
		}
		began := n.Clock.Now()
		err = run(ctx, settings)
		ended, took = n.Clock.Now(), n.Clock.Since(began)
		return err
	}}
}

// scope is the system or a tenant. The same handlers serve both, and read the scope from the request's path.
type scope struct{ title, path string }

var scopes = []scope{{"System", "/v1/system"}, {"Tenant", "/v1/tenants/{tenant}"}}

// operation returns an operation below the scope. The scope's title replaces %s in id and summary.
func (s scope) operation(id, method, path, summary string) huma.Operation {
	op := huma.Operation{OperationID: strings.Replace(id, "%s", s.title, 1), Method: method, Path: s.path + path,
		Tags: []string{"notifications"}, Summary: strings.Replace(summary, "%s", strings.ToLower(s.title), 1)}
	if s.title == "Tenant" {
		op.Parameters = []*huma.Param{{In: "path", Name: "tenant", Required: true, Example: resource.DefaultTenant,
			Description: "a tenant; - in a list reads across all", Schema: &huma.Schema{Type: huma.TypeString}}}
	}
	return op
}

// list returns a watchable list operation that shows each caller the items within their reach.
func (s *api) list(in scope, id, path, summary string) huma.Operation {
	return rest.Filtered(s.Watchable(in.operation(id, http.MethodGet, path, summary)))
}

// listPrefix returns the prefix of the names that a list request asks for.
func listPrefix(ctx context.Context) string {
	if target := rest.Target(ctx); !strings.HasPrefix(target, "tenants/-/") {
		return target + "/"
	}
	return "tenants/"
}

// replace sets a field if the request has a value for it.
func replace[T any](field, given *T) {
	if given != nil {
		*field = *given
	}
}

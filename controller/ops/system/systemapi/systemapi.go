// Package systemapi serves the control plane over REST: status, diagnosis, controllers, regions and upgrades.
package systemapi

import (
	"context"
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/grace"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/outage"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env     feature.Env
	Members Members
	Keyring *keyring.Keyring
	Fleet   *registry.Fleet
	Grace   *grace.Grace
	Outages *outage.Watch
	// These supply the work in progress for the summaries of clusters.
	Rollouts   *rollout.Rollouts
	Rotations  *rotation.Rotations
	Migrations securing.Migrations
	// Health holds the conditions of all features.
	Health *health.Sources
	// Pin returns the pin of the system CA's signing root, or "" if it is unknown.
	Pin func(ctx context.Context) string
	// LastBackup returns the newest verified backup.
	LastBackup func(ctx context.Context) (backup.Backup, error)
	// BackupTarget returns where backups go.
	BackupTarget func(ctx context.Context) (backup.Target, error)
	// SigningIssuers returns the issuing CAs that sign now.
	SigningIssuers func(ctx context.Context) ([]authority.Issuer, error)
	// FindShares returns the files of recovery shares on this host.
	FindShares func() []string
	// Stopping reports whether this controller is shutting down, which makes it unready.
	Stopping func() bool
	// Identity returns the certificate that this controller presents.
	Identity func() *x509.Certificate
	// AgentAddresses returns the agent ports of all controllers.
	AgentAddresses func() []string
	// CapToken shortens the lifetime of a new join token to what the caller may give it.
	CapToken func(ctx context.Context, wanted time.Duration) (time.Duration, error)
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes and metrics of the control plane.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Permissions: permissions, Routes: d.routes, Peers: d.servePeers, Conditions: d.ownConditions,
		Metrics: []feature.Metrics{d.metrics()}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.healthRoutes()
	s.diagnosisRoute()
	s.controllerRoutes()
	s.regionRoutes()
	s.systemRoutes()
	s.upgradeRoutes()
	s.plans()
}

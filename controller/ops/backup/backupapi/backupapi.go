// Package backupapi serves backups over REST.
package backupapi

import (
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env     feature.Env
	UsedBy  cadeps.Finder
	Backups *backup.Backups
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes, metrics and background loop for backups.
func Feature(d Deps) feature.Feature {
	return feature.Feature{
		Permissions: permissions,
		Events:      []events.Type{backup.SettingsUpdated},
		Routes:      d.routes,
		Conditions:  d.conditions,
		Metrics:     []feature.Metrics{d.metrics()},
		Loops: []feature.Loop{{Name: "make backups", AfterRestore: feature.Live, Run: d.Backups.Run},
			{Name: "check backup files", AfterRestore: feature.Live, Every: backup.CheckEvery, Run: d.Backups.CheckFiles},
			{Name: "record ended access", AfterRestore: feature.Live, Run: d.Backups.KeepRecord}},
		Peers: d.Backups.Serve,
		Jobs:  d.Backups.JobKinds(),
	}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.backups()
	s.settingsRoutes()
}

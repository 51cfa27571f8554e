// Package jobsapi serves jobs over REST and runs them in the background.
package jobsapi

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// To cancel or retry a job, the caller also needs the permission that starts it.
var permissions = rest.Permissions{
	"job:list job:get":     rest.Readers,
	"job:cancel job:retry": rest.SecurityOfficer | rest.Operator,
}

type api struct {
	*rest.API
	jobs *jobs.Jobs
}

// Feature returns the routes, loops and metrics of jobs.
func Feature(env feature.Env) feature.Feature {
	return feature.Feature{
		Permissions: permissions,
		Events:      jobs.Events(),
		Routes: func(a *rest.API) {
			env.Jobs.UseAPI(a)
			api{a, env.Jobs}.routes()
		},
		Loops: []feature.Loop{
			{Name: "run jobs", AfterRestore: feature.Local, Run: env.Jobs.Work},
			{Name: "prune jobs", Prunes: true, AfterRestore: feature.Local, Leader: true, Every: 10 * time.Minute, Run: env.Jobs.Sweep},
		},
		Metrics: []feature.Metrics{metrics(env.Jobs)},
	}
}

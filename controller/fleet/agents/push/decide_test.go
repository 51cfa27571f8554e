package push

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
)

func TestDecide(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	joined := func(change func(*Target)) Target {
		x := Target{AgentState: fleetdb.Active, LastAttempt: now.Add(-time.Minute)}
		change(&x)
		return x
	}
	quiet, fresh := joined(func(*Target) {}), Target{MayJoin: true, AgentState: fleetdb.Pending}
	installing := joined(func(x *Target) { x.Requested, x.InstallAgent = 1, true })
	work, none := clusterFacts{hasWork: true}, clusterFacts{}
	for name, c := range map[string]struct {
		target  Target
		phase   phase
		age     time.Duration
		cluster clusterFacts
		want    step
	}{
		"nothing runs without work":           {quiet, idle, 0, none, wait},
		"work anywhere in the cluster":        {quiet, idle, 0, work, startUpload},
		"the daily push":                      {joined(func(x *Target) { x.LastAttempt = now.Add(-checkEvery) }), idle, 0, none, startUpload},
		"a join needs a request":              {fresh, idle, 0, work, wait},
		"a rejoin needs a request":            {joined(func(x *Target) { x.MayJoin = true }), idle, 0, work, wait},
		"a removed node is left alone":        {joined(func(x *Target) { x.AgentState = fleetdb.Revoked }), idle, 0, work, wait},
		"a released cluster is left alone":    {joined(func(x *Target) { x.dormant = true }), idle, 0, work, wait},
		"a failure is retried":                {joined(func(x *Target) { x.Failures = 1 }), idle, 0, none, startUpload},
		"many failures wait":                  {joined(func(x *Target) { x.Failures = 90 }), idle, 0, work, wait},
		"a request does not wait":             {joined(func(x *Target) { x.Failures, x.Requested = 90, 1 }), idle, 0, none, startUpload},
		"an installation":                     {installing, idle, 0, none, startInstall},
		"work goes before an installation":    {installing, idle, 0, work, startUpload},
		"an agent waits for its neighbours":   {quiet, uploaded, 0, clusterFacts{uploading: true}, wait},
		"but not for ever":                    {quiet, uploaded, neighbourWait, clusterFacts{uploading: true}, startAgent},
		"an agent that does not connect ends": {quiet, connecting, connectWait, work, finishAgent},
		"an agent stays for work":             {quiet, connected, time.Hour, work, wait},
		"an agent stays on request":           {joined(func(x *Target) { x.StayUntil = now.Add(time.Second) }), connected, 0, none, wait},
		"a late neighbour may bring work":     {quiet, connected, 0, clusterFacts{connecting: true}, wait},
		"an agent without work ends":          {quiet, connected, 0, none, finishAgent},
	} {
		if got := decide(c.target, progress{c.phase, now.Add(-c.age)}, c.cluster, now); got != c.want {
			t.Errorf("%s: step %d, want %d", name, got, c.want)
		}
	}
}

func TestTextOfAHostIsBoundedAndPrintable(t *testing.T) {
	if got := printable("a\x1b[2J\n\xffbé", 11); got != "a [2J \uFFFDb" {
		t.Errorf("%q", got)
	}
}

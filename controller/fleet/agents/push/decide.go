package push

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/shared/backoff"
)

const (
	// checkEvery is the interval between pushes to a target without work. Such a push renews the agent's identity and its facts.
	checkEvery = 24 * time.Hour
	// A failed push is retried after firstRetry, and the pause doubles up to lastRetry.
	firstRetry, lastRetry = 5 * time.Second, time.Hour
	// connectWait is how long a started agent may be without a stream. The leader then tells it to finish and report the cause.
	connectWait = time.Minute
	// neighbourWait is how long an uploaded agent waits for the uploads to its neighbours.
	neighbourWait = time.Minute
)

// phase is the stage of the push to one target.
type phase int

const (
	idle phase = iota
	// uploading includes the wait for a free upload slot, and the whole installation of a packaged agent.
	uploading
	uploaded
	// connecting means that the agent runs and has no stream.
	connecting
	connected
	finishing
)

// progress is a phase and the time that it began.
type progress struct {
	phase phase
	since time.Time
}

// clusterFacts holds what decide needs to know about the other targets of the cluster.
type clusterFacts struct {
	hasWork bool
	// uploading and connecting are set if any push is in that phase. connecting includes uploaded.
	uploading, connecting bool
}

type step int

const (
	wait step = iota
	startUpload
	startInstall
	startAgent
	finishAgent
)

// RetryTime returns the earliest time at which a failed push is retried without a request.
func (t Target) RetryTime() time.Time {
	if t.Failures == 0 {
		return time.Time{}
	}
	return t.LastAttempt.Add(backoff.Policy{First: firstRetry, Max: lastRetry}.Pause(t.Failures - 1))
}

// isAutomatic reports whether the leader pushes to the target by itself. A join always needs a request.
func (t Target) isAutomatic() bool { return !t.dormant && !t.MayJoin && t.AgentState == fleetdb.Active }

func (t Target) mayStart(now time.Time) bool { return t.isAutomatic() && !now.Before(t.RetryTime()) }

// decide returns the next step for a target. It is pure.
//
// The agents of a cluster start together and finish together, because each needs its neighbours for its proof.
func decide(t Target, p progress, c clusterFacts, now time.Time) step {
	needed := t.isAutomatic() && (c.hasWork || now.Before(t.StayUntil))
	switch p.phase {
	case idle:
		switch {
		case t.InstallAgent && (!c.hasWork || !t.isAutomatic()): // a new identity must not interrupt a change
			return startInstall
		case t.Pending() && !t.InstallAgent,
			t.mayStart(now) && (needed || t.Failures > 0 || now.Sub(t.LastAttempt) >= checkEvery):
			return startUpload
		}
	case uploaded:
		if !c.uploading || now.Sub(p.since) >= neighbourWait {
			return startAgent
		}
	case connecting:
		if now.Sub(p.since) >= connectWait {
			return finishAgent
		}
	case connected:
		if !needed && (!c.uploading && !c.connecting || now.Sub(p.since) >= neighbourWait) {
			return finishAgent
		}
	}
	return wait
}

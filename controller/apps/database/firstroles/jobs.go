package firstroles

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// jobLimit bounds the work after the last request for it, and thus how long passwords stay in memory.
	jobLimit = 5 * time.Minute
	// answerWithin is below the time for which clients wait, so that they learn of the progress.
	answerWithin = 25 * time.Second
	// keepResult is how long a result waits for the next try. After that, the ring must be read again.
	keepResult = 30 * time.Second
)

// jobs lets work outlast its request. A cluster has one job at a time, and a retry of the same work waits for that job.
type jobs struct {
	write     securing.RoleWriter
	log       *slog.Logger
	byCluster sync.Map
	// repaired is database.Service.RepairPercent.
	repaired func(cluster string) (percent int, isLong bool)
}

type job struct {
	digest [sha256.Size]byte
	// limit cancels the work.
	limit *time.Timer
	// done is closed when covered, warnings and err are set.
	done              chan struct{}
	covered, warnings []string
	err               error
}

func (all *jobs) await(ctx context.Context, work securing.RoleWork) ([]string, error) {
	encoded, err := json.Marshal(work)
	if err != nil {
		return nil, fmt.Errorf("encode the work on roles: %w", err)
	}
	digest := sha256.Sum256(encoded)
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()

	for {
		j := all.join(context.WithoutCancel(ctx), digest, work)
		select {
		case <-ctx.Done():
			return nil, all.errUnfinished(work.Cluster)
		case <-j.done:
		}
		all.byCluster.CompareAndDelete(work.Cluster, j)
		if j.digest == digest {
			j.passWarnings(work.Warn)
			return j.covered, j.err
		}
	}
}

// join returns the cluster's job, and starts one if there is none. A large ring takes any time, so each retry extends the limit.
func (all *jobs) join(ctx context.Context, digest [sha256.Size]byte, work securing.RoleWork) *job {
	ctx, cancel := context.WithCancelCause(ctx)
	own := &job{digest: digest, done: make(chan struct{}), limit: time.AfterFunc(jobLimit, func() { cancel(context.DeadlineExceeded) })}

	stored, isRunning := all.byCluster.LoadOrStore(work.Cluster, own)
	if !isRunning {
		go all.run(ctx, own, work)
		return own
	}

	own.limit.Stop()
	cancel(nil)
	j := stored.(*job)
	if j.digest == digest {
		j.limit.Reset(jobLimit)
	}
	return j
}

func (all *jobs) errUnfinished(cluster string) error {
	const remedy = "try again; the work continues meanwhile"
	if percent, isLong := all.repaired(cluster); isLong {
		return fault.New(fault.Unavailable, "auth-repairing", "CSM has repaired %d %% of system_auth", percent).Do(remedy)
	}
	return fault.New(fault.Unavailable, "roles-unwritten", "CSM is still writing the roles").Do(remedy)
}

// passWarnings gives them to the request that takes the result, because the one that began the job may have ended.
func (j *job) passWarnings(warn func(string)) {
	if warn == nil {
		return
	}
	for _, text := range j.warnings {
		warn(text)
	}
}

func (all *jobs) run(ctx context.Context, j *job, work securing.RoleWork) {
	work.Warn = func(text string) { j.warnings = append(j.warnings, text) }
	j.err = panics.Catch(all.log, "write the first roles", func() (err error) {
		j.covered, err = all.write(ctx, work)
		return err
	})
	if j.err != nil && ctx.Err() != nil {
		j.err = fault.From(context.Cause(ctx))
	}

	j.limit.Reset(0)
	close(j.done)
	cluster := work.Cluster // the timer must not hold the passwords
	time.AfterFunc(keepResult, func() { all.byCluster.CompareAndDelete(cluster, j) })
}

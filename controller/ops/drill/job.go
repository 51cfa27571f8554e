package drill

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// job is the work of this controller in a run.
type job struct {
	stop context.CancelFunc

	mu   sync.Mutex
	told []string
	over bool
	err  error
}

// do runs work until it returns or the scenario's time is up.
func (j *job) do(ctx context.Context, log *slog.Logger, s Scenario, d Duty, work Work) {
	if s.fails() > 0 {
		select {
		case <-time.After(lead):
		case <-ctx.Done():
		}
	}
	within, cancel := context.WithTimeout(ctx, s.lasts())
	defer cancel()
	err := panics.Catch(log, "drill "+s.Drill, func() error { return work(within, d, j.tell) })
	if errors.Is(err, context.DeadlineExceeded) {
		err = fault.New(fault.Unavailable, "timeout", "it was not done within %s", s.lasts())
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.over, j.err = true, err
}

func (j *job) tell(what string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.told) < 100 {
		j.told = append(j.told, clip.Bytes(what, 512))
	}
}

func (j *job) look(out *clusterv1.DrillLookResponse) {
	j.mu.Lock()
	defer j.mu.Unlock()
	out.Working, out.Told = !j.over, append([]string(nil), j.told...)
	if j.err != nil {
		out.Problem = clip.Bytes(fault.From(j.err).Error(), 1024)
	}
}

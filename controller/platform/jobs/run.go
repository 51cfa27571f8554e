package jobs

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// The bounds of UpdateJob.checkpoint, FinishJob.result and the texts of a job, in bytes.
const (
	maxCheckpoint = 32 << 10
	maxResult     = 16 << 10
	maxText       = 256
)

// Run is one attempt to run a job. Its methods are safe for concurrent use.
type Run struct {
	// Job is the job as it was when the attempt began.
	Job
	jobs *Jobs

	mu sync.Mutex
	// progress is the latest report, and saved the one that the state holds.
	progress, saved Progress
	// renewed is when the last accepted renewal was sent, so the lease lasts at least leaseDuration from then.
	renewed time.Time
}

// Report sets the job's progress. It is cheap: the state is updated at most once a second.
func (r *Run) Report(done, total int64, step string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.progress = Progress{done, total, clip.Bytes(step, maxText)}
}

// Resume decodes the last checkpoint of an earlier attempt. It leaves into unchanged if there is none.
func (r *Run) Resume(into any) error {
	if len(r.checkpoint) == 0 {
		return nil
	}
	if err := json.Unmarshal(r.checkpoint, into); err != nil {
		return fmt.Errorf("decode the checkpoint of job %s: %w", r.Name, err)
	}
	return nil
}

// Save replicates a checkpoint, as JSON of at most 32 KiB without secrets. It fails if the lease is lost.
func (r *Run) Save(ctx context.Context, checkpoint any) error {
	b, err := json.Marshal(checkpoint)
	if err != nil {
		return fmt.Errorf("encode the checkpoint of job %s: %w", r.Name, err)
	}
	if len(b) > maxCheckpoint {
		return fmt.Errorf("the checkpoint of job %s has %d bytes, more than %d", r.Name, len(b), maxCheckpoint)
	}
	return r.renew(ctx, b)
}

// Lease returns the attempt's lease, for commands whose handlers call CheckLease.
func (r *Run) Lease() *clusterv1.JobLease { return &clusterv1.JobLease{Job: r.Name, Token: r.token} }

func (r *Run) renew(ctx context.Context, checkpoint []byte) error {
	sent, progress := r.jobs.Clock.Now(), r.latest()
	cmd := &clusterv1.UpdateJob{Lease: r.Lease(), Progress: progress.proto(), Checkpoint: checkpoint}
	if _, err := r.jobs.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: system, Tenant: r.Tenant}); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.saved = progress
	if sent.After(r.renewed) {
		r.renewed = sent
	}
	return nil
}

func (r *Run) latest() Progress {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.progress
}

// leaseStatus returns the time since the last renewal, and whether progress is waiting to be saved.
func (r *Run) leaseStatus() (age time.Duration, unsaved bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.jobs.Clock.Since(r.renewed), r.progress != r.saved
}

// call runs the kind's function and encodes its result.
func (r *Run) call(ctx context.Context) (result json.RawMessage, err error) {
	value, err := r.jobs.kinds[r.Kind].Run(ctx, r)
	if err != nil || value == nil {
		return nil, err
	}
	if result, err = json.Marshal(value); len(result) > maxResult {
		return nil, fmt.Errorf("the result has %d bytes, more than %d", len(result), maxResult)
	}
	return result, err
}

func (p Progress) proto() *clusterv1.JobProgress {
	return &clusterv1.JobProgress{Done: p.Done, Total: p.Total, Step: p.Step}
}

package scan

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/probe"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// maxBatch is how many hosts are examined at the same time. batchSeconds is about how much work a crash repeats.
	maxBatch     = 256
	batchSeconds = 10
	// maxCommand leaves room in an envelope of 128 KiB. maxChain and maxChainBytes bound what is stored of a chain.
	maxCommand    = 96 << 10
	maxChain      = 10
	maxChainBytes = 64 << 10
)

// run examines the hosts in order, a batch at a time. The last command of a batch moves the checkpoint.
func (s *Scanner) run(ctx context.Context, job *jobs.Run) (any, error) {
	scan, tally, err := s.resume(ctx, job)
	if err != nil {
		return nil, err
	}
	r := &runner{Scanner: s, scan: scan, job: job, pace: newLimiter(scan.Rate)}
	if err := r.record(ctx, nil, nil, tally); err != nil {
		return nil, err
	}
	for total := scan.Hosts(); ; {
		job.Report(int64(tally.Done), int64(total), fmt.Sprintf("%d open ports", tally.Open))
		if tally.Done == total {
			break
		}
		n := min(max(1, scan.Rate*batchSeconds/len(scan.Ports)), maxBatch, total-tally.Done)
		if err := r.runBatch(ctx, &tally, n); err != nil {
			return nil, err
		}
	}
	if tally.Skipped > 0 && tally.Open+tally.Closed+tally.Silent+tally.Managed == 0 {
		return nil, fault.New(fault.Refused, "nothing-scanned", "every host was skipped, such as %s", tally.Skips[0]).
			Do("correct that, then start a new run with `csm scan run %s`", resource.Last(scan.Name))
	}
	tally.Skips = nil // the run has them, and a job's result is smaller
	return tally, nil
}

// resume returns the job's scan, and the tally of its earlier attempts.
func (s *Scanner) resume(ctx context.Context, job *jobs.Run) (scan Scan, tally Tally, err error) {
	var revision uint64
	if err := job.Params(&revision); err != nil {
		return scan, tally, err
	}
	if scan, err = Scans.Get(ctx, s.Store, job.Target); err != nil {
		return scan, tally, err
	}
	if scan.Revision != revision {
		return scan, tally, Scans.NotFound(job.Target)
	}
	runs, err := Runs(ctx, s.Store, scan.Name)
	if i := slices.IndexFunc(runs, func(r Run) bool { return r.Job == job.Name }); i >= 0 {
		tally = runs[i].Tally
	}
	return scan, tally, err
}

func (r *runner) runBatch(ctx context.Context, tally *Tally, n int) (err error) {
	if r.Clock.Since(r.managedAt) > time.Minute {
		if r.managed, err = managedAddresses(ctx, r.Store, r.Network); err != nil {
			return err
		}
		r.managedAt = r.Clock.Now()
	}
	results := make([]hostResult, n)
	group, batch := errgroup.WithContext(ctx)
	for i := range results {
		results[i].host = r.scan.host(tally.Done + i)
		group.Go(func() error { return r.examineHost(batch, &results[i]) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	var endpoints []*clusterv1.ScannedEndpoint
	var finished []string
	for _, h := range results {
		tally.add(h.Tally)
		endpoints = append(endpoints, h.endpoints...)
		if h.Skipped == 0 { // a skipped host keeps its earlier results
			finished = append(finished, h.host)
		}
	}
	return r.record(ctx, endpoints, finished, *tally)
}

// record stores a batch, in as many commands as its size needs.
func (r *runner) record(ctx context.Context, endpoints []*clusterv1.ScannedEndpoint, finished []string, tally Tally) error {
	encoded, err := json.Marshal(tally)
	if err != nil {
		return err
	}
	last := &clusterv1.RecordScan{FinishedHosts: finished, Tally: encoded}
	for len(endpoints) > 0 {
		n, size := 0, 0
		for ; n < len(endpoints) && size+proto.Size(endpoints[n]) < maxCommand; n++ {
			size += proto.Size(endpoints[n]) + 4
		}
		if n == len(endpoints) && size+proto.Size(last) < maxCommand {
			break
		}
		if err := r.propose(ctx, &clusterv1.RecordScan{Endpoints: endpoints[:n]}); err != nil {
			return err
		}
		endpoints = endpoints[n:]
	}
	last.Endpoints = endpoints
	return r.propose(ctx, last)
}

// propose retries through an election. The command is safe to repeat, and ctx ends when the job's lease does.
func (r *runner) propose(ctx context.Context, c *clusterv1.RecordScan) error {
	c.Lease, c.Scan, c.Revision = r.job.Lease(), r.scan.Name, r.scan.Revision
	for {
		_, err := r.Log.Propose(ctx, state.Proposal{Command: c, Actor: systemActor, Tenant: r.scan.Tenant})
		if !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-r.Clock.After(time.Second):
		}
	}
}

// encodeEndpoint keeps the start of the chain, as far as it is readable and within the bounds.
func encodeEndpoint(host, address string, result probe.Result) (_ *clusterv1.ScannedEndpoint, err error) {
	e, size := &clusterv1.ScannedEndpoint{Host: host, Address: address}, 0
	for i, der := range result.Chain {
		if size += len(der); i == maxChain || size > maxChainBytes {
			result.Problem = fmt.Sprintf("the chain is too large; %d of its %d certificates are kept", i, len(result.Chain))
			break
		}
		c, err := probe.ParseCertificate(der)
		if err != nil {
			result.Problem = fmt.Sprintf("certificate %d of the chain is unreadable: %.200v", i+1, err)
			break
		}
		e.Chain = append(e.Chain, &clusterv1.ServedCertificate{Der: der, NotAfterMs: c.NotAfter.UnixMilli()})
	}
	e.Result, err = json.Marshal(result)
	return e, err
}

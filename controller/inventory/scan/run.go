package scan

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"golang.org/x/time/rate"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan/target"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// maxBatch is how many hosts are examined at the same time. batchSeconds is about how much work a crash repeats.
	maxBatch     = 256
	batchSeconds = 10
	// maxCommand leaves room in an envelope of 128 KiB.
	maxCommand = 96 << 10
)

// run examines the hosts in order, a batch at a time. The last command of a batch moves the checkpoint.
func (s *Scanner) run(ctx context.Context, job *jobs.Run) (any, error) {
	scan, tally, err := s.resume(ctx, job)
	if err != nil {
		return nil, err
	}
	r := &runner{Scanner: s, scan: scan, job: job, pace: rate.NewLimiter(rate.Limit(scan.Rate), burstOf(scan.Rate)), scope: scan.scope()}
	if err := r.record(ctx, &clusterv1.RecordScan{}, tally); err != nil {
		return nil, err
	}
	for hosts, total := scan.hosts(), scan.Hosts(); ; {
		job.Report(int64(tally.Done), int64(total), fmt.Sprintf("%d open ports", tally.Open))
		if tally.Done == total {
			break
		}
		n := min(max(1, scan.Rate*batchSeconds/len(scan.Ports)), maxBatch, total-tally.Done)
		if err := r.runBatch(ctx, &tally, hosts[tally.Done:][:n]); err != nil {
			return nil, err
		}
	}
	if tally.Skipped > 0 && tally.Open+tally.Closed+tally.Silent+tally.Managed == 0 {
		return nil, fault.New(fault.Refused, "nothing-scanned", "every host was skipped, such as %s", tally.Skips[0]).
			Do("correct that, then start a new run with `csm inventory scan run %s`", resource.Last(scan.Name))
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

func (r *runner) runBatch(ctx context.Context, tally *Tally, hosts []target.Target) (err error) {
	if r.Clock.Since(r.managedAt) > time.Minute {
		if r.managed, err = managedPorts(ctx, r.Store, r.Network); err != nil {
			return err
		}
		r.managedAt = r.Clock.Now()
	}
	results, names := make([]hostResult, len(hosts)), make([]any, len(hosts))
	group, batch := panics.WithContext(ctx)
	for i := range results {
		results[i].target, names[i] = hosts[i], hosts[i].Host()
		group.Go(func() error { return r.examineHost(batch, &results[i]) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for _, h := range results {
		for _, address := range h.namedAddresses() {
			names = append(names, address)
		}
	}
	stored, err := readEndpoints(ctx, r.Store, r.scan.Name, `host IN (?`+strings.Repeat(`,?`, len(names)-1)+`)`, names...)
	if err != nil {
		return err
	}
	byHost := map[string][]Endpoint{}
	for _, e := range stored {
		byHost[e.Host] = append(byHost[e.Host], e)
	}
	changes := &clusterv1.RecordScan{}
	for _, h := range results {
		r.reconcile(&h, byHost[h.target.Host()], changes)
		for _, address := range h.namedAddresses() {
			r.endRenamed(&h, byHost[address], changes)
		}
		tally.add(h.Tally)
	}
	return r.record(ctx, changes, *tally)
}

// record stores a batch, in as many commands as its size needs. The last one has the tally.
func (r *runner) record(ctx context.Context, c *clusterv1.RecordScan, tally Tally) (err error) {
	if c.Tally, err = json.Marshal(tally); err != nil {
		return err
	}
	for proto.Size(c) >= maxCommand {
		room := maxCommand
		take := func(from *[]*clusterv1.ScannedEndpoint) (taken []*clusterv1.ScannedEndpoint) {
			for ; len(*from) > 0 && proto.Size((*from)[0]) < room; *from = (*from)[1:] {
				taken, room = append(taken, (*from)[0]), room-proto.Size((*from)[0])-16
			}
			return taken
		}
		part := &clusterv1.RecordScan{Endpoints: take(&c.Endpoints), Missed: take(&c.Missed), Ended: take(&c.Ended)}
		if err := r.propose(ctx, part); err != nil {
			return err
		}
	}
	return r.propose(ctx, c)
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

package jobs

import (
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const leaseLost = "lease-lost"

// claim grants no lease if another controller was faster. That is no refusal, because controllers race by design.
func claim(a *state.Apply, c *clusterv1.ClaimJob) (*clusterv1.JobLease, error) {
	none := &clusterv1.JobLease{Job: c.Job}
	j, err := get(a.Context(), a.Querier(), c.Job)
	if err != nil || !j.claimable(a.Now) {
		return none, err
	}
	if j.State == Running {
		j.interruptions++
	}
	switch {
	case j.Cancelling:
		return none, end(a, j, Cancelled, nil)
	case j.interruptions > maxInterruptions:
		why := fault.New(fault.Unavailable, "job-interrupted", "the job lost its controller %d times", j.interruptions).
			Do("read the log of %s, then use `csm job retry`", j.Controller)
		return none, end(a, j, Failed, state.EncodeFault(why))
	}
	if j.State == Running {
		a.Record(jobResumed.On(j.Name).Changed(events.Values{"controller": j.Controller}, events.Values{"controller": c.Controller}))
	}
	a.Touch(state.Updated, j.Name)
	return grant(a, j, c.Controller)
}

func grant(a *state.Apply, j Job, controller string) (*clusterv1.JobLease, error) {
	err := change(a, j.Name, `state = ?, controller = ?, token = ?, available_ms = ?, attempts = attempts + 1, interruptions = ?`,
		string(Running), controller, int64(a.Index), a.Now.Add(leaseDuration).UnixMilli(), j.interruptions)
	return &clusterv1.JobLease{Job: j.Name, Token: a.Index}, err
}

// CheckLease refuses a command from an attempt that is no longer the job's current one. A handler calls it if a
// controller that was paused or cut off must not repeat the command. Run.Lease returns the value to send.
func CheckLease(a *state.Apply, l *clusterv1.JobLease) error {
	_, err := leased(a, l)
	return err
}

func leased(a *state.Apply, l *clusterv1.JobLease) (Job, error) {
	j, err := get(a.Context(), a.Querier(), l.GetJob())
	if fault.Is(err, fault.NotFound) || err == nil && (j.State != Running || j.token != l.GetToken()) {
		return j, fault.New(fault.Stale, leaseLost, "this controller no longer holds the lease of %.200s", l.GetJob())
	}
	return j, err
}

func update(a *state.Apply, c *clusterv1.UpdateJob) (*clusterv1.Empty, error) {
	j, err := leased(a, c.Lease)
	if err != nil {
		return nil, err
	}
	_, err = a.Exec(`UPDATE jobs SET available_ms = ?, checkpoint = coalesce(?, checkpoint) WHERE name = ?`,
		a.Now.Add(leaseDuration).UnixMilli(), orNull(c.Checkpoint), j.Name)
	p := c.Progress
	if err != nil || j.Progress == (Progress{p.GetDone(), p.GetTotal(), p.GetStep()}) {
		return &clusterv1.Empty{}, err // a bare renewal wakes no watch
	}
	a.Touch(state.Updated, j.Name)
	return &clusterv1.Empty{}, change(a, j.Name, `done = ?, total = ?, step = ?`, p.GetDone(), p.GetTotal(), p.GetStep())
}

func orNull(b []byte) any {
	if len(b) == 0 {
		return nil
	}
	return b
}

func finish(a *state.Apply, c *clusterv1.FinishJob) (*clusterv1.Empty, error) {
	j, err := leased(a, c.Lease)
	if err != nil {
		return nil, err
	}
	next, p := State(c.State), c.Progress
	if next != Queued && next != Succeeded && next != Failed && next != Cancelled {
		return nil, fault.New(fault.Invalid, "bad-state", "a job cannot end in state %.40q", c.State)
	}
	if next == Queued && j.Cancelling {
		next = Cancelled
	}
	err = change(a, j.Name, `done = ?, total = ?, step = ?, result = ?`, p.GetDone(), p.GetTotal(), p.GetStep(), orNull(c.Result))
	if err != nil {
		return nil, err
	}
	if next != Queued {
		return &clusterv1.Empty{}, end(a, j, next, c.Fault)
	}
	a.Touch(state.Updated, j.Name)
	return &clusterv1.Empty{}, change(a, j.Name, `state = ?, token = 0, available_ms = ?`, string(Queued), a.Now.UnixMilli())
}

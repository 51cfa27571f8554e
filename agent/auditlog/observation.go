package auditlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// checkEvery is how often the agent reads Cassandra's settings again, which nodetool may have changed.
	checkEvery = time.Minute
	// progressEvery is the longest time between two reports.
	progressEvery = 10 * time.Minute
	maxUses       = 10_000
)

// observation is the node's part in observing which permissions roles use.
type observation struct {
	ID       int64         `json:"id"`
	End      time.Time     `json:"end"`
	Logged   time.Duration `json:"logged"`
	Gap      string        `json:"gap"`
	Unsent   []use         `json:"unsent"`
	Finished bool          `json:"finished"`

	seen map[use]bool
	// wanted says whether the process should log queries, and logging whether it did at the last check.
	wanted, logging           bool
	process, reportedGap      string
	polled, checked, reported time.Time
}

func (o *observation) isOpen() bool { return o.ID != 0 && !o.Finished }

func (o *observation) add(e entry) {
	if !o.isOpen() {
		return
	}
	if o.seen == nil {
		o.seen = map[use]bool{}
	}
	for _, u := range usesOf(e) {
		switch {
		case o.seen[u]:
		case max(len(o.seen), len(o.Unsent)) >= maxUses:
			o.Gap = fmt.Sprintf("more than %d permissions are in use", maxUses)
		default:
			u.Keyspace, u.Table = strings.Clone(u.Keyspace), strings.Clone(u.Table) // they would keep the statement in memory
			o.seen[u], o.Unsent = true, append(o.Unsent, u)
		}
	}
}

// steerLogging makes Cassandra log queries until the observation ends. The end needs no controller.
func (w *Watcher) steerLogging(ctx context.Context, v View) {
	o := &w.memory.Usage
	if t := v.Target; t != nil {
		if t.Id != o.ID {
			*o = observation{ID: t.Id, Finished: true}
		}
		o.End = t.EndTime.AsTime()
	}
	runs := v.Now.Before(o.End)
	if runs {
		o.Finished, o.Gap = false, cmp.Or(v.Refusal, o.Gap)
	}
	if !v.Up || v.Process != o.process { // a restart brings back the settings of cassandra.yaml
		o.logging, o.checked = false, time.Time{}
	}
	if o.logging {
		o.Logged += v.Now.Sub(o.polled)
	}
	o.polled, o.process = v.Now, v.Process
	wanted := runs && v.Refusal == ""
	if !v.Up || wanted == o.wanted && v.Now.Sub(o.checked) < checkEvery {
		return
	}
	change := w.StopLogging
	if wanted {
		change = w.startLogging
	}
	err := change(ctx)
	if o.wanted, o.checked, o.logging = wanted, v.Now, wanted && err == nil; err != nil {
		o.Gap = err.Error()
	}
}

func (w *Watcher) startLogging(ctx context.Context) error {
	live, err := w.Auditor.Audit(ctx, nil, nil)
	if err != nil {
		return err
	}
	if why := live.Unusable(); why != "" {
		return errors.New(why)
	}
	missing := slices.DeleteFunc(slices.Clone(cassandra.QueryCategories), live.Includes)
	if len(missing) > 0 {
		w.memory.Added = slices.Compact(slices.Sorted(slices.Values(append(w.memory.Added, missing...))))
		if err := w.save(); err != nil {
			return err
		}
		if live, err = w.Auditor.Audit(ctx, missing, nil); err != nil {
			return err
		}
	}
	w.memory.Usage.Gap = cmp.Or(live.Hides("QUERY", "DML", "DDL"), w.memory.Usage.Gap)
	return nil
}

// StopLogging takes away the categories that the agent added. An agent calls it when it stops, because it may not come back.
func (w *Watcher) StopLogging(ctx context.Context) error {
	if len(w.memory.Added) == 0 {
		return nil
	}
	if _, err := w.Auditor.Audit(ctx, nil, w.memory.Added); err != nil {
		return fmt.Errorf("the node may still log every query: %w", err)
	}
	w.memory.Added = nil
	return w.save()
}

func (w *Watcher) reportUsage(ctx context.Context, now time.Time, caughtUp bool) error {
	o := &w.memory.Usage
	n := min(len(o.Unsent), usesPerReport)
	r := &agentv1.ReportUsageRequest{Id: o.ID, Seconds: uint32(o.Logged.Seconds()), Gap: clip.Ellipsis(o.Gap, maxText),
		Finished: !now.Before(o.End) && caughtUp && n == len(o.Unsent) && len(w.memory.Added) == 0}
	if !o.isOpen() || n == 0 && !r.Finished && o.Gap == o.reportedGap && now.Sub(o.reported) < progressEvery {
		return nil
	}
	for _, u := range o.Unsent[:n] {
		r.Uses = append(r.Uses, &agentv1.PermissionUse{Role: u.Role, Keyspace: u.Keyspace, Table: u.Table, Permission: u.Permission})
	}
	return w.Call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) error {
		if _, err := c.ReportUsage(ctx, r); err != nil {
			return err
		}
		if o.Unsent, o.Finished, o.reported, o.reportedGap = o.Unsent[n:], r.Finished, now, o.Gap; o.Finished {
			o.seen, o.Unsent = nil, nil
		}
		return nil
	})
}

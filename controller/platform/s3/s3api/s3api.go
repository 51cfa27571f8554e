// Package s3api watches the buckets that a controller uses, and reports on them in conditions and metrics.
package s3api

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	checkEvery   = time.Minute
	checkTimeout = 30 * time.Second
)

// Use is a bucket and the section of controller.yaml that names it. Bucket is nil if the section names none, and
// returns nil while none is in use.
type Use struct {
	Section string
	Bucket  func(context.Context) *s3.Bucket
}

type monitor struct {
	Use
	env feature.Env
	// problem is the result of the last check, or nil if that succeeded.
	problem atomic.Pointer[health.Condition]
}

type monitors []*monitor

// Feature returns the loops, conditions and metrics of the buckets.
func Feature(env feature.Env, uses ...Use) feature.Feature {
	var all monitors
	var loops []feature.Loop
	for _, use := range uses {
		if use.Bucket != nil {
			m := &monitor{Use: use, env: env}
			all, loops = append(all, m), append(loops, feature.Loop{Name: "check the " + use.Section + " bucket",
				AfterRestore: feature.Live, Run: m.run})
		}
	}
	return feature.Feature{Loops: loops, Conditions: all.conditions,
		Metrics: []feature.Metrics{{Descs: []*prometheus.Desc{usable, requests, failures}, Collect: all.collect}}}
}

// run checks at once, so that a mistake in the settings shows right after the start.
func (m *monitor) run(ctx context.Context) error {
	for {
		m.check(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-m.env.Clock.After(checkEvery):
		}
	}
}

var (
	backupBucketUnusable = health.Define(health.Kind{Type: "backup-bucket-unusable", Scope: health.Controller,
		Severity: health.Error, Check: health.CheckControllers, Doc: "A controller cannot use the bucket for backups."})
	archiveBucketUnusable = health.Define(health.Kind{Type: "archive-bucket-unusable", Scope: health.Controller,
		Severity: health.Error, Check: health.CheckControllers, OfRecords: true,
		Doc: "A controller cannot use the bucket for the archive."})
)

func (m *monitor) check(life context.Context) {
	ctx, cancel := context.WithTimeout(life, checkTimeout)
	defer cancel()
	var err error
	if bucket := m.Bucket(ctx); bucket != nil {
		err = bucket.Check(ctx)
	}
	if err == nil || life.Err() != nil {
		m.problem.Store(nil)
		return
	}

	f, kind := fault.From(err), backupBucketUnusable
	if m.Section == "archive" {
		kind = archiveBucketUnusable
	}
	c := new(kind.On(resource.Controller(m.env.Controller), "%s cannot use the %s bucket: %s", m.env.Controller, m.Section, f.Message).
		From(m.env.Clock.Now()).Do(f.Remedy))
	if previous := m.problem.Load(); previous != nil {
		c.Since = previous.Since
	} else {
		m.env.Logger.Error("a bucket cannot be used", "section", m.Section, "error", err)
	}
	m.problem.Store(c)
}

func (all monitors) conditions(context.Context) (out []health.Condition, _ error) {
	for _, m := range all {
		if c := m.problem.Load(); c != nil {
			out = append(out, *c)
		}
	}
	return out, nil
}

// Package protectionapi serves the protections of clusters over REST, and reports their conditions and metrics.
package protectionapi

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	"github.com/cassandra-security-manager/csm/internal/listener"
)

var permissions = rest.Permissions{
	"protection:get":    rest.Readers,
	"protection:repair": rest.Operator,
	"protection:keep protection:lower protection:prove protection:accept": rest.SecurityOfficer | rest.Operator,
}

type service struct {
	env feature.Env
	// judged holds the conditions of each cluster, which need the reports of all its nodes.
	judged *watched.Cache[health.Condition]
}

const clustersWithNodes = `SELECT name FROM clusters c WHERE EXISTS (SELECT 1 FROM nodes WHERE cluster = c.name) ORDER BY name`

// Feature returns the routes, conditions and metrics of protections.
func Feature(env feature.Env) feature.Feature {
	s := service{env, &watched.Cache[health.Condition]{Store: env.Store}}
	return feature.Feature{Permissions: permissions, Events: protection.Events, Routes: s.routes, Conditions: s.conditions,
		Metrics: []feature.Metrics{{Descs: []*prometheus.Desc{lost, tested, ports}, Collect: s.collect}}}
}

func (s service) clusters(ctx context.Context) ([]protection.Cluster, error) {
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (all []protection.Cluster, err error) {
		names, err := state.Collect(ctx, q, state.Text, clustersWithNodes)
		if err != nil {
			return nil, fmt.Errorf("list clusters: %w", err)
		}

		for _, name := range names {
			c, err := protection.ReadCluster(ctx, q, name, s.env.Clock.Now())
			if err != nil {
				return nil, err
			}
			if len(c.Required()) > 0 {
				all = append(all, c)
			}
		}
		return all, nil
	})
}

func (s service) conditions(ctx context.Context) ([]health.Condition, error) {
	names, err := state.Select(ctx, s.env.Store, state.Text, clustersWithNodes)
	if err != nil {
		return nil, fmt.Errorf("list clusters: %w", err)
	}

	now := s.env.Clock.Now()
	return s.judged.Collect(names, now, func(name string) ([]health.Condition, time.Time, error) {
		c, err := state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (protection.Cluster, error) {
			return protection.ReadCluster(ctx, q, name, now)
		})
		return c.Conditions(), now.Add(10 * time.Minute), err
	})
}

var (
	lost   = feature.Desc("csm_protection_lost", "1 if a node runs without a required protection.", "cluster", "protection")
	tested = feature.Desc("csm_protection_tested_timestamp_seconds",
		"The oldest of the nodes' last attempts on a required protection; absent unless all passed.", "cluster", "protection")
	ports = feature.Desc("csm_protection_ports",
		"Ports on the nodes of a secured cluster that are open without a login, unknown, or accepted.", "cluster", "state")
)

func collectPorts(to chan<- prometheus.Metric, c protection.Cluster) {
	const accepted = "accepted"

	counts := map[string]int{}
	for _, p := range c.Ports() {
		switch {
		case p.File != "":
		case p.Accepted:
			counts[accepted] += len(p.Nodes)
		default:
			counts[p.Access] += len(p.Nodes)
		}
	}

	for _, state := range []string{string(listener.Open), string(listener.Unknown), accepted} {
		feature.Gauge(to, ports, float64(counts[state]), c.Name, state)
	}
}

func (s service) collect(ctx context.Context, to chan<- prometheus.Metric) error {
	all, err := s.clusters(ctx)
	for _, c := range all {
		collectPorts(to, c)
		for _, p := range c.Protections() {
			switch {
			case p.Required && p.State == "on":
				feature.Gauge(to, lost, 0, c.Name, p.Name)
			case p.Required && p.State != "unknown":
				feature.Gauge(to, lost, 1, c.Name, p.Name)
			}

			if !p.TestTime.IsZero() {
				feature.Gauge(to, tested, float64(p.TestTime.Unix()), c.Name, p.Name)
			}
		}
	}
	return err
}

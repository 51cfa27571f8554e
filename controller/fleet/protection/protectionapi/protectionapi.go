// Package protectionapi serves the protections of clusters over REST, and reports their conditions and metrics.
package protectionapi

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/listener"
)

var permissions = rest.Permissions{
	"protection:get":    rest.Readers,
	"protection:repair": rest.Operator,
	"protection:keep protection:lower protection:prove protection:accept": rest.SecurityOfficer | rest.Operator,
}

type service struct {
	env   feature.Env
	fleet *registry.Fleet
}

// Feature returns the routes, conditions and metrics of protections.
func Feature(env feature.Env, f *registry.Fleet) feature.Feature {
	s := service{env, f}
	return feature.Feature{Permissions: permissions, Events: protection.Events, Routes: s.routes,
		Conditions: health.SameEverywhere(s.conditions),
		Metrics:    []feature.Metrics{{Descs: []*prometheus.Desc{lost, tested, ports}, Collect: s.collect}}}
}

func (s service) conditions(ctx context.Context) (out []health.Condition, _ error) {
	all, err := s.fleet.Protections(ctx)
	for _, c := range all {
		out = append(out, c.Conditions()...)
	}
	return out, err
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
	all, err := s.fleet.Protections(ctx)
	for _, c := range all {
		if len(c.Required()) == 0 {
			continue
		}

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

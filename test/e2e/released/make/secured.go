//go:build linux

package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

//go:embed secured.sh
var securedScript string

//go:embed protected.sh
var protectedScript string

//go:embed halfdone.sh
var halfDoneScript string

//go:embed racks.sh
var racksScript string

//go:embed tools.sh
var toolsScript string

// An addition is the fixture of a release that holds only the kinds of data that are new in it.
type addition struct {
	script string
	// history lists what the system must still show years later.
	history []string
	// env gives Cassandra a cassandra-env.sh.
	env bool
	// nodes is the size of the ring.
	nodes int
	// racks, if set, replaces Cassandra by a simulated ring with so many racks.
	racks int
}

var additions = map[released.Release]addition{
	released.Fourth: {script: securedScript, nodes: 1, history: []string{
		"/v1/system/users",
		"/v1/tenants/acme/approvalRules",
		"/v1/tenants/default/applications",
		"/v1/tenants/default/certificates?pageSize=500",
		"/v1/tenants/default/channels",
		"/v1/tenants/default/clusters",
		"/v1/tenants/default/clusters/shop/migrations",
		"/v1/tenants/default/clusters/shop/podRules",
	}},
	released.Fifth: {script: protectedScript, nodes: 1, env: true, history: []string{
		"/v1/tenants/default/applications",
		"/v1/tenants/default/certificates?pageSize=500",
		"/v1/tenants/default/clusters/shop/migrations",
	}},
	released.Sixth: {script: halfDoneScript, nodes: 2, env: true, history: []string{
		"/v1/tenants/default/authorities/corp/orders",
		"/v1/tenants/default/authorities/corp/signer",
		"/v1/tenants/default/certificates?pageSize=500",
	}},
	released.Seventh: {script: racksScript, nodes: 6, racks: 3, history: []string{
		"/v1/system/users",
		"/v1/tenants/default/authorities/corp/signer",
	}},
	released.Eighth: {script: toolsScript, nodes: 1, env: true, history: []string{
		"/v1/tenants/default/applications",
		"/v1/tenants/default/certificates?pageSize=500",
		"/v1/tenants/default/clusters/shop/migrations",
	}},
}

// makeSecured stores the addition of a release in dir. It runs on today's clock, as its Cassandra does.
func makeSecured(ctx context.Context, release released.Release, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, 3*patience)
	defer cancel()

	bin, err := release.Programs(ctx, ".")
	if err != nil {
		return err
	}

	s, err := released.NewSingle(ctx, dir, bin)
	if err != nil {
		return err
	}
	defer s.Close()

	m := &maker{System: s, ctx: ctx}
	if err := m.secure(additions[release]); err != nil {
		return fmt.Errorf("%w\n%s", err, m.tails())
	}

	answers, err := m.Answers(ctx, additions[release].history)
	if err != nil {
		return err
	}
	if err := errors.Join(m.Write(answers), m.Controllers[0].Stop(ctx)); err != nil {
		return err
	}

	// Of Cassandra's files, the configuration and the stores stay.
	return m.remove("*/*.log", "*.out", "ring/*/data", "ring/*/logs", "ring/*/bin", "ring/*/tool", "ring/*/*.*", "agent-*/reload",
		"nodes")
}

// secure starts the controller and a stock ring, and runs the script on them.
func (m *maker) secure(a addition) error {
	if err := m.Found(m.ctx); err != nil {
		return err
	}
	err := m.run([]string{"context", "set", "released", "--server", m.Servers(), "--ca-pin", m.API.Pin, "--cert", m.AdminFile,
		"--key", m.AdminFile})
	if err != nil {
		return err
	}

	if a.racks > 0 {
		return m.simulate(a)
	}

	cluster, err := plainring.Join(m.ctx, m.Plane, m.Hosts,
		plainring.Options{Dir: m.Dir, Bin: m.Bin, Cache: "build/cassandra", Nodes: a.nodes, Env: a.env,
			Say: func(s string) { fmt.Println(s) }})
	if err != nil {
		return fmt.Errorf("start Cassandra and its agent: %w", err)
	}
	defer cluster.Close()

	return m.runScript(m.ctx, a.script)
}

// simulate runs the script on a simulated ring whose nodes can restart.
func (m *maker) simulate(a addition) error {
	ring := fleetsim.Ring{Cluster: "shop", First: 1, Nodes: a.nodes, Datacenters: 1, Racks: a.racks}
	if err := m.run([]string{"cluster", "create", ring.Cluster, "--ca", "root", "--cassandra-name", ring.Cluster}); err != nil {
		return err
	}

	spec, err := fleetsim.Over(m.Plane, m.Nodes(), 1, released.Pace, ring)
	if err != nil {
		return fmt.Errorf("describe the simulated ring: %w", err)
	}
	spec.Lifelike = true
	if err := fleetsim.Lay(m.ctx, spec, fleetsim.TokensOf(m.Plane)); err != nil {
		return fmt.Errorf("write the folders of the simulated ring: %w", err)
	}

	if m.fleet, err = fleetsim.Start(spec, m.Bin); err != nil {
		return fmt.Errorf("start the simulated ring: %w", err)
	}
	defer m.fleet.Kill()

	if err := m.proved(ring); err != nil {
		return err
	}
	return m.runScript(m.ctx, a.script)
}

// remove deletes the files and folders of the system that match a pattern.
func (m *maker) remove(patterns ...string) error {
	for _, pattern := range patterns {
		paths, err := filepath.Glob(filepath.Join(m.Dir, pattern))
		if err != nil {
			return err
		}

		for _, path := range paths {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
	}
	return nil
}

//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/fleetsim"
)

// patience bounds each wait.
const patience = 10 * time.Minute

var rings = []fleetsim.Ring{released.Rotated, released.Paused}

// maker is the system while its story is told.
type maker struct {
	*released.System
	ctx     context.Context
	fleet   *fleetsim.Fleet
	release released.Release
	age     time.Duration
}

// tell makes a system, lets it live a little, and stops it.
func tell(ctx context.Context, release released.Release, dir, bin string, age time.Duration) error {
	m := &maker{ctx: ctx, release: release}
	if err := m.setAge(age + prologue); err != nil {
		return err
	}
	s, err := released.New(ctx, dir, bin, func() time.Time { return time.Now().Add(-m.age) })
	if err != nil {
		return err
	}
	defer s.Close()
	m.System = s
	for _, step := range []struct {
		name string
		do   func() error
	}{
		{"three controllers", m.begin},
		{"a certificate expires", m.expire},
		{"two rings join", m.join},
		{"a rollout to its end", m.rollout},
		{"a rotation to its end", m.rotate},
		{"a rollout that stands in the middle", m.pause},
		{"certificates of applications, one of them revoked", m.applications},
		{"a template, a policy and a ceremony", m.rulesAndCeremony},
		{"what is pending and what is frozen", m.pending},
		{"people, tenants, applications, channels, scans, reports and the archive", m.features},
		{"a backup, and what it does not hold", m.backup},
		{"the agents stop", m.stopAgents},
		{"what the release says of it all", m.answers},
		{"the controllers stop", m.stop},
	} {
		fmt.Println(step.name)
		if err := step.do(); err != nil {
			return fmt.Errorf("%s: %w\n%s", step.name, err, m.tails())
		}
	}
	return nil
}

func (m *maker) tails() string {
	text := m.Tails(6)
	if m.fleet != nil {
		text += "\n-- agents\n" + m.fleet.Tail(12)
	}
	return text
}

// run runs csm commands one after the other.
func (m *maker) run(commands ...[]string) error {
	for _, c := range commands {
		if _, err := m.Run(m.ctx, c...); err != nil {
			return err
		}
	}
	return nil
}

// ask runs csm and reads what it prints as JSON.
func (m *maker) ask(into any, args ...string) error {
	out, err := m.Run(m.ctx, append(args, "-o", "json")...)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(out), into)
}

func (m *maker) begin() error {
	if err := m.Found(m.ctx); err != nil {
		return err
	}
	if err := m.Complete(m.ctx); err != nil {
		return err
	}
	return m.run(
		[]string{"context", "set", "released", "--server", m.Servers(), "--ca-pin", m.API.Pin, "--cert", m.AdminFile,
			"--key", m.AdminFile, "--cluster", released.Rotated.Cluster},
		[]string{"context", "set", "guarded", "--server", m.Servers(), "--ca-pin", m.API.Pin, "--cert", m.AdminFile,
			"--key", m.AdminFile, "--cluster", released.Paused.Cluster, "--protected"},
		[]string{"ca", "create", "next", "--region", "eu-west,us-east"},
		[]string{"ca", "create-issuer", "root", "--region", "us-east"},
	)
}

func (m *maker) join() (err error) {
	if err := m.Enrol(m.ctx, rings...); err != nil {
		return err
	}
	if m.fleet, err = m.Agents(m.Bin, released.Pace.Boot, rings...); err != nil {
		return err
	}
	return m.proved(rings...)
}

// proved waits until a neighbour has proved the certificate of every node.
func (m *maker) proved(rings ...fleetsim.Ring) error {
	return controllers.Eventually(m.ctx, patience, func() error {
		for _, r := range rings {
			nodes, err := m.List(m.ctx, r)
			if err != nil {
				return err
			}
			for _, n := range nodes {
				if !n.Proved() {
					return fmt.Errorf("%s is %+v", n.Name, n)
				}
			}
			if len(nodes) != r.Nodes {
				return fmt.Errorf("%d nodes of %s", len(nodes), r.Cluster)
			}
		}
		return nil
	})
}

func (m *maker) backup() error {
	if err := m.run([]string{"backup", "create", "--wait"}); err != nil {
		return err
	}
	return m.API.Do(m.ctx, http.MethodPost, "/v1/tenants/default/clusters", map[string]any{"id": "later", "authority": "root"}, nil)
}

func (m *maker) stopAgents() error {
	ctx, cancel := context.WithTimeout(m.ctx, time.Minute)
	defer cancel()
	if err := m.fleet.Stop(ctx); err != nil {
		return err
	}
	return controllers.Eventually(m.ctx, patience, func() error {
		for _, r := range rings {
			nodes, err := m.List(m.ctx, r)
			if err != nil {
				return err
			}
			for _, n := range nodes {
				if n.Agent.Connected {
					return fmt.Errorf("%s is connected", n.Name)
				}
			}
		}
		return nil
	})
}

func (m *maker) answers() error {
	paths := history
	if m.release.Since(released.Third) {
		paths = append(paths, featureHistory...)
	}
	all, err := m.Answers(m.ctx, paths)
	if err != nil {
		return err
	}
	return m.Write(all)
}

// stop ends two controllers in order and the third in the middle of its work, as machines end.
func (m *maker) stop() error {
	ctx, cancel := context.WithTimeout(m.ctx, time.Minute)
	defer cancel()
	m.Controllers[2].Kill()
	for _, c := range m.Controllers[:2] {
		if err := c.Stop(ctx); err != nil {
			return err
		}
	}
	return m.remove("*/*.log", "nodes/*.json")
}

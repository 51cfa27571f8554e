//go:build linux

package main

import (
	"fmt"
	"net/http"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// planned waits for a plan that nothing would hold: the members of a ring that has just started have yet to see each other.
func (m *maker) planned(args ...string) (hash string, err error) {
	err = controllers.Eventually(m.ctx, patience, func() error {
		var p struct {
			PlanHash, Hash string
			Now, Reasons   []struct{ Code, Message string }
		}
		if err := m.ask(&p, args...); err != nil {
			return err
		}
		if len(p.Now)+len(p.Reasons) > 0 {
			return fmt.Errorf("it would be held by %v %v", p.Now, p.Reasons)
		}
		hash = p.PlanHash + p.Hash
		return nil
	})
	return hash, err
}

func (m *maker) rollout() error {
	flags := []string{"--width", "3", "--max-unavailable", "3", "--bake", "1s", "--canary", "0"}
	hash, err := m.planned(append([]string{"rollout", "plan"}, flags...)...)
	if err != nil {
		return err
	}
	return m.run(append([]string{"rollout", "start", "--plan", hash, "--reason", "yearly", "--wait", "--timeout", "10m"}, flags...))
}

func (m *maker) rotate() error {
	hash, err := m.planned("rotation", "plan", "--to", "next")
	if err != nil {
		return err
	}
	if err := m.run([]string{"rotation", "start", "--to", "next", "--plan", hash, "--bake", "0s", "--except", "unseen",
		"--reason", "yearly", "--wait", "--timeout", "10m"}); err != nil {
		return err
	}
	var p struct{ Hash string }
	if err := m.ask(&p, "rotation", "retire", "--dry-run"); err != nil {
		return err
	}
	return m.run([]string{"rotation", "retire", "--plan", p.Hash, "--except", "links", "--except", "unseen", "--reason",
		"yearly", "--wait", "--timeout", "10m"})
}

// pause leaves a rollout of two nodes between them.
func (m *maker) pause() error {
	cluster := []string{"-c", released.Paused.Cluster}
	flags := append([]string{"--max-unavailable", "1", "--bake", "1h", "--canary", "1"}, cluster...)
	hash, err := m.planned(append([]string{"rollout", "plan"}, flags...)...)
	if err != nil {
		return err
	}
	began, err := m.List(m.ctx, released.Paused)
	if err != nil {
		return err
	}
	if err := m.run(append([]string{"rollout", "start", "--plan", hash, "--reason", "half of it"}, flags...)); err != nil {
		return err
	}
	if err := controllers.Eventually(m.ctx, patience, func() error {
		nodes, err := m.List(m.ctx, released.Paused)
		moved := 0
		for i, n := range nodes {
			if n.Proved() && n.Store[0].LeafSha256 != began[i].Store[0].LeafSha256 {
				moved++
			}
		}
		if err == nil && moved != 1 {
			err = fmt.Errorf("%d of two nodes have moved: %+v", moved, nodes)
		}
		return err
	}); err != nil {
		return err
	}
	return m.run(append([]string{"rollout", "pause", "--reason", "for another day"}, cluster...))
}

func (m *maker) applications() error {
	for _, name := range []string{"shop", "stolen"} {
		csr, err := m.RequestFile(name + ".example")
		if err != nil {
			return err
		}
		out := filepath.Join(m.Dir, name+".pem")
		if err := m.run([]string{"certificate", "issue", "--csr", csr, "--ca", "next", "--out", out}); err != nil {
			return err
		}
	}
	var found struct{ Items []struct{ Name string } }
	if err := m.ask(&found, "certificate", "search", "stolen.example"); err != nil {
		return err
	}
	if len(found.Items) != 1 {
		return fmt.Errorf("%d certificates of stolen.example", len(found.Items))
	}
	return m.run([]string{"certificate", "revoke", filepath.Base(found.Items[0].Name), "--why", "keyCompromise", "--reason",
		"a stolen laptop"})
}

func (m *maker) pending() error {
	if err := m.run(
		[]string{"cluster", "create", "idle", "--ca", "root", "--cassandra-name", "idle"},
		[]string{"cluster", "join-command", "idle/i1", "--ip", "10.1.0.1"},
	); err != nil {
		return err
	}
	return m.API.Do(m.ctx, http.MethodPost, "/v1/tenants/default/clusters/idle:freeze", map[string]string{"reason": "audit"}, nil)
}

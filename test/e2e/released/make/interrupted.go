//go:build linux

package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// lostCommands says how many commands before the revocation each controller's state loses. The second is the most advanced.
var lostCommands = []int{9, 3, 6}

// makeInterruptions stores the fixtures of released.Interruptions. It runs on today's clock.
func makeInterruptions(ctx context.Context, testdata, work string) error {
	s, err := buildStepper(ctx, work)
	if err != nil {
		return err
	}

	if err := s.makeUnfinalized(ctx, testdata, work); err != nil {
		return err
	}
	for _, i := range []released.Interruption{released.HalfCopied, released.HalfConverted} {
		if err := s.makeHalfFinalized(ctx, testdata, string(i), filepath.Join(work, string(i))); err != nil {
			return fmt.Errorf("make %s: %w", i, err)
		}
	}
	return nil
}

// makeUnfinalized runs the latest release on the first fixture, and cuts the power.
func (s stepper) makeUnfinalized(ctx context.Context, testdata, work string) error {
	bin, err := released.Latest.Programs(ctx, ".")
	if err != nil {
		return err
	}
	system, err := released.New(ctx, filepath.Join(work, "system"), bin, nil)
	if err != nil {
		return err
	}
	defer system.Close()

	earlier := filepath.Join(work, "earlier")
	for _, dir := range []string{system.Dir, earlier} {
		if err := released.UnpackFixture(testdata, released.First.Name(), dir); err != nil {
			return err
		}
	}

	m := &maker{System: system, ctx: ctx}
	for _, step := range []func() error{m.resume, m.joinFresh, m.interruptRotation, m.revokeAndKill} {
		if err := step(); err != nil {
			return fmt.Errorf("%w\n%s", err, m.tails())
		}
	}

	// A power cut keeps the log, which is synced, and may lose the last commits of the state.
	for i, c := range m.Controllers {
		state := filepath.Join(c.Data(), "state")
		if err := errors.Join(os.RemoveAll(state), os.Rename(filepath.Join(earlier, c.Name, "data", "state"), state)); err != nil {
			return err
		}
		if err := s.run(ctx, "replay", c.Data(), strconv.Itoa(lostCommands[i])); err != nil {
			return err
		}
	}

	if err := m.remove("*/*.log", "*/data/reserve", "nodes/*.json", "backups/*"); err != nil {
		return err
	}
	return released.Pack(m.Dir, filepath.Join(testdata, string(released.Unfinalized)+".tar.gz"))
}

// resume starts the controllers of a fixture after its long absence. Its rings stay off.
func (m *maker) resume() error {
	if err := m.remove("nodes/*", "*.csr", "shop.pem", "stolen.pem", "admin.pem"); err != nil {
		return err
	}
	for _, c := range m.Controllers {
		if err := c.Start(); err != nil {
			return err
		}
	}

	if err := controllers.Eventually(m.ctx, patience, func() error { return m.Controllers[0].Admin(m.ctx, "admin", m.AdminFile) }); err != nil {
		return err
	}
	if err := m.Login(m.AdminFile); err != nil {
		return err
	}
	return m.Ready(m.ctx)
}

func (m *maker) joinFresh() (err error) {
	csr, err := m.RequestFile(released.Leaked)
	if err != nil {
		return err
	}
	if err := m.run([]string{"certificate", "issue", "--csr", csr, "--ca", "next", "--out", filepath.Join(m.Dir, "leaked.pem")}); err != nil {
		return err
	}

	if err := m.Enrol(m.ctx, released.Fresh); err != nil {
		return err
	}
	released.Pace.Reload = 2 * time.Second // the journal stays open for so long
	if m.fleet, err = m.Agents(m.Bin, released.Pace.Boot, released.Fresh); err != nil {
		return err
	}
	return m.proved(released.Fresh)
}

// interruptRotation kills the agents while the first of them installs a certificate of the new CA.
func (m *maker) interruptRotation() error {
	defer m.fleet.Kill()

	if err := controllers.Eventually(m.ctx, time.Minute, m.startRotation); err != nil {
		return err
	}

	if err := controllers.Eventually(m.ctx, patience, m.installsLeaf); err != nil {
		return err
	}
	time.Sleep(released.Pace.Reload / 8) // the renames follow the journal
	m.fleet.Kill()
	return m.installsLeaf()
}

// startRotation fails if the ring changes after the plan, as a ring does that has just started.
func (m *maker) startRotation() error {
	rotation := []string{"-c", released.Fresh.Cluster, "--to", "next"}
	hash, err := m.planned(append([]string{"rotation", "plan"}, rotation...)...)
	if err != nil {
		return err
	}

	start := []string{"rotation", "start", "--plan", hash, "--bake", "0s", "--except", "unseen", "--reason", "yearly"}
	return m.run(append(start, rotation...))
}

func (m *maker) installsLeaf() error {
	journals, err := m.Journals()
	if err != nil {
		return err
	}

	for _, path := range journals {
		if journal, err := os.ReadFile(path); err == nil && !bytes.Contains(journal, []byte("trust_only")) {
			return nil
		}
	}
	return errors.New("no agent has an open journal for a new certificate")
}

func (m *maker) revokeAndKill() error {
	defer m.Stop()

	name, err := m.Run(m.ctx, "certificate", "search", released.Leaked, "-o", "name")
	if err != nil {
		return err
	}
	if err := m.run([]string{"certificate", "revoke", strings.TrimSpace(name), "--why", "keyCompromise", "--reason", "a leaked key"}); err != nil {
		return err
	}

	time.Sleep(time.Second) // the third controller gets the entry too
	answers, err := m.Answers(m.ctx, []string{"/v1/tenants/default/certificates?pageSize=500"})
	if err != nil {
		return err
	}
	return m.Write(answers)
}

// makeHalfFinalized lets the third controller finalize up to a moment. The first only receives its entries, and the second nothing.
func (s stepper) makeHalfFinalized(ctx context.Context, testdata, moment, dir string) error {
	if err := released.UnpackFixture(testdata, string(released.Unfinalized), dir); err != nil {
		return err
	}
	if err := s.run(ctx, moment, filepath.Join(dir, "csm3", "data"), filepath.Join(dir, "csm1", "data")); err != nil {
		return err
	}

	changed := dir + "-changed"
	for _, path := range []string{"csm1/data/raft", "csm3/data/raft", "csm3/data/state"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(changed, path)), 0o700); err != nil {
			return err
		}
		if err := os.Rename(filepath.Join(dir, path), filepath.Join(changed, path)); err != nil {
			return err
		}
	}
	return released.Pack(changed, filepath.Join(testdata, moment+".tar.gz"))
}

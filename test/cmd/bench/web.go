//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/test/harness/browser"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// web measures the web interface in Chromium: the first page, and a search in a large ledger.
func (b *bench) web(ctx context.Context) error {
	certificates := 1_000_000
	if b.short {
		certificates = 50_000
	}
	p, release, err := b.plane(ctx, "web", 1)
	if err != nil {
		return err
	}
	defer release()
	if err := b.authority(ctx, p); err != nil {
		return err
	}
	const load = "Chromium and one controller on this machine, median of 5"
	empty, err := inBrowser(ctx, p, "first")
	if err != nil {
		return err
	}
	b.add(limited("web: first page, compressed", empty["kilobytes"], 300, "kB", "all that an empty cache loads, without the chart"))
	b.add(limited("web: first page usable", empty["overview"], 1000, "ms", load+", empty cache"))

	if err := fillLedger(ctx, p, certificates); err != nil {
		return err
	}
	search, err := inBrowser(ctx, p, "search")
	if err != nil {
		return err
	}
	for _, kind := range []string{"a rare name", "a common name", "no name"} {
		name := fmt.Sprintf("web: search for %s in %d certificates", kind, certificates)
		b.add(limited(name, search[kind], 200, "ms", load+"; from the input to the rows; ten certificates share a name"))
	}
	return nil
}

func limited(name string, value, limit float64, unit, load string) figure {
	return figure{Name: name, Value: value, Unit: unit, Goal: fmt.Sprintf("< %g %s", limit, unit),
		Holds: yes(value > 0 && value < limit), Load: load}
}

func inBrowser(ctx context.Context, p *controllers.Plane, part string) (figures map[string]float64, err error) {
	out, err := browser.Script{Dir: "test/e2e/web", Args: []string{"bench.mjs", part}, Plane: p}.Run(ctx)
	if err == nil {
		err = json.Unmarshal(out, &figures)
	}
	if err != nil {
		return nil, fmt.Errorf("bench.mjs %s: %w\n%s", part, err, out)
	}
	return figures, nil
}

// screens stops the agents and measures the web interface once every node has a finding, which is its worst case.
func (e *crowd) screens(ctx context.Context) error {
	e.stop()
	err := controllers.Eventually(ctx, 5*time.Minute, func() error {
		var status api.Status
		err := e.p.API.Do(ctx, http.MethodGet, "/v1/system", nil, &status)
		away := 0
		for _, t := range status.Nodes {
			if t.Type == "agent-away" {
				away += int(t.Nodes)
			}
		}
		if err == nil && away < e.agents {
			err = fmt.Errorf("only %d of %d stopped agents are missed", away, e.agents)
		}
		return err
	})
	if err != nil {
		return err
	}
	took, err := inBrowser(ctx, e.p, "fleet")
	if err != nil {
		return err
	}
	load := fmt.Sprintf("Chromium with an empty cache, median of 5; rings of %d whose agents joined and then stopped", ringNodes)
	e.b.add(limited(fmt.Sprintf("web: rings of a fleet of %d nodes listed", e.agents), took["rings"], 1000, "ms", load))
	e.b.add(limited(fmt.Sprintf("web: diagnosis of %d nodes shown", e.agents), took["overview"], 1000, "ms", load))
	e.b.add(limited(fmt.Sprintf("web: one ring of a fleet of %d nodes drawn", e.agents), took["ring"], 1000, "ms", load))
	return nil
}

// fillLedger writes valid certificates straight into the state of the stopped controller.
func fillLedger(ctx context.Context, p *controllers.Plane, rows int) error {
	c := p.Controllers[0]
	stateDir := filepath.Join(c.Data(), "state")
	if err := c.Stop(ctx); err != nil {
		return err
	}
	if _, err := fill(ctx, stateDir, 0, rows); err != nil {
		return err
	}
	if err := nameAndRevoke(ctx, stateDir, 0, rows); err != nil {
		return err
	}
	db, err := openState(stateDir)
	if err != nil {
		return err
	}
	_, err = db.ExecContext(ctx, `UPDATE certificates SET not_after = unixepoch('now', '+30 days') * 1000 - seq,
		subject = 'CN=app' || ((-1 - seq) / 10) || '.growth.example' WHERE seq < 0`)
	if err := cmp.Or(err, db.Close()); err != nil {
		return err
	}
	if err := c.Start(); err != nil {
		return err
	}
	return p.Ready(ctx)
}

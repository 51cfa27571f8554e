//go:build linux && components

package securing_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/browser"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

func TestTheRingScreenShowsAMigration(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 2, Relayed: true})
	app, err := s.Driver(nil).CreateSession()
	s.must(err)
	defer func() { go app.Close() }() // it may never return
	s.must(s.Begin(s.ctx, "--quiet-period", "1h"))
	s.until(func(m plainring.Status) bool { return m.In(2, "running") })
	s.Relay.CutTLS.Store(true)
	s.must(s.Control(s.ctx, "pause")) // until the browser is ready to watch

	out, err := browser.Script{Dir: "../web", Args: []string{"--test-reporter=spec", "migration.mjs"}, Plane: s.Plane}.Run(s.ctx)
	t.Logf("%s", out)
	s.must(err)
}

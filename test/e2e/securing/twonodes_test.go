//go:build linux && components

package securing_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
)

func TestTwoSecuredNodesServeAtOneAndABreakingRestartHalts(t *testing.T) {
	s := start(t, plainring.Options{Nodes: 2})
	s.must(plainring.Exec(s.Driver(nil), strings.Replace(createShop, "'dc1': 1", "'dc1': 2", 1), createTable))
	passwords := s.secured("--app", "shop", "--quiet-period", "0s")

	// This driver retries a node only every 20 s, so a restart that does not wait for it leaves it without any.
	config := s.Login(s.clientTLS(), "shop", passwords["shop"])
	config.Consistency, config.ReconnectInterval, config.Events.DisableNodeStatusEvents = gocql.One, 20*time.Second, true
	app, err := config.CreateSession()
	s.must(err)
	defer func() { go app.Close() }() // it may never return

	sent := 0
	s.must(s.Begin(s.ctx, "--goal", "restart"))
	s.until(func(m plainring.Status) bool {
		sent++
		if err := app.Query(writeOrder).Exec(); err != nil {
			t.Errorf("write %d during the rolling restart: got %v, want success", sent, err)
		}
		return m.State == "done"
	})
	t.Logf("%d writes; between restarts: %v", sent, plainring.Gaps(s.Restarts()))

	// No login can read three replicas.
	n1, restarts := s.Ring.Nodes[0], len(s.Restarts())
	s.must(os.WriteFile(n1.Config, []byte(strings.Replace(s.yaml(), "LOCAL_ONE", "THREE", 1)), 0o640))
	s.must(controllers.Eventually(s.ctx, time.Minute, func() error { return s.Begin(s.ctx, "--goal", "restart") }))

	note := s.until(plainring.State("halted")).Note
	if want := "Cannot achieve consistency level THREE"; !strings.Contains(note, want) {
		t.Errorf("cause of the halt: got %q, want %q", note, want)
	}
	if got := len(s.Restarts()) - restarts; got != 1 {
		t.Errorf("restarts: got %d, want only that of n1", got)
	}

	s.must(controllers.Eventually(s.ctx, 3*time.Minute, func() error {
		out, err := s.CSM(s.ctx, "node", "get", "shop/n1", "-o", "json")
		if err == nil && !strings.Contains(out, `"type": "queries-fail"`) {
			err = fmt.Errorf("got %s, want the condition queries-fail", out)
		}
		return err
	}))
}

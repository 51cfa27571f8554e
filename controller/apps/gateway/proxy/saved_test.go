package proxy

import (
	"os"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestARestartNeedsNoControllerUnlessTheGatewayWasDeleted(t *testing.T) {
	f := start(t, 0, "a")
	f.change(func() { f.table.Routes = append(f.table.Routes, f.node("b")) })
	f.change(func() { f.failure = fault.New(fault.Unavailable, "no-controller", "down") })
	restarted := New(f.Options)
	if table, _ := restarted.Restore(); len(table.Routes) != 2 || restarted.Ready() != nil {
		t.Fatalf("restored %v: %v", table.Routes, restarted.Ready())
	}
	if mode := must(os.Stat(f.StateFile)).Mode(); mode != 0o600 {
		t.Errorf("the key has mode %v", mode)
	}
	if f.clock.Advance(2 * 365 * 24 * time.Hour); restarted.Ready() == nil {
		t.Error("ready with an expired certificate")
	}
	other := f.Options
	other.StateFile += ".damaged" // the running gateway would repair its own file
	for _, damaged := range []string{"", "{}", `{"chain":["AA=="]}`} {
		if err := os.WriteFile(other.StateFile, []byte(damaged), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, found := New(other).Restore(); found {
			t.Errorf("restored %q", damaged)
		}
	}
	f.change(func() { f.failure = fault.New(fault.NotFound, "no-gateway", "deleted") })
	if _, err := os.Stat(f.StateFile); err == nil {
		t.Error("a deleted gateway keeps its key")
	}
}

func TestReadyNeedsANodeThatDriversAccept(t *testing.T) {
	f := start(t, 0, "a")
	a, b := f.node("a"), f.node("b")
	a.LacksName, b.Running = true, false
	for _, routes := range [][]NodeRoute{{a}, {b}, {a, b}} {
		if f.change(func() { f.table.Routes = routes }); f.Ready() == nil {
			t.Errorf("ready with %+v", routes)
		}
	}
	b.Running = true
	f.change(func() { f.table.Routes = []NodeRoute{a, b} })
	if first := f.routes.Load().contactPoints; f.Ready() != nil || len(first) != 1 || first[0] != b {
		t.Errorf("drivers begin at %+v: %v", first, f.Ready())
	}
}

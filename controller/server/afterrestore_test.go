package server

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
)

func TestEachFeatureDeclaresWhatItDoesAfterARestore(t *testing.T) {
	s, err := Wire(Base{Identity: &datadir.Identity{}, Simulator: &simulate.Simulator{}, Clock: clockwork.NewFakeClock(),
		Logger: slog.New(slog.DiscardHandler)}, &state.Store{}, &consensus.Node{})
	if err != nil {
		t.Fatal(err)
	}
	document, err := OpenAPI()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range features {
		name := f.state.Name
		p, declared := afterRestore[name]
		if !declared || p.held != "" && p.waits == "" {
			t.Errorf("afterRestore must say what %s does after a restore, and which of its work waits", name)
		}
		for _, id := range strings.Fields(p.refused) {
			if !strings.Contains(string(document), "operationId: "+id+"\n") {
				t.Errorf("%s refuses %s, which is no operation", name, id)
			}
		}
		if f.serve == nil {
			continue
		}
		for _, l := range f.serve(s).Loops {
			switch {
			case listsLoop(p.local, l) || listsLoop(p.live, l):
			case !listsLoop(p.held, l):
				t.Errorf("afterRestore must list the loop %q of %s as local, live or held", l.Name, name)
			case l.Every == 0 && l.Rest == 0:
				t.Errorf("the loop %q runs only once, so it would not start when the hold ends", l.Name)
			}
		}
	}
}

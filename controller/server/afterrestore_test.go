package server

import (
	"log/slog"
	"maps"
	"strings"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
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

	unknown := maps.Clone(afterRestore)
	for _, f := range features {
		name := f.state.Name
		p := afterRestore[name]
		delete(unknown, name)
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
			case l.AfterRestore == 0:
				t.Errorf("the loop %q of %s must set AfterRestore", l.Name, name)
			case l.AfterRestore != feature.Held:
			case p.waits == "":
				t.Errorf("the loop %q is held, so afterRestore must say which work of %s waits", l.Name, name)
			case l.Every == 0 && l.Rest == 0:
				t.Errorf("the loop %q runs only once, so it would not start when the hold ends", l.Name)
			}
		}
	}

	for name := range unknown {
		t.Errorf("afterRestore lists %s, which is no feature", name)
	}
}

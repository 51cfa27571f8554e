package links_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/links"
)

func TestConnectionsAreResetOnlyAsALastResortAndSpaced(t *testing.T) {
	now := time.Date(2026, 11, 22, 8, 0, 0, 0, time.UTC)
	pair := []links.Link{in(2, 1), out(2, 2)}
	cut := func(ago time.Duration, drained bool, all ...links.Link) links.Memory {
		return links.Memory{Cut: &links.Cut{Peer: all[0].Peer(), Links: all, At: now.Add(-ago), Drained: drained}}
	}
	ignored := cut(links.DrainFor, true, pair...)

	for _, c := range []struct {
		name string
		view links.View
		want string
	}{
		{"a host that can drain", links.View{Present: pair, Settled: now}, "drain 2"},
		{"within the timeout", links.View{Present: pair, MustReset: true, Settled: now.Add(-4 * time.Second)}, "spacing"},
		{"after the timeout", links.View{Present: pair, MustReset: true, Settled: now.Add(-5 * time.Second)}, "reset 2"},
		{"an address that is never dialled", links.View{Present: []links.Link{in(2, 1), in(2, 3)}, MustReset: true}, "reset 1"},
		{"more connections than one node opens",
			links.View{Present: append(pair, in(2, 3), in(2, 4), in(2, 5)), MustReset: true}, "reset 1"},
		{"an idle connection of a shared address", links.View{Present: pair, Memory: cut(0, false, in(2, 3))}, "back"},
		{"the last connection of a shared address", links.View{Memory: cut(0, false, in(2, 3))}, "coming-back"},
		{"a recent drain", links.View{Present: pair, Memory: cut(time.Second, true, pair...)}, "coming-back"},
		{"an ignored drain", links.View{Present: pair, Memory: ignored}, "reset 2"},
		{"an ignored drain in a freeze", links.View{Present: pair, Memory: ignored, Closed: links.Reason{Code: "frozen"}}, "coming-back"},
		{"an ignored drain during streams",
			links.View{Present: pair, Memory: ignored, Busy: links.Reason{Code: "streaming"}, Asked: now}, "coming-back"},
		{"a finished drain of an idle peer", links.View{Memory: ignored}, "coming-back"},
	} {
		v := c.view
		v.Now, v.Request, v.Spacing = now, 1, 5*time.Second
		for _, l := range v.Present {
			v.Memory.Old = append(v.Memory.Old, links.Old{Link: l})
		}

		a := links.Decide(v)
		got := a.Code
		if a.Step == links.CloseLinks {
			got = fmt.Sprint(map[bool]string{true: "drain ", false: "reset "}[a.Drain], len(a.Links))
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestTheHelperNeverResetsInPlaceOfADrain(t *testing.T) {
	k := &table{list: []links.Link{in(2, 1)}}
	if err := serve(t, k, errors.New("held")).Drainable(t.Context(), "/c.yaml"); !links.IsUndrainable(err) {
		t.Errorf("check on a held host: got %v, want cannot-drain", err)
	}

	_, err := serve(t, k, nil).CloseLinks(t.Context(), "/c.yaml", links.Action{Peer: k.list[0].Peer(), Links: k.list, Drain: true})
	if !links.IsUndrainable(err) {
		t.Errorf("drain: got %v, want cannot-drain", err)
	}
	if len(k.cut) > 0 {
		t.Errorf("reset connections: got %v, want none", k.cut)
	}
}

package decide

import (
	"crypto/sha256"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestAStoreOfAnotherCAOrdersFirstAndInstallsAfterwards(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	installed, next := [][]byte{[]byte("installed")}, [][]byte{[]byte("next")}
	leaf := sha256.Sum256(installed[0])

	for name, c := range map[string]struct {
		change func(*View, *agentv1.Signing)
		want   Do
	}{
		"near its end, with an open order": {func(*View, *agentv1.Signing) {}, Rest},
		"the order is due":                 {func(_ *View, g *agentv1.Signing) { g.OrderAt = timestamppb.New(now) }, Order},
		"it was just placed":               {func(v *View, g *agentv1.Signing) { g.OrderAt, v.PlacedTicket = timestamppb.New(now), g.Ticket }, Rest},
		"it is due, but held":              {func(v *View, g *agentv1.Signing) { g.OrderAt, v.Hold = timestamppb.New(now), "work" }, Wait},
		"the answer is there":              {func(_ *View, g *agentv1.Signing) { g.Chain = next }, Install},
		"its key is lost":                  {func(v *View, g *agentv1.Signing) { g.Chain, v.OrderKeyLost = next, true }, Order},
		"a rotation reuses the leaf":       {func(v *View, _ *agentv1.Signing) { v.Target.Generation++ }, Install},
		"a renewal has no answer yet":      {func(v *View, g *agentv1.Signing) { g.Chain = nil; v.Target.Generation++ }, Wait},
		"the client certificate is lost":   {func(v *View, _ *agentv1.Signing) { v.ClientLost = true }, Install},
		"it has not left CSM's CA":         {func(_ *View, g *agentv1.Signing) { g.Chain, g.OwnLeaf = nil, true }, Install},
	} {
		v := View{Now: now, Mode: agentv1.Mode_MODE_MANAGE, Connected: true, Running: true, Settled: true,
			Target: &agentv1.StoreTarget{Generation: 1, Signing: &agentv1.Signing{Ticket: "t", Chain: installed}},
			Store: StoreView{Manageable: true, State: agentv1.InstallState_INSTALL_STATE_PROVEN, Generation: 1, Leaf: leaf[:],
				Acknowledged: leaf[:], NotBefore: now.AddDate(0, 0, -89), NotAfter: now.AddDate(0, 0, 1)}}
		c.change(&v, v.Target.Signing)

		if got := Next(v); got.Do != c.want {
			t.Errorf("%s: got %s (%s), want %s", name, got.Do, got.Reason, c.want)
		}
	}
}

func TestTheCQLPortIsTakenOverFirst(t *testing.T) {
	for awaitsCQL, want := range map[bool]Do{true: Wait, false: Install} {
		v := View{Mode: agentv1.Mode_MODE_MANAGE, Connected: true, Running: true, Settled: true, AwaitsCQL: awaitsCQL,
			Target: &agentv1.StoreTarget{Generation: 2, TrustOnly: true, Move: agentv1.MoveKind_MOVE_KIND_TAKE_OVER},
			Store:  StoreView{Manageable: true, State: agentv1.InstallState_INSTALL_STATE_FOREIGN, Generation: 1}}

		if got := Next(v); got.Do != want {
			t.Errorf("the CQL port waits: %t: got %s (%s), want %s", awaitsCQL, got.Do, got.Reason, want)
		}
	}
}

func TestOnlyAnOrderReplacesAPostdatedLeafOfAnotherCA(t *testing.T) {
	for _, isOwn := range []bool{true, false} {
		v := View{Now: time.Unix(1, 0), Target: &agentv1.StoreTarget{Signing: &agentv1.Signing{OwnLeaf: isOwn}}}
		v.Store.NotBefore = v.Now.Add(time.Hour)
		if got := isPostdated(v); got != isOwn {
			t.Errorf("CSM has signed it: %t; got %t", isOwn, got)
		}
	}
}

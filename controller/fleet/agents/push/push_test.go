package push_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

type world struct {
	*resttest.World
	t      *testing.T
	pusher *push.Pusher
	prod   string
}

// newWorld returns a cluster whose node n1 has joined as a push target, has a certificate, and is between two pushes.
func newWorld(t *testing.T) world {
	w := world{World: resttest.New(t, nil), t: t}
	w.pusher, w.prod = &push.Pusher{Env: w.Env}, w.Cluster("prod")
	w.propose(&clusterv1.SetPushSettings{Cluster: w.prod, Settings: []byte("{}")})
	w.propose(&clusterv1.SetPushTarget{Name: push.TargetName(w.prod, "n1"), Spec: []byte("{}")})
	w.Join(w.prod, "n1").Install()
	links, err := w.Fleet.LinksOf(t.Context(), "csm1")
	w.must(err)
	w.must(w.Fleet.Disconnected(t.Context(), links[0].UID, links[0].Incarnation, links[0].Stream))
	return w
}

func (w world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w world) propose(c proto.Message) {
	w.t.Helper()
	w.must(w.pusher.Propose(w.t.Context(), "test", w.prod, c))
}

func (w world) targets() []push.Target {
	all, err := push.ListTargets(w.t.Context(), w.Env.Store, w.prod)
	w.must(err)
	return all
}

func (w world) wantWork(want bool, when string) {
	w.t.Helper()
	targets := w.targets()
	got, err := state.Read(w.t.Context(), w.Env.Store, func(ctx context.Context, q state.Querier) (bool, error) {
		return push.HasWork(ctx, q, w.prod, targets, w.Log.Clock.Now())
	})
	if err != nil || got != want {
		w.t.Errorf("%s: work is %v (%v)", when, got, err)
	}
}

func TestOnlyWorkThatCanProceedStartsAPush(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	n1, err := w.Fleet.GetNode(ctx, w.prod+"/nodes/n1")
	w.must(err)
	w.wantWork(false, "at rest")
	w.Pass(n1.Stores[0].RenewAt.Sub(w.Log.Clock.Now()) - time.Hour)
	w.wantWork(false, "an hour before the renewal")
	w.Pass(59 * time.Minute)
	w.wantWork(true, "a minute before the renewal")

	w.must(w.Fleet.Freeze(ctx, w.prod, "test", w.Log.Clock.Now().Add(time.Hour), "test"))
	w.wantWork(false, "in a freeze")
	w.Pass(2 * time.Hour)
	w.wantWork(true, "after the freeze")

	w.propose(&clusterv1.RecordPush{Target: push.TargetName(w.prod, "n1"), Reason: "ssh-unreachable", Message: "no route"})
	w.wantWork(false, "while the due node waits for its retry")
	if c, err := w.pusher.Conditions(ctx); err != nil || len(c) != 1 || c[0].Resource != n1.Name {
		t.Errorf("conditions %+v, %v", c, err)
	}
	w.Pass(time.Minute)
	w.wantWork(true, "at the retry")
	w.must(w.Fleet.Suspend(ctx, n1.Name, "test", "test"))
	w.wantWork(false, "for a suspended node")
}

func TestARequestDuringAPushIsNotLost(t *testing.T) {
	w := newWorld(t)
	w.propose(&clusterv1.RequestPush{Cluster: w.prod})
	first := w.targets()[0]
	w.propose(&clusterv1.RequestPush{Cluster: w.prod, InstallAgent: true})
	w.propose(&clusterv1.RecordPush{Target: first.Name, Request: first.Requested})
	second := w.targets()[0]
	if !second.InstallAgent {
		t.Fatalf("%+v", second)
	}
	w.propose(&clusterv1.RecordPush{Target: first.Name, Request: second.Requested, InstallAgent: true})
	if left := w.targets(); len(left) > 0 {
		t.Errorf("a node with an installed agent is still a target: %+v", left)
	}
}

func TestAForgottenClusterLeavesNoKeyForItsSuccessor(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.must(w.Fleet.Revoke(ctx, w.prod+"/nodes/n1", "test", "test"))
	w.must(w.Fleet.Forget(ctx, w.prod+"/nodes/n1", "test", "test"))
	if left := w.targets(); len(left) > 0 {
		t.Errorf("%+v", left)
	}
	w.must(w.Fleet.Forget(ctx, w.prod, "test", "test"))
	if _, err := push.ReadSettings(ctx, w.Env.Store, w.prod); !fault.HasReason(err, push.NoSettings) {
		t.Error(err)
	}
}

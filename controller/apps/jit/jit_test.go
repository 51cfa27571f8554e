package jit

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/fleettables"
)

const (
	prod     = "tenants/default/clusters/prod"
	approval = "tenants/default/approvals/k3m7"
)

// bundles records the orders for temporary bundles.
type bundles struct {
	Bundles
	orders  []Temporary
	failure error
}

func (b *bundles) CreateTemporary(_ context.Context, t Temporary, _ string) (Bundle, error) {
	b.orders = append(b.orders, t)
	return Bundle{Name: "tenants/default/bundles/" + t.ID, Role: "login"}, b.failure
}

// newService has one node, which asks for no login.
func newService(t *testing.T) (Service, *statetest.Log, *bundles) {
	var rows statetest.Seeder
	log, b := statetest.New(t, fleettables.Complete(registry.Module(), database.Module(), Module(), rows.Module())...), &bundles{}
	instance, err := proto.Marshal(&agentv1.InstanceFacts{Authenticator: "AllowAllAuthenticator"})
	if err != nil {
		t.Fatal(err)
	}
	rows.Insert(t, log, "clusters", statetest.Row{"name": prod})
	rows.Insert(t, log, "nodes", statetest.Row{"name": prod + "/nodes/n1", "cluster": prod, "instance": instance})
	rows.Insert(t, log, "agents", statetest.Row{"state": "active"})
	return Service{Database: database.New(feature.Env{Store: log.Store, Log: log, Clock: log.Clock}, database.Deps{}), Bundles: b}, log, b
}

var ask = Ask{Cluster: prod, Requester: "user:alice", Role: "reader", Reason: "incident 4711", Duration: 2 * time.Hour}

func TestARequestNeedsALimitAReasonAndARingThatCanEndIt(t *testing.T) {
	t.Parallel()
	s, _, _ := newService(t)
	for _, c := range []struct {
		duration        time.Duration
		reason, refusal string
	}{
		{-time.Hour, "incident", "bad-duration"},
		{5*time.Second - 1, "incident", "bad-duration"},
		{24*time.Hour + 1, "incident", "bad-duration"},
		{time.Hour, " \t", fault.NoReason().Reason},
		{5 * time.Second, "incident", "access-cannot-end"},
		{24 * time.Hour, "incident", "access-cannot-end"},
	} {
		if _, err := s.Check(t.Context(), Ask{Cluster: prod, Duration: c.duration, Reason: c.reason}); !fault.HasReason(err, c.refusal) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAnApprovalGrantsWhatWasAskedOnce(t *testing.T) {
	t.Parallel()
	s, log, b := newService(t)
	log.Clock.Advance(time.Hour)
	for range 2 {
		if _, err := s.Grant(t.Context(), ask, approval, "alice"); err != nil {
			t.Fatal(err)
		}
	}
	if o := b.orders[0]; o.ID != b.orders[1].ID || o.Owner != ask.Requester || !slices.Equal(o.MemberOf, []string{ask.Role}) ||
		!o.Expires.Equal(log.Clock.Now().Add(ask.Duration)) {
		t.Errorf("orders %+v", b.orders)
	}
	grants := slices.DeleteFunc(log.Events(t), func(e events.Event) bool { return e.Type != "access-request.grant" })
	if len(grants) != 1 {
		t.Fatalf("events %+v", grants)
	}
	for _, name := range []string{approval, "tenants/default/bundles/" + b.orders[0].ID, database.RoleName(prod, "login")} {
		if !slices.Contains(grants[0].Related, name) {
			t.Errorf("the event links %q, but not %s", grants[0].Related, name)
		}
	}
}

func TestARequestWithoutItsBundleIsNotRecorded(t *testing.T) {
	t.Parallel()
	s, _, b := newService(t)
	b.failure = errors.New("the ring is down")
	_, failure := s.Grant(t.Context(), ask, approval, "alice")
	if all, err := s.List(t.Context(), prod); !errors.Is(failure, b.failure) || err != nil || len(all) > 0 {
		t.Errorf("after %v: %+v, %v", failure, all, err)
	}
}

func TestARequestHasTheStateOfItsLoginRole(t *testing.T) {
	t.Parallel()
	s, log, _ := newService(t)
	name, err := s.Grant(t.Context(), ask, approval, "alice")
	if err != nil {
		t.Fatal(err)
	}
	change := func(spec string) proto.Message {
		return &clusterv1.SetDatabaseRoles{Cluster: prod,
			Changes: []*clusterv1.DatabaseRoleChange{{Role: "login", Source: database.FromBundle, Spec: []byte(spec)}}}
	}
	for _, step := range []struct {
		command proto.Message
		want    string
	}{
		{&clusterv1.ConnectDatabase{Cluster: prod, Role: "csm", SealedPassword: []byte("sealed")}, "unknown"},
		{change(`{"role":"login"}`), "pending"},
		{change(""), "ending"},
		{&clusterv1.DisconnectDatabase{Cluster: prod}, "unknown"},
	} {
		log.Must(t, step.command)
		if r, err := s.Get(t.Context(), name); err != nil || r.State != step.want {
			t.Errorf("after %T: %s, %v; want %s", step.command, r.State, err, step.want)
		}
	}
}

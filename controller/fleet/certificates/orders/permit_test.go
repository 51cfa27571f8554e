package orders_test

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/fleettables"
)

const (
	prod    = "tenants/default/clusters/prod"
	node    = prod + "/nodes/n1"
	corp    = "tenants/default/authorities/corp"
	other   = "tenants/default/authorities/other"
	machine = "command:corp"
	ann     = "ann"
)

// fixture has one node, which has ordered a certificate from corp.
type fixture struct {
	*orders.Service
	t       *testing.T
	log     *statetest.Log
	fleet   *registry.Fleet
	joining *joining.Joining
}

func newFixture(t *testing.T, signerName string) *fixture {
	modules := []state.Module{keyring.Module(), authority.Module(), ledger.Module(authority.Issuers{}, storeupdate.Guard), registry.Module(),
		joining.Module(), members.Module(), access.Module(), orders.Module()}
	f := &fixture{t: t, log: statetest.New(t, fleettables.Complete(modules...)...)}

	f.createCluster()
	for _, name := range []string{corp, other} {
		root := signertest.NewRoot(t, name, f.Clock.Now())
		f.must(f.Authorities.Pin(t.Context(), name, []*x509.Certificate{root.Certificate}, ann))
		f.log.Must(t, &clusterv1.SetSigner{Authority: name, Signer: signerName, KeyAlgorithm: "P-384"})
	}
	f.choose(corp)

	agent := f.join(joining.TokenSpec{Node: "n1", Names: nodenames.Names{DNS: []string{"n1.example"}, IPs: []string{"10.0.0.1"}}})
	need, err := state.Read(t.Context(), f.Store, func(ctx context.Context, q state.Querier) (orders.Need, error) {
		return orders.ReadNeed(ctx, q, node, "client", f.Clock.Now())
	})
	f.must(err)
	f.log.Must(t, &clusterv1.PlaceSignerOrder{Uid: agent.UID, Incarnation: agent.Incarnation, Store: "client", Ticket: need.Ticket,
		Csr: []byte("request"), KeySha256: make([]byte, sha256.Size)})
	return f
}

// must takes the results of a call, and ends the test if the last one is an error.
func (f *fixture) must(results ...any) {
	f.t.Helper()
	if err := results[len(results)-1]; err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) createCluster() {
	ctx, log := f.t.Context(), f.log
	kek, err := keyring.CreateKEK(f.t.TempDir(), keyring.FileSealer{Path: f.t.TempDir() + "/master"})
	f.must(err)
	recovery, _, err := keyring.NewRecovery()
	f.must(err)
	keys := keyring.New(log.Store, log, kek, "c1")
	f.must(keys.Initialise(ctx, ann, recovery))

	cas := authority.New(log.Store, log, keys, log.Clock, rand.Reader, authority.Options{BaseURLs: []string{"http://csm1.example:9643"}})
	f.must(cas.Genesis(ctx, "0123456789abcdef", ann))
	own, err := cas.CreateRoot(ctx, "default", "internal", authority.CreateOptions{Actor: ann})
	f.must(err)
	f.must(cas.CreateIssuer(ctx, own.Name, "eu", ann))

	f.Service = &orders.Service{Store: log.Store, Log: log, Authorities: cas, Clock: log.Clock,
		CheckRules: func(context.Context, string) error { return nil }}
	f.joining = joining.New(log.Store, log, log.Clock)
	f.fleet = registry.New(log.Store, log, log.Clock, func(context.Context, string) ([][]byte, error) {
		return [][]byte{own.ActiveRoot().Certificate.Raw}, nil
	})
	f.must(f.fleet.CreateCluster(ctx, registry.ClusterSpec{Name: prod, Authority: own.Name, Region: "eu"}, ann))
}

func (f *fixture) choose(name string) {
	f.log.Must(f.t, &clusterv1.SetClusterSigner{Cluster: prod, Authority: name, BreakBundles: true})
}

// join enrols an agent with a new key, which reports a store that serves only CQL.
func (f *fixture) join(spec joining.TokenSpec) joining.Joined {
	ctx := f.t.Context()
	token, _, err := f.joining.CreateToken(ctx, prod, spec, ann)
	f.must(err)

	facts, ring := &agentv1.AgentFacts{Mode: agentv1.Mode_MODE_MANAGE, GenerationCounter: 1}, &agentv1.InstanceFacts{ClusterName: "ring"}
	j, err := f.joining.Join(ctx, joining.JoinSpec{Token: token, Key: sha256.Sum256([]byte(token)), Cluster: prod, Agent: facts, Instance: ring})
	f.must(err)

	store := &agentv1.StoreFacts{Store: "client", State: agentv1.InstallState_INSTALL_STATE_ABSENT,
		Ports: []*agentv1.Port{{Kind: agentv1.PortKind_PORT_KIND_CQL, Address: "10.0.0.1", Port: 9042}}}
	report, err := registry.Report{UID: j.UID, Incarnation: j.Incarnation, Agent: facts, Instance: ring, Stores: []*agentv1.StoreFacts{store}}.Encode()
	f.must(err)
	f.must(f.fleet.Reported(ctx, report))
	return j
}

// order returns the node's order, or one that has only the state Replaced once it is withdrawn.
func (f *fixture) order() orders.Order {
	all, err := state.Read(f.t.Context(), f.Store, func(ctx context.Context, q state.Querier) ([]orders.Order, error) {
		return orders.Unanswered(ctx, q, corp)
	})
	f.must(err)
	if len(all) == 0 {
		return orders.Order{State: orders.Replaced}
	}
	return all[0]
}

func (f *fixture) freeze()  { f.must(f.fleet.Freeze(f.t.Context(), prod, "audit", time.Time{}, ann)) }
func (f *fixture) suspend() { f.must(f.fleet.Suspend(f.t.Context(), node, "stolen", ann)) }
func (f *fixture) review()  { f.must(f.Review(f.t.Context())) }

func TestARequestLeavesOnlyWhileItsAgentIsEntitledToIt(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fixture, *orders.Order)
		// want is a part of the reason for which the request stays, or empty.
		want string
	}{
		"nothing has changed": {func(*fixture, *orders.Order) {}, ""},
		"another host has replaced the agent": {func(f *fixture, _ *orders.Order) {
			f.log.Clock.Advance(time.Minute)
			f.join(joining.TokenSpec{Node: "n1", Rejoin: true})
		}, "no longer that of"},
		"the node is gone":           {func(_ *fixture, o *orders.Order) { o.Node += "0" }, "no longer that of"},
		"the agent is suspended":     {func(f *fixture, _ *orders.Order) { f.suspend() }, "suspended"},
		"the cluster has another CA": {func(f *fixture, _ *orders.Order) { f.choose(other) }, "no longer signs"},
		"the names have changed":     {func(_ *fixture, o *orders.Order) { o.Names.DNS = []string{"old.example"} }, "names"},
		"the CA wants another subject": {func(f *fixture, _ *orders.Order) {
			f.log.Must(f.t, &clusterv1.SetSigner{Authority: corp, Signer: signer.Person, KeyAlgorithm: "P-384", Subject: "O=Acme"})
		}, "subject"},
		"the cluster is frozen": {func(f *fixture, _ *orders.Order) { f.freeze() }, "frozen"},
		"a policy refuses the names": {func(f *fixture, _ *orders.Order) {
			f.CheckRules = func(context.Context, string) error { return fault.New(fault.Refused, "policy", "a policy refuses it") }
		}, "policy"},
		"a closed order is shown as it is": {func(f *fixture, o *orders.Order) {
			f.freeze()
			o.State = orders.Issued
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, signer.Person)
			o := f.order()
			c.change(f, &o)

			exported := f.ForExport(t.Context(), o)
			if got, want := exported.CSR != nil, c.want == ""; got != want {
				t.Errorf("the request leaves: got %t, want %t", got, want)
			}
			if got := exported.Problem; !strings.Contains(got, c.want) {
				t.Errorf("got the problem %q, want %q in it", got, c.want)
			}
		})
	}
}

func TestAReviewWithdrawsVoidOrdersAndNotesWhatHoldsAPersonsOrder(t *testing.T) {
	for name, c := range map[string]struct {
		signer  string
		change  func(*fixture)
		want    orders.State
		isNoted bool
	}{
		"a void order to a person":    {signer.Person, (*fixture).suspend, orders.Replaced, false},
		"a void order to a machine":   {machine, (*fixture).suspend, orders.Replaced, false},
		"a frozen order to a person":  {signer.Person, (*fixture).freeze, orders.Open, true},
		"a frozen order to a machine": {machine, (*fixture).freeze, orders.Open, false},
		"a stopped order is not opened again": {signer.Person, func(f *fixture) {
			o := f.order()
			f.log.Must(f.t, &clusterv1.AdvanceSignerOrder{Name: o.Name, Revision: o.Revision, State: string(orders.Stopped)})
			f.freeze()
		}, orders.Stopped, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, c.signer)
			c.change(f)

			f.review()
			o := f.order()
			if o.State != c.want {
				t.Errorf("got the state %s, want %s", o.State, c.want)
			}
			if got := o.Problem != ""; got != c.isNoted {
				t.Errorf("noted: got %t (%q), want %t", got, o.Problem, c.isNoted)
			}

			before := f.Store.Applied()
			f.review()
			if got := f.Store.Applied() - before; got != 0 {
				t.Errorf("a second review: got %d commands, want none", got)
			}
		})
	}
}

func TestAReviewReportsAWithdrawalThatFailed(t *testing.T) {
	f := newFixture(t, machine)
	f.suspend()
	f.log.Fail(fault.New(fault.Unavailable, "no-quorum", "there is no quorum"))

	if got := f.Review(t.Context()); !fault.HasReason(got, "no-quorum") {
		t.Errorf("got %v, want no-quorum", got)
	}
}

func TestAFreezeStopsATrialBeforeItReachesTheSigner(t *testing.T) {
	f := newFixture(t, machine)
	f.freeze()

	trial, err := f.Test(t.Context(), corp, prod)
	f.must(err)
	if got := trial.Problems; len(got) != 1 || !strings.Contains(got[0].Message, "frozen") {
		t.Errorf("got %v, want only the freeze", got)
	}
}

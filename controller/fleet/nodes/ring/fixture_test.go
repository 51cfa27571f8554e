package ring

import (
	"bytes"
	"context"
	"net/netip"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Each node has one character as its name, from which its host ID and its address follow.

const testCluster = "tenants/default/clusters/c"

func nameOf(node byte) string        { return testCluster + "/nodes/" + string(node) }
func rawID(node byte) []byte         { return bytes.Repeat([]byte{node}, 16) }
func idOf(node byte) string          { return hostIDText(rawID(node)) }
func addressOf(node byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, node}) }

// letters returns the nodes that have these full names.
func letters(names []string) string {
	return strings.ReplaceAll(strings.Join(names, ""), testCluster+"/nodes/", "")
}

// listing returns a view in which these nodes are up and normal.
func listing(nodes string) *agentv1.RingView {
	v := &agentv1.RingView{}
	for _, n := range []byte(nodes) {
		v.Members = append(v.Members,
			&agentv1.RingMember{HostId: rawID(n), Address: addressOf(n).AsSlice(), Up: true, State: agentv1.RingState_RING_STATE_NORMAL})
	}
	return v
}

// fleetTables has the columns that this package reads of package registry's tables.
const fleetTables = `
CREATE TABLE nodes (name TEXT PRIMARY KEY, cluster TEXT, uid TEXT, incarnation INTEGER, instance BLOB, running INTEGER) STRICT, WITHOUT ROWID;
CREATE TABLE agents (uid TEXT, incarnation INTEGER, node TEXT, state TEXT, mode INTEGER, connected INTEGER,
	PRIMARY KEY (uid, incarnation)) STRICT, WITHOUT ROWID;`

// A storedRing is a state with only this package's tables.
type storedRing struct {
	*statetest.Log
	t    *testing.T
	next func(*state.Apply) error
}

// enrolled returns a state in which these nodes run, with connected agents that have reported nothing.
func enrolled(t *testing.T, nodes string) *storedRing {
	r := &storedRing{t: t}
	r.Log = statetest.Released(t, state.Module{Name: "ring",
		Migrations: []state.Migration{{Number: 500, SQL: fleetTables + ViewsSchema + LinksSchema + HealthSchema +
			LeaversSchema + LinkStagesSchema + ClientListsSchema}},
		Commands: func(commands *state.Registry) {
			state.Handle(commands, func(a *state.Apply, _ *clusterv1.TermStart) (*clusterv1.Empty, error) {
				a.Routine()
				return &clusterv1.Empty{}, r.next(a)
			})
		}})

	for _, n := range []byte(nodes) {
		r.exec(`INSERT INTO nodes VALUES (?1, ?2, ?1, 1, x'', 1)`, nameOf(n), testCluster)
		r.exec(`INSERT INTO agents VALUES (?1, 1, ?1, 'active', ?2, 1)`, nameOf(n), int(agentv1.Mode_MODE_MANAGE))
	}
	return r
}

// settled returns a ring whose nodes have all listed each other.
func settled(t *testing.T, nodes string) *storedRing {
	r := enrolled(t, nodes)
	r.see(nodes, listing(nodes))
	return r
}

func (r *storedRing) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *storedRing) try(command func(*state.Apply) error) error {
	r.next = command
	_, err := r.Propose(r.t.Context(), state.Proposal{Actor: "test", Command: &clusterv1.TermStart{}})
	return err
}

func (r *storedRing) exec(query string, args ...any) {
	r.t.Helper()
	r.must(r.try(func(a *state.Apply) error {
		_, err := a.Exec(query, args...)
		return err
	}))
}

func (r *storedRing) disconnect(node byte) {
	r.exec(`UPDATE agents SET connected = 0 WHERE node = ?`, nameOf(node))
}

// encode returns the command for a report.
func (r *storedRing) encode(i *agentv1.InstanceFacts) *clusterv1.AgentReported {
	c := &clusterv1.AgentReported{Incarnation: 1}
	r.must(EncodeView(c, i))
	r.must(EncodeHealth(c, i))
	r.must(EncodeClientList(c, i.Clients))
	return c
}

// apply stores a command as package registry does. wanted is true if the agent must send a body that it has left out.
func (r *storedRing) apply(node byte, hostID string, c *clusterv1.AgentReported) (wanted bool, err error) {
	n := Reporter{Node: nameOf(node), Cluster: testCluster, Incarnation: 1}
	err = r.try(func(a *state.Apply) error {
		wantsView, _, err := ReportView(a, n, c, hostID)
		if err != nil {
			return err
		}
		if err := ReportHealth(a, n, c, 0); err != nil {
			return err
		}

		wantsClients, err := ReportClients(a, n, c)
		wanted = wantsView || wantsClients
		return err
	})
	return wanted, err
}

func (r *storedRing) report(node byte, i *agentv1.InstanceFacts) {
	r.t.Helper()
	instance, err := proto.Marshal(i)
	r.must(err)
	r.exec(`UPDATE nodes SET instance = ? WHERE name = ?`, instance, nameOf(node))

	_, err = r.apply(node, i.HostId, r.encode(i))
	r.must(err)
}

func (r *storedRing) see(nodes string, v *agentv1.RingView) {
	r.t.Helper()
	for _, n := range []byte(nodes) {
		r.report(n, &agentv1.InstanceFacts{HostId: idOf(n), Ring: v})
	}
}

func (r *storedRing) requestHealth() (seq uint64) {
	r.must(r.try(func(a *state.Apply) (err error) {
		seq, err = RequestHealth(a, testCluster)
		return err
	}))
	return seq
}

// read calls one of the package's readers for the cluster.
func read[T any](r *storedRing, reader func(context.Context, state.Querier, string) (T, error)) T {
	r.t.Helper()
	out, err := state.Read(r.t.Context(), r.Store, func(ctx context.Context, q state.Querier) (T, error) { return reader(ctx, q, testCluster) })
	r.must(err)
	return out
}

func (r *storedRing) member(node byte) MemberHealth {
	r.t.Helper()
	for _, m := range read(r, Health).Members {
		if m.Node == nameOf(node) {
			return m
		}
	}
	r.t.Fatalf("got no member %c", node)
	return MemberHealth{}
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// expectPhrase checks that a text has a phrase, or that both are empty.
func expectPhrase(t *testing.T, what, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("%s: got %q, want the phrase %q", what, got, want)
	}
}

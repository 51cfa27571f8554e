package assess

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
)

// testRing is a ring of one node, with shortcuts to its parts.
type testRing struct {
	registry.Reported
	*agentv1.Observation
	ring.Membership
	readiness.NodeReport
	cql, internode probe.Result
}

// ringSubjects starts from a sound node with a sound cassandra.yaml.
func ringSubjects(change func(*testRing)) []Subject {
	o := &agentv1.Observation{Time: timestamppb.New(statetest.Start), Uid: proto.Uint32(999), AnonymousSession: proto.Bool(false),
		Settings: &agentv1.SecuritySettings{Authenticator: "PasswordAuthenticator", Authorizer: "CassandraAuthorizer",
			InternodeEncryption: "all", InternodeClientAuth: true, ClientEnabled: true}}
	port := probe.Result{Encryption: probe.TLS, ClientAuth: "required", KeyExchange: "X25519", Protocols: []string{"TLS 1.3"}, Exhaustive: true}
	r := testRing{Observation: o, cql: port, internode: port, NodeReport: readiness.NodeReport{Node: n1},
		Membership: ring.Membership{Witnesses: []string{n1}, Members: []ring.Member{{HostID: "a", Address: "10.0.0.1", Node: n1}}},
		Reported: registry.Reported{Name: n1, State: "active", Connected: true, Instance: &agentv1.InstanceFacts{HostId: "a",
			Running: true, StoragePort: 7000, Observation: o, Authenticator: "PasswordAuthenticator", Jmx: &agentv1.JMXFacts{Seen: true},
			Client: &agentv1.TLSSection{Enabled: true}, Internode: &agentv1.TLSSection{Enabled: true, Mode: "all", ClientAuth: "true"}}}}
	r.Instance.Migration = &agentv1.MigrationFacts{Doors: &agentv1.DoorFacts{Listeners: &agentv1.ListenerFacts{}}}
	r.cql.Service, r.internode.Service = probe.CQL, probe.Internode
	change(&r)
	o.Ports = []*agentv1.ObservedPort{{Address: "10.0.0.1:9042", Result: probe.Pack(r.cql)},
		{Address: "10.0.0.1:7000", Result: probe.Pack(r.internode)}}
	return memberSubjects("tenants/default/clusters/prod", []registry.Reported{r.Reported},
		readiness.Report{Nodes: []readiness.NodeReport{r.NodeReport}}, r.Membership, statetest.Start)
}

func TestTheRunningNodeCountsAndNotItsFile(t *testing.T) {
	t.Parallel()
	concern := func(code string) func(*testRing) {
		return func(r *testRing) { r.Findings = []readiness.Concern{{Code: code}} }
	}
	for i, c := range []struct {
		change func(*testRing)
		want   string
	}{
		{func(*testRing) {}, ""},
		{func(r *testRing) { r.Settings.InternodeEncryption = "dc" }, "internode-encrypted"},
		{func(r *testRing) { r.Settings.InternodeOptional = true }, "internode-encrypted"},
		{func(r *testRing) { r.internode.Encryption = probe.Plaintext }, "internode-encrypted internode-authenticated encrypted"},
		{func(r *testRing) { r.internode.ClientAuth = "" }, "internode-authenticated"},
		{func(r *testRing) { r.cql.Encryption = probe.Optional }, "client-encrypted encrypted"},
		{func(r *testRing) { r.cql.Protocols = []string{"TLS 1.0"} }, "protocols"},
		{func(r *testRing) { r.AnonymousSession = proto.Bool(true) }, "authentication"},
		{func(r *testRing) { r.Settings.Authorizer = "AllowAllAuthorizer" }, "authorization"},
		{func(r *testRing) { r.Uid = proto.Uint32(0) }, "not-root"},
		{func(r *testRing) { r.Settings = nil }, "restarted? internode-encrypted? internode-authenticated? authorization?"},
		{func(r *testRing) { r.Instance.Jmx.Seen = false }, "jmx-protected?"},
		{func(r *testRing) { r.Unseen = []readiness.Unseen{{What: "certificates"}} }, "keys-private? private-ca?"},
		{func(r *testRing) { r.Instance.Jmx.Remote, r.Instance.Jmx.Tls = true, true }, "jmx-protected"},
		{func(r *testRing) { r.Instance.Jmx.Remote, r.Instance.Jmx.Authenticated = true, true }, "jmx-protected"},
		{concern("key-readable"), "keys-private"},
		{concern("shared-key"), "keys-private"},
		{concern("old-protocol"), "tls-settings"},
		{concern("restart-pending"), "restarted"},
		{concern("public-ca-client"), "private-ca"},
	} {
		var all []string
		for _, s := range ringSubjects(c.change) {
			all = append(all, strings.Fields(verdict(t, &s)+s.Unknown)...)
		}
		if got := strings.Join(all, " "); got != c.want {
			t.Errorf("case %d: got %q, want %q", i, got, c.want)
		}
	}
}

func TestAMemberWithoutACurrentObservationIsUnknown(t *testing.T) {
	t.Parallel()
	for why, change := range map[string]func(*testRing){
		"no agent has joined": func(r *testRing) { r.State, r.Instance = "pending", nil },
		"is revoked":          func(r *testRing) { r.State = "revoked" },
		"not connected":       func(r *testRing) { r.Connected = false },
		"cannot read":         func(r *testRing) { r.Instance = &agentv1.InstanceFacts{} },
		"does not run":        func(r *testRing) { r.Instance.Running = false },
		"has not examined":    func(r *testRing) { r.Instance.Observation = nil },
		"a day old":           func(r *testRing) { r.Time = timestamppb.New(statetest.Start.Add(-2 * day)) },
		"has no agent":        func(r *testRing) { r.Members = append(r.Members, ring.Member{HostID: "b", Address: "10.0.0.2"}) },
		"no agent lists":      func(r *testRing) { r.Membership = ring.Membership{} },
	} {
		all := ringSubjects(change)
		for _, s := range all[len(all)-3:] {
			if !strings.Contains(s.Unknown, why) || s.Gone {
				t.Errorf("%s: %+v", why, s)
			}
		}
	}
	if s := ringSubjects(func(r *testRing) { r.State, r.Members[0].HostID = "revoked", "b" })[0]; !s.Gone {
		t.Errorf("a node that left the ring: %+v", s)
	}
}

package firstroles_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"net/netip"
	"regexp"
	"sync/atomic"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/database/firstroles"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
)

// A replica says how a node that reads roles at LOCAL_ONE treats the superuser.
type replica int

const (
	// full has all roles.
	full replica = iota
	// empty becomes a replica during the first session. It then refuses the repair and each new login.
	empty
	// emptyWithCache also refuses the repair, but its cache still accepts the password.
	emptyWithCache
	// stale allows the repair, and then caches that the role is missing.
	stale
)

var tables = map[string][]cqltest.Row{
	"system.local": {{"host_id": bytes.Repeat([]byte{0x11}, 16), "data_center": []byte("dc1"), "rack": []byte("r1"),
		"release_version": []byte("5.0.8"), "rpc_address": {127, 0, 0, 1}, "tokens": cqltest.Texts("0"),
		"partitioner": []byte("org.apache.cassandra.dht.Murmur3Partitioner")}},
	"system_views.settings": {
		{"name": []byte("authenticator"), "value": []byte("PasswordAuthenticator")},
		{"name": []byte("roles_validity"), "value": []byte("2s")},
		{"name": []byte("credentials_validity"), "value": []byte("2s")},
		{"name": []byte("permissions_validity"), "value": []byte("2s")}},
	"system_schema.keyspaces": {{"replication": cqltest.Pairs("class", "NetworkTopologyStrategy", "dc1", "1")}},
	"system_schema.tables":    {{"table_name": []byte("roles")}},
	"system_auth.roles":       {{"role": []byte("dba"), "can_login": {1}, "is_superuser": {1}}},
}

var selectStatement = regexp.MustCompile(`^SELECT (.*?) FROM ([\w.]+)`)

// node fakes a CQL port.
type node struct {
	replica
	lacksRole, repaired atomic.Bool
}

func (n *node) answer(statement string, level uint16) cqltest.Answer {
	parts := selectStatement.FindStringSubmatch(statement)
	columns, table := parts[1], parts[2]
	refusal := cqltest.Answer{Code: 0x2100, Message: "User dba has no SELECT permission"}

	switch level := cql.Consistency(level); {
	case level == cql.All: // the repair
		n.lacksRole.Store(n.replica != full)
		if n.replica == empty || n.replica == emptyWithCache {
			return refusal
		}
		n.repaired.Store(true)
	case level == cql.LocalQuorum && n.lacksRole.Load(): // a read of the roles
		return refusal
	}
	return cqltest.Project(tables[table], columns)
}

func (n *node) logIn(_, _ string) bool { return n.replica != empty || !n.lacksRole.Load() }

func (n *node) join(t *testing.T, w *resttest.World, cluster, name string) {
	key, leaf := handmade.New(t).Leaf(name)
	server := &cqltest.Server{Authenticator: "org.apache.cassandra.auth.PasswordAuthenticator", Answer: n.answer, Login: n.logIn,
		TLS: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{leaf.Raw}, PrivateKey: key}}}}
	server.Start(t)

	agent := w.Join(cluster, name)
	agent.Install()

	address, sum := netip.MustParseAddrPort(server.Address()), certificate.Fingerprint(leaf.Raw)
	agent.Instance.RpcAddress, agent.Instance.NativePort, agent.Store.LeafSha256 = address.Addr().String(), uint32(address.Port()), sum[:]
	agent.Report()
}

func TestTheRepairOutlastsANodeThatForgetsTheSuperuser(t *testing.T) {
	for name, tt := range map[string]struct {
		replicas []replica
		want     string
	}{
		"the first node repairs":        {[]replica{full, empty}, "repaired by [n1]"},
		"it refuses the next login":     {[]replica{empty, full}, "repaired by [n2]"},
		"it refuses the next repair":    {[]replica{emptyWithCache, full}, "repaired by [n2]"},
		"all nodes refuse":              {[]replica{empty, emptyWithCache}, "repaired by [], ring-refused, retry false"},
		"a cache lacks the role for 2s": {[]replica{stale, full}, "repaired by [n1], login-cached, retry true"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := resttest.New(t, nil)
			work := securing.RoleWork{Cluster: w.Cluster("prod"), Replicate: true}
			work.Current = &securing.RingLogin{Role: "dba", Password: "any"}

			nodes := make([]node, len(tt.replicas))
			for i := range nodes {
				nodes[i].replica = tt.replicas[i]
				nodes[i].join(t, w, work.Cluster, fmt.Sprint("n", i+1))
			}

			db := database.New(feature.Env{Store: w.Log.Store, Log: w.Log, Clock: w.Log.Clock}, database.Deps{})
			_, err := firstroles.Writer(db)(t.Context(), work)

			if got := describe(nodes, err); got != tt.want {
				t.Errorf("got %q (%v), want %q", got, err, tt.want)
			}
		})
	}
}

func describe(nodes []node, err error) string {
	var names []string
	for i := range nodes {
		if nodes[i].repaired.Load() {
			names = append(names, fmt.Sprint("n", i+1))
		}
	}

	text := fmt.Sprint("repaired by ", names)
	if err != nil {
		text += fmt.Sprintf(", %s, retry %t", fault.From(err).Reason, fault.Is(err, fault.Unavailable))
	}
	return text
}

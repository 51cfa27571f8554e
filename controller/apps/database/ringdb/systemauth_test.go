package ringdb

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql/cqltest"
	"github.com/cassandra-security-manager/csm/test/harness/handmade"
)

func TestLoginsAreRepairedRightAfterAChangeOfReplicas(t *testing.T) {
	answer := func(statement string, level uint16) cqltest.Answer {
		if strings.Contains(statement, "system.local") {
			return cqltest.Project(systemLocal, "*")
		}

		isExecuted := level != 0 // a PREPARE has no level
		if isExecuted && strings.Contains(statement, "system_auth.") && cql.Consistency(level) != cql.All {
			t.Errorf("%s: got the level %d, want ALL", statement, level)
		}
		return cqltest.Project(nil, "[json]")
	}

	key, leaf := handmade.New(t).Leaf("n1")
	server := &cqltest.Server{Answer: answer,
		TLS: &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{leaf.Raw}, PrivateKey: key}}}}
	server.Start(t)

	conn, err := Dial(Node{Address: server.Address()}, Login{TLS: func(string) *tls.Config { return &tls.Config{InsecureSkipVerify: true} }})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()

	const alter = "ALTER KEYSPACE system_auth"
	if err := conn.AlterAuth(t.Context(), alter); err != nil {
		t.Fatal(err)
	}

	asked := server.Asked()
	after := asked[slices.Index(asked, alter)+1:]
	for _, want := range []string{"SELECT JSON * FROM system_auth.roles", "SELECT JSON * FROM system_auth.role_permissions"} {
		if !slices.Contains(after, want) {
			t.Errorf("got %q after the change, want %q among them", after, want)
		}
	}
}

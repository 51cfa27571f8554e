//go:build components

package commands_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

func TestAMigrationIsPlannedExportedStartedAndStopped(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	migration := func(args ...string) []string { return append(append([]string{"migration"}, args...), "-c", "prod") }
	u.exits(3, u.run(migration("plan")...)) // its agent has told nothing
	plaintext := &agentv1.TLSSettings{Internode: "none", InternodeClientAuth: "false", ClientAuth: "false"}
	agent.Instance.Running, agent.Instance.Migration = true, &agentv1.MigrationFacts{File: plaintext, Running: plaintext, StoreFolder: "/my tls"}
	agent.Report()
	u.exits(2, u.run(migration("plan", "--quiet-period", "soon")...))
	u.exits(4, u.run(migration("status")...))

	dir := t.TempDir()
	plan := u.ok(u.run(migration("plan", "--out-dir", dir)...)).out
	for _, want := range []string{"n1 (you edit, you restart)", "server_encryption_options.internode_encryption: none -> all",
		"begins when no plaintext client is seen for 24h"} {
		if !strings.Contains(plan, want) {
			t.Errorf("%q is not in the plan:\n%s", want, plan)
		}
	}
	var vars map[string]map[string]map[string]any
	data, _ := os.ReadFile(filepath.Join(dir, "pass-3", "n1.yaml"))
	err := yaml.Unmarshal(data, &vars)
	if s := vars["csm_cassandra_yaml"]["server_encryption_options"]; err != nil || s["optional"] != false ||
		s["keystore"] != "/my tls/node-keystore.p12" || s["keystore_password"] != "{{ csm_store_password }}" {
		t.Errorf("%v:\n%s", err, data)
	}

	start := migration("start", "--reason", "test", "--plan", regexp.MustCompile(`--plan (\w+)`).FindStringSubmatch(plan)[1])
	u.exits(6, u.run(append(start, "--verify-endpoints")...))
	u.ok(u.run(start...))
	u.exits(3, u.run(start...)) // one at a time
	u.exits(2, u.run(migration("resume", "--reason", "test", "--yes", "--allow-client", "billing")...))
	u.ok(u.run(migration("pause", "--reason", "pager")...))
	u.exits(9, u.run(migration("status", "--wait")...))
	u.exits(3, u.run(migration("rollback", "--reason", "test")...)) // not confirmed
	u.prints(0, "migration resume prod --reason over --allow-client all --dry-run", "checks no client")
	u.prints(0, "migration resume -c prod --reason over --yes")
	u.prints(0, "migration status -c prod", "running", "about 24h left")
	u.prints(2, "migration resume -c prod --reason hurry --yes --quiet-period soon")
	u.prints(0, "migration resume -c prod --reason hurry --dry-run --quiet-period 3h", "may lose access unnoticed")
	u.prints(0, "migration resume -c prod --reason hurry --yes --quiet-period 3h", "about 3h left")
	u.prints(0, "migration rollback -c prod --reason latency --yes")
	u.prints(0, "migration status -c prod", "back")
	u.ok(u.run(migration("abort", "--reason", "enough", "--yes")...))
	if list := u.ok(u.run("migration", "list")).out; !strings.Contains(list, "aborted") {
		t.Errorf("list prints %s", list)
	}
}

func TestSecuringSavesThePasswordsFirstAndResumes(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	agent := u.w.Join(u.w.Cluster("prod"), "n1")
	stock := &agentv1.TLSSettings{Internode: "none", InternodeClientAuth: "false", ClientAuth: "false", Authorizer: "AllowAllAuthorizer"}
	agent.Instance.Running, agent.Instance.Migration = true, &agentv1.MigrationFacts{File: stock, Running: stock, StoreFolder: "/tls"}
	agent.Instance.Clients = &agentv1.ClientFacts{Time: timestamppb.New(u.w.Log.Clock.Now()),
		Seen: []*agentv1.SeenClient{{Address: []byte{10, 4, 0, 17}, User: "anonymous"}}}
	agent.Instance.RpcAddress = "192.0.2.7"
	agent.Report()
	file := filepath.Join(t.TempDir(), "passwords.json")
	secure := "cluster secure prod --passwords " + file

	u.prints(0, secure+" --dry-run", "restarts: 2", "outage", "24h", "10.4.0.17", "client certificate, and log in with a role")
	u.prints(0, secure+" --dry-run", "also carries 192.0.2.7")
	u.prints(2, secure+" --skip tls")
	u.prints(2, "migration plan -c prod --goal secure --verify-endpoints", "does not take")
	u.prints(3, "migration plan -c prod --goal secure --by-rack", "a rack cannot restart at once")
	u.prints(2, secure+" --app cassandra")
	u.prints(3, secure) // not confirmed
	u.prints(0, secure+" --yes --skip certificates,audit", "Left out: certificates, replication")
	u.prints(9, secure+" --yes --app shop --timeout 2s")
	u.prints(0, "node get prod/n1", "192.0.2.7")
	first, err := os.ReadFile(file)
	u.prints(3, secure+" --skip audit")
	u.prints(0, "migration pause -c prod --reason pager")
	u.prints(9, secure+" --app shop")
	if again, _ := os.ReadFile(file); err != nil || string(again) != string(first) || strings.Count(string(first), `"password"`) != 2 {
		t.Errorf("%v: the file had %s, then %s", err, first, again)
	}
}

//go:build linux && components

package tools_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const (
	createBundle = "csm bundle create jobs -c shop "

	// addOwnKey follows the bundle's README.txt.
	addOwnKey = `cp own.key bundle/key; cd bundle
		export STORE=$(python -c 'import json; print(json.load(open("config.json"))["keyStorePassword"])')
		openssl pkcs12 -export -inkey key -in cert -out cert.pfx -passout env:STORE
		keytool -importkeystore -srckeystore cert.pfx -srcstorepass:env STORE -destkeystore identity.jks -deststoretype JKS -deststorepass:env STORE`
)

func TestUsedToolsWorkWithEachOptionOfABundle(t *testing.T) {
	tier.Full(t)
	s := startSite(t, plainring.Options{Dir: t.TempDir(), Nodes: 1})
	node, past := s.Ring.Nodes[0], newPast(t)
	s.must(plainring.Exec(s.Login(nil, "cassandra", "cassandra"),
		`CREATE KEYSPACE "EventLog" WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 1}`,
		`CREATE TABLE "EventLog".events (id text PRIMARY KEY)`,
		`INSERT INTO "EventLog".events (id) VALUES ('first')`, `INSERT INTO shop.orders (id) VALUES ('first')`))
	s.backsUp("before")

	s.secure()
	s.shell = past.moveIn(t, s.shell, bundlefile.Address{Host: node.Address.String(), Port: fmt.Sprint(ring.NativePort)}, node.Config)
	s.run(`cat loader/sstableloader.yaml >>loader.yaml; cp medusa/*/before/data/shop/orders-*/* copy/shop/orders
		csm db grant -c shop --role audit --keyspace EventLog`)

	for _, c := range []struct{ name, create, finish, table string }{
		{name: "none", table: "shop.orders", create: createBundle + "--id plain --out bundle.zip"},
		{name: "own key", table: "shop.orders", finish: addOwnKey,
			create: "openssl req -new -newkey rsa:4096 -nodes -keyout own.key -out own.csr -subj /CN=jobs\n" +
				createBundle + "--id own --csr own.csr --out bundle.zip"},
		{name: "all others", table: "events",
			create: "csm gateway create main -c shop --host localhost; csm user create bob --no-password\n" +
				"link=$(" + createBundle + "--id full --keyspace EventLog --datacenter dc1 --gateway main --role jobs --role audit " +
				`--owner user:bob --ttl 2d --jmx --allow-unrevocable --link); curl -sSfk -o bundle.zip "$link"`},
	} {
		s.run("rm -rf bundle bundle.zip\n" + c.create + "\nunzip -q bundle.zip -d bundle\n" + c.finish)
		s.launcher = launch
		s.eventually("the bundle logs in", s.cqlsh("SELECT id FROM "+c.table))

		for _, tool := range usedTools(t) {
			t.Run(c.name+"/"+tool.name, func(t *testing.T) { s.checkReads(t, tool, c.table) })
		}
	}

	s.backsUp("with-jmx")
	if got, want := s.run(reaper), "shop="+s.run("cat bundle/jmx/username")+"\n"; !strings.Contains(got, want) {
		t.Errorf("Reaper's users for JMX: got %s, want %s", got, want)
	}
	if got := past.second.take(); got.connections > 0 {
		t.Errorf("the second cluster: got %d connections with the logins %q, want none", got.connections, got.logins)
	}
}

// checkReads expects the row "first" from a tool. sstableloader must first bring it back.
func (s *site) checkReads(t *testing.T, tool usedTool, table string) {
	command := tool.command
	if tool.name == loader {
		s.shell.Run(t, s.cqlsh("TRUNCATE shop.orders"))
		command += "\n" + s.cqlsh("SELECT id FROM shop.orders")
	}

	out := s.shell.Run(t, "export TABLE="+table+"\n"+command)

	if !slices.Contains(strings.Fields(out), "first") {
		t.Errorf("got %s, want the row", out)
	}
	if !strings.Contains(out, tool.own) {
		t.Errorf("got %s, want %q from the tool's own settings", out, tool.own)
	}
	if tool.name == "DSBulk" && strings.Contains(out, "deprecated") {
		t.Errorf("got %s, want no warning of settings that the user does not have", out)
	}
}

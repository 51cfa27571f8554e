//go:build linux && components

package years

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/cassandra/cassandratest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

const cassandraYAML = `cluster_name: ring
listen_address: %[1]s
rpc_address: %[1]s
endpoint_snitch: SimpleSnitch
server_encryption_options: {internode_encryption: all, require_endpoint_verification: true, %[2]s}
client_encryption_options: {enabled: true, %[2]s}
`

const nodetoolScript = `#!/bin/sh
case $1 in
status) echo 'Datacenter: datacenter1
=======================
Status=Up/Down
|/ State=Normal/Leaving/Joining/Moving
--  Address    Load       Tokens  Owns (effective)  Host ID                               Rack
UN  %s  61.28 KiB  4       100.0%%            00000000-0000-4000-8000-000000000001  rack1
UN  %s  61.28 KiB  4       100.0%%            00000000-0000-4000-8000-000000000002  rack1';;
netstats) echo 'Mode: NORMAL
Not sending any streams.';;
esac
`

func (s *site) startRing() {
	nodetool := filepath.Join(s.Dir, "nodetool")
	s.must(os.WriteFile(nodetool, fmt.Appendf(nil, nodetoolScript, s.Host(4), s.Host(5)), 0o700))
	for i, name := range []string{"n1", "n2"} {
		dir := filepath.Join(s.Dir, name)
		s.startAgent(&ring.Node{Name: name, Dir: dir, Address: s.Host(4 + i), Nodetool: nodetool, Config: dir + "/cassandra.yaml",
			Stores: dir + "/tls", Keystore: dir + "/tls/keystore.pem", Truststore: dir + "/tls/truststore.pem"})
	}
	for _, a := range s.agents {
		s.await("a keystore", func() error { _, err := os.Stat(a.Node.Keystore); return err })
		s.startCassandra(a.Node)
	}
}

func (s *site) startAgent(n *ring.Node) {
	stores := fmt.Sprintf("optional: false, require_client_auth: true, ssl_context_factory: {class_name: PEMBasedSslContextFactory}, "+
		"keystore: %s, truststore: %s", n.Keystore, n.Truststore)
	s.must(os.MkdirAll(n.Stores, 0o700))
	s.must(os.WriteFile(n.Config, fmt.Appendf(nil, cassandraYAML, n.Address, stores), 0o600))
	a := controllers.NewAgent(filepath.Join(n.Dir, "agent"), bin, n)
	a.Local = "cql: {off: true}"
	s.must(a.Write(s.Fleet("prod"), "manage"))
	var join struct{ Token string }
	s.must(s.read(fmt.Sprintf("cluster join-command prod/%s --ip %s,127.0.0.1", n.Name, n.Address), &join))
	s.must(os.WriteFile(a.Token, []byte(join.Token), 0o600))
	s.must(a.Start())
	s.t.Cleanup(func() { a.Process.Kill() })
	s.agents = append(s.agents, a)
}

// startCassandra opens a node's ports, and starts a process from whose arguments the agent reads the version.
func (s *site) startCassandra(n *ring.Node) {
	p, err := process.Start(process.Spec{Name: n.Name, Path: "bash", Log: filepath.Join(n.Dir, "cassandra.log"),
		Args: []string{"-c", `exec -a "$0" bash -c 'tail -f /dev/null; exit' "$@"`, "java", "-Dcassandra.config=file://" + n.Config,
			"-cp", "apache-cassandra-5.0.8.jar", "org.apache.cassandra.service.CassandraDaemon"}})
	s.must(err)
	s.t.Cleanup(p.Kill)
	cassandratest.StartAt(s.t, &cassandra.Store{Format: keystore.PEM, KeystorePath: n.Keystore, TruststorePath: n.Truststore,
		Ports: []cassandra.Port{{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: n.Address, Port: ring.StoragePort},
			{Kind: agentv1.PortKind_PORT_KIND_CQL, Address: n.Address, Port: ring.NativePort}}}, s.now)
}

//go:build linux

package kubernetes_test

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

const (
	cassandraName = "prod-dc1-r1-sts-0"
	cassandraDNS  = cassandraName + ".prod-dc1-all-pods-service.cassandra.svc.cluster.local"
)

type cassandraPod struct {
	*pod
	node *ring.Node
}

type object = map[string]any

func readYAML(t *testing.T, file string, into any) {
	text, err := os.ReadFile(file)
	must(t, err)
	must(t, yaml.Unmarshal(text, into))
}

// readPatches returns the pod spec and the cassandra.yaml options of the patch for cass-operator. The patch for
// K8ssandra must say the same.
func readPatches(t *testing.T) (spec, options object) {
	var dc, k8ssandra object
	readYAML(t, "../../../deploy/kubernetes/cass-operator.yaml", &dc)
	readYAML(t, "../../../deploy/kubernetes/k8ssandra.yaml", &k8ssandra)
	at := func(o object, path string) object {
		for key := range strings.SplitSeq(path, ".") {
			o = o[key].(object)
		}
		return o
	}
	spec, options, other := at(dc, "spec.podTemplateSpec.spec"), at(dc, "spec.config.cassandra-yaml"), at(k8ssandra, "spec.cassandra")
	spec["serviceAccountName"] = at(dc, "spec")["serviceAccountName"]
	if !reflect.DeepEqual([]any{spec["serviceAccountName"], spec["initContainers"], spec["volumes"], options},
		[]any{other["serviceAccount"], other["initContainers"], at(other, "extraVolumes")["volumes"], at(other, "config.cassandraYaml")}) {
		t.Fatal("the patches for cass-operator and K8ssandra differ")
	}
	return spec, options
}

// createCassandraPod does cass-operator's work: it completes the patch to a Pod, and writes the configuration.
func (s *scenario) createCassandraPod(t *testing.T) *cassandraPod {
	spec, options := readPatches(t)
	spec["securityContext"] = object{"runAsUser": 999, "runAsGroup": 999, "fsGroup": 999}
	spec["initContainers"].([]any)[0].(object)["image"] = "k8ssandra-client"
	spec["containers"].([]any)[0].(object)["image"] = "cass-management-api"
	spec["volumes"] = append(spec["volumes"].([]any), object{"name": "server-config", "emptyDir": object{}},
		object{"name": "server-data", "persistentVolumeClaim": object{"claimName": "server-data-" + cassandraName}})
	manifest, err := json.Marshal(object{"apiVersion": "v1", "kind": "Pod", "spec": spec,
		"metadata": object{"name": cassandraName, "namespace": "cassandra"}})
	must(t, err)
	s.apply(t, string(manifest))
	p := s.schedule(t, "cassandra", cassandraName)

	dist, err := ring.Prepare(t.Context(), "../../../build/cassandra/"+ring.Version, true, func(line string) { t.Log(line) })
	must(t, err)
	r, err := ring.New(dist, ring.Options{Dir: filepath.Join(s.Dir, p.Metadata.UID), Cluster: "prod", Passwords: true,
		Addresses: []netip.Addr{p.host.Address}})
	must(t, err)
	s.root.Cleanup(r.Kill)
	n, data, config := r.Nodes[0], p.volume("server-data"), object{}
	readYAML(t, n.Config, &config)
	maps.Copy(config, options)
	text, err := yaml.Marshal(config)
	must(t, err)
	must(t, os.WriteFile(n.Config, text, 0o644))
	must(t, os.WriteFile(filepath.Join(p.volume("server-config"), "cassandra.yaml"), text, 0o644))
	must(t, os.WriteFile(filepath.Join(p.volume("server-config"), "cassandra-rackdc.properties"), []byte("dc=dc1\nrack=r1\n"), 0o644))
	n.JMX, n.Keystore, n.Truststore = 7199, data+"/csm/tls/keystore.p12", data+"/csm/tls/truststore.p12"
	n.Enter = append(p.host.Enter(), "unshare", "--mount", "sh", "-ec",
		`mount -t tmpfs lib /var/lib; mkdir /var/lib/cassandra; mount --bind "$0" /var/lib/cassandra; exec "$@"`, data)
	return &cassandraPod{p, n}
}

// served returns the certificate of the CQL port, verified for the pod's DNS name.
func (s *scenario) served(t *testing.T) *x509.Certificate {
	raw, err := s.master.DialContext(t.Context(), "tcp", s.cassandra.host.Address.String()+":9042")
	must(t, err)
	conn := tls.Client(raw, &tls.Config{RootCAs: s.roots(t), ServerName: cassandraDNS})
	defer conn.Close()
	must(t, conn.HandshakeContext(t.Context()))
	return conn.ConnectionState().PeerCertificates[0]
}

func (s *scenario) roots(t *testing.T) *x509.CertPool {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.Run(t, "csm ca chain root --anchors")))
	return roots
}

func (s *scenario) addCassandra(t *testing.T) {
	s.Run(t, s.block(t, "Add the agent to Cassandra pods", "sh", 0))
	p := s.createCassandraPod(t)
	s.cassandra = p
	if p.exec(t, "csm-agent", "ensure", "--fatal-only") == nil {
		t.Fatal("the startup probe passes without stores")
	}
	s.refuseTokenOfOtherAudience(t)
	p.start(t, "csm-agent")
	p.awaitProbes(t, "csm-agent")
	must(t, p.node.Start())
	must(t, p.node.WaitReady(t.Context()))
	s.await(t, "csm node get prod/"+cassandraName+" -o json | jq -c '[.stores[].state]'", `["proven"]`)

	before := s.served(t)
	s.Run(t, s.block(t, "Add the agent to Cassandra pods", "sh", 1))
	if after := s.served(t); reflect.DeepEqual(after.PublicKey, before.PublicKey) {
		t.Error("Cassandra still serves the previous key")
	}
}

func (s *scenario) refuseTokenOfOtherAudience(t *testing.T) {
	p := s.cassandra
	file := filepath.Join(p.volume("csm-agent-token"), "token")
	must(t, os.WriteFile(file, []byte(p.token(t, "vault")), 0o644))
	if err := awaitExit(t, p.start(t, "csm-agent")); err == nil || !strings.Contains(err.Error(), "audience") {
		t.Fatalf("a token for another audience: %v", err)
	}
	must(t, os.WriteFile(file, []byte(p.token(t, "csm-agent")), 0o644))
}

func (s *scenario) moveCassandra(t *testing.T) {
	s.cassandra.node.Kill()
	s.cassandra.delete(t)
	p := s.createCassandraPod(t)
	// The agent has not run yet, as if no controller were reachable.
	must(t, p.exec(t, "csm-agent", "ensure", "--fatal-only"))
	if p.exec(t, "csm-agent", "ensure") == nil {
		t.Fatal("the previous certificate cannot have the new address")
	}
	p.start(t, "csm-agent")
	eventually(t, func() error { return p.exec(t, "csm-agent", "ensure") })
	s.await(t, "csm node get prod/"+cassandraName+" -o json | jq -c '[.incarnation, .names.ips]'", fmt.Sprintf(`[2,["%s"]]`, p.host.Address))
	s.cassandra = p
	must(t, p.node.Start())
	must(t, p.node.WaitReady(t.Context()))
	must(t, s.served(t).VerifyHostname(p.host.Address.String()))
	s.await(t, "csm node get prod/"+cassandraName+" -o json | jq -c '[.stores[].state]'", `["proven"]`)
}

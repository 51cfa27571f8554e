package manifest

import (
	"flag"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/podconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var update = flag.Bool("update", false, "write the patches in deploy/kubernetes")

const ownDatacenter = `apiVersion: v1
kind: Secret
metadata: {name: backup}
---
kind: CassandraDatacenter
metadata: {name: dc1, namespace: db, labels: {since: 2026-01-01}}
spec:
  datacenterName: East
  serviceAccountName: mine
  managementApiAuth: {insecure: {}}
  config:
    cassandra-yaml:
      authenticator: com.example.LDAP # the company's
      cdc_enabled: yes
      server_encryption_options: &tls {keystore_password: "012345"}
      client_encryption_options: {<<: *tls, protocol: TLS}
    cassandra-env-sh: {additional-jvm-opts: [-Dmine=1]}
  podTemplateSpec:
    spec:
      containers: [{name: exporter}]
      initContainers: [{name: tune}]
      volumes: [{name: scratch, emptyDir: {}}]
`

const ownK8ssandra = `kind: K8ssandraCluster
metadata: {name: prod}
spec:
  reaper: {}
  cassandra:
    serverVersion: 4.1.10
    datacenters:
      - {metadata: {name: dc1}, config: {cassandraYaml: {num_tokens: 4}}}
`

var testAgent = Agent{Image: "agent:1", Cluster: "tenants/default/clusters/prod", Pin: "sha256:ab", Controllers: []string{"csm:9641"}}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// secure does what `csm cluster add-agent --new` does, and reads the result again.
func secure(manifest string) *Manifest {
	m := must(Read([]byte(manifest)))
	m = must(m.WithAgent(testAgent))
	m = must(m.Secured())
	return must(Read(must(m.YAML())))
}

func valuesOf(items []*yaml.Node, path string) (values []string) {
	for _, item := range items {
		values = append(values, item.Value+textAt(item, path))
	}
	return values
}

func TestTheUsersListsAndValuesStay(t *testing.T) {
	m := secure(ownDatacenter)

	for path, want := range map[string][]string{
		m.initContainers:                       {"tune", configContainer, agentContainer},
		m.volumes:                              {"scratch", "csm-agent-config", "csm-agent-token"},
		"spec.podTemplateSpec.spec.containers": {"exporter"},
		m.jvmOptions:                           {"-Dmine=1", podconfig.JVMOptions[nodeconfig.JMXClosed], podconfig.JVMOptions[nodeconfig.PostQuantum]},
	} {
		if got := valuesOf(itemsAt(m.resource, path), "name"); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}

	for path, want := range map[string]string{
		m.serviceAccount: "mine",
		m.managementAPI + ".manual.serverSecretName":                       ManagementSecret,
		m.cassandraYAML + ".authorizer":                                    nodeconfig.Permissions,
		m.cassandraYAML + ".server_encryption_options.keystore":            storeFolder + "/csm-peers.node-keystore.p12",
		m.cassandraYAML + ".client_encryption_options.keystore":            storeFolder + "/node-keystore.p12",
		m.cassandraYAML + ".client_encryption_options.protocol":            "TLS",
		m.cassandraYAML + ".client_encryption_options.require_client_auth": "true",
	} {
		if got := textAt(m.resource, path); got != want {
			t.Errorf("%s: got %q, want %q", path, got, want)
		}
	}

	written := string(must(m.YAML()))
	for _, want := range []string{"com.example.LDAP # the company's", "cdc_enabled: yes", "since: 2026-01-01}", `truststore_password: "012345"`} {
		if !strings.Contains(written, want) {
			t.Errorf("got\n%s\nwant %q in it", written, want)
		}
	}
	if at(m.resource, m.managementAPI+".insecure") != nil {
		t.Error("got both insecure and manual, which cass-operator refuses")
	}
	if got, want := valuesOf(m.documents, "kind"), []string{"Secret", "ConfigMap", datacenterKind}; !slices.Equal(got, want) {
		t.Errorf("objects: got %q, want %q", got, want)
	}
}

func TestASecondRunChangesNothing(t *testing.T) {
	for _, manifest := range []string{ownDatacenter, ownK8ssandra} {
		once := must(secure(manifest).YAML())
		twice := must(secure(string(once)).YAML())

		if diff := cmp.Diff(string(once), string(twice)); diff != "" {
			t.Error(diff)
		}
	}
}

func TestWindowsLineEndsChangeNothing(t *testing.T) {
	manifest := "# one\n# two\n" + ownK8ssandra
	want := must(secure(manifest).YAML())
	got := must(secure(strings.ReplaceAll(manifest, "\n", "\r\n")).YAML())

	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Error(diff)
	}
}

func TestARestoredAuditLogTakesEveryQueryOnlyIfTheManifestSaysSo(t *testing.T) {
	const start = "{kind: CassandraDatacenter, metadata: {name: dc1}, spec: {config: {cassandra-yaml: {"
	turnOn := []nodeconfig.KeyChange{{Section: nodeconfig.AuditSection, Key: "enabled", To: "true"}}

	for own, want := range map[string]string{"": "AUTH,DCL,DDL", "audit_logging_options: {enabled: false}": ""} {
		m := must(Read([]byte(start + own + "}}}}")))
		p := must(m.Settings(turnOn))

		if got := textAt(p.root, m.cassandraYAML+".audit_logging_options.included_categories"); got != want {
			t.Errorf("with %q: got the categories %q, want %q", own, got, want)
		}
	}
}

func TestAnEarlierAgentGetsTheImageAndTheLog(t *testing.T) {
	m := must(Read([]byte(strings.Replace(ownDatacenter, "{name: tune}", "{name: csm-agent, image: old, args: [mine]}", 1))))
	if m.HasAgent() {
		t.Error("an agent without the log counts")
	}

	m = must(m.WithAgent(testAgent))
	if got := textAt(m.agent(), "image"); got != testAgent.Image || !m.HasAgent() {
		t.Errorf("got the image %q and the log: %t, want %q and the log", got, m.HasAgent(), testAgent.Image)
	}
	if got := len(m.documents); got != 2 {
		t.Errorf("got %d objects, want no new ConfigMap beside the two", got)
	}
}

func TestReaperGetsTheCertificateAndAnOldCassandraNoHybridGroup(t *testing.T) {
	m := secure(ownK8ssandra)

	if got := textAt(m.resource, "spec.reaper.httpManagement.keystores.name"); got != ManagementSecret {
		t.Errorf("Reaper's keystores: got %q, want %q", got, ManagementSecret)
	}
	if got := valuesOf(itemsAt(m.resource, m.jvmOptions), "name"); len(got) != 1 {
		t.Errorf("options: got %q, want only the one for JMX", got)
	}
}

func TestAResourceCoversItsDatacenters(t *testing.T) {
	for _, tt := range []struct {
		manifest, datacenter string
		want                 bool
	}{{ownDatacenter, "East", true}, {ownDatacenter, "dc1", false}, {ownK8ssandra, "dc1", true}, {ownK8ssandra, "prod", false}} {
		m := must(Read([]byte(tt.manifest)))
		if got := m.Covers(tt.datacenter); got != tt.want {
			t.Errorf("%s covers %s: got %t, want %t", m.Kind, tt.datacenter, got, tt.want)
		}
	}
}

func TestAManifestThatWouldDefeatThePatchIsRefused(t *testing.T) {
	for want, manifest := range map[string]string{
		"not valid YAML":          "a: [",
		"already defined":         ownK8ssandra + "spec: {}",
		"has 0 resources":         "kind: StatefulSet",
		"has 2 resources":         ownDatacenter + "---\n" + ownK8ssandra,
		"no metadata.name":        "kind: K8ssandraCluster",
		"spec.configSecret":       ownDatacenter + "  configSecret: mine",
		"serverEncryptionStores":  ownK8ssandra + "    serverEncryptionStores: {}",
		"is not a list":           ownK8ssandra + "    initContainers: {name: tune}",
		"serverType":              ownDatacenter + "  serverType: dse",
		"before 4.0":              ownDatacenter + "  serverVersion: 3.11.17",
		"would undo":              strings.Replace(ownDatacenter, "since:", "k8ssandra.io/cluster-name:", 1),
		"cassandraYaml.authorize": strings.Replace(ownK8ssandra, "num_tokens", "authorizer", 1),
	} {
		m, err := Read([]byte(manifest))
		if err == nil {
			_, err = m.Secured()
		}

		if !fault.HasReason(err, "bad-manifest") || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a refusal with %q", err, want)
		}
	}
}

func TestTheOutputOfKubectlGetBecomesAManifest(t *testing.T) {
	const dump = `{"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": ""}, "items": [{"kind": "CassandraDatacenter",
	"metadata": {"name": "dc1", "uid": "1f", "resourceVersion": "7", "generation": 2, "managedFields": [{"manager": "kubectl"}],
		"annotations": {"team": "db", "` + lastApplied + `": "{}"}},
	"spec": {"size": 3}, "status": {"cassandraOperatorProgress": "Ready"}}]}`
	m := must(Read([]byte(dump)))

	var got any
	if err := yaml.Unmarshal(must(m.YAML()), &got); err != nil {
		t.Fatal(err)
	}
	type object = map[string]any
	want := object{"kind": datacenterKind, "metadata": object{"name": "dc1", "annotations": object{"team": "db"}}, "spec": object{"size": 3}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}

	if _, err := must(m.WithAgent(testAgent)).Secured(); err == nil || !strings.Contains(err.Error(), "would split") {
		t.Errorf("as a new ring: got %v, want a refusal", err)
	}
}

func TestADatacenterOverridesItsCluster(t *testing.T) {
	m := secure(`kind: K8ssandraCluster
metadata: {name: prod, namespace: db}
spec:
  cassandra:
    serverVersion: 5.0.8
    datacenters:
      - {metadata: {name: dc1}}
      - {metadata: {name: dc2, namespace: west}, serverVersion: 4.1.10}
      - {metadata: {name: dc3}, serviceAccount: mine, k8sContext: east}
`)

	want := []Datacenter{{"dc1", "db", "", defaultAccount, "5.0.8"}, {"dc2", "west", "", defaultAccount, "4.1.10"}, {"dc3", "db", "east", "mine", "5.0.8"}}
	if got := m.Datacenters(); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, want := valuesOf(m.documents, "metadata.namespace"), []string{"db", "db", "west", "west", "db"}; !slices.Equal(got, want) {
		t.Errorf("namespaces of the objects: got %q, want %q", got, want)
	}
	if got := valuesOf(itemsAt(m.resource, m.jvmOptions), "name"); len(got) != 1 {
		t.Errorf("options: got %q, want only the one for JMX", got)
	}
}

func TestTheOperatorsLineForTheHybridGroupIsTheAgents(t *testing.T) {
	got, want := podconfig.ScriptLine(podconfig.JVMOptions[nodeconfig.PostQuantum]), nodeconfig.EnvLines[nodeconfig.PostQuantum]
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTheShippedPatchesAreFresh(t *testing.T) {
	const header = "# A merge patch for a NEW %s; it would split a running ring. It replaces your lists of containers, volumes and JVM options,\n" +
		"# so prefer `csm cluster add-agent --new`. See docs/guides/kubernetes.md.\n" +
		"# Written by `go test ./controller/fleet/agents/pods/manifest -update`.\n"

	for kind, name := range map[string]string{datacenterKind: "cass-operator.yaml", k8ssandraKind: "k8ssandra.yaml"} {
		m := must(Read([]byte("{kind: " + kind + ", metadata: {name: any}}")))
		p := m.agentPatch("localhost/csm/csm-agent:dev", agentContainer)
		merge(p.root, must(m.securedSettings(nil)).root)
		merge(p.root, must(m.ManagementAPI()).root)
		set(p.root, m.managementAPI+".insecure", null())

		file, want := "../../../../../deploy/kubernetes/"+name, strings.Replace(header, "%s", kind, 1)+string(must(p.YAML()))
		if *update {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}

		if diff := cmp.Diff(want, string(must(os.ReadFile(file)))); diff != "" {
			t.Errorf("%s is outdated; run this test with -update:\n%s", name, diff)
		}
	}
}

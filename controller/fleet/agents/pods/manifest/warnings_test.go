package manifest

import (
	"os"
	"strings"
	"testing"
)

func TestEachClientThatWouldBeCutOffIsNamed(t *testing.T) {
	const k8ssandra, datacenter = "kind: K8ssandraCluster\nspec: ", "kind: CassandraDatacenter\nspec: "
	const probed = "{name: cassandra, readinessProbe: {exec: {command: [sh, -c, cqlsh -e exit]}}}"
	const oneSecret = "{keystoreSecretRef: {name: medusa-tls}, truststoreSecretRef: {name: medusa-tls}, truststorePasswordSecretRef: {name: medusa-tls}}"

	for manifest, want := range map[string]string{
		k8ssandra + "{medusa: {}}": "Medusa has no client certificate",
		k8ssandra + "{medusa: {clientEncryptionStores: {keystoreSecretRef: {name: ca}}}}": "Medusa has no client certificate",
		k8ssandra + "{medusa: {certificatesSecretRef: {name: mine}}}":                     "those of this cluster",
		k8ssandra + "{reaper: {}}":                                                                         "keeps its data in Cassandra",
		k8ssandra + "{reaper: {storageType: local}}":                                                       "JMX",
		k8ssandra + "{reaper: {reaperRef: {name: central}}}":                                               "reaperRef",
		k8ssandra + "{stargate: {size: 1}}":                                                                "Stargate",
		k8ssandra + "{cassandra: {datacenters: [{stargate: {size: 1}}]}}":                                  "Stargate",
		k8ssandra + "{cassandra: {cdc: {}}}":                                                               "cdc",
		k8ssandra + "{cassandra: {datacenters: [{containers: [{name: proxy}]}]}}":                          `"proxy"`,
		datacenter + "{podTemplateSpec: {spec: {containers: [{name: medusa}]}}}":                           `"medusa"`,
		datacenter + "{podTemplateSpec: {spec: {initContainers: [{name: proxy, restartPolicy: Always}]}}}": `"proxy"`,
		k8ssandra + "{reaper: {reaperRef: {}}}":                                                            "keeps its data in Cassandra",
		k8ssandra + "{medusa: {clientEncryptionStores: " + oneSecret + "}}":                                "those of this cluster",
		datacenter + "{size: 1}\n---\nkind: Reaper\nmetadata: {name: repairs}":                             `Reaper "repairs"`,
		datacenter + "{podTemplateSpec: {spec: {containers: [" + probed + "]}}}":                           "runs cqlsh",
		datacenter + "{canaryUpgrade: yes}":                                                                "only the first rack",
		datacenter + "{canaryUpgrade: true}":                                                               "only the first rack",
		datacenter + "{maxUnavailable: '100%'}":                                                            "several pods",
		datacenter + "{maxUnavailable: 2}":                                                                 "several pods",
		datacenter + "{maxUnavailable: 1, canaryUpgrade: true}":                                            "only the first rack",
		k8ssandra + "{cassandra: {datacenters: [{maxUnavailable: 2}]}}":                                    "several pods",
		datacenter + "{forceUpgradeRacks: [r1]}":                                                           "at once",
	} {
		m := must(Read([]byte("metadata: {name: prod}\n" + manifest)))
		if got := append(m.ClientWarnings(), m.RestartWarnings()...); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: got %q, want one warning with %q", manifest, got, want)
		}
	}
}

func TestTheShippedPatchesEndTheWarnings(t *testing.T) {
	m := secure(strings.Replace(ownK8ssandra, "reaper: {}", "reaper: {}\n  medusa: {certificatesSecretRef: {name: mine}}", 1))

	for _, client := range []string{"medusa", "reaper"} {
		patch := must(os.ReadFile("../../../../../deploy/kubernetes/k8ssandra-" + client + ".yaml"))
		m = m.With(Patch{constant(string(patch))})
	}

	if got := m.ClientWarnings(); len(got) > 0 {
		t.Errorf("got %q, want no warning", got)
	}
}

package manifest

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	clientsPage = "docs/reference/kubernetes.md#reaper-and-medusa"
	// medusaSecret is the Secret that deploy/kubernetes/k8ssandra-medusa.yaml names.
	medusaSecret = "medusa-tls"
)

// operatorContainers are those of the operators, under which users list their overrides. Medusa's is judged by spec.medusa.
var operatorContainers = []string{"cassandra", "server-system-logger", "vector-agent"}

// ClientWarnings names each client that the resource declares, and that a secured ring may refuse.
//
// CSM patches none of them: each needs a Secret or a volume that it cannot see, and without that the pods would not start.
func (m *Manifest) ClientWarnings() []string {
	all := []string{m.medusaWarning(), m.reaperWarning(), m.stargateWarning(), m.cdcWarning(), m.containersWarning(),
		m.cqlshWarning(), m.otherObjectsWarning()}
	return slices.DeleteFunc(all, func(warning string) bool { return warning == "" })
}

// levels returns the mappings that can hold a setting of a data centre.
func (m *Manifest) levels() []*yaml.Node {
	return append(itemsAt(m.resource, "spec.cassandra.datacenters"), child(m.resource, "spec"), at(m.resource, "spec.cassandra"))
}

func (m *Manifest) declares(key string) bool {
	return slices.ContainsFunc(m.levels(), func(level *yaml.Node) bool { return child(level, key) != nil })
}

func (m *Manifest) medusaWarning() string {
	medusa := at(m.resource, "spec.medusa")
	stores := child(medusa, "clientEncryptionStores")
	hasAllFiles := child(stores, "keystoreSecretRef") != nil && child(stores, "truststoreSecretRef") != nil &&
		child(stores, "truststorePasswordSecretRef") != nil
	// The CA in the application's own Secret is a single root, which would not outlast a rotation.
	hasOurFiles := textAt(stores, "truststoreSecretRef.name") == medusaSecret && textAt(stores, "keystoreSecretRef.name") != medusaSecret

	switch {
	case medusa == nil:
		return ""
	case textAt(medusa, "certificatesSecretRef.name") != "", hasAllFiles && !hasOurFiles:
		return "Medusa's backups will fail unless its certificate and its CA are those of this cluster in CSM (" + clientsPage + ")"
	case !hasAllFiles:
		return "Medusa's backups will fail when the ring demands TLS, because Medusa has no client certificate; patch it (" + clientsPage + ")"
	}
	return ""
}

func (m *Manifest) reaperWarning() string {
	reaper := at(m.resource, "spec.reaper")

	switch {
	case reaper == nil:
		return ""
	case textAt(reaper, "reaperRef.name") != "":
		return "the Reaper of reaperRef will stop repairing when the management API closes, unless its own resource gets that certificate (" +
			clientsPage + ")"
	case textAt(reaper, "storageType") != "local":
		return "Reaper will stop repairing when the ring demands TLS, because it keeps its data in Cassandra; patch it (" + clientsPage + ")"
	case !isTrue(reaper, "httpManagement.enabled"):
		return "Reaper may use JMX, and will then stop repairing when JMX closes; set httpManagement.enabled (" + clientsPage + ")"
	}
	return ""
}

func (m *Manifest) stargateWarning() string {
	if !m.declares("stargate") {
		return ""
	}
	return "Stargate will lose the ring when the nodes demand TLS, because it joins as a node and CSM gives it no certificate; remove it first"
}

func (m *Manifest) cdcWarning() string {
	if !m.declares("cdc") {
		return ""
	}
	return "the source connector of cdc reads rows over CQL, and will need a client certificate and a login"
}

func (m *Manifest) containersWarning() string {
	var names []string
	for _, level := range m.levels() {
		for _, c := range slices.Concat(itemsAt(level, "containers"), itemsAt(level, "podTemplateSpec.spec.containers"), sidecarsOf(level)) {
			name := textAt(c, "name")
			isKnown := slices.Contains(operatorContainers, name) || name == agentContainer || name == "medusa" && m.declares("medusa")
			if !isKnown {
				names = append(names, fmt.Sprintf("%.63q", name))
			}
		}
	}
	if len(names) == 0 {
		return ""
	}

	slices.Sort(names)
	return "each of these containers that uses CQL will need a client certificate and a login: " + strings.Join(slices.Compact(names), ", ")
}

// cqlshWarning finds cqlsh in the probes and hooks of the operators' own containers.
func (m *Manifest) cqlshWarning() string {
	for _, level := range m.levels() {
		for _, c := range slices.Concat(itemsAt(level, "containers"), itemsAt(level, "podTemplateSpec.spec.containers")) {
			if slices.Contains(operatorContainers, textAt(c, "name")) && mentions(c, "cqlsh") {
				return "the container " + textAt(c, "name") + " runs cqlsh, which will need a client certificate and a login; a probe that fails keeps the pod down"
			}
		}
	}
	return ""
}

func mentions(n *yaml.Node, word string) bool {
	return strings.Contains(n.Value, word) || slices.ContainsFunc(n.Content, func(part *yaml.Node) bool { return mentions(part, word) })
}

// otherObjectsWarning names the clients that are objects of their own, as they are beside a CassandraDatacenter.
func (m *Manifest) otherObjectsWarning() string {
	var names []string
	for _, object := range m.documents {
		if kind := textAt(object, "kind"); kind == "Reaper" || kind == "Stargate" {
			names = append(names, fmt.Sprintf("%s %.63q", kind, textAt(object, "metadata.name")))
		}
	}

	if len(names) == 0 {
		return ""
	}
	return "a secured ring will refuse these objects of the manifest, unless you change them (" + clientsPage + "): " + strings.Join(names, ", ")
}

// isTrue reads a switch as Kubernetes does, by YAML 1.1.
func isTrue(n *yaml.Node, path string) bool {
	return slices.Contains([]string{"true", "yes", "y", "on"}, strings.ToLower(textAt(n, path)))
}

// sidecarsOf returns the init containers that keep running beside Cassandra.
func sidecarsOf(level *yaml.Node) []*yaml.Node {
	all := append(itemsAt(level, "initContainers"), itemsAt(level, "podTemplateSpec.spec.initContainers")...)
	return slices.DeleteFunc(all, func(c *yaml.Node) bool { return textAt(c, "restartPolicy") != "Always" })
}

// RestartWarnings names the settings with which cass-operator does not restart all pods, one after the other.
func (m *Manifest) RestartWarnings() (all []string) {
	if len(itemsAt(m.resource, "spec.forceUpgradeRacks")) > 0 {
		all = append(all, "with forceUpgradeRacks, a patch restarts those racks at once, even while other pods are down; remove it first")
	}
	if isTrue(m.resource, "spec.canaryUpgrade") {
		all = append(all, "with canaryUpgrade, a patch reaches only the first rack; remove it first")
	}
	if slices.ContainsFunc(m.levels(), restartsSeveralPods) {
		all = append(all, "with maxUnavailable, a patch restarts several pods of a rack at once, which can take a quorum down; remove it first")
	}
	return all
}

// restartsSeveralPods reads maxUnavailable, which is a number of pods or a percentage of a rack (cass-operator 1.30).
func restartsSeveralPods(level *yaml.Node) bool {
	return !slices.Contains([]string{"", "0", "1"}, textAt(level, "maxUnavailable"))
}

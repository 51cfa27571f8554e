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
	all := []string{m.medusaWarning(), m.reaperWarning(), m.stargateWarning(), m.cdcWarning(), m.containersWarning()}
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

	switch {
	case medusa == nil:
		return ""
	case textAt(medusa, "certificatesSecretRef.name") != "", hasAllFiles && textAt(stores, "truststoreSecretRef.name") != medusaSecret:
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
	case child(reaper, "reaperRef") != nil:
		return "the Reaper of reaperRef will stop repairing when the management API closes, unless its own resource gets that certificate (" +
			clientsPage + ")"
	case textAt(reaper, "storageType") != "local":
		return "Reaper will stop repairing when the ring demands TLS, because it keeps its data in Cassandra; patch it (" + clientsPage + ")"
	case textAt(reaper, "httpManagement.enabled") != "true":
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
	if textAt(m.resource, "spec.canaryUpgrade") == "true" {
		all = append(all, "with canaryUpgrade, a patch reaches only the first rack; remove it first")
	}
	return all
}

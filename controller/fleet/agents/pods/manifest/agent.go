package manifest

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	agentContainer = "csm-agent"
	// configContainer writes cassandra.yaml. Unless it is listed before the agent, cass-operator runs it afterwards.
	configContainer = "server-config-init"
	logsVolume      = "server-logs"
	storeFolder     = "/var/lib/cassandra/csm/tls"
	auditFolder     = "/var/lib/cassandra/csm/audit"
	defaultAccount  = "cassandra"
	// driversBackSeconds is the pause between two pods. Drivers retry a node at least once a minute.
	driversBackSeconds = "70"
)

// agentParts holds the agent's container, its volumes and its agent.yaml. Words in capitals are replaced.
//
//go:embed agent.yaml
var agentParts string

// Agent describes the agent in each pod.
type Agent struct {
	Image string
	// Cluster is a full name. Controllers and Pin are as in agent.yaml.
	Cluster, Pin string
	Controllers  []string
}

func (m *Manifest) agent() *yaml.Node {
	containers := itemsAt(m.resource, m.initContainers)
	if i := indexOfName(containers, agentContainer); i >= 0 {
		return containers[i]
	}
	return nil
}

// HasAgent reports whether the pods have an agent that can read Cassandra's log. A migration reads there which links are encrypted.
func (m *Manifest) HasAgent() bool {
	return indexOfName(itemsAt(m.agent(), "volumeMounts"), logsVolume) >= 0
}

// WithAgent returns a copy with the agent and the objects that it needs. An agent that is there keeps its settings, and gets the image.
func (m *Manifest) WithAgent(a Agent) (*Manifest, error) {
	configMap := agentContainer + "-" + strings.ReplaceAll(resource.Last(a.Cluster), "_", "-")

	config, err := a.config()
	if err != nil {
		return nil, fmt.Errorf("write agent.yaml: %w", err)
	}

	var objects []*yaml.Node
	for _, namespace := range m.namespaces() {
		if m.agent() == nil {
			o := object("ConfigMap", configMap, namespace)
			put(submapping(o, "data"), "agent.yaml", text(string(config)))
			objects = append(objects, o)
		}
		if m.account() == "" && !m.defines("ServiceAccount", defaultAccount, namespace) {
			objects = append(objects, object("ServiceAccount", defaultAccount, namespace))
		}
	}

	out := m.With(m.agentPatch(a.Image, configMap))
	out.documents = slices.Insert(out.documents, slices.Index(out.documents, out.resource), objects...)
	return out, nil
}

// defines reports whether the file has an object. A second one of that name would replace it.
func (m *Manifest) defines(kind, name, namespace string) bool {
	return slices.ContainsFunc(m.documents, func(o *yaml.Node) bool {
		isNamesake := textAt(o, "kind") == kind && textAt(o, "metadata.name") == name
		return isNamesake && cmp.Or(textAt(o, "metadata.namespace"), m.Namespace) == namespace
	})
}

func (a Agent) config() ([]byte, error) {
	controllers := list()
	for _, address := range a.Controllers {
		controllers.Content = append(controllers.Content, text(address))
	}

	config := child(constant(agentParts), "config")
	put(config, "controllers", controllers)
	put(config, "pin", text(a.Pin))
	put(config, "cluster", text(a.Cluster))
	return encode(config)
}

func object(kind, name, namespace string) *yaml.Node {
	o := mapping()
	set(o, "apiVersion", text("v1"))
	set(o, "kind", text(kind))
	set(o, "metadata.name", text(name))

	if namespace != "" {
		set(o, "metadata.namespace", text(namespace))
	}
	return o
}

func (m *Manifest) agentPatch(image, configMap string) Patch {
	p := Patch{mapping()}
	if m.account() == "" {
		set(p.root, m.serviceAccount, text(defaultAccount))
	}
	if m.Kind == datacenterKind {
		m.completeDatacenter(p)
	}

	set(p.root, m.initContainers, list(m.containersWithAgent(image)...))
	if m.agent() == nil {
		own := itemsAt(constant(agentParts), "volumes")
		set(own[0], "configMap.name", text(configMap))
		set(p.root, m.volumes, list(slices.Concat(itemsAt(m.resource, m.volumes), own)...))
	}
	return p
}

// completeDatacenter adds what only a CassandraDatacenter takes. Its schema demands containers in a pod's template.
func (m *Manifest) completeDatacenter(p Patch) {
	const pause, containers = "spec.minReadySeconds", "spec.podTemplateSpec.spec.containers"

	if at(m.resource, pause) == nil {
		set(p.root, pause, constant(driversBackSeconds))
	}
	if at(m.resource, containers) == nil {
		set(p.root, containers, constant("- name: cassandra"))
	}
}

// containersWithAgent puts a new agent last, because the user's containers may change cassandra.yaml or copy stores.
func (m *Manifest) containersWithAgent(image string) []*yaml.Node {
	parts := constant(agentParts)
	agent := cmp.Or(m.agent(), child(parts, "container"))
	put(agent, "image", text(image))
	if !m.HasAgent() {
		put(agent, "volumeMounts", list(append(itemsAt(agent, "volumeMounts"), child(parts, "logs"))...))
	}

	containers := itemsAt(m.resource, m.initContainers)
	if i := indexOfName(containers, agentContainer); i >= 0 {
		containers[i] = agent
		return containers
	}

	if indexOfName(containers, configContainer) < 0 {
		containers = append(containers, constant("name: "+configContainer))
	}
	return append(containers, agent)
}

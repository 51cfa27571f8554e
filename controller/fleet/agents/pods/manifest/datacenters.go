package manifest

import (
	"cmp"
	"slices"

	"go.yaml.in/yaml/v3"
)

// Datacenter is one group of pods, with the values that it inherits from its resource.
type Datacenter struct {
	// Name is Cassandra's name for it.
	Name string
	// Namespace is empty if kubectl chooses it. Context names another Kubernetes cluster, or is empty.
	Namespace, Context string
	// ServiceAccount is empty if the manifest names none.
	ServiceAccount string

	version string
}

// Datacenters returns at least one item.
func (m *Manifest) Datacenters() (all []Datacenter) {
	if m.Kind == datacenterKind {
		spec := child(m.resource, "spec")
		return []Datacenter{{Name: cmp.Or(textAt(spec, "datacenterName"), m.Name), Namespace: m.Namespace,
			ServiceAccount: m.account(), version: textAt(spec, "serverVersion")}}
	}

	items := itemsAt(m.resource, "spec.cassandra.datacenters")
	if len(items) == 0 { // an overlay of Kustomize may add them
		items = []*yaml.Node{mapping()}
	}

	for _, dc := range items {
		all = append(all, Datacenter{
			Name:           cmp.Or(textAt(dc, "datacenterName"), textAt(dc, "metadata.name")),
			Namespace:      cmp.Or(textAt(dc, "metadata.namespace"), m.Namespace),
			Context:        textAt(dc, "k8sContext"),
			ServiceAccount: cmp.Or(textAt(dc, "serviceAccount"), m.account()),
			version:        cmp.Or(textAt(dc, "serverVersion"), textAt(m.resource, "spec.cassandra.serverVersion")),
		})
	}
	return all
}

// account follows cass-operator's order of precedence.
func (m *Manifest) account() string {
	return cmp.Or(textAt(m.resource, m.serviceAccount), textAt(m.resource, "spec.serviceAccount"),
		textAt(m.resource, "spec.podTemplateSpec.spec.serviceAccountName"))
}

// Covers reports whether the resource describes the pods of a data centre, by Cassandra's name for it.
func (m *Manifest) Covers(datacenter string) bool {
	return slices.ContainsFunc(m.Datacenters(), func(dc Datacenter) bool { return dc.Name == datacenter })
}

// namespaces returns those of the pods, each once.
func (m *Manifest) namespaces() (all []string) {
	for _, dc := range m.Datacenters() {
		all = append(all, dc.Namespace)
	}

	slices.Sort(all)
	return slices.Compact(all)
}

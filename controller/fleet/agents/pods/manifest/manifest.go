// Package manifest computes merge patches (RFC 7386) for the resources of cass-operator and K8ssandra.
//
// A merge patch replaces a list as a whole, so each patch is made from the user's own manifest. The package refuses a manifest in which
// another setting would override the patch, or of which it would change another value. It is pure: it never talks to Kubernetes.
package manifest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A layout holds the paths at which a kind of resource keeps what CSM changes.
type layout struct {
	cassandraYAML, jvmOptions, initContainers, volumes, serviceAccount, managementAPI, serverType string
	// overriding are the settings with which the operator would ignore or undo a patch.
	overriding []string
}

const (
	datacenterKind = "CassandraDatacenter"
	k8ssandraKind  = "K8ssandraCluster"
)

var layouts = map[string]layout{
	datacenterKind: {
		cassandraYAML:  "spec.config.cassandra-yaml",
		jvmOptions:     "spec.config.cassandra-env-sh.additional-jvm-opts",
		initContainers: "spec.podTemplateSpec.spec.initContainers",
		volumes:        "spec.podTemplateSpec.spec.volumes",
		serviceAccount: "spec.serviceAccountName",
		managementAPI:  "spec.managementApiAuth",
		serverType:     "spec.serverType",
		overriding:     []string{"spec.configSecret"},
	},
	k8ssandraKind: {
		cassandraYAML:  "spec.cassandra.config.cassandraYaml",
		jvmOptions:     "spec.cassandra.config.jvmOptions.additionalOptions",
		initContainers: "spec.cassandra.initContainers",
		volumes:        "spec.cassandra.extraVolumes.volumes",
		serviceAccount: "spec.cassandra.serviceAccount",
		managementAPI:  "spec.cassandra.managementApiAuth",
		serverType:     "spec.cassandra.serverType",
		overriding:     []string{"spec.cassandra.serverEncryptionStores", "spec.cassandra.clientEncryptionStores"},
	},
}

// Manifest is a file of Kubernetes objects, of which one is a resource of the operators.
type Manifest struct {
	// Kind, Name and Namespace are the resource's. Namespace may be empty.
	Kind, Name, Namespace string

	layout
	resource  *yaml.Node
	documents []*yaml.Node
	// exists is set if the resource was read from Kubernetes.
	exists bool
}

func errManifest(remedy, format string, args ...any) error {
	return fault.New(fault.Invalid, "bad-manifest", format, args...).Do("%s", remedy)
}

// Read parses YAML or JSON.
func Read(data []byte) (*Manifest, error) {
	documents, err := readObjects(data)
	if err != nil {
		return nil, err
	}

	resources := slices.DeleteFunc(slices.Clone(documents), func(d *yaml.Node) bool {
		_, known := layouts[textAt(d, "kind")]
		return !known
	})
	if len(resources) != 1 {
		return nil, errManifest("name a file with one of them",
			"the manifest has %d resources of the kind %s or %s", len(resources), datacenterKind, k8ssandraKind)
	}

	r := resources[0]
	m := &Manifest{Kind: textAt(r, "kind"), Name: textAt(r, "metadata.name"), Namespace: textAt(r, "metadata.namespace"),
		resource: r, documents: documents, exists: isDump(r)}
	m.layout = layouts[m.Kind]

	for _, object := range documents {
		if isDump(object) {
			removeServerFields(object)
		}
	}
	return m, m.check()
}

// readObjects refuses a file that Kubernetes reads with other values than this package does.
func readObjects(data []byte) (objects []*yaml.Node, _ error) {
	documents, err := readDocuments(data)
	if err != nil {
		return nil, errManifest("correct the file", "the manifest is not valid YAML: %v", err)
	}
	values, err := kubernetesValues(data)
	if err != nil {
		return nil, errManifest("correct the file", "Kubernetes cannot read the manifest: %v", err)
	}
	if len(values) != len(documents) {
		return nil, errChanged("the number of objects")
	}

	for i, document := range documents {
		if err := checkMeaning(document, values[i]); err != nil {
			return nil, err
		}
		objects = append(objects, objectsOf(document)...)
	}
	return objects, nil
}

func readDocuments(data []byte) (documents []*yaml.Node, _ error) {
	data = bytes.ReplaceAll(data, []byte("\r\n"), []byte("\n")) // with CRLF, the parser drops some comments
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	for {
		var document yaml.Node
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			return documents, nil
		}
		if err != nil {
			return nil, err
		}

		// Only a full decoding refuses repeated keys, and aliases that loop or explode.
		var content any
		if err := document.Decode(&content); err != nil {
			return nil, err
		}
		if content == nil {
			continue
		}

		root := expand(document.Content[0])
		root.HeadComment = cmp.Or(document.HeadComment, root.HeadComment)
		documents = append(documents, root)
	}
}

func (m *Manifest) check() error {
	if m.Name == "" {
		return errManifest("name the whole manifest, not a patch", "the %s has no metadata.name", m.Kind)
	}
	if owner := m.k8ssandraOwner(); owner != "" {
		return errManifest("name the manifest of that K8ssandraCluster", "the K8ssandraCluster %.63q would undo a patch of its data centre", owner)
	}

	for _, path := range m.overriding {
		if at(m.resource, path) != nil {
			return errManifest("see docs/reference/kubernetes.md#manifests-that-csm-refuses", "%s would override CSM's settings", path)
		}
	}
	for _, path := range []string{m.jvmOptions, m.initContainers, m.volumes} {
		if list := at(m.resource, path); list != nil && list.Kind != yaml.SequenceNode {
			return errManifest("correct the file", "%s is not a list (line %d)", path, list.Line)
		}
	}
	return nil
}

func (m *Manifest) k8ssandraOwner() string {
	name := child(at(m.resource, "metadata.labels"), "k8ssandra.io/cluster-name")
	if name == nil || m.Kind != datacenterKind {
		return ""
	}
	return name.Value
}

// PatchCommand returns the words of the command that applies a file with a patch.
func (m *Manifest) PatchCommand(file string) []string {
	return append(m.patchWords(), "--type", "merge", "--patch-file", file)
}

func (m *Manifest) patchWords() []string {
	return append(kubectl("", m.Namespace), "patch", strings.ToLower(m.Kind), m.Name)
}

// WaitCommand returns the words of the command that waits until cass-operator has finished a patch, or nil for K8ssandra.
// The operator begins a new patch with the first rack, and so would skip the last rack's minReadySeconds.
func (m *Manifest) WaitCommand() []string {
	if m.Kind != datacenterKind {
		return nil
	}
	return append(kubectl("", m.Namespace), "wait", "--for=condition=Updating=false", "cassandradatacenter/"+m.Name, "--timeout", "10m")
}

func kubectl(context, namespace string) []string {
	words := []string{"kubectl"}
	if context != "" {
		words = append(words, "--context", context)
	}
	if namespace != "" {
		words = append(words, "-n", namespace)
	}
	return words
}

// With returns a copy whose resource is patched as Kubernetes would patch it.
func (m *Manifest) With(p Patch) *Manifest {
	out := *m
	out.resource, out.documents = expand(m.resource), slices.Clone(m.documents)
	out.documents[slices.Index(m.documents, m.resource)] = out.resource

	merge(out.resource, p.root)
	return &out
}

// YAML returns all objects of the manifest.
func (m *Manifest) YAML() ([]byte, error) {
	var out []byte
	for _, document := range m.documents {
		text, err := encode(document)
		if err != nil {
			return nil, fmt.Errorf("write the %s: %w", textAt(document, "kind"), err)
		}
		out = slices.Concat(out, []byte("---\n"), text) // without it, kubectl takes a leading brace for JSON
	}
	return out, nil
}

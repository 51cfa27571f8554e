package manifest

import "go.yaml.in/yaml/v3"

// This file turns the output of `kubectl get` into a manifest.

// serverFields are the metadata that Kubernetes keeps. With an outdated resourceVersion, `kubectl apply` fails.
var serverFields = []string{"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields", "selfLink"}

// lastApplied is the annotation in which kubectl keeps a copy of the previous manifest.
const lastApplied = "kubectl.kubernetes.io/last-applied-configuration"

// objectsOf returns the items of a List, or else the document itself.
func objectsOf(document *yaml.Node) []*yaml.Node {
	if textAt(document, "kind") == "List" {
		return itemsAt(document, "items")
	}
	return []*yaml.Node{document}
}

func isDump(object *yaml.Node) bool { return at(object, "metadata.uid") != nil }

func removeServerFields(object *yaml.Node) {
	remove(object, "status")
	remove(at(object, "metadata.annotations"), lastApplied)

	for _, key := range serverFields {
		remove(child(object, "metadata"), key)
	}
}

package manifest

import (
	"cmp"
	_ "embed"
	"fmt"
	"strings"
)

// managementScript is the procedure for a patch of the management API. Words in capitals are replaced.
//
//go:embed management.sh
var managementScript string

// OpenManagementAPI returns the patch that undoes that of ManagementAPI.
func (m *Manifest) OpenManagementAPI() Patch {
	const keystores = "spec.reaper.httpManagement.keystores"

	p := Patch{mapping()}
	set(p.root, m.managementAPI+".manual", null())
	set(p.root, m.managementAPI+".insecure", mapping())

	if at(m.resource, "spec.reaper") != nil {
		set(p.root, keystores, expand(cmp.Or(at(m.resource, keystores), null())))
	}
	return p
}

// ManagementScript returns the shell script that applies either patch. quote turns words into a command of the shell.
func (m *Manifest) ManagementScript(quote func(words ...string) string) string {
	var calls, stops []string
	for i, dc := range itemsAt(m.resource, "spec.cassandra.datacenters") {
		access := kubectl(textAt(dc, "k8sContext"), cmp.Or(textAt(dc, "metadata.namespace"), m.Namespace))
		calls = append(calls, `"$@" `+quote(textAt(dc, "metadata.name"))+" "+quote(access...))
		stops = append(stops, fmt.Sprintf(`{"op":"add","path":"/spec/cassandra/datacenters/%d/stopped","value":'"$1"'}`, i))
	}
	if m.Kind == datacenterKind {
		calls = []string{`"$@" ` + quote(m.Name) + " " + quote(kubectl("", m.Namespace)...)}
		stops = []string{`{"op":"add","path":"/spec/stopped","value":'"$1"'}`}
	}
	if len(calls) == 0 { // an overlay of Kustomize may add them
		calls = []string{`echo "the manifest lists no data centre; give csm the output of kubectl get" >&2; exit 1`}
	}

	functions := fmt.Sprintf("patch_resource() { %s \"$@\"; }\nset_stopped() { patch_resource --type json -p '[%s]'; }\neach_datacenter() {\n  %s\n}\n",
		quote(m.patchWords()...), strings.Join(stops, ","), strings.Join(calls, "\n  "))
	return strings.NewReplacer("SECRET", ManagementSecret, "FUNCTIONS", functions).Replace(managementScript)
}

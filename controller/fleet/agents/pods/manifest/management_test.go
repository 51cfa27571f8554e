//go:build unix

package manifest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// recordingKubectl logs its calls, and answers as if the operators had finished. It knows no Secret in the namespace "bare".
const recordingKubectl = `#!/bin/sh
echo "$*" | sed 's/ --request-timeout.*//' >>calls
case "$*" in
*"-n bare get secret"*) exit 1 ;;
*'"value":true'*) echo true >stopped ;;
*'"value":false'*) echo false >stopped ;;
*spec.stopped*) echo "4/4/$(cat stopped)" ;;
*serverSecretName*) echo 4/4/management-api ;;
esac
`

// runScript closes the management API of a K8ssandraCluster whose second data centre is in a namespace.
func runScript(t *testing.T, namespace string) (calls []string, _ error) {
	m := must(Read([]byte("{kind: K8ssandraCluster, metadata: {name: prod, namespace: db}, spec: {cassandra: {datacenters: " +
		"[{metadata: {name: dc1}}, {metadata: {name: dc2, namespace: " + namespace + "}, k8sContext: far}]}}}")))

	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "kubectl"), []byte(recordingKubectl), 0o700); err != nil {
		t.Fatal(err)
	}

	script := exec.CommandContext(t.Context(), "sh", "-c", m.ManagementScript(func(words ...string) string { return strings.Join(words, " ") }), "script")
	script.Dir, script.Env = dir, []string{"PATH=" + dir + ":/usr/bin:/bin"}
	err := script.Run()
	return strings.Split(strings.TrimSpace(string(must(os.ReadFile(filepath.Join(dir, "calls"))))), "\n"), err
}

func TestTheScriptWaitsForEachDatacenterAfterEachPatch(t *testing.T) {
	const (
		patch = "-n db patch k8ssandracluster prod --type "
		first = "-n db get cassandradatacenter dc1"
		other = "--context far -n west get cassandradatacenter dc2"
	)
	stopped := func(value string) string {
		return patch + `json -p [{"op":"add","path":"/spec/cassandra/datacenters/0/stopped","value":` + value +
			`},{"op":"add","path":"/spec/cassandra/datacenters/1/stopped","value":` + value + "}]"
	}

	got, err := runScript(t, "west")
	if err != nil {
		t.Fatal(err)
	}

	want := []string{
		first + " -o name", "-n db get secret management-api -o name",
		other + " -o name", "--context far -n west get secret management-api -o name",
		patch + "merge --patch-file ./management-api.yaml --dry-run=server",
		stopped("true"), first, other,
		patch + "merge --patch-file ./management-api.yaml", first, other,
		stopped("false"), first, other,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestTheScriptStopsNothingWithoutTheSecret(t *testing.T) {
	calls, err := runScript(t, "bare")
	if err == nil || strings.Contains(strings.Join(calls, "\n"), "patch") {
		t.Errorf("got the error %v after %q, want a failure before any patch", err, calls)
	}
}

func TestOpeningTheManagementAPIUndoesItsPatch(t *testing.T) {
	m := must(Read([]byte(ownK8ssandra)))
	m = m.With(must(m.ManagementAPI())).With(m.OpenManagementAPI())

	if m.GuardsManagementAPI() || at(m.resource, "spec.reaper.httpManagement.keystores") != nil {
		t.Errorf("got\n%s\nwant no certificate for the management API", must(m.YAML()))
	}
}

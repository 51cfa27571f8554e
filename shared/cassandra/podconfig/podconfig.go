// Package podconfig holds what the agent in a pod, the controllers and the patches of a manifest must agree on.
//
// cass-operator and K8ssandra take no script, but a list of JVM options. They append one line to cassandra-env.sh for each item.
package podconfig

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/release"
)

// FirstHybridRelease is the first Cassandra whose BoringSSL has X25519MLKEM768.
var FirstHybridRelease = release.Release{Major: 5, Patch: 4}

// JVMOptions are the items of that list, by protection. The one for JMX has no effect: it records that JMX must stay closed.
var JVMOptions = map[string]string{
	nodeconfig.PostQuantum: nodeconfig.NamedGroups + " -Dcsm.post-quantum=on",
	nodeconfig.JMXClosed:   "-Dcsm.jmx=on",
}

// ScriptLine returns the line that the operators write for an item.
func ScriptLine(option string) string { return `JVM_OPTS="$JVM_OPTS ` + option + `"` }

// HasJMXOption reports whether the content of cassandra-env.sh has the item for JMX.
func HasJMXOption(script string) bool {
	return slices.Contains(strings.Split(script, "\n"), ScriptLine(JVMOptions[nodeconfig.JMXClosed]))
}

// SecuredPatch is the file with all settings of a secured ring.
const SecuredPatch = "secured.yaml"

// PatchFile names the patch that makes a pass, or undoes it. Pass 0 restores the required protections.
func PatchFile(pass int, undo bool) string {
	switch {
	case undo:
		return fmt.Sprintf("undo-%d.yaml", pass)
	case pass == 0:
		return SecuredPatch
	}
	return fmt.Sprintf("pass-%d.yaml", pass)
}

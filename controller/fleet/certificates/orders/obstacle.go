package orders

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Blocked is a node, by its full name, that cannot order for its store of this ID, because it has no name that the signer accepts.
type Blocked struct{ Node, Store string }

// Explain returns the cause and the next step.
func (b Blocked) Explain() (problem, remedy string) {
	return fmt.Sprintf("%s has no DNS name, and the signer has --dns-only", resource.Short(b.Node)),
		"run `" + b.Command() + "`, with each address that it has now"
}

// Command returns the command that gives the node a DNS name.
func (b Blocked) Command() string {
	return "csm node set-names " + resource.Short(b.Node) + " --dns NAME --ip ADDRESS"
}

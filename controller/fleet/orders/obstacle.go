package orders

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Blocked is a node, by its full name, that cannot order for its store of this ID, because it has no name that the signer accepts.
type Blocked struct{ Node, Store string }

// Explain returns the cause and the next step.
func (b Blocked) Explain() (problem, remedy string) {
	node := resource.Short(b.Node)
	return fmt.Sprintf("%s has no DNS name, and the signer has --dns-only", node),
		fmt.Sprintf("run `csm node set-names %s --dns NAME --ip ADDRESS`, with each address that it has now", node)
}

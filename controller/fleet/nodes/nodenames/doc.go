// Package nodenames holds the DNS names and addresses that a node's certificates may carry, and the rule that limits
// them for joining nodes.
package nodenames

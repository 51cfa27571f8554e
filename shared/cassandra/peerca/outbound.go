package peerca

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// WithOutboundKeystore repeats a change of the internode keystore for outbound_keystore. A node that has this key would otherwise
// dial with a certificate of the previous CA.
func WithOutboundKeystore(changes []nodeconfig.KeyChange) []nodeconfig.KeyChange {
	i := slices.IndexFunc(changes, func(c nodeconfig.KeyChange) bool {
		return c.Section == nodeconfig.InternodeSection && c.Key == "keystore"
	})
	if i < 0 {
		return changes
	}

	outbound := changes[i]
	outbound.Key = "outbound_keystore"
	return slices.Insert(slices.Clone(changes), i+1, outbound)
}

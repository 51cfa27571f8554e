package peerca

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/tlschange"
)

// WithOutboundKeystore repeats a change of the internode keystore for outbound_keystore. A node that has this key would otherwise
// dial with a certificate of the previous CA.
func WithOutboundKeystore(changes []tlschange.KeyChange) []tlschange.KeyChange {
	i := slices.IndexFunc(changes, func(c tlschange.KeyChange) bool {
		return c.Section == tlschange.InternodeSection && c.Key == "keystore"
	})
	if i < 0 {
		return changes
	}

	outbound := changes[i]
	outbound.Key = "outbound_keystore"
	return slices.Insert(slices.Clone(changes), i+1, outbound)
}

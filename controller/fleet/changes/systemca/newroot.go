package systemca

import (
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// NewRoot holds an operator's choices for a rotation. The zero value changes nothing but the root.
type NewRoot struct {
	KeyProtection string `json:"keyProtection,omitempty" enum:"hsm,vault,any" doc:"where the new root's key is made; any: encrypted in the state. Default: where the present key is"`
	KeyLost       bool   `json:"keyLost,omitempty" doc:"the present key cannot sign any more, so the present pin will not lead to the new root"`
}

// resolve returns the options for the root that follows present.
func (n NewRoot) resolve(present *authority.Issuer) (o authority.SuccessionOptions, err error) {
	o = authority.SuccessionOptions{KeyProtection: present.Holder(), KeyLost: n.KeyLost}
	if n.KeyProtection != "" {
		o.KeyProtection, err = keyring.ParseProtection(n.KeyProtection)
	}
	return o, err
}

// newRootOf reads the choices from what a command brings, so that the plan's hash covers what really happens.
func newRootOf(in *state.Deciding, c *clusterv1.StartSystemRotation) (NewRoot, error) {
	holder, err := keyring.HolderOf(in.Context(), in.Querier(), c.GetRoot().GetKey())
	return NewRoot{KeyProtection: holder.Flag(), KeyLost: len(c.NewWithOld)+len(c.OldWithNew) == 0}, err
}

// keyLost reports whether the rotation started without the old root's key.
func (r row) keyLost() bool { return r.name != "" && len(r.newWithOld) == 0 }

var placeWords = map[keyring.Protection]string{"": "the state, encrypted", keyring.HSM: "an HSM", keyring.Vault: "Vault"}

// describeKey returns the notes of a plan about the new root's key.
func describeKey(present keyring.Protection, o authority.SuccessionOptions) (notes []string) {
	if o.KeyProtection != present || present != "" {
		notes = append(notes, "the present key is in "+placeWords[present]+"; the new key is made in "+placeWords[o.KeyProtection])
	}

	switch o.KeyProtection {
	case keyring.HSM:
		notes = append(notes, "no backup of CSM holds the new key, and a restore needs it: copy it to a second token")
	case keyring.Vault:
		notes = append(notes, "every controller, and a restore, needs the section vault in controller.yaml")
	}

	if o.KeyLost {
		notes = append(notes,
			"the present pin stops working when the controllers move: then give csm, SDKs and pods the pin that start prints",
			"the rotation waits for agents that are not connected; one that you skip must rejoin",
			"a rollback is possible only in the phase distribute")
	}
	return notes
}

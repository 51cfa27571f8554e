package datadir

import (
	"testing"
)

// During init, the node reports its status before it has an identity.
func TestAnIdentityThatIsNotThereYetTrustsNobody(t *testing.T) {
	if r := (&Identity{}).Roots(); len(r) != 0 {
		t.Errorf("%v", r)
	}
}

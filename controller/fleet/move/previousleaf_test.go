package move

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/wording"
)

func TestALeafThatCannotBeRestoredHasACode(t *testing.T) {
	now, leaf, other := time.Unix(1000, 0), []byte{1}, []byte{2}

	for want, k := range map[wording.Code]*PreviousLeaf{
		wording.CopyMissing:   {Leaf: leaf},
		wording.CopyDiffers:   {Leaf: leaf, Held: other},
		wording.CopyUntrusted: {Leaf: leaf, Held: leaf},
		wording.CopyExpires:   {Leaf: leaf, Held: leaf, Anchor: other, Until: now},
		wording.AsStored:      {Leaf: leaf, Held: leaf, Anchor: other, Until: now.Add(time.Second)},
	} {
		if stored, got := k.Gone(now, true); got.Code != want {
			t.Errorf("%q: got the code %d, want %d", stored, got.Code, want)
		}
	}
}

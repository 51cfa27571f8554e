package storeupdate

import (
	"cmp"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
)

func TestALeafThatCannotBeRestoredHasACode(t *testing.T) {
	now, leaf, other := time.Unix(1000, 0), []byte{1}, []byte{2}

	for want, k := range map[cause.Code]*PreviousLeaf{
		cause.CopyMissing:   {Leaf: leaf},
		cause.CopyDiffers:   {Leaf: leaf, Held: other},
		cause.CopyUntrusted: {Leaf: leaf, Held: leaf},
		cause.CopyExpires:   {Leaf: leaf, Held: leaf, Anchor: other, Until: now},
		"":                  {Leaf: leaf, Held: leaf, Anchor: other, Until: now.Add(time.Second)},
	} {
		if got := cmp.Or(k.Gone(now, true), &cause.Cause{}).Code; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

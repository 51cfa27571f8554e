package consensus

import (
	"context"
	"testing"
	"time"
)

// votes returns the names of the voters, as this controller sees them.
func (b *box) votes() map[string]bool {
	out := map[string]bool{}
	s, err := b.node.Status(context.Background())
	if err != nil {
		b.w.t.Fatal(err)
	}
	for _, m := range s.Members {
		if m.Voter {
			out[m.Name] = true
		}
	}
	return out
}

func TestAStandByTakesTheVoteOfALostControllerAndAReaderNeverDoes(t *testing.T) {
	w := newWorld(t)
	w.tune.lostAfter = time.Second
	all := w.cluster("csm1", "csm2", "csm3")
	reader, spare := w.box("csm4"), w.box("csm5")
	reader.reader = true
	reader.join(all[0])
	spare.join(all[0])
	w.eventually("both have the whole state", func() bool {
		return reader.store.Applied() >= all[0].store.Applied() && spare.store.Applied() >= all[0].store.Applied()
	})
	w.eventually("the reader is known as one", func() bool {
		s, err := w.leader().node.Status(t.Context())
		if err != nil {
			return false
		}
		for _, m := range s.Members {
			if m.Name == "csm4" {
				return m.State == "reader"
			}
		}
		return false
	})
	if got := w.leader().votes(); len(got) != 3 || got["csm4"] || got["csm5"] {
		t.Fatalf("votes without need: %v", got)
	}
	lost := w.follower() // one of the first three
	lost.kill()
	w.eventually("the stand-by votes in place of "+lost.name, func() bool {
		got := w.leader().votes()
		return len(got) == 3 && got["csm5"] && !got[lost.name] && !got["csm4"]
	})
	lost.start()
	w.eventually(lost.name+" is back", func() bool { return lost.store.Applied() >= w.leader().store.Applied() })
	w.leader().mustWrite("after")
	if got := w.leader().votes(); len(got) != 3 || got[lost.name] {
		t.Errorf("it stands by now: %v", got)
	}
	w.identical(w.leader(), 5)
}

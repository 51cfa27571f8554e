package ringdb

import (
	"math/big"
	"testing"
	"time"
)

func TestSlicesCoverEachTokenOnce(t *testing.T) {
	for partitioner, want := range map[string][2]string{
		"org.apache.cassandra.dht.Murmur3Partitioner": {"-9223372036854775808", "9223372036854775807"},
		"org.apache.cassandra.dht.RandomPartitioner":  {"0", "170141183460469231731687303715884105728"},
	} {
		next, _ := new(big.Int).SetString(want[0], 10)
		var last *big.Int

		// Cassandra answers for at most 700 parts, and quickly for half of that.
		for s := (slicer{}); !s.isDone(); {
			part := s.slice()
			if part.to-part.from > 700 {
				if !s.narrow() {
					t.Fatalf("%s: gave up at %v", partitioner, part)
				}
				continue
			}

			var first *big.Int
			if first, last, _ = part.tokens(partitioner); first.Cmp(next) != 0 {
				t.Fatalf("%s: got a slice from %v, want it from %v", partitioner, first, next)
			}
			next.Add(last, big.NewInt(1))
			s.advance(time.Duration(part.to-part.from) * quickSlice / 350)
		}

		if got := last.String(); got != want[1] {
			t.Errorf("%s: got the last token %s, want %s", partitioner, got, want[1])
		}
	}
}

func TestAHungReplicaEndsTheTriesAndKeepsThePlace(t *testing.T) {
	s, tries := slicer{next: 1000}, 1
	for s.slice(); s.narrow(); s.slice() {
		tries++
	}
	if tries != maxTimeouts+1 || s.next != 1000 {
		t.Errorf("got %d tries and the place %d, want %d and 1000", tries, s.next, maxTimeouts+1)
	}

	for range 12 {
		s.advance(time.Millisecond)
	}
	if !s.isDone() {
		t.Errorf("got the place %d after twelve quick slices, want the end", s.next)
	}
}

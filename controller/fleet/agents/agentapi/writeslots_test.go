package agentapi

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestACrowdOfWritesTakesTurnsAndTheLateOnesWriteNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slots := make(writeSlots, 2)
		var written, refused atomic.Int32
		slowWrite := func() error {
			time.Sleep(2 * time.Second)
			written.Add(1)
			return nil
		}

		var crowd sync.WaitGroup
		for range 10 {
			crowd.Go(func() {
				if err := slots.run(t.Context(), 5*time.Second, slowWrite); fault.Is(err, fault.Unavailable) {
					refused.Add(1)
				}
			})
		}
		crowd.Wait()

		if written.Load() != 6 || refused.Load() != 4 {
			t.Errorf("got %d written and %d refused, want 6 and 4", written.Load(), refused.Load())
		}
	})
}

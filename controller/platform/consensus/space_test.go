package consensus

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/region"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func smallDisk(share float64) diskspace.Free {
	return diskspace.Free{Share: share, Bytes: uint64(share * 1e9)}
}

func TestDisksThatFillAlikeAreAnnouncedAndRefuseRevocationsLast(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var percent atomic.Int64
	percent.Store(10)
	w.tune.diskFree = func(string) (diskspace.Free, error) { return smallDisk(float64(percent.Load()) / 100), nil }
	a := w.cluster("a", "b", "c")[0]
	a.mustWrite("token")

	w.eventually("all three disks are announced, as advice", func() bool {
		s, err := a.node.Status(t.Context())
		return err == nil && len(FillingDisks(s.Members)) == 3 && len(s.Problems) == 0
	})

	percent.Store(4)
	for _, b := range w.boxes {
		w.eventually(b.name+" cannot write", func() bool { return b.node.Health().CannotWrite != nil })
		w.eventually(b.name+" shows a read-only region", func() bool { return b.node.Regions()[0].Ability == region.Read })
	}
	w.eventually("a write is refused", func() bool { return fault.HasReason(a.write("more", time.Second), "disk-low") })
	w.eventually("a revocation is taken", func() bool { return a.node.RevokeJoinToken(t.Context(), "token", "tester") == nil })

	percent.Store(0)
	w.eventually("a full disk is not shown as unknown", func() bool { return a.node.diskLevel() == diskspace.Full && a.node.Health().DiskFree > 0 })

	percent.Store(1)
	for kind := range revocations {
		w.eventually(kind+" is refused", func() bool { return a.node.unfit(kind) != nil })
	}
}

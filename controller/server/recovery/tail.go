package recovery

import (
	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/stopped"
	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/recovery/era"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// lastIndex returns the newest entry of the log or the state. It refuses a tail that the conversion cannot apply faithfully.
func (s *survivor) lastIndex(store *state.Store) (uint64, error) {
	commands := 0
	last, err := stopped.Tail(string(s.dir), store.Applied(), func(l *raft.Log) error {
		if l.Type == raft.LogCommand {
			commands++
		}
		return nil
	})
	if err != nil {
		return 0, err
	}

	if store.IsBelowFloor() && commands > conversion.MaxTail {
		return 0, fault.New(fault.Refused, "conversion-failed", "the state of %s is from an earlier release, and lacks %d commands of its log",
			s.in.Name, commands).Do("recover with that release, and upgrade afterwards; or recover on another controller")
	}
	return max(last, store.Applied()), nil
}

// replay applies the log entries that are not yet in the state, because a majority may have acknowledged some of them.
func (s *survivor) replay(r *era.Era) error {
	const batchSize = 512

	var batch []*raft.Log
	flush := func() {
		outcomes := r.Store.ApplyBatch(batch)
		if r.IsConverted {
			r.Refused = append(r.Refused, conversion.Refusals(batch, outcomes)...)
		}
		batch = nil
	}

	_, err := stopped.Tail(string(s.dir), r.Store.Applied(), func(l *raft.Log) error {
		if batch = append(batch, l); len(batch) == batchSize {
			flush()
		}
		return nil
	})
	if len(batch) > 0 {
		flush()
	}
	return err
}

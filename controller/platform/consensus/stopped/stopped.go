// Package stopped reads the raft log of a stopped controller, and installs a state in its folder.
package stopped

import (
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/wal"
)

// Seed is a state from which a single controller starts a new quorum.
type Seed struct {
	DataDir, NodeID, Advertise string
	// Index and Term identify the last entry in the state.
	Index, Term uint64
	// Write streams the state in the form of a snapshot.
	Write func(io.Writer) error
}

// Plant installs a state in a stopped controller's data folder, as a raft snapshot with that controller as the only
// voter. The snapshot's rename is the commit point. A crash before it keeps the old state. After it, the next Prepare
// empties the log and restores the state from the snapshot.
func Plant(s Seed) (err error) {
	log, err := wal.Open(startup.LogDir(s.DataDir), nil)
	if err != nil {
		return err
	}
	// Raise the stored term, so that earlier votes do not count and terms in the log keep increasing.
	term, err := log.GetUint64(termKey)
	if err == nil && term < s.Term {
		err = log.SetUint64(termKey, s.Term)
	}
	if err = errors.Join(err, log.Close()); err != nil {
		return fmt.Errorf("plant a state: %w", err)
	}
	snaps, err := startup.Snapshots(s.DataDir, nil)
	if err != nil {
		return err
	}
	_, codec := raft.NewInmemTransport("") // used only to encode addresses
	conf := raft.Configuration{Servers: []raft.Server{{Suffrage: raft.Voter, ID: raft.ServerID(s.NodeID),
		Address: raft.ServerAddress(s.Advertise)}}}
	sink, err := snaps.Create(raft.SnapshotVersionMax, s.Index, s.Term, conf, s.Index, codec)
	if err != nil {
		return fmt.Errorf("plant a state: %w", err)
	}
	if err := s.Write(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

var termKey = []byte("CurrentTerm")

// Term returns the current raft term stored by a stopped controller.
func Term(dataDir string) (uint64, error) {
	log, err := wal.Open(startup.LogDir(dataDir), nil)
	if err != nil {
		return 0, err
	}
	defer log.Close()
	return log.GetUint64(termKey)
}

// Tail calls take for each entry after the given index in a stopped controller's log, in order. It returns the log's
// last index.
func Tail(dataDir string, after uint64, take func(*raft.Log) error) (last uint64, err error) {
	log, err := wal.Open(startup.LogDir(dataDir), nil)
	if err != nil {
		return 0, err
	}
	defer log.Close()
	if last, err = log.LastIndex(); err != nil {
		return last, err
	}
	first, err := log.FirstIndex()
	if err != nil {
		return last, err
	}
	for i := max(after+1, first); i <= last && last > 0; i++ {
		var l raft.Log
		if err := log.GetLog(i, &l); err != nil {
			return last, err
		}
		if err := take(&l); err != nil {
			return last, err
		}
	}
	return last, nil
}

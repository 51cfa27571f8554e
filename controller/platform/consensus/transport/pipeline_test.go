package transport_test

import (
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
)

func plainTransport(t *testing.T) *raft.NetworkTransport {
	n, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Minute, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	return n
}

func TestARefusedEntryDoesNotLeaveTheLeaderWaiting(t *testing.T) {
	leader, follower := transport.Replication{NetworkTransport: plainTransport(t)}, plainTransport(t)
	if _, ok := any(leader).(raft.WithPreVote); !ok {
		t.Error("raft would run without pre-votes")
	}
	go func() {
		for n := 0; ; n++ {
			select {
			case rpc := <-follower.Consumer():
				rpc.Respond(&raft.AppendEntriesResponse{Success: n < 2}, nil)
			case <-t.Context().Done():
				return
			}
		}
	}()
	p, err := leader.AppendEntriesPipeline("follower", follower.LocalAddr())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for err := error(nil); err == nil; {
			_, err = p.AppendEntries(&raft.AppendEntriesRequest{PrevLogEntry: 1}, &raft.AppendEntriesResponse{})
		}
	}()
	for i, want := range []bool{true, true, false} { // raft reads no further
		if got := (<-p.Consumer()).Response().Success; got != want {
			t.Fatalf("answer %d: %v", i, got)
		}
	}
	select {
	case <-ended:
	case <-time.After(30 * time.Second):
		t.Fatal("the sender still waits")
	}
}

func TestABusyFollowerIsToldOfCommitsInSteps(t *testing.T) {
	follower := plainTransport(t)
	p, err := transport.Replication{NetworkTransport: plainTransport(t)}.AppendEntriesPipeline("follower", follower.LocalAddr())
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	tell := func(committed uint64, entries ...*raft.Log) uint64 {
		if _, err := p.AppendEntries(&raft.AppendEntriesRequest{PrevLogEntry: 1, Entries: entries, LeaderCommitIndex: committed},
			&raft.AppendEntriesResponse{}); err != nil {
			t.Fatal(err)
		}
		rpc := <-follower.Consumer()
		rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
		<-p.Consumer()
		return rpc.Command.(*raft.AppendEntriesRequest).LeaderCommitIndex
	}
	began := time.Now()
	var committed uint64
	for steps := 0; steps < 3; {
		committed++
		switch told := tell(committed, &raft.Log{}); {
		case told > committed, time.Since(began) > time.Minute:
			t.Fatalf("%d is committed, and the follower is told %d", committed, told)
		case told == committed:
			steps++
		}
	}
	if took := time.Since(began); took < 100*time.Millisecond {
		t.Errorf("three steps within %s", took)
	}
	if told := tell(committed + 1); told != committed+1 {
		t.Errorf("without entries it is told %d of %d", told, committed+1)
	}
}

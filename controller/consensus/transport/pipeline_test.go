package transport_test

import (
	"io"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/consensus/transport"
)

func TestARefusedEntryDoesNotLeaveTheLeaderWaiting(t *testing.T) {
	listen := func() *raft.NetworkTransport {
		n, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Minute, io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { n.Close() })
		return n
	}
	leader, follower := transport.Replication{NetworkTransport: listen()}, listen()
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

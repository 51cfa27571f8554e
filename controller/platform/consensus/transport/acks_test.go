package transport_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
)

// leaderAndFollower returns a leader's transport, a function that sends a request through it, and the follower's inbox.
func leaderAndFollower(t *testing.T) (*transport.Acks, func(*raft.AppendEntriesRequest) <-chan error, <-chan raft.RPC) {
	follower := plainTransport(t)
	acks := transport.NewAcks(transport.NewGate(transport.Replication{NetworkTransport: plainTransport(t)},
		func() bool { return false }, func(uint64) bool { return true }, t.Context().Done()))

	send := func(r *raft.AppendEntriesRequest) <-chan error {
		done := make(chan error, 1)
		go func() { done <- acks.AppendEntries("b", follower.LocalAddr(), r, &raft.AppendEntriesResponse{}) }()
		return done
	}
	return acks, send, follower.Consumer()
}

func accept(rpc raft.RPC) { rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil) }

func TestOnlyTheAnswerToALaterRequestProvesLeadership(t *testing.T) {
	acks, send, inbox := leaderAndFollower(t)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	follows := func(term uint64, since time.Time) bool {
		return acks.Await(ended, []raft.ServerID{"b"}, 1, term, since)
	}

	done := send(&raft.AppendEntriesRequest{Term: 4})
	early := <-inbox
	asked := time.Now()
	accept(early)
	<-done
	if follows(4, asked) {
		t.Error("the answer to an earlier heartbeat counts")
	}

	done = send(&raft.AppendEntriesRequest{Term: 4})
	refusal := <-inbox
	refusal.Respond(&raft.AppendEntriesResponse{Term: 5}, nil)
	<-done
	if follows(4, asked) {
		t.Error("a refusal counts")
	}

	done = send(&raft.AppendEntriesRequest{Term: 4})
	accept(<-inbox)
	<-done
	if !follows(4, asked) {
		t.Error("the answer to a later heartbeat does not count")
	}
	if follows(6, asked) {
		t.Error("an answer in another term counts")
	}
}

func TestEntriesThatFailedAreSentAgainWhenTheFollowerAnswers(t *testing.T) {
	_, send, inbox := leaderAndFollower(t)
	entries := send(&raft.AppendEntriesRequest{Term: 4, PrevLogEntry: 7})
	failing := <-inbox
	failing.Respond(&raft.AppendEntriesResponse{}, errors.New("not started"))

	heartbeat := send(&raft.AppendEntriesRequest{Term: 4})
	for {
		select {
		case rpc := <-inbox:
			accept(rpc)
		case <-heartbeat:
			heartbeat = send(&raft.AppendEntriesRequest{Term: 4})
		case err := <-entries:
			if err != nil {
				t.Errorf("got %v, want no failure that raft would pause after", err)
			}
			return
		}
	}
}

package transport_test

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
)

func TestARefusedPreVoteIsRequestedOnceMore(t *testing.T) {
	yes, no, newer := raft.RequestPreVoteResponse{Term: 5,
		Granted: true}, raft.RequestPreVoteResponse{Term: 4}, raft.RequestPreVoteResponse{Term: 6}
	for name, answers := range map[string][]raft.RequestPreVoteResponse{"granted": {yes}, "granted later": {no, yes},
		"refused": {no, no}, "a newer term": {newer}} {
		candidate, voter := transport.Replication{NetworkTransport: plainTransport(t)}, plainTransport(t)
		go func() {
			for _, a := range answers {
				rpc := <-voter.Consumer()
				rpc.Respond(&a, nil)
			}
		}()
		var got raft.RequestPreVoteResponse
		err := candidate.RequestPreVote("voter", voter.LocalAddr(), &raft.RequestPreVoteRequest{Term: 5}, &got)
		if want := answers[len(answers)-1]; err != nil || got.Granted != want.Granted || got.Term != want.Term {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

package node

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// polled is a Reloader that does nothing. It is used when only Cassandra's own poll reloads the stores.
type polled struct{}

func (polled) Reload(context.Context) (reload.Output, error) { return reload.Output{}, nil }

// pollWait is a move that waits for Cassandra's poll.
type pollWait struct {
	store string
	until time.Time
}

// reloader returns the Reloader for the installer.
func (n *Node) reloader() noting {
	if n.o.Instance.Reload.Polls() {
		return noting{polled{}, n.links}
	}
	return noting{n.o.Reloader, n.links}
}

// awaitsPoll publishes that a store waits for Cassandra's poll. The installer calls it on the main loop when the wait
// starts, at each check, and when the wait ends.
func (n *Node) awaitsPoll(store string, until time.Time) {
	n.waits = pollWait{store, until}
	if store != "" {
		n.note(store, decide.Action{Do: decide.Wait, Wants: decide.Install, Reason: "poll-awaited",
			Message: "the files are written; waits for Cassandra's own look at its files, at most until " +
				until.UTC().Format(time.RFC3339), Again: until})
	}
	n.prepareHello()
	n.sendFacts()
	n.publish()
}

// reloadFacts describes how the node reloads. The controllers give a node more time if it waits for Cassandra's poll.
func (n *Node) reloadFacts() *agentv1.ReloadFacts {
	r := n.o.Instance.Reload
	f := &agentv1.ReloadFacts{Way: r.Way}
	switch {
	case len(r.Command) > 0:
		f.Way = "command"
	case r.Way == "":
		f.Way = string(reload.Auto)
	}
	if r.Polls() {
		f.Within = durationpb.New(install.PollBound)
	}
	if n.waits.store != "" {
		f.Waits, f.Until = n.waits.store, timestamppb.New(n.waits.until)
	}
	return f
}

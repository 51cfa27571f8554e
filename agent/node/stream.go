package node

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func fingerprint(der []byte) []byte {
	s := sha256.Sum256(der)
	return s[:]
}

func itoa(n int64) string { return strconv.FormatInt(n, 10) }

// storeChanged reports whether the files differ from those that the installer wrote.
func storeChanged(f *agentv1.StoreFacts) bool {
	return f.State == agentv1.InstallState_INSTALL_STATE_FAILED && strings.HasPrefix(f.Detail, "store-changed") ||
		f.Detail == install.DetailReencoded
}

// The methods below implement connection.Handler. They only store the message and wake the main loop.

// Hello returns the first message of a stream.
func (n *Node) Hello() *agentv1.Hello {
	n.mu.Lock()
	defer n.mu.Unlock()
	// Use the current time: the snapshot may be as old as the running step.
	a := proto.CloneOf(n.snapshot.Agent)
	a.Clock = timestamppb.New(n.o.Clock.Now())
	return &agentv1.Hello{Agent: a, Instance: n.snapshot.Instance, Stores: n.snapshot.Stores,
		HighestGeneration: n.folder.Highest(), Trusts: n.trusts()}
}

// Target accepts a target, unless it is older than the newest one ever accepted.
func (n *Node) Target(t *agentv1.Target) {
	if err := n.folder.Raise(t.Generation); err != nil {
		n.log.Warn("target refused", "generation", t.Generation, "error", err)
		return
	}
	if err := n.folder.KeepStop(t.Frozen, t.Released); err != nil {
		n.log.Error("failed to store the freeze: after a restart without controllers the agent would not know it", "error", err)
	}
	n.mu.Lock()
	news := t != n.target // after a reconnect, the client passes an unchanged target on again
	n.target, n.roots, n.wanted, n.frozenBy, n.released = t, t.Anchors, nil, t.Frozen, t.Released
	for _, a := range t.Anchors {
		n.wanted = append(n.wanted, hex.EncodeToString(fingerprint(a)))
	}
	n.online.LastContact = n.o.Clock.Now()
	n.askHealth(t.Look)
	n.mu.Unlock()
	if t.Protection != nil {
		n.protections.wake()
	}
	select {
	case n.newTarget <- struct{}{}:
	default:
	}
	n.log.Info("target", "generation", t.Generation, "stores", len(t.Stores), "frozen", t.Frozen.GetActive())
	if news {
		n.poke()
	}
}

// ProofTask queues a probe of a neighbour. If the queue is full it drops the task, and the controller asks another node
// after its timeout.
func (n *Node) ProofTask(t *agentv1.ProofTask) {
	n.mu.Lock()
	known := n.doing[t.Task]
	n.doing[t.Task] = true
	n.mu.Unlock()
	if known {
		return
	}
	select {
	case n.tasks <- t:
	default:
		n.log.Warn("too many verification requests at once", "task", t.Task)
		n.doneTask(t.Task)
	}
}

func (n *Node) doneTask(task string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.doing, task)
}

// ProofResult passes a neighbour's proof to the waiting install. It buffers a proof that arrives before its task ID is
// known.
func (n *Node) ProofResult(r *agentv1.ProofResult) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.waiting[r.Task]; c != nil {
		delete(n.waiting, r.Task)
		c <- r.Proof // buffered by one
		return
	}
	if len(n.early) >= 64 {
		clear(n.early)
	}
	n.early[r.Task] = r.Proof
}

// expect returns the channel that delivers the proof for a task.
func (n *Node) expect(task string) <-chan *agentv1.Proof {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := make(chan *agentv1.Proof, 1)
	if p := n.early[task]; p != nil {
		delete(n.early, task)
		c <- p
		return c
	}
	n.waiting[task] = c
	return c
}

func (n *Node) forget(tasks []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, t := range tasks {
		delete(n.waiting, t)
	}
}

// Control handles suspension, the controller's time and hints.
func (n *Node) Control(c *agentv1.Control) {
	now := n.o.Clock.Now()
	n.mu.Lock()
	n.suspended = ""
	if c.Suspended {
		n.suspended = c.Reason
		if n.suspended == "" {
			n.suspended = "no reason given"
		}
	}
	far := false
	if c.ServerTime != nil {
		n.skew = n.skew.measure(read(n.o.Clock), c.ServerTime.AsTime())
		far = n.skew.by.Abs() > decide.MaxSkew
	}
	if len(c.Bundle) > 0 {
		n.succession.roots = c.Bundle
	}
	n.askRenewal(c.RenewWithinMs)
	n.reopen = n.reopen || c.ClaimsOpen
	n.wantScan = n.wantScan || c.SendInventory
	n.online.LastContact = now
	n.mu.Unlock()
	if far && n.client != nil {
		// This controller accepted our clock when the stream opened, so one of the two clocks has been set since. Let
		// another controller decide.
		n.log.Warn("the clock of the controller differs too much from this host's; trying another controller", "says",
			c.ServerTime.AsTime())
		n.client.Reconnect()
	}
	if c.Suspended {
		n.log.Error("this agent is suspended", "reason", c.Reason)
	}
	n.poke()
}

// Connected records that a stream is open.
func (n *Node) Connected(controller string) {
	now := n.o.Clock.Now()
	n.mu.Lock()
	// A suspension stays in force until the controller's first message, which is a Control. That also wakes the main loop.
	n.online = nodestatus.Link{Connected: true, Controller: controller, Since: now, LastContact: now}
	n.revoked = false
	n.reopen = true // this controller does not know what another one refused
	n.mu.Unlock()
}

// Disconnected records that no stream is open.
func (n *Node) Disconnected(why error) {
	now := n.o.Clock.Now()
	n.mu.Lock()
	if n.online.Connected || n.online.Since.IsZero() {
		n.online.Since = now
	}
	// Each step rewrites the status file, which is not worth it for the same failure at another controller, or for another
	// way of being unreachable. The next tick writes those.
	news := n.online.Connected || n.online.Error == "" ||
		!fault.HasReason(why, "unreachable") && connection.Kind(why) != connection.Kind(errors.New(n.online.Error))
	n.online.Connected, n.online.Controller, n.skew = false, "", skew{}
	n.revoked = n.revoked || fault.HasReason(why, "agent-revoked")
	if why != nil {
		n.online.Error = why.Error()
	}
	n.mu.Unlock()
	if news {
		n.poke()
	}
}

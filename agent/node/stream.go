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
	"github.com/cassandra-security-manager/csm/agent/relay"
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

// streamHandler implements connection.Handler. It only stores each message, and wakes the goroutine that needs it.
type streamHandler struct {
	*shared
	relay  *relay.Relay
	tasks  *proofTasks
	proofs *proofInbox
}

func newStreamHandler(sh *shared, proofs *proofInbox) *streamHandler {
	return &streamHandler{shared: sh, proofs: proofs, relay: relay.New(sh.relayPort, sh.log),
		tasks: &proofTasks{queue: make(chan *agentv1.ProofTask, 32), doing: map[string]bool{}}}
}

// Hello returns the first message of a stream.
func (st *streamHandler) Hello() *agentv1.Hello {
	st.mu.Lock()
	defer st.mu.Unlock()
	// Use the current time: the snapshot may be as old as the running step.
	a := proto.CloneOf(st.snapshot.Agent)
	a.Clock = timestamppb.New(st.o.Clock.Now())
	return &agentv1.Hello{Agent: a, Instance: st.snapshot.Instance, Stores: st.snapshot.Stores,
		HighestGeneration: st.folder.Highest(), Trusts: st.trusts()}
}

// Target accepts a target, unless it is older than the newest one ever accepted.
func (st *streamHandler) Target(t *agentv1.Target) {
	if err := st.folder.Raise(t.Generation); err != nil {
		st.log.Warn("target refused", "generation", t.Generation, "error", err)
		return
	}
	if err := st.folder.KeepStop(t.Frozen, t.Released); err != nil {
		st.log.Error("failed to store the freeze: after a restart without controllers the agent would not know it", "error", err)
	}
	st.mu.Lock()
	news := t != st.target // after a reconnect, the client passes an unchanged target on again
	st.target, st.wanted, st.frozenBy, st.released = t, nil, t.Frozen, t.Released
	for _, a := range t.Anchors {
		st.wanted = append(st.wanted, hex.EncodeToString(fingerprint(a)))
	}
	st.online.LastContact = st.o.Clock.Now()
	st.askHealth(t.Look)
	st.mu.Unlock()
	if t.Protection != nil {
		st.proofsAsked.send()
	}
	st.newTarget.send()
	st.log.Info("target", "generation", t.Generation, "stores", len(t.Stores), "frozen", t.Frozen.GetActive())
	if news {
		st.poke()
	}
}

// ProofTask queues a probe of a neighbour. If the queue is full it drops the task, and the controller asks another node
// after its timeout.
func (st *streamHandler) ProofTask(t *agentv1.ProofTask) {
	if isFull := st.tasks.add(t); isFull {
		st.log.Warn("too many verification requests at once", "task", t.Task)
	}
}

// ProofResult passes a neighbour's proof to the waiting install.
func (st *streamHandler) ProofResult(r *agentv1.ProofResult) { st.proofs.deliver(r) }

// Control handles suspension, the controller's time and hints.
func (st *streamHandler) Control(c *agentv1.Control) {
	now := st.o.Clock.Now()
	st.mu.Lock()
	st.suspended = ""
	if c.Suspended {
		st.suspended = c.Reason
		if st.suspended == "" {
			st.suspended = "no reason given"
		}
	}
	far := false
	if c.ServerTime != nil {
		st.skew = st.skew.measure(read(st.o.Clock), c.ServerTime.AsTime())
		far = st.skew.by.Abs() > decide.MaxSkew
	}
	if len(c.Bundle) > 0 {
		st.succession.roots = c.Bundle
	}
	st.askRenewal(c.RenewWithinMs)
	st.reopen = st.reopen || c.ClaimsOpen
	st.wantScan = st.wantScan || c.SendInventory
	st.online.LastContact = now
	st.mu.Unlock()
	if far && st.client != nil {
		// This controller accepted our clock when the stream opened, so one of the two clocks has been set since. Let
		// another controller decide.
		st.log.Warn("the clock of the controller differs too much from this host's; trying another controller", "says",
			c.ServerTime.AsTime())
		st.client.Reconnect()
	}
	if c.Suspended {
		st.log.Error("this agent is suspended", "reason", c.Reason)
	}
	st.poke()
}

// Connected records that a stream is open.
func (st *streamHandler) Connected(controller string) {
	now := st.o.Clock.Now()
	st.mu.Lock()
	// A suspension stays in force until the controller's first message, which is a Control. That also wakes the main loop.
	st.online = nodestatus.Link{Connected: true, Controller: controller, Since: now, LastContact: now}
	st.revoked = false
	st.reopen = true // this controller does not know what another one refused
	st.mu.Unlock()
}

// Disconnected records that no stream is open.
func (st *streamHandler) Disconnected(why error) {
	now := st.o.Clock.Now()
	st.mu.Lock()
	if st.online.Connected || st.online.Since.IsZero() {
		st.online.Since = now
	}
	// Each step rewrites the status file, which is not worth it for the same failure at another controller, or for another
	// way of being unreachable. The next tick writes those.
	news := st.online.Connected || st.online.Error == "" ||
		!fault.HasReason(why, "unreachable") && connection.Kind(why) != connection.Kind(errors.New(st.online.Error))
	st.online.Connected, st.online.Controller, st.skew = false, "", skew{}
	st.revoked = st.revoked || fault.HasReason(why, "agent-revoked")
	if why != nil {
		st.online.Error = why.Error()
	}
	st.mu.Unlock()
	if news {
		st.poke()
	}
}

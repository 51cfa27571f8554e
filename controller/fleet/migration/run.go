package migration

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// run is a migration as the state stores it. Its exported fields are the stored JSON. Times are Unix milliseconds.
type run struct {
	name     string
	revision uint64
	// members are sorted by name.
	members []*member

	Spec            Spec
	Creator, Reason string
	State, Note     string
	Created, Since  int64
	Ended           int64

	// Level is the number of passes that the nodes are being taken to: 0 is how the ring was found. It falls on the way back.
	Level int
	Back  bool
	// Turning is true from the command "back" until the first pass back begins. Nodes may then be at two levels.
	Turning bool
	// Progress is when a pass last began or a node last finished.
	Progress int64

	// Look is the migration's newest health request, made at Asked. Handshake says that it includes handshakes.
	Look      uint64
	Asked     int64
	Handshake bool
	// Watched is since when all nodes have listed their clients, and Listed when they last did.
	Watched, Listed int64
	// Allowed are the clients that do not block the next pass: networks, or allClients.
	Allowed []string
}

// member is a node in a migration.
type member struct {
	node string
	// Origin are the node's settings at level 0.
	Origin tlschange.Settings
	// Step is the step that the node was given in this pass, or 0.
	Step  uint64
	Force bool
	Done  bool
	// Until is the end of the node's leave to call its hook. It is not 0 while the node may be restarting.
	Until int64
}

func (r *run) member(node string) *member {
	if i, ok := slices.BinarySearchFunc(r.members, node, func(m *member, n string) int { return strings.Compare(m.node, n) }); ok {
		return r.members[i]
	}
	return nil
}

// settings returns what a member has at a level, or nil if the migration changes no settings.
func (r *run) settings(m *member, level int) *tlschange.Settings {
	if r.Spec.Goal == Restart {
		return nil
	}
	return new(m.Origin.After(level, r.Spec.VerifyEndpoints))
}

// changes reports whether differ holds for the settings of any member at two levels.
func (r *run) changes(from, to int, differ func(a, b tlschange.Settings) bool) bool {
	return r.Spec.Goal != Restart &&
		slices.ContainsFunc(r.members, func(m *member) bool { return differ(*r.settings(m, from), *r.settings(m, to)) })
}

// needs reports whether a pass restarts any node.
func (r *run) needs(pass int) bool {
	return r.Spec.Goal == Restart || r.changes(pass-1, pass, func(a, b tlschange.Settings) bool { return a != b })
}

// nextLevel returns the level after the current one. It skips passes that change nothing, and reports false at the end.
func (r *run) nextLevel() (int, bool) {
	for pass := r.Level; r.Back && pass > 0; pass-- {
		if r.needs(pass) {
			return pass - 1, true
		}
	}
	for pass := r.Level + 1; !r.Back && pass <= r.Spec.lastPass(); pass++ {
		if r.needs(pass) {
			return pass, true
		}
	}
	return 0, false
}

// passTo returns the pass that a change to a level makes or undoes.
func (r *run) passTo(level int) int {
	if r.Back {
		return level + 1
	}
	return level
}

func (r *run) setState(to, note string, now time.Time) {
	r.State, r.Note, r.Since, r.Ended = to, note, now.UnixMilli(), 0
	if to == Done || to == RolledBack || to == Aborted {
		r.Ended = r.Since
	}
}

// target returns what the member's agent is told, or nil after the end.
func (r *run) target(m *member) *agentv1.MigrationTarget {
	if r.Ended != 0 {
		return nil
	}
	t := &agentv1.MigrationTarget{Handshake: r.Handshake}
	if m.Step != 0 {
		t.Step, t.Settings, t.Force = m.Step, r.settings(m, r.Level).Proto(), m.Force
	}
	if m.Until != 0 && r.State == Running && !r.Turning {
		t.RestartUntil = timestamppb.New(time.UnixMilli(m.Until))
	}
	return t
}

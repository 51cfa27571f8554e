package securing

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// run is the stored form of a migration. Its exported fields are stored as JSON. Times are Unix milliseconds.
type run struct {
	name     string
	revision uint64
	// members are sorted by name. stored has them as the state does.
	members []*member
	stored  []member

	Spec            Spec
	Creator, Reason string
	State, Note     string
	Created, Since  int64
	Ended           int64

	// Level selects the settings that the nodes should have now: those after pass number Level. Level 0 means the original
	// settings. Level decreases during a rollback, when Back is true.
	Level int
	Back  bool
	// Turning is true from the command "back" until the first pass of the rollback begins. Nodes may then be at two levels.
	Turning bool
	// Progress is when a pass last began or a node last finished.
	Progress int64
	// Last is the node whose restart began last.
	Last string `json:",omitempty"`
	// RepairsSince is when a restart last began to wait for repairs. In a pass that goes by rack, all of RepairsRack share that wait.
	RepairsSince int64  `json:",omitempty"`
	RepairsRack  string `json:",omitempty"`
	// Timed restarts have taken TimedMs in all.
	Timed   int   `json:",omitempty"`
	TimedMs int64 `json:",omitempty"`

	// HealthSeq is the number of the newest health request, and Asked its time. Handshake is true if the agents must also test a
	// mutual handshake.
	HealthSeq uint64 `json:"Look"`
	Asked     int64
	Handshake bool
	// Watching is true while the agents report changes unasked, so that their answers to HealthSeq stay valid. WitnessSeq is the newest
	// request to a few nodes since the last restart, or 0, and WitnessAsked its time.
	Watching     bool   `json:",omitempty"`
	WitnessSeq   uint64 `json:"WitnessLook,omitempty"`
	WitnessAsked int64  `json:",omitempty"`
	// Awaited lists the restarting nodes while the run waits for nothing else. Their permissions end by AwaitedUntil.
	Awaited      []string `json:",omitempty"`
	AwaitedUntil int64    `json:",omitempty"`
	// Asleep is true while the next restart waits for a window.
	Asleep bool `json:",omitempty"`
	// All nodes have listed their clients from Watched until Listed, with no gap longer than maxListingGap.
	Watched, Listed int64
	// Allowed holds the clients that do not block the next pass, as networks, allClients or medusa.
	Allowed []string
	// Excused are those that were allowed when the current pass began.
	Excused []string `json:",omitempty"`
	// Promise is nil if the plan has made none, or the operator has accepted any outage of data.
	Promise *promise `json:",omitempty"`
	// KeepsLogins is true if the plan has named no outage of logins, and the operator has not accepted one.
	KeepsLogins bool `json:",omitempty"`
	// Secure is nil unless the goal is Secure.
	Secure *securing `json:",omitempty"`
}

// member is a node in a migration.
type member struct {
	node string
	// Origin holds the node's settings at level 0.
	Origin nodeconfig.Settings
	// Step identifies the node's step in this pass. It is 0 until the node gets one.
	Step  uint64
	Force bool
	Done  bool
	// Until is when the node's permission to call its restart hook expires. It stays non-zero while the node may be restarting.
	Until int64
	// Weakened is true if the node lacked required protections at the start. Origin has them.
	Weakened bool `json:",omitempty"`
	// LocalLoginsFrom is the first level with StageLocalLogins, or 0 if the stage leaves the node alone.
	LocalLoginsFrom int `json:",omitempty"`
	// QuorumLoginsFrom is the same for StageQuorumLogins.
	QuorumLoginsFrom int `json:",omitempty"`
	// RestorePortFrom is the same for the stage restore-port.
	RestorePortFrom int `json:",omitempty"`
	// KeepsQuorum is true if the plan has promised that the node's restart is no outage, and the operator has not given that up.
	KeepsQuorum bool `json:",omitempty"`
	// HealthSeq is the newest health request that went to this node and a few others. Recent is true if it was among the last to restart.
	HealthSeq uint64 `json:"Look,omitempty"`
	Recent    bool   `json:",omitempty"`
}

// securing is the stored part of a run that only the goal Secure has.
type securing struct {
	// Skipped are the stages that the operator left out, and those that need them. Had are those that the ring had at the start.
	Skipped, Had []string
	// Alone is true as long as the ring has had only one node, and so no links to encrypt in a pass of their own.
	Alone bool
	// Stepwise is true if the run has optional stages, and the links used TLS at its start.
	Stepwise bool `json:",omitempty"`
	// ThroughAgents is true if the controllers reach the nodes without TLS through their agents, so that the roles come first.
	ThroughAgents bool `json:",omitempty"`
	// EndsAdoption is true if the take-over must be retired before the first pass. Package nodetarget reads it by this name.
	EndsAdoption bool `json:",omitempty"`
	// StoragePort is the internode port of all nodes, if the run has the stage restore-port.
	StoragePort string `json:",omitempty"`
	// Created and Covered are as in RecordMigrationRoles.
	Created, Covered []string
	// Superuser is the first that a RecordMigrationRoles has named.
	Superuser string `json:",omitempty"`
	// Canaries lists the data centres whose watch on a canary has begun, and Cleared those where it has lasted the quiet period.
	Canaries, Cleared []string
	// These turn true in this order. Finishing begins after the last restart.
	RolesWritten, Finishing, RolesFinished, Proving bool
	// RetiresAgain is true if an earlier run retired the role cassandra, and the cluster still requires that.
	RetiresAgain bool `json:",omitempty"`
	// FailedLogins are from the pass that turns on logins.
	FailedLogins []failedLogin `json:",omitempty"`
}

func (s *securing) skips(stage string) bool { return slices.Contains(s.Skipped, stage) }

// superuser returns the role of the operator's superuser, or "". A run of 1.2.0 has only stored it as the first role that it wrote.
func (s *securing) superuser() string {
	if s.Superuser == "" && len(s.Created) > 0 && s.runs(StageSuperuser) {
		return s.Created[0]
	}
	return s.Superuser
}

// runs reports whether this migration carries out a stage that is not optional.
func (s *securing) runs(stage string) bool { return !s.skips(stage) && !slices.Contains(s.Had, stage) }

func (r *run) member(node string) *member {
	if i, ok := slices.BinarySearchFunc(r.members, node, func(m *member, n string) int { return strings.Compare(m.node, n) }); ok {
		return r.members[i]
	}
	return nil
}

// settingsAt returns a member's settings at a level, or nil if the migration changes no settings.
func (r *run) settingsAt(m *member, level int) *nodeconfig.Settings {
	if r.Spec.Goal == Restart {
		return nil
	}
	if r.Secure != nil {
		return new(r.withStages(m.Origin, m, level))
	}
	return new(m.Origin.After(level, r.Spec.VerifyEndpoints))
}

// anyDiffers reports whether differ is true for any member's settings at the levels from and to.
func (r *run) anyDiffers(from, to int, differ func(a, b nodeconfig.Settings) bool) bool {
	return r.Spec.Goal != Restart &&
		slices.ContainsFunc(r.members, func(m *member) bool { return differ(*r.settingsAt(m, from), *r.settingsAt(m, to)) })
}

// needsPass reports whether a pass restarts any node.
func (r *run) needsPass(pass int) bool {
	return r.Spec.Goal == Restart || r.anyDiffers(pass-1, pass, func(a, b nodeconfig.Settings) bool { return a != b })
}

// changesSettings reports whether the run has a pass that a rollback can undo.
func (r *run) changesSettings() bool {
	return r.anyDiffers(0, r.Spec.lastPass(), func(a, b nodeconfig.Settings) bool { return a != b })
}

// nextLevel returns the level after the current one. It skips passes that change nothing, and reports false at the end.
func (r *run) nextLevel() (int, bool) {
	for pass := r.Level; r.Back && pass > 0; pass-- {
		if r.needsPass(pass) {
			return pass - 1, true
		}
	}
	for pass := r.Level + 1; !r.Back && pass <= r.Spec.lastPass(); pass++ {
		if r.needsPass(pass) {
			return pass, true
		}
	}
	return 0, false
}

// previousLevel returns the level that the current pass began at. Pass 0 has none.
func (r *run) previousLevel() int {
	if r.Back {
		return r.Level + 1
	}
	return max(r.Level-1, 0)
}

// usesTLSLinks reports whether links depended on the nodes' certificates at the start.
func (r *run) usesTLSLinks() bool {
	return slices.ContainsFunc(r.members, func(m *member) bool { return m.Origin.Internode.Mode != "none" })
}

// passTo returns the number of the pass that leads to level, or that a rollback undoes to reach it.
func (r *run) passTo(level int) int {
	if r.Back {
		return level + 1
	}
	return level
}

// isLive reports whether the run has started and not ended.
func (r *run) isLive() bool { return r.name != "" && r.Ended == 0 }

func (r *run) setState(to, note string, now time.Time) {
	r.State, r.Note, r.Since, r.Ended = to, note, now.UnixMilli(), 0
	r.stopWatching()
	if to == Done || to == RolledBack || to == Aborted {
		r.Ended = r.Since
	}
}

// targetOf returns the target for the member's agent, or nil if the migration has ended.
func (r *run) targetOf(m *member) *agentv1.MigrationTarget {
	if r.Ended != 0 {
		return nil
	}
	t := &agentv1.MigrationTarget{Handshake: r.Handshake, Look: m.HealthSeq, Watch: r.Watching, Relay: r.mayRelay(m)}
	if r.Secure != nil && r.Secure.Proving && !r.Back {
		t.Attempts = r.attempts()
	}
	if m.Step != 0 {
		t.Step, t.Settings, t.Force = m.Step, r.settingsAt(m, r.Level).Proto(), m.Force
	}
	if m.Until != 0 && r.State == Running && !r.Turning {
		t.RestartUntil = timestamppb.New(time.UnixMilli(m.Until))
	}
	return t
}

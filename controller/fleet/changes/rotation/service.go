package rotation

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Rotations proposes commands and reads the state. It holds no state of its own.
type Rotations struct {
	read  registry.Reader
	log   state.Log
	clock clockwork.Clock
	machine

	// Peers creates the successor of a peer CA. Only Start needs it, and only for the kind Peer.
	Peers *authority.Authorities
}

// New returns Rotations. Pass it the same Waves as Module.
func New(read registry.Reader, log state.Log, clock clockwork.Clock, w Waves) *Rotations {
	return &Rotations{read: read, log: log, clock: clock, machine: machine{All(), w}}
}

// Rotation is one change of a ring's CA, with the reasons why it waits.
type Rotation struct {
	Name        string       `json:"name"`
	Cluster     string       `json:"cluster"`
	TrustDomain string       `json:"trustDomain"`
	Kind        Kind         `json:"kind" enum:"root,rekey,takeover,algorithm,peer"`
	Phase       phases.Phase `json:"phase" enum:"distribute,reissue,reissued,retire,done,undo-reissue,undo-distribute,rolled-back"`
	// State is running, waiting (for a gate), paused, halted, done or rolled-back.
	State     string `json:"state" enum:"running,waiting,paused,halted,done,rolled-back"`
	Automatic bool   `json:"automatic,omitempty" doc:"CSM started it to shut out former nodes; it retires by itself"`
	// Emergency is true for an emergency rotation. Relaxed lists the checks that it skips.
	Emergency  bool      `json:"emergency,omitempty"`
	Relaxed    []string  `json:"relaxed,omitempty" doc:"what this emergency gives up, as the plan named it"`
	Before     string    `json:"authorityBefore"`
	After      string    `json:"authorityAfter"`
	Rollout    string    `json:"rollout,omitempty" doc:"the waves of this phase"`
	Reason     string    `json:"reason"`
	Creator    string    `json:"creator"`
	CreateTime time.Time `json:"createTime"`
	PhaseTime  time.Time `json:"phaseTime" doc:"since when it is in this phase"`
	EndTime    time.Time `json:"endTime,omitzero"`
	Revision   uint64    `json:"revision"`
	// Reasons lists the closed gates. Next is what happens when they open.
	Reasons []Reason `json:"reasons,omitempty"`
	Next    string   `json:"next,omitempty"`
	// WayBack lists the reasons to refuse a rollback now.
	WayBack  []Reason        `json:"wayBack,omitempty" doc:"what is in the way of a rollback now"`
	Members  []MemberState   `json:"members,omitempty"`
	Asides   []Aside         `json:"setAside,omitempty"`
	Timeline []TimelineEntry `json:"timeline,omitempty"`

	ClosesLinks bool `json:"closesLinks,omitempty" doc:"CSM is closing the old internode connections"`
}

// MemberState is the progress of one member.
type MemberState struct {
	Name string `json:"name"`
	Node string `json:"node,omitempty"`
	// HostID and Incarnation are the arguments of `:setAside`. A node that never started has no host ID.
	HostID      string `json:"hostId,omitempty"`
	Incarnation uint64 `json:"incarnation,omitempty"`
	Up          bool   `json:"up"`
	State       string `json:"state"`
	Liveness    string `json:"liveness,omitempty" doc:"as the node's own agent reports it; up is the view of its peers"`
	// Datacenter and Rack are empty for a member that CSM does not know.
	Datacenter string       `json:"datacenter,omitempty"`
	Rack       string       `json:"rack,omitempty"`
	Aside      string       `json:"setAside,omitempty"`
	Stores     []StoreState `json:"stores,omitempty"`
	// OldLinks and Links are those of Member.
	OldLinks int    `json:"oldLinks" doc:"connections to other nodes from before the swap; -1 if unknown"`
	Links    string `json:"links,omitempty" doc:"why the number is unknown, or what is in the way of cycling them"`
}

// StoreState says which CA signed a store's served leaf, and which ports are proved to trust the new CA.
type StoreState struct {
	Name     string      `json:"name"`
	Leaf     phases.Side `json:"leaf" enum:"before,after,neither,unknown"`
	Moving   bool        `json:"moving,omitempty"`
	Trusts   []string    `json:"trusts,omitempty" doc:"ports where a neighbour's certificate of the new CA was accepted"`
	Unproved []string    `json:"unproved,omitempty" doc:"ports where it was not yet"`
	Behind   bool        `json:"behind,omitempty" doc:"its files are older than what this phase asks for"`
}

// TimelineEntry is one line of the timeline.
type TimelineEntry struct {
	Time    time.Time    `json:"time"`
	Phase   phases.Phase `json:"phase"`
	Message string       `json:"message"`
	Actor   string       `json:"actor,omitempty"`
}

// Plan returns what a rotation would do. It changes nothing.
func (r *Rotations) Plan(ctx context.Context, w Wanted) (RotationPlan, error) {
	if err := w.check(); err != nil {
		return RotationPlan{}, err
	}
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (RotationPlan, error) {
		s := newViewLoader(ctx, q, r.clock.Now(), row{cluster: w.Cluster})
		p, _, err := s.buildPlan(w, r.gates)
		if err != nil {
			return p, err
		}
		if err := planSigners(ctx, q, &p, r.clock.Now()); err != nil {
			return p, err
		}
		if p.Kind == Takeover {
			v, err := s.ringView(nil)
			if err != nil {
				return p, err
			}
			p.Blockers = append(p.Blockers, noProberBlockers(v)...)
		}
		if p.Outgoing, err = s.outgoingCAs(); err != nil {
			return p, err
		}
		if !w.Peers {
			lost, err := s.lostPeerBlockers()
			if err != nil {
				return p, err
			}
			p.Blockers = append(p.Blockers, lost...)
		}
		gateways, err := nodenames.Shared(ctx, q, w.Cluster)
		if err != nil {
			return p, fmt.Errorf("read the gateways of %s: %w", w.Cluster, err)
		}
		p.leaveOutGateways(gateways)
		describeClients(p.Clients)

		blockers, notes, err := planCross(ctx, q, w, r.clock.Now())
		if err != nil {
			return p, err
		}
		p.Blockers, p.Notes = append(p.Blockers, blockers...), append(p.Notes, notes...)

		if err := s.planClosing(&p); err != nil {
			return p, err
		}
		renewals, err := renewalReasons(ctx, q, w.Cluster)
		if err != nil {
			return p, err
		}
		obstacles, err := planObstacles(ctx, q, r.clock.Now(), p)
		p.Holds = rollout.Worded(w.Cluster, slices.Concat(renewals, obstacles, p.Holds))
		p.Blockers = rollout.Worded(w.Cluster, p.Blockers)
		return p, err
	})
}

// Start starts the rotation of a confirmed plan. bake is the pause between two waves, and except names clients that may
// break. It returns fault.Stale if the plan has changed.
func (r *Rotations) Start(ctx context.Context, w Wanted, planHash string, bake time.Duration, reason, actor string,
	except ...string) (Rotation, error) {
	if err := w.check(); err != nil {
		return Rotation{}, err
	}
	hash, err := parsePlanHash(planHash)
	if err != nil {
		return Rotation{}, err
	}
	if err := cmp.Or(r.refuseEndlessTakeover(ctx, w), r.refuseLostCross(ctx, w)); err != nil {
		return Rotation{}, err
	}
	if err := r.preparePeers(ctx, w, hex.EncodeToString(hash)); err != nil {
		return Rotation{}, err
	}
	out, err := state.Reply[*clusterv1.StartRotationReply](ctx, r.log, newProposal(w.Cluster, actor, reason,
		&clusterv1.StartRotation{Cluster: w.Cluster, Authority: w.Authority, PlanHash: hash, BakeMs: bake.Milliseconds(),
			Reason: reason, Exceptions: except,
			Emergency: w.Emergency, Keep: w.Keep, Peers: w.Peers}))
	if err != nil {
		return Rotation{}, err
	}
	return r.Get(ctx, out.Name)
}

func parsePlanHash(text string) ([]byte, error) {
	b, err := hex.DecodeString(text)
	if err != nil || len(b) != 32 {
		return nil, fault.New(fault.Invalid, "bad-plan-hash", "%.80q is not the hash of a plan", text).
			Do("take it from `csm rotation plan`")
	}
	return b, nil
}

func newProposal(name, actor, reason string, c proto.Message) state.Proposal {
	return state.Proposal{Command: c, Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason}
}

func (r *Rotations) propose(ctx context.Context, name, actor, reason string, c proto.Message) error {
	_, err := r.log.Propose(ctx, newProposal(name, actor, reason, c))
	return err
}

// Control applies a verb: pause, resume or rollback. A resume stops waiting for the clients in except.
func (r *Rotations) Control(ctx context.Context, name, verb, reason, actor string, except ...string) (Rotation, error) {
	if err := r.propose(ctx, name, actor, reason,
		&clusterv1.ControlRotation{Name: name, Verb: verb, Reason: reason, Exceptions: except}); err != nil {
		return Rotation{}, err
	}
	return r.Get(ctx, name)
}

// SetAside excludes a member that is down. member is its full node name or host ID.
func (r *Rotations) SetAside(ctx context.Context, name, member string, incarnation uint64, reason, actor string) (Rotation, error) {
	if err := r.propose(ctx, name, actor, reason,
		&clusterv1.SetAsideMember{Name: name, Member: member, Incarnation: incarnation, Reason: reason}); err != nil {
		return Rotation{}, err
	}
	return r.Get(ctx, name)
}

// PlanRetire returns what a retire would do, and the clients that would break.
func (r *Rotations) PlanRetire(ctx context.Context, name string) (RetirePlan, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (RetirePlan, error) {
		x, err := getRow(ctx, q, name)
		if err != nil {
			return RetirePlan{}, err
		}
		s := newViewLoader(ctx, q, r.clock.Now(), x)
		v, err := s.fullView(r.waves)
		if err != nil {
			return RetirePlan{}, err
		}
		p := retirePlan(x, v, r.gates)
		p.Outgoing, err = s.outgoingCAs()
		p.Reasons = v.worded(x.cluster, p.Reasons)
		describeClients(p.Clients)
		return p, err
	})
}

// Retire withdraws the old CA's anchors. except names clients that may break.
func (r *Rotations) Retire(ctx context.Context, name, planHash string, except []string, reason, actor string) (Rotation, error) {
	hash, err := parsePlanHash(planHash)
	if err != nil {
		return Rotation{}, err
	}
	if err := r.propose(ctx, name, actor, reason,
		&clusterv1.RetireRotation{Name: name, PlanHash: hash, Reason: reason, Exceptions: except}); err != nil {
		return Rotation{}, err
	}
	return r.Get(ctx, name)
}

// Get returns a rotation with its reasons and timeline.
func (r *Rotations) Get(ctx context.Context, name string) (Rotation, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (Rotation, error) {
		x, err := getRow(ctx, q, name)
		if err != nil {
			return Rotation{}, err
		}
		return r.withDetails(ctx, q, x)
	})
}

// RotationPart is one node's part in a running rotation.
type RotationPart struct {
	Rotation string       `json:"rotation"`
	Phase    phases.Phase `json:"phase"`
	State    string       `json:"state"`
	Reasons  []Reason     `json:"reasons,omitempty" doc:"of this node, or of none in particular"`
}

// PartOf returns the running rotation of a node's ring and what it awaits from that node, or nil.
func (r *Rotations) PartOf(ctx context.Context, cluster, node string) (*RotationPart, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (*RotationPart, error) {
		rows, err := queryRows(ctx, q, `WHERE cluster = ? AND ended_ms = 0`, cluster)
		if err != nil || len(rows) == 0 {
			return nil, err
		}
		x, err := r.withDetails(ctx, q, rows[0])
		if err != nil {
			return nil, err
		}
		out := &RotationPart{Rotation: x.Name, Phase: x.Phase, State: x.State}
		for _, reason := range x.Reasons {
			if reason.Node == "" || reason.Node == shortName(node) {
				out.Reasons = append(out.Reasons, reason)
			}
		}
		return out, nil
	})
}

// List reads the rotations of a trust domain, the newest first, without members and timelines.
func (r *Rotations) List(ctx context.Context, trustDomain string) ([]Rotation, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) ([]Rotation, error) {
		rows, err := queryRows(ctx, q, `WHERE trust_domain = ? ORDER BY created_ms DESC, name LIMIT 1000`, trustDomain)
		out := make([]Rotation, len(rows))
		for i, x := range rows {
			out[i] = toRotation(x)
		}
		return out, err
	})
}

// Unfinished returns the running rotations of the selected trust domains. Unlike List, it finds out whether they have halted.
func (r *Rotations) Unfinished(ctx context.Context, selected func(trustDomain string) bool) ([]Rotation, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (out []Rotation, err error) {
		rows, err := queryRows(ctx, q, `WHERE ended_ms = 0 ORDER BY name`)
		for _, x := range rows {
			if !selected(x.trust) {
				continue
			}
			detailed, err := r.withDetails(ctx, q, x)
			if err != nil {
				return nil, err
			}
			brief := toRotation(x)
			brief.State, brief.Reasons = detailed.State, detailed.Reasons
			out = append(out, brief)
		}
		return out, err
	})
}

// Phases returns the phase number of each running rotation by trust domain, for csm_rotation_phase.
func (r *Rotations) Phases(ctx context.Context) (map[string]int, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (map[string]int, error) {
		rows, err := queryRows(ctx, q, `WHERE ended_ms = 0 ORDER BY name`)
		out := map[string]int{}
		for _, x := range rows {
			out[x.trust] = x.phase.Number()
		}
		return out, err
	})
}

// Emergency reports whether a cluster has a running emergency rotation. Its old certificates then count as expiring
// now.
func (r *Rotations) Emergency(ctx context.Context, cluster string) (bool, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (bool, error) {
		rows, err := queryRows(ctx, q, `WHERE cluster = ? AND ended_ms = 0 AND emergency = 1`, cluster)
		return len(rows) > 0, err
	})
}

func queryRows(ctx context.Context, q state.Querier, where string, args ...any) ([]row, error) {
	return state.Collect(ctx, q, scanRow, columns+where, args...)
}

func toRotation(x row) Rotation {
	out := Rotation{Name: x.name, Cluster: x.cluster, TrustDomain: x.trust, Kind: x.kind, Phase: x.phase, State: "running",
		Before: x.before, After: x.after, Reason: x.reason, Automatic: x.isAutomatic(), Emergency: x.emergency, Relaxed: x.relaxed,
		Creator: x.actor, CreateTime: x.created, PhaseTime: x.since, EndTime: x.ended, Revision: x.revision}
	if x.rollout != noRollout {
		out.Rollout = x.rollout
	}
	switch {
	case x.phase.Ended():
		out.State = string(x.phase)
	case x.paused:
		out.State = "paused"
	case x.phase == phases.Reissued:
		out.State = "waiting"
	}
	return out
}

// withDetails adds the gates' current reasons, the members and the timeline.
func (r *Rotations) withDetails(ctx context.Context, q state.Querier, x row) (Rotation, error) {
	out := toRotation(x)
	var err error
	if out.Asides, err = asidesOf(ctx, q, x.name); err != nil {
		return out, err
	}
	if out.Timeline, err = readTimeline(ctx, q, x.name); err != nil || x.phase.Ended() {
		return out, err
	}
	v, err := newViewLoader(ctx, q, r.clock.Now(), x).phaseView(r.waves)
	if err != nil {
		return out, err
	}
	d := r.gates.Decide(v)
	out.Reasons, out.Next, out.WayBack = d.Reasons, describeNext(v, d, x.cluster), r.gates.rollbackReasons(v)
	out.ClosesLinks = d.Action == Cycle || slices.ContainsFunc(v.Members, func(m Member) bool { return m.Cycling })
	switch d.Action {
	case Halt:
		out.State, out.Reasons = "halted", append(out.Reasons, doubtfulTrustReasons(v)...)
	case Wait:
		if !x.paused && v.Rollout.State != rolloutRunning {
			out.State = "waiting"
		}
	}
	for _, m := range v.Members {
		out.Members = append(out.Members, m.toMemberState())
	}
	out.Reasons = v.worded(x.cluster, append(endlessTakeoverReasons(v), out.Reasons...))
	out.WayBack = v.worded(x.cluster, out.WayBack)

	if d.Action == Begin {
		renewals, err := renewalReasons(ctx, q, x.cluster)
		if err != nil {
			return out, err
		}
		out.Reasons = append(renewals, out.Reasons...)
	}
	return out, explainWaves(ctx, q, r.clock.Now(), v, &out)
}

func (m Member) toMemberState() MemberState {
	out := MemberState{Name: m.Name, Node: m.Node, HostID: m.HostID, Incarnation: m.Incarnation, Up: m.Up, State: m.State,
		Datacenter: m.Datacenter, Rack: m.Rack, Aside: m.Aside, OldLinks: m.OldLinks, Links: m.Links, Liveness: m.Liveness}
	if m.Waiting {
		out.HostID = "" // View uses the node's name in place of a host ID
	}
	for _, s := range m.Stores {
		x := StoreState{Name: s.Name, Leaf: s.Leaf, Moving: s.Moving, Behind: s.Behind}
		for _, p := range s.Ports {
			switch {
			case p.Trusts && p.ByReload: // in neither list: the port needs no proof, but no handshake has shown its trust
			case p.Trusts:
				x.Trusts = append(x.Trusts, p.Name)
			case p.Exempt == "":
				x.Unproved = append(x.Unproved, p.Name)
			}
		}
		out.Stores = append(out.Stores, x)
	}
	return out
}

// describeNext describes what happens once the gates are open.
func describeNext(v View, d Decision, cluster string) string {
	switch {
	case d.Action == Halt:
		return "nothing, until a person resumes it or rolls it back"
	case v.Paused:
		return "nothing, until a person resumes it"
	case v.Phase == phases.Reissued && v.ByRestart && slices.ContainsFunc(v.Members, func(m Member) bool { return m.OldLinks > 0 }):
		return "your rolling restart, which ends the old internode connections"
	case v.Phase == phases.Reissued && (v.Automatic || v.relaxes(relaxByHand)):
		return "phase " + string(phases.Retire) + ", without a person"
	case v.Phase == phases.Reissued:
		return "retire the old CA: " + health.NewCommand(cluster, "csm rotation retire --dry-run").Line
	}
	_, to := phaseExit(v)
	return "phase " + string(to)
}

func readTimeline(ctx context.Context, q state.Querier, name string) ([]TimelineEntry, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (e TimelineEntry, err error) {
		var ms int64
		err = row.Scan(&ms, &e.Phase, &e.Message, &e.Actor)
		e.Time = state.Time(ms)
		return e, err
	}, `SELECT time_ms, phase, message, actor FROM rotation_events WHERE rotation = ? ORDER BY idx, part`, name)
}

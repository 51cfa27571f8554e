package systemca

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Store is the part of *state.Store that this package needs.
type Store interface {
	View(ctx context.Context, fn func(ctx context.Context, q state.Querier) error) error
	Watch(names ...string) *state.Watch
	MayPrune() bool
}

// Successions creates the new root. *authority.Authorities implements it.
type Successions interface {
	Succeed(ctx context.Context, o authority.SuccessionOptions, actor string) (*authority.Succession, error)
	CheckSystemKey(ctx context.Context, root *authority.Issuer, actor string) error
}

// Rotations proposes commands for system CA rotations and reads their state.
type Rotations struct {
	store Store
	log   state.Log
	clock clockwork.Clock
	roots Successions
	machine
	keyTest atomic.Pointer[keyTest] // nil unless an HSM or Vault holds the key
	desired watched.Value[DesiredRoots]

	mu   sync.Mutex
	used map[string]Sighting // by identity, since the last call of Used
}

// New returns a Rotations.
func New(store Store, log state.Log, clock clockwork.Clock, roots Successions) *Rotations {
	return &Rotations{store: store, log: log, clock: clock, roots: roots, machine: machine{All()}}
}

// Rotation is one change of the root of the system CA.
type Rotation struct {
	Name  string       `json:"name"`
	Kind  string       `json:"kind" enum:"system"`
	Phase phases.Phase `json:"phase" enum:"distribute,reissue,reissued,retire,done,undo-reissue,undo-distribute,rolled-back"`
	// State is running, waiting (for a gate), paused, done or rolled-back.
	State      string    `json:"state" enum:"running,waiting,paused,done,rolled-back"`
	Before     string    `json:"authorityBefore" doc:"issuer that signed identities before"`
	After      string    `json:"authorityAfter"`
	NewPin     string    `json:"newCaPin,omitempty" doc:"pin of the new root; only in the answer for one rotation"`
	KeyLost    bool      `json:"keyLost,omitempty" doc:"it started without the old root's key, so clients need the new pin"`
	Turn       string    `json:"turn,omitempty" doc:"who takes its identity now: a controller, or agents"`
	Reason     string    `json:"reason"`
	Creator    string    `json:"creator"`
	CreateTime time.Time `json:"createTime"`
	PhaseTime  time.Time `json:"phaseTime" doc:"since when it is in this phase"`
	EndTime    time.Time `json:"endTime,omitzero"`
	Revision   uint64    `json:"revision"`
	// Reasons are the first hundred reasons for which the rotation waits. Next is what happens once they are resolved.
	Reasons []Reason `json:"reasons,omitempty"`
	Next    string   `json:"next,omitempty"`
	// Controllers and Administrators are listed in full. Agents lists only the first hundred that are behind.
	Controllers    []Identity            `json:"controllers,omitempty"`
	Administrators []Identity            `json:"administrators,omitempty"`
	Agents         SystemAgents          `json:"agents"`
	Timeline       []SystemTimelineEntry `json:"timeline,omitempty"`
}

// SystemAgents summarises the progress of the agents.
type SystemAgents struct {
	Total     int        `json:"total"`
	Connected int        `json:"connected"`
	Trusting  int        `json:"trusting" doc:"hold the root that stays in their verifier"`
	Moved     int        `json:"moved" doc:"were seen with an identity of the root that stays"`
	Named     int        `json:"named" doc:"are not waited for"`
	Behind    []Identity `json:"behind,omitempty"`
}

// SystemTimelineEntry is one line of the timeline.
type SystemTimelineEntry struct {
	Time    time.Time    `json:"time"`
	Phase   phases.Phase `json:"phase"`
	Message string       `json:"message"`
	Actor   string       `json:"actor,omitempty"`
}

const maxShown = 100

// Plan says what a rotation would do, and changes nothing.
func (r *Rotations) Plan(ctx context.Context, n NewRoot) (SystemPlan, error) {
	return state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) (SystemPlan, error) {
		p, err := buildPlan(ctx, q, r.clock.Now(), n)
		p.Blockers = rollout.Worded("", p.Blockers)
		return p, err
	})
}

// Start creates the new root and starts the rotation. It returns a Stale fault if the plan has changed.
func (r *Rotations) Start(ctx context.Context, n NewRoot, planHash, reason, actor string) (Rotation, error) {
	hash, err := parsePlanHash(planHash)
	if err != nil {
		return Rotation{}, err
	}
	p, err := r.Plan(ctx, n)
	switch {
	case err != nil:
		return Rotation{}, err
	case len(p.Blockers) > 0:
		return Rotation{}, gateError(p.Blockers)
	case p.Hash != planHash: // check before creating a key
		return Rotation{}, errStalePlan("the controllers, the administrators or the choices for the key")
	}
	s, err := r.roots.Succeed(ctx, p.options, actor)
	if err != nil {
		return Rotation{}, err
	}
	out, err := state.Reply[*clusterv1.SystemRotationReply](ctx, r.log, state.Proposal{Actor: actor, Reason: reason,
		Command: &clusterv1.StartSystemRotation{Root: s.Root, NewWithOld: s.NewWithOld, OldWithNew: s.OldWithNew,
			PlanHash: hash, Reason: reason}})
	if err != nil {
		return Rotation{}, err
	}
	return r.Get(ctx, out.Name)
}

func parsePlanHash(text string) ([]byte, error) {
	b, err := hex.DecodeString(text)
	if err != nil || len(b) != 32 {
		return nil, fault.New(fault.Invalid, "bad-plan-hash", "%.80q is not the hash of a plan", text).
			Do("take it from `csm rotation plan --system`")
	}
	return b, nil
}

func (r *Rotations) propose(ctx context.Context, actor, reason string, c proto.Message) error {
	_, err := r.log.Propose(ctx, state.Proposal{Actor: actor, Reason: reason, Command: c})
	return err
}

// Control applies verb, which is "pause", "resume" or "rollback". except names identities to stop waiting for.
func (r *Rotations) Control(ctx context.Context, name, verb, reason, actor string, except ...string) (Rotation, error) {
	if err := r.propose(ctx, actor, reason,
		&clusterv1.ControlSystemRotation{Name: name, Verb: verb, Reason: reason, Exceptions: except}); err != nil {
		return Rotation{}, err
	}
	return r.Get(ctx, name)
}

// PlanRetire says what a retire would do and what blocks it.
func (r *Rotations) PlanRetire(ctx context.Context, name string) (SystemRetirePlan, error) {
	return state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) (SystemRetirePlan, error) {
		x, err := getRow(ctx, q, name)
		if err != nil {
			return SystemRetirePlan{}, err
		}
		v, err := loadView(ctx, q, r.clock.Now(), x)
		p := retirePlan(x, v, r.gates)
		p.Reasons = rollout.Worded("", p.Reasons)
		return p, err
	})
}

// Retire withdraws the old root. except names agents and administrators that may lose their identity as a result.
func (r *Rotations) Retire(ctx context.Context, name, planHash string, except []string, reason, actor string) (Rotation, error) {
	hash, err := parsePlanHash(planHash)
	if err != nil {
		return Rotation{}, err
	}
	if err := r.propose(ctx, actor, reason,
		&clusterv1.RetireSystemRotation{Name: name, PlanHash: hash, Reason: reason, Exceptions: except}); err != nil {
		return Rotation{}, err
	}
	return r.Get(ctx, name)
}

// Watch advances the running rotation if a step is due. The leader calls it periodically; the command decides again, on the latest state.
func (r *Rotations) Watch(ctx context.Context) error {
	name, err := state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) (string, error) {
		x, ok, err := runningRotation(ctx, q)
		if err != nil || !ok || x.phase == phases.Reissued {
			return "", err
		}
		v, err := loadView(ctx, q, r.clock.Now(), x)
		if d := r.gates.Decide(v); err != nil || d.Action != Enter && d.Action != Turn {
			return "", err
		}
		return x.name, nil
	})
	if err != nil || name == "" {
		return err
	}
	return r.propose(ctx, "rotation watch", "", &clusterv1.AdvanceSystemRotation{Name: name})
}

// Get returns a rotation with its timeline and the reasons for which it waits.
func (r *Rotations) Get(ctx context.Context, name string) (Rotation, error) {
	return state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) (Rotation, error) {
		x, err := getRow(ctx, q, name)
		if err != nil {
			return Rotation{}, err
		}
		return r.withDetails(ctx, q, x)
	})
}

// List reads the rotations, the newest first, without identities and timelines.
func (r *Rotations) List(ctx context.Context) ([]Rotation, error) {
	return state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) ([]Rotation, error) {
		rows, err := listRows(ctx, q)
		out := make([]Rotation, len(rows))
		for i, x := range rows {
			out[i] = toRotation(x)
		}
		return out, err
	})
}

func toRotation(x row) Rotation {
	out := Rotation{Name: x.name, Kind: "system", Phase: x.phase, State: "running", Before: x.before, After: x.after,
		Turn: x.turn, Reason: x.reason, KeyLost: x.keyLost(),
		Creator: x.actor, CreateTime: x.created, PhaseTime: x.since, EndTime: x.ended, Revision: x.revision}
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

// withDetails returns a rotation with its current gate reasons, the progress of its identities, and its timeline.
func (r *Rotations) withDetails(ctx context.Context, q state.Querier, x row) (Rotation, error) {
	out := toRotation(x)
	var err error
	if out.Timeline, err = readTimeline(ctx, q, x.name); err != nil {
		return out, err
	}
	v, err := loadView(ctx, q, r.clock.Now(), x)
	if err != nil {
		return out, err
	}
	out.addIdentities(v)
	out.NewPin = v.newPin
	if x.phase.Ended() {
		return out, nil
	}
	d := r.gates.Decide(v)
	out.Reasons, out.Next = rollout.Worded("", d.Reasons[:min(len(d.Reasons), maxShown)]), describeNext(v)
	if at, ok := x.retireTime(); ok {
		out.Reasons = slices.DeleteFunc(out.Reasons, func(r Reason) bool { return r.Code == "by-hand" })
		out.Next = "CSM withdraws the old root on " + at.Format(time.DateOnly) + "; to do it sooner: " +
			"csm rotation retire --system --reason ..."
	}
	if d.Action == Wait && !x.paused && x.turn == "" {
		out.State = "waiting"
	}
	return out, nil
}

func (r *Rotation) addIdentities(v View) {
	for _, x := range v.Identities {
		switch x.Kind {
		case Controller:
			r.Controllers = append(r.Controllers, x)
			continue
		case Admin:
			r.Administrators = append(r.Administrators, x)
			continue
		}
		t := &r.Agents
		t.Total++
		trusts, moved := x.TrustsAfter, x.Leaf == wantedRoot(v.Phase)
		if v.Phase.Undo() {
			trusts = x.TrustsBefore
		}
		t.Connected, t.Trusting, t.Moved, t.Named = t.Connected+oneIf(x.Connected), t.Trusting+oneIf(trusts), t.Moved+
			oneIf(moved), t.Named+oneIf(x.Named != "")
		if (!trusts || !moved) && len(t.Behind) < maxShown {
			t.Behind = append(t.Behind, x)
		}
	}
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

// describeNext describes what happens once nothing blocks the rotation.
func describeNext(v View) string {
	switch {
	case v.Paused:
		return "nothing, until a person resumes it"
	case v.Phase == phases.Reissued:
		return "retire the old root: csm rotation retire --system --reason ..."
	}
	_, to := phaseExit(v.Phase)
	return "phase " + string(to)
}

func readTimeline(ctx context.Context, q state.Querier, name string) ([]SystemTimelineEntry, error) {
	rows, err := q.QueryContext(ctx,
		`SELECT time_ms, phase, message, actor FROM system_rotation_events WHERE rotation = ? ORDER BY idx, part`, name)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []SystemTimelineEntry
	for rows.Next() {
		var e SystemTimelineEntry
		var ms int64
		if err := rows.Scan(&ms, &e.Phase, &e.Message, &e.Actor); err != nil {
			return nil, err
		}
		e.Time = state.Time(ms)
		out = append(out, e)
	}
	return out, rows.Err()
}

// DesiredRoots is the desired state of the system CA, which each controller acts on.
type DesiredRoots struct {
	// Running is true during a rotation; controllers then report their sightings. Rotation is the rotation's name.
	Running  bool
	Rotation string
	Phase    phases.Phase
	// Turn is the full name of the controller that renews now, or Agents.
	Turn string
	// Signing is the root that signs. Bundle holds the trusted roots.
	Signing *authority.Issuer
	Bundle  []*authority.Issuer
	// Sums are the SHA-256 sums of the roots in Bundle. Signers joins their names into one string.
	Sums    [][]byte
	Signers string
	// Retired are roots that are no longer trusted but have not expired. They identify agents that missed a rotation.
	Retired []*x509.Certificate
	// Cross holds the cross-certificates between the two roots, one for each direction. It is empty if the old key is lost.
	Cross [][]byte
	// Lineage leads from retired roots to their successors; see readLineage.
	Lineage [][]byte
	// Agents is the number of agents.
	Agents int
	// Stray maps each SPIFFE ID to the last certificate that the outgoing root signed for it. It is set only during a
	// rollback. An identity with an older leaf may be about to install that certificate, so it must renew again.
	Stray map[string]lookup.Leaf
	// Foreign holds, by SPIFFE ID, the SHA-256 of leaves that were seen but are not in the ledger. They were signed
	// after the backup from which this state was restored.
	Foreign map[string][]byte
}

// Due reports whether an identity with this leaf must renew when its turn comes.
func (w DesiredRoots) Due(id string, leaf *x509.Certificate) bool {
	if w.Signing == nil {
		return false
	}
	sum := sha256.Sum256(leaf.Raw)
	return !bytes.Equal(leaf.AuthorityKeyId, w.Signing.Certificate.SubjectKeyId) ||
		!leaf.NotAfter.After(w.Stray[id].NotAfter) || bytes.Equal(w.Foreign[id], sum[:])
}

// Moves reports whether a controller or the agents should now have identities from the signing root. Pass the
// controller's full name, or Agents.
func (w DesiredRoots) Moves(who string) bool {
	return w.Running && (w.Turn == who || w.Phase == phases.Reissued || renewsIdentities(w.Phase) && who != Agents && w.Turn == Agents)
}

// DesiredRoots returns the desired state. The result is cached until the state changes.
func (r *Rotations) DesiredRoots(ctx context.Context) (DesiredRoots, error) {
	return r.desired.Get(r.store, []string{authority.SystemName, authority.SystemName + "/"}, func(DesiredRoots) (DesiredRoots, error) {
		return state.Read(ctx, r.store, desiredRoots)
	})
}

func desiredRoots(ctx context.Context, q state.Querier) (DesiredRoots, error) {
	var w DesiredRoots
	sys, err := authority.InState(ctx, q, authority.SystemName)
	if err != nil {
		return w, err
	}
	for i := range sys.Issuers {
		x := &sys.Issuers[i]
		if x.State == authority.Retired {
			w.Retired = append(w.Retired, x.Certificate)
			continue
		}
		if x.State == authority.Active {
			w.Signing = x
		}
		sum := certificate.Fingerprint(x.Certificate.Raw)
		w.Bundle, w.Sums, w.Signers = append(w.Bundle, x), append(w.Sums, sum[:]), w.Signers+" "+x.Name
	}
	if w.Lineage, err = readLineage(ctx, q); err != nil {
		return w, err
	}
	x, ok, err := runningRotation(ctx, q)
	if err != nil || !ok {
		return w, err
	}
	w.Running, w.Rotation, w.Phase, w.Turn = true, x.name, x.phase, x.turn
	agents, err := registry.Agents(ctx, q)
	if err != nil {
		return w, err
	}
	w.Agents = len(agents)
	seen, err := currentSightings(ctx, q)
	if err != nil {
		return w, err
	}
	w.Foreign = map[string][]byte{}
	for id, k := range seen {
		if k.issuer == "" {
			w.Foreign[id] = k.leaf
		}
	}
	if x.phase.Undo() {
		if w.Stray, err = lookup.LastOf(ctx, q, x.after, x.since); err != nil {
			return w, err
		}
	}
	if len(w.Bundle) > 1 && !x.keyLost() {
		w.Cross = [][]byte{x.newWithOld, x.oldWithNew}
	}
	return w, nil
}

// Sighting is an identity as this controller saw it in a handshake.
type Sighting struct {
	Identity string
	Leaf     [32]byte
	Trusts   [][]byte
}

// maxUsed bounds the identities kept between two calls of Used. The names come only from verified certificates.
const maxUsed = 256

// Use notes that a client used its certificate at this controller. It only writes to memory, so it does not delay the
// request. The reporting loop collects the notes with TakeSightings.
func (r *Rotations) Use(identity string, leaf [32]byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.used == nil {
		r.used = map[string]Sighting{}
	}
	if len(r.used) < maxUsed {
		r.used[identity] = Sighting{Identity: identity, Leaf: leaf}
	}
}

// TakeSightings returns and clears the sightings that Use has noted.
func (r *Rotations) TakeSightings() []Sighting {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := slices.SortedFunc(maps.Values(r.used), func(a, b Sighting) int { return strings.Compare(a.Identity, b.Identity) })
	r.used = nil
	return out
}

// sightingRefresh is how often an unchanged sighting is reported again, to show that the peer is still reachable.
const sightingRefresh = 5 * time.Second

// sightingsPerCommand bounds the sightings in one command.
const sightingsPerCommand = 200

// ReportSightings reports new or changed sightings while a rotation runs. If keep is set, it also repeats unchanged ones that are
// older than sightingRefresh.
func (r *Rotations) ReportSightings(ctx context.Context, by string, keep bool, saw []Sighting) error {
	w, err := r.DesiredRoots(ctx)
	if err != nil || !w.Running || len(saw) == 0 {
		return err
	}
	known, err := state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) (map[string]sightingRow, error) {
		var ids []string
		for _, s := range saw {
			ids = append(ids, s.Identity)
		}
		return sightingsOf(ctx, q, ids)
	})
	if err != nil {
		return err
	}
	now := r.clock.Now()
	saw = slices.DeleteFunc(slices.Clone(saw), func(s Sighting) bool {
		k, ok := known[s.Identity]
		return ok && string(k.leaf) == string(s.Leaf[:]) && slices.Equal(k.trusts, sortedHex(s.Trusts)) &&
			(!keep || now.Sub(k.at) < sightingRefresh)
	})
	for part := range slices.Chunk(saw, sightingsPerCommand) {
		c := &clusterv1.SawIdentities{By: by}
		for _, s := range part {
			c.Seen = append(c.Seen, &clusterv1.IdentitySighting{Identity: s.Identity, LeafSha256: s.Leaf[:], Trusts: s.Trusts})
		}
		if err := r.propose(ctx, "controller/"+by, "", c); err != nil {
			return err
		}
	}
	return nil
}

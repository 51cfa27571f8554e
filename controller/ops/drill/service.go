package drill

import (
	"context"
	"encoding/hex"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Drills plans, begins, coordinates and aborts runs.
type Drills struct {
	Options
	// begun queues the runs that this controller must coordinate.
	begun chan string

	mu sync.Mutex
	// current is the run being coordinated. A send on aborts ends it.
	current string
	aborts  chan Moment
}

// Options of Drills.
type Options struct {
	// Name of this controller.
	Name  string
	Store *state.Store
	// Log takes the commands of API requests and adds their metadata. Quorum is used for everything else.
	Log    state.Log
	Quorum Quorum
	// Gates must be the same gates that were passed to Module.
	Gates Gates
	// LastBackup returns when the newest verified backup was made. Newest returns the controller that has it.
	LastBackup func(ctx context.Context) (time.Time, error)
	Newest     func(ctx context.Context) (controller string, err error)
	// Tokens are the HSM tokens of all controllers.
	Tokens func(ctx context.Context) ([]Token, error)
	Logger *slog.Logger
}

// Token is an HSM token of a controller.
type Token struct {
	Controller, Name string
	Ready            bool
}

// New makes the drills of a controller.
func New(o Options) *Drills { return &Drills{Options: o, begun: make(chan string, 1)} }

// complete fills in the scenario's defaults.
func (d *Drills) complete(ctx context.Context, s Scenario) (Scenario, error) {
	k, err := kindOf(s.Drill)
	if err != nil {
		return s, err
	}
	if s.FaultMs == 0 {
		s.FaultMs = k.lasts.Milliseconds()
	}
	if s.Drill == SlowLink && s.DelayMs == 0 {
		s.DelayMs = usualDelay.Milliseconds()
	}
	switch {
	case k.Target == aToken:
		all, err := d.Tokens(ctx)
		if err != nil {
			return s, err
		}
		if s.Controller, s.Token, err = chooseToken(s.Token, all); err != nil {
			return s, err
		}
	case s.Controller != "" || k.Target != aController:
	case s.Drill == Restore:
		if s.Controller, err = d.Newest(ctx); err != nil {
			return s, err
		}
	default:
		if s.Controller = d.Quorum.Leader(); s.Controller == "" {
			return s, fault.New(fault.Unavailable, "no-leader", "there is no leader").Do("see `csm status`")
		}
	}
	if s.Drill == LeaderLost && s.Controller != d.Quorum.Leader() {
		return s, fault.New(fault.Refused, "not-leader", "%.63s does not lead, %s does", s.Controller, d.Quorum.Leader()).
			Do("leave --controller out")
	}
	return s, s.check()
}

// chooseToken finds a token by its full name, CONTROLLER.TOKEN. It refuses unless at least two tokens are ready. It is
// pure.
func chooseToken(name string, all []Token) (controller, token string, err error) {
	ready := 0
	for _, t := range all {
		if t.Ready {
			ready++
		}
		if t.Controller+"."+t.Name == name {
			controller, token = t.Controller, t.Name
		}
	}
	switch {
	case token == "":
		return "", "", fault.New(fault.NotFound, "no-token", "there is no HSM token %.127q", name).
			Do("add --token CONTROLLER.TOKEN, as `csm key hsm list` names it")
	case ready < 2:
		return "", "", fault.New(fault.Refused, "only-token", "no other HSM token is ready: its CAs could not sign").
			Do("see `csm key hsm list`: add a token that holds the same keys")
	}
	return controller, token, nil
}

// Plan returns what a run would do, and what blocks it.
func (d *Drills) Plan(ctx context.Context, s Scenario) (DrillPlan, error) {
	s, err := d.complete(ctx, s)
	if err != nil {
		return DrillPlan{}, err
	}
	p := DrillPlan{Scenario: s, Duties: []Duty{}, Effects: []string{}, Blockers: []Blocker{}}
	if err := d.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		all, err := members.List(ctx, q)
		if err != nil {
			return err
		}
		if refused := d.Gates.ask(ctx, q, time.Now()); refused != nil {
			p.Blockers = append(p.Blockers, blocked(refused))
		}
		if p.Duties, err = duties(s, all); fault.Is(err, fault.Refused) {
			p.Blockers, p.Duties = append(p.Blockers, blocked(err)), []Duty{}
			return nil
		}
		return err
	}); err != nil {
		return DrillPlan{}, err
	}
	hash, err := planHash(s, p.Duties)
	if err != nil {
		return DrillPlan{}, err
	}
	f, err := d.facts(ctx)
	if err != nil {
		return DrillPlan{}, err
	}
	p.Hash, p.Effects, p.Blockers = hex.EncodeToString(hash), effects(s, p.Duties), append(p.Blockers, risks(s, f)...)
	return p, nil
}

func (d *Drills) facts(ctx context.Context) (f facts, err error) {
	st, err := d.Quorum.Status(ctx)
	if err != nil {
		return f, err
	}
	pending, err := d.Store.Pending(ctx)
	if err != nil {
		return f, err
	}
	f = facts{quorum: st.Quorum, upgrading: len(pending) > 0, now: time.Now()}
	for _, m := range st.Members {
		f.controllers = append(f.controllers,
			controller{name: m.Name, voter: m.Voter, reachable: m.Reachable, clock: m.ClockOffset, lag: m.Lag,
				pending: m.State == string(members.Pending)})
	}
	f.backup, err = d.LastBackup(ctx)
	return f, err
}

// Start begins a run whose plan was confirmed.
func (d *Drills) Start(ctx context.Context, s Scenario, hash, reason, actor string) (Run, error) {
	p, err := d.Plan(ctx, s)
	if err != nil {
		return Run{}, err
	}
	// Leave the check for another run to Apply, which gives a retried request its original answer.
	if len(p.Blockers) > 0 && p.Blockers[0].Reason != "drill-runs" {
		b := p.Blockers[0]
		return Run{}, fault.New(fault.Refused, b.Reason, "the drill is not safe now: %s", b.Message).Do("%s", b.Remedy)
	}
	if p.Hash != hash {
		return Run{}, outdated()
	}
	return d.start(ctx, p, reason, actor, false)
}

func (d *Drills) start(ctx context.Context, p DrillPlan, reason, actor string, scheduled bool) (Run, error) {
	sum, err := hex.DecodeString(p.Hash)
	if err != nil {
		return Run{}, err
	}
	res, err := d.Log.Propose(ctx,
		state.Proposal{Actor: actor, Reason: reason,
			Command: &clusterv1.StartDrill{Scenario: p.Scenario.proto(), PlanHash: sum, Coordinator: d.Name, Scheduled: scheduled}})
	if err != nil {
		return Run{}, err
	}
	began, ok := res.Reply.(*clusterv1.DrillStarted)
	if !ok {
		return Run{}, fault.New(fault.Internal, "bad-reply", "the state machine answered with %T", res.Reply)
	}
	if !res.Repeated {
		d.begun <- began.Id
	}
	return d.Get(ctx, began.Id)
}

// Get reads a run.
func (d *Drills) Get(ctx context.Context, id string) (Run, error) {
	return state.Read(ctx, d.Store, func(ctx context.Context, q state.Querier) (Run, error) { return get(ctx, q, id) })
}

// List reads every run, the oldest first.
func (d *Drills) List(ctx context.Context) ([]Run, error) { return state.Read(ctx, d.Store, list) }

// lines opens connections to all members that bypass simulated faults, and returns a function that closes them.
func (d *Drills) lines(ctx context.Context) (map[string]*grpc.ClientConn, func(), error) {
	all, err := state.Read(ctx, d.Store, members.List)
	out := map[string]*grpc.ClientConn{}
	hangUp := func() {
		for _, c := range out {
			c.Close()
		}
	}
	for _, m := range all {
		if !m.Trusted() {
			continue
		}
		if out[m.Name], err = d.Quorum.Aside(m.Name); err != nil {
			delete(out, m.Name)
			hangUp()
			return nil, nil, err
		}
	}
	return out, hangUp, err
}

// Coordinate drives the runs that are started on this controller, until ctx is done.
func (d *Drills) Coordinate(ctx context.Context) error {
	for {
		select {
		case id := <-d.begun:
			if err := d.coordinate(ctx, id); err != nil && ctx.Err() == nil {
				d.Logger.Error("a drill did not end as it should", "run", id, "error", err)
			}
		case <-ctx.Done():
			return nil
		}
	}
}

func (d *Drills) coordinate(ctx context.Context, id string) error {
	aborts := make(chan Moment, 1)
	d.mu.Lock()
	d.current, d.aborts = id, aborts
	d.mu.Unlock()
	defer func() {
		d.mu.Lock()
		d.current, d.aborts = "", nil
		d.mu.Unlock()
	}()
	r, err := d.Get(ctx, id)
	if err != nil {
		return err
	}
	lines, hangUp, err := d.lines(ctx)
	if err != nil {
		return err
	}
	defer hangUp()
	c := &coordinator{run: r, lines: lines, aborted: aborts}
	d.Logger.Warn("a drill begins", "run", id, "drill", r.Scenario.Drill, "actor", r.Actor, "reason", r.Reason)
	result := c.drive(ctx)
	d.Logger.Warn("the drill has ended", "run", id, "result", result, "recovery", c.report.Recovery(), "lost", c.report.Lost,
		"problems", c.report.Problems)
	return finishRun(ctx, d.Quorum, id, result, c.report, d.Name)
}

// abort aborts a run. It returns false if this controller is not coordinating it.
func (d *Drills) abort(id, actor, reason string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.current != id {
		return false
	}
	select {
	case d.aborts <- Moment{time.Now().UTC(), "aborted by " + actor + ": " + reason}:
	default: // already aborted
	}
	return true
}

// Abort ends every fault of a run at once, and then the run.
func (d *Drills) Abort(ctx context.Context, id, reason, actor string) (Run, error) {
	r, err := d.Get(ctx, id)
	if err != nil {
		return r, err
	}
	if r.State != Running {
		return r, ended(r)
	}
	lines, hangUp, err := d.lines(ctx)
	if err != nil {
		return r, err
	}
	defer hangUp()
	if !endParts(ctx, lines, id, actor, reason) {
		endParts(ctx, lines, id, "", "")
		return r, d.close(ctx, r, Aborted, "aborted by "+actor+": "+reason)
	}
	return r, nil
}

// close ends a run whose coordinator is lost.
func (d *Drills) close(ctx context.Context, r Run, as, why string) error {
	report := DrillReport{Regions: []RegionReport{},
		Problems: []string{"the controller that coordinated it, " + r.Coordinator + ", was lost: there are no figures"},
		Timeline: []Moment{{time.Now().UTC(), why}}}
	err := finishRun(ctx, d.Quorum, r.ID, as, report, d.Name)
	if fault.HasReason(err, "drill-ended") {
		return nil
	}
	return err
}

// Tidy ends a run whose coordinator was lost. The run's faults end on their own.
func (d *Drills) Tidy(ctx context.Context) error {
	r, err := state.Read(ctx, d.Store, running)
	if err != nil || r == nil {
		return err
	}
	d.mu.Lock()
	mine := d.current == r.ID || len(d.begun) > 0
	d.mu.Unlock()
	if mine || !orphan(*r, d.Name, d.Quorum.IsLeader(), d.Quorum.Answers(r.Coordinator), time.Now()) {
		return nil
	}
	return d.close(ctx, *r, Interrupted, d.Name+" closes the run")
}

// orphan reports whether this controller must end a run that has lost its coordinator. A controller ends its own runs
// after a restart. The leader ends overdue runs, and runs whose fault is over and whose coordinator does not answer. It
// is pure.
func orphan(r Run, self string, leads, answers bool, now time.Time) bool {
	const grace = 3 * time.Second // between the command and the first step
	age := now.Sub(r.CreateTime)
	switch {
	case age < grace:
		return false
	case r.Coordinator == self:
		return true
	case !leads:
		return false
	}
	return age > r.Scenario.ends()+finishFor || !answers && age > r.Scenario.fails()+grace
}

var _ Quorum = (*consensus.Node)(nil)

// Newest returns the latest run of a drill, or nil.
func Newest(all []Run, drill string) *Run {
	return newest(all, func(r Run) bool { return r.Scenario.Drill == drill })
}

// Judged returns the latest run of a drill that passed or failed, or nil.
func Judged(all []Run, drill string) *Run {
	return newest(all, func(r Run) bool { return r.Scenario.Drill == drill && r.judged() })
}

func (r Run) judged() bool { return r.Report != nil && (r.State == Passed || r.State == Failed) }

func newest(all []Run, is func(Run) bool) *Run {
	for _, r := range slices.Backward(all) {
		if is(r) {
			return &r
		}
	}
	return nil
}

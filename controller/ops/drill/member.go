package drill

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Quorum is what drills need of consensus; *consensus.Node is one.
type Quorum interface {
	state.Log
	Status(ctx context.Context) (consensus.Status, error)
	Linearize(ctx context.Context) error
	TransferLeadership(ctx context.Context, name string) error
	IsLeader() bool
	Leader() string
	Answers(name string) bool
	Aside(name string) (*grpc.ClientConn, error)
}

// Work is a task that a drill gives one controller, in addition to any fault. tell records a step for the report.
type Work func(ctx context.Context, d Duty, tell func(what string)) error

// Member runs this controller's part of a drill for the coordinator. It starts only runs that are in the replicated
// state, and each only once.
type Member struct {
	clusterv1.UnimplementedDrillServiceServer
	Name      string
	Store     state.Viewer
	Simulator *simulate.Simulator
	// Work maps a drill's name to its task.
	Work map[string]Work
	// drills is nil until Serve is called.
	drills atomic.Pointer[Drills]

	mu    sync.Mutex
	run   string
	fails time.Time
	marks *marker
	work  *job
	// spared prevents the run's fault from starting on this controller.
	spared bool
	cancel context.CancelFunc
}

// Serve makes the controller ready to take part in drills.
func (m *Member) Serve(d *Drills) { m.drills.Store(d) }

func (m *Member) serving() (*Drills, error) {
	if d := m.drills.Load(); d != nil {
		return d, nil
	}
	return nil, fault.New(fault.Unavailable, "starting", "%s is starting", m.Name).Do("try again")
}

// knows is how long a controller waits for a new run to appear in its state.
const knows = 5 * time.Second

// part returns a run and this controller's duty in it.
func (m *Member) part(ctx context.Context, id string) (r Run, p Duty, err error) {
	for end := time.Now().Add(knows); ; {
		r, err = state.Read(ctx, m.Store, func(ctx context.Context, q state.Querier) (Run, error) { return get(ctx, q, id) })
		if !fault.Is(err, fault.NotFound) || time.Now().After(end) || ctx.Err() != nil {
			break
		}
		time.Sleep(20 * time.Millisecond)
	}
	if err != nil {
		return r, p, err
	}
	i := slices.IndexFunc(r.Duties, func(p Duty) bool { return p.Controller == m.Name })
	if r.State != Running || i < 0 {
		return r, p, ended(r)
	}
	return r, r.Duties[i], nil
}

// DrillTake starts this controller's part of a run: the marks at once, and the fault shortly after.
func (m *Member) DrillTake(ctx context.Context, q *clusterv1.DrillTakeRequest) (*clusterv1.DrillTakeResponse, error) {
	d, err := m.serving()
	if err != nil {
		return nil, err
	}
	r, p, err := m.part(ctx, q.GetId())
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.run == r.ID {
		return nil, fault.New(fault.Conflict, "drill-taken", "%s has begun its part of %s before", m.Name, r.ID)
	}
	if m.cancel != nil {
		m.cancel()
	}
	life, cancel := context.WithTimeout(context.Background(), r.Scenario.ends())
	m.run, m.cancel, m.marks, m.work, m.spared, m.fails = r.ID, cancel, nil, nil, false, time.Now().Add(lead)
	if p.Writes {
		m.marks = &marker{run: r.ID, writer: m.Name, log: d.Quorum}
		go m.marks.write(life)
	}
	if work := m.Work[r.Scenario.Drill]; p.Works && work != nil {
		at, stop := context.WithCancel(life)
		m.work = &job{stop: stop}
		go m.work.do(at, d.Logger, r.Scenario, p, work)
	}
	go m.fail(life, d, r, p)
	return &clusterv1.DrillTakeResponse{}, nil
}

func (m *Member) fail(ctx context.Context, d *Drills, r Run, p Duty) {
	select {
	case <-time.After(lead):
	case <-ctx.Done():
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.run != r.ID || m.spared {
		return
	}
	if p.HandOver {
		go d.Quorum.TransferLeadership(ctx, "") // the report says who leads
	}
	if f, fails := p.fails(); fails {
		_ = m.Simulator.Begin(r.ID, f, r.Scenario.lasts()) // fails only if another fault is active, which the coordinator notices
	}
}

// DrillLook reports this controller's progress in a run.
func (m *Member) DrillLook(_ context.Context, q *clusterv1.DrillLookRequest) (*clusterv1.DrillLookResponse, error) {
	d, err := m.serving()
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.run != q.GetId() {
		return nil, fault.New(fault.NotFound, "no-part", "%s plays no part in %s; it may have started anew", m.Name, q.GetId())
	}
	out := &clusterv1.DrillLookResponse{AcknowledgedMs: -1}
	if m.marks != nil {
		out = m.marks.look(m.fails)
	}
	if m.work != nil {
		m.work.look(out)
	}
	out.Failing, out.Leader = m.Simulator.Fails() == q.GetId(), d.Quorum.Leader()
	return out, nil
}

// DrillEnd ends this controller's fault immediately. At the end of a run it also stops the marks. After an abort the
// marks continue briefly, to show that writes work again.
func (m *Member) DrillEnd(_ context.Context, q *clusterv1.DrillEndRequest) (*clusterv1.DrillEndResponse, error) {
	m.mu.Lock()
	if m.run == q.GetId() {
		m.spared = true
		if m.work != nil {
			m.work.stop()
		}
		if q.GetActor() == "" {
			m.cancel()
		}
	}
	m.mu.Unlock()
	m.Simulator.End(q.GetId())
	d := m.drills.Load()
	return &clusterv1.DrillEndResponse{Finishing: q.GetActor() != "" && d != nil && d.abort(q.GetId(), q.GetActor(), q.GetReason())}, nil
}

// DrillMarks lists the marks in this controller's state, after catching up with all acknowledged writes.
func (m *Member) DrillMarks(ctx context.Context, _ *clusterv1.DrillMarksRequest) (*clusterv1.DrillMarksResponse, error) {
	d, err := m.serving()
	if err != nil {
		return nil, err
	}
	if err := d.Quorum.Linearize(ctx); err != nil {
		return nil, err
	}
	held, err := state.Read(ctx, m.Store, marks)
	out := &clusterv1.DrillMarksResponse{}
	for writer, numbers := range held {
		x := &clusterv1.DrillMarks{Writer: writer}
		for n := range numbers {
			x.Numbers = append(x.Numbers, n)
		}
		out.Marks = append(out.Marks, x)
	}
	return out, err
}

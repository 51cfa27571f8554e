package rollout

import (
	"context"
	"encoding/hex"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Rollout is the user's view of a rollout.
type Rollout struct {
	Name string `json:"name"`
	Spec Spec   `json:"spec"`
	// BakeSeconds is the pause between waves.
	BakeSeconds float64 `json:"bakeSeconds"`
	State       string  `json:"state" enum:"running,paused,halted,aborting,aborted,rolling-back,rolled-back,done"`
	// Note explains why the rollout is paused, halted or aborted, or how it ended.
	Note     string `json:"note,omitempty"`
	PlanHash string `json:"planHash"`
	Reason   string `json:"reason"`
	Creator  string `json:"creator"`
	// Back is true once a rollback has started.
	Back     bool       `json:"back,omitempty"`
	Failures int        `json:"failures"`
	Waves    []WaveView `json:"waves"`
	// Awaits lists what the rollout has been waiting for since AwaitsSince.
	Awaits      []Reason  `json:"awaits,omitempty"`
	AwaitsSince time.Time `json:"awaitsSince,omitzero"`
	// Next describes what happens when the wait ends.
	Next       string    `json:"next,omitempty"`
	CreateTime time.Time `json:"createTime"`
	StateTime  time.Time `json:"stateTime"`
	EndTime    time.Time `json:"endTime,omitzero"`
	// ExpectedEnd is the estimated end of a running rollout if nothing blocks it. Lists omit it.
	ExpectedEnd time.Time `json:"expectedEndTime,omitzero"`
	Revision    uint64    `json:"revision"`
}

// WaveView is a wave and its nodes.
type WaveView struct {
	Title string     `json:"title"`
	Why   string     `json:"why"`
	State string     `json:"state" enum:"pending,open,done"`
	Nodes []NodeView `json:"nodes"`
}

// NodeView is a node in a rollout.
type NodeView struct {
	Node       string    `json:"node"`
	Datacenter string    `json:"datacenter,omitempty"`
	Rack       string    `json:"rack,omitempty"`
	Phase      string    `json:"phase" enum:"pending,told,moving,unproved,proved,failed,gone"`
	Since      time.Time `json:"since"`
	Detail     string    `json:"detail,omitempty"`
}

// Live reports whether the rollout is active.
func (r Rollout) Live() bool { return isLive(r.State) }

// Get reads a rollout and what it is waiting for at the given time. Both Apply and readers may call it.
func Get(ctx context.Context, q state.Querier, name string, now time.Time) (Rollout, error) {
	r, err := readRow(ctx, q, name)
	if err != nil {
		return Rollout{}, err
	}
	return viewOf(ctx, q, r, now)
}

func viewOf(ctx context.Context, q state.Querier, r row, now time.Time) (Rollout, error) {
	v := Rollout{Name: r.name, Spec: r.spec, BakeSeconds: r.spec.Bake.Seconds(), State: r.state, Note: r.note,
		PlanHash: hex.EncodeToString(r.hash), Reason: r.reason, Creator: r.creator,
		Back: r.back, Failures: r.failures, CreateTime: state.Time(r.createdMs), StateTime: state.Time(r.stateMs),
		EndTime: state.Time(r.endMs), Revision: r.revision}
	f, from, err := factsOf(ctx, q, r, now)
	if err != nil {
		return v, err
	}
	stores := from.stores
	if isLive(r.state) {
		act, reasons := decide(f)
		v.Awaits = reasons
		if len(reasons) > 0 {
			v.AwaitsSince = state.Time(r.awaitsMs)
		}
		v.Next = describeNext(f, act)
	} else {
		restoreFinalPhases(&f, stores)
	}
	titles, err := state.Collect(ctx, q, func(s state.Scanner) (w WaveView, err error) { return w, s.Scan(&w.Title, &w.Why) },
		`SELECT title, why FROM rollout_waves WHERE rollout = ? ORDER BY wave`, r.name)
	v.Waves = titles
	places := map[string]storeRow{}
	for _, x := range stores {
		places[x.node] = x
	}
	for _, n := range f.Nodes {
		x := places[n.Name]
		w := &v.Waves[n.Wave]
		w.Nodes = append(w.Nodes,
			NodeView{Node: n.Name, Datacenter: x.datacenter, Rack: x.rack, Phase: n.Phase, Since: n.Since, Detail: n.Detail})
	}
	for i := range v.Waves {
		v.Waves[i].State = waveState(v.Waves[i].Nodes)
	}
	return v, err
}

// restoreFinalPhases resets each node's phase to what it was when the rollout ended, ignoring later moves.
func restoreFinalPhases(f *Facts, stores []storeRow) {
	words := map[string]string{storePending: Pending, storeOpen: Unproved, storeDone: Proved, storeFailed: Failed,
		storeBroken: Failed, storeGone: Gone}
	of := map[string]string{}
	for _, x := range stores {
		if of[x.node] == "" || x.state != storeDone {
			of[x.node] = words[x.state]
		}
	}
	for i := range f.Nodes {
		f.Nodes[i].Phase = of[f.Nodes[i].Name]
	}
}

func waveState(nodes []NodeView) string {
	pending, ended := 0, 0
	for _, n := range nodes {
		switch n.Phase {
		case Pending:
			pending++
		case Proved, Failed, Gone:
			ended++
		}
	}
	switch {
	case ended == len(nodes):
		return "done"
	case pending == len(nodes):
		return "pending"
	}
	return "open"
}

// describeNext describes what happens when the current wait ends. It is pure.
func describeNext(f Facts, act Action) string {
	switch f.State {
	case Paused, Halted:
		return "nothing, until a person says so"
	case Aborting:
		return "it ends as aborted"
	}
	switch act.Do {
	case AskHealth:
		return "the agents look at the ring"
	case Open:
		return "it begins with " + shortNameList(act.Nodes)
	case Halt:
		return "it halts: " + act.Why
	case Finish:
		return "it ends"
	}
	var pending []string
	wave := -1
	for _, n := range f.Nodes {
		if n.Phase == Pending && (wave < 0 || n.Wave == wave) {
			wave = n.Wave
			pending = append(pending, n.Name)
		}
	}
	if len(pending) == 0 {
		return "it ends"
	}
	return "it goes on with " + shortNameList(pending[:min(len(pending), f.Spec.Width)])
}

func shortNameList(names []string) string {
	out := ""
	for i, n := range names {
		if i == 8 {
			return out + ", …"
		}
		if i > 0 {
			out += ", "
		}
		out += shortName(n)
	}
	return out
}

// Get reads a rollout, with its obstacles and its expected end.
func (r *Rollouts) Get(ctx context.Context, name string) (out Rollout, err error) {
	err = r.read.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		now := r.clock.Now()
		if out, err = Explain(ctx, q, name, now); err != nil || out.State != Running && out.State != RollingBack {
			return err
		}
		pace, err := paceOf(ctx, q, out.Spec)
		out.ExpectedEnd = estimateEnd(out, now, pace)
		return err
	})
	return out, err
}

// estimateEnd estimates the end of a running rollout by planning its unfinished nodes. It is pure.
func estimateEnd(r Rollout, now time.Time, pace Pace) time.Time {
	p := Plan{Spec: r.Spec}
	for _, w := range r.Waves {
		var left []Member
		for _, n := range w.Nodes {
			if n.Phase != Proved && n.Phase != Failed && n.Phase != Gone {
				left = append(left, Member{Node: n.Node})
			}
		}
		if len(left) > 0 {
			p.Waves = append(p.Waves, Wave{Nodes: left})
		}
	}
	p.estimateDuration(now, pace)
	return p.End.Truncate(time.Second)
}

// List reads up to limit rollouts of a cluster, newest first. The cluster ID "-" selects all clusters of the tenant.
func (r *Rollouts) List(ctx context.Context, cluster string, limit int) (out []Rollout, err error) {
	err = r.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		where, arg := `WHERE cluster = ?`, cluster
		if shortName(cluster) == "-" {
			where, arg = `WHERE substr(cluster, 1, length(?1)) = ?1`, strings.TrimSuffix(cluster[:len(cluster)-1], "-/clusters/")
		}
		rows, err := state.Collect(ctx, q, scanRow, rowColumns+where+` ORDER BY created_ms DESC, name DESC LIMIT ?2`, arg, limit)
		for _, x := range rows {
			v, verr := viewOf(ctx, q, x, r.clock.Now())
			if verr != nil {
				return verr
			}
			v.Awaits = Worded(v.Spec.Cluster, v.Awaits)
			out = append(out, v)
		}
		return err
	})
	return out, err
}

// Part is one node's status in an active rollout.
type Part struct {
	Rollout string   `json:"rollout"`
	State   string   `json:"state"`
	Wave    string   `json:"wave"`
	Phase   string   `json:"phase"`
	Awaits  []Reason `json:"awaits,omitempty"`
}

// PartOf returns a node's status in the active rollout and what it is waiting for. It returns nil if the node is in no
// active rollout.
func (r *Rollouts) PartOf(ctx context.Context, cluster, node string) (part *Part, err error) {
	err = r.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		x, err := liveRow(ctx, q, cluster)
		if err != nil || x == nil {
			return err
		}
		v, err := Explain(ctx, q, x.name, r.clock.Now())
		if err != nil {
			return err
		}
		for _, w := range v.Waves {
			for _, n := range w.Nodes {
				if n.Node == node {
					part = &Part{Rollout: v.Name, State: v.State, Wave: w.Title, Phase: n.Phase, Awaits: reasonsFor(v.Awaits, n)}
				}
			}
		}
		return nil
	})
	return part, err
}

// reasonsFor returns the reasons that affect a node: all of them before its turn, and its own once it has begun.
func reasonsFor(all []Reason, n NodeView) (out []Reason) {
	for _, r := range all {
		if n.Phase == Pending || r.Node == n.Node || n.Phase != Proved && n.Phase != Gone && r.Node == "" {
			out = append(out, r)
		}
	}
	return out
}

// Progress holds the metrics data of one active rollout.
type Progress struct {
	Cluster, State string
	Since          time.Time
	Awaits         []Reason
}

// InProgress reads the active rollouts.
func (r *Rollouts) InProgress(ctx context.Context) (out []Progress, err error) {
	err = r.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		rows, err := state.Collect(ctx, q, scanRow, rowColumns+`WHERE end_ms = 0 ORDER BY name`)
		for _, x := range rows {
			f, _, ferr := factsOf(ctx, q, x, r.clock.Now())
			if ferr != nil {
				return ferr
			}
			_, reasons := decide(f)
			out = append(out, Progress{Cluster: x.spec.Cluster, State: x.state, Since: state.Time(x.stateMs), Awaits: reasons})
		}
		return err
	})
	return out, err
}

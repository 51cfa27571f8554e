package registry

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RequestProofs asks a neighbour to prove each port. tasks is empty if no prober is available now.
func (f *Fleet) RequestProofs(ctx context.Context, c fleetdb.Caller, r *agentv1.RequestProofsRequest,
	present storeupdate.Present) (tasks []string, prober string, err error) {
	if len(r.Ports) == 0 || len(r.LeafSha256) == 0 {
		return nil, "", fault.New(fault.Invalid, "nothing-to-prove", "name the ports and the leaf that should be served there")
	}
	cmd := &clusterv1.AskProofs{Uid: c.UID, Incarnation: c.Incarnation, Claim: r.Claim, Store: r.Store, Ports: r.Ports,
		LeafSha256: r.LeafSha256, TtlMs: storeupdate.ProofTTL.Milliseconds()}
	for range r.Ports {
		id, err := f.newID()
		if err != nil {
			return nil, "", err
		}
		cmd.Tasks = append(cmd.Tasks, id)
	}
	if cmd.Present, err = f.proberCandidates(ctx, c.Node, c.Cluster, present); err != nil {
		return nil, "", err
	}
	out, err := state.ReplyAs[*clusterv1.AskProofsReply](f.propose(ctx, c.Node, fleetdb.AgentActor(c.UID, c.Incarnation), "", cmd))
	if err != nil {
		return nil, "", err
	}
	return out.Tasks, out.Prober, nil
}

// proberCandidates returns the connected neighbours from which Apply chooses a prober. In a large ring each call continues where
// the previous one stopped. So the nodes take turns, and a repeated request gets other candidates.
func (f *Fleet) proberCandidates(ctx context.Context, node, cluster string, present storeupdate.Present) (out []string, err error) {
	f.mu.Lock()
	after := f.lastProber[cluster]
	f.mu.Unlock()
	err = f.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		for _, names := range [][2]string{{after, cluster + "0"}, {"", after}} { // '0' follows '/'
			if out, err = appendProbers(ctx, q, out, node, names[0], names[1], present); err != nil {
				return err
			}
		}
		return nil
	})
	if len(out) == storeupdate.MaxPresent {
		f.mu.Lock()
		f.lastProber[cluster] = out[len(out)-1]
		f.mu.Unlock()
	}
	return out, err
}

// appendProbers appends the connected neighbours with names in (after, last], until out has storeupdate.MaxPresent entries.
func appendProbers(ctx context.Context, q state.Querier, out []string, node, after, last string, present storeupdate.Present) ([]string, error) {
	if len(out) == storeupdate.MaxPresent || last == "" {
		return out, nil
	}
	rows, err := q.QueryContext(ctx, `SELECT n.name, iif(g.connected = 1, g.controller, '') `+storeupdate.Neighbours+
		` AND n.name > ? AND n.name <= ? ORDER BY n.name`, append(storeupdate.NeighbourArgs(node, resource.Parent(node)), after, last)...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for len(out) < storeupdate.MaxPresent && rows.Next() {
		var name, controller string
		if err := rows.Scan(&name, &controller); err != nil {
			return nil, err
		}
		if present(name, controller) {
			out = append(out, name)
		}
	}
	return out, rows.Err()
}

// RecordProof records a prober's result.
func (f *Fleet) RecordProof(ctx context.Context, uid string, incarnation uint64, task string, p *agentv1.Proof) error {
	_, err := f.propose(ctx, "", fleetdb.AgentActor(uid, incarnation), "",
		&clusterv1.RecordProof{Task: task, Uid: uid, Incarnation: incarnation, Proof: p})
	return err
}

// OpenTasks returns a prober's unanswered tasks, oldest first.
func (f *Fleet) OpenTasks(ctx context.Context, prober string) ([]*agentv1.ProofTask, error) {
	now := f.clock.Now().UnixMilli()
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]*agentv1.ProofTask, error) {
		tasks, err := state.Collect(ctx, q, func(r state.Scanner) (*agentv1.ProofTask, error) {
			t := &agentv1.ProofTask{Port: &agentv1.Port{}}
			var deadline int64
			err := r.Scan(&t.Task, &t.TargetNode, &t.Port.Kind, &t.Port.Address, &t.Port.Port, &t.LeafSha256, &deadline, &t.Authority)
			t.Deadline = timestamppb.New(state.Time(deadline))
			return t, err
		}, `SELECT task, node, kind, address, port, leaf_sha256, deadline_ms, authority FROM proof_tasks WHERE prober = ? AND recorded = 0 AND deadline_ms > ? ORDER BY asked, task LIMIT 64`,
			prober, now)
		for i := 0; i < len(tasks) && err == nil; i++ {
			err = ring.AddRoute(ctx, q, prober, tasks[i])
		}
		return tasks, err
	})
}

// LocalPeers returns the other nodes in a node's data centre.
func (f *Fleet) LocalPeers(ctx context.Context, node string) ([]*agentv1.LocalPeer, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]*agentv1.LocalPeer, error) {
		return ring.LocalPeers(ctx, q, node)
	})
}

// ProofCursor returns the index after which a node may still need proof results: the start of its open claim, or else
// its newest result.
func (f *Fleet) ProofCursor(ctx context.Context, node string) (uint64, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (after uint64, err error) {
		err = q.QueryRowContext(ctx,
			`SELECT coalesce((SELECT max(opened) FROM moves WHERE node = ?1 AND state = 'open'), (SELECT max(recorded) FROM proof_tasks WHERE node = ?1), 0)`, node).
			Scan(&after)
		return after, err
	})
}

// Results returns the results of a node's proof tasks that were recorded after an index, oldest first, and the index of
// the last one. The only node of a ring is its own prober and also waits for these results. Rows without a deadline are
// not tasks: the node sent them with its report.
func (f *Fleet) Results(ctx context.Context, node string, after uint64) ([]*agentv1.ProofResult, uint64, error) {
	last := after
	out, err := state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]*agentv1.ProofResult, error) {
		return state.Collect(ctx, q, func(r state.Scanner) (*agentv1.ProofResult, error) {
			p := &agentv1.Proof{Port: &agentv1.Port{}}
			t := &agentv1.ProofResult{Proof: p}
			var took, ms int64
			err := r.Scan(&t.Task, &p.Prober, &p.Port.Kind, &p.Port.Address, &p.Port.Port, &p.Verdict, &p.ServedSha256,
				&took, &p.Detail, &ms, &last, &p.Authority, &p.Asked, &p.IssuerSha256, &p.AnchorSha256)
			p.Took, p.Time = durationpb.New(time.Duration(took)*time.Millisecond), timestamppb.New(state.Time(ms))
			return t, err
		}, `SELECT task, prober, kind, address, port, verdict, served_sha256, took_ms, detail, time_ms, recorded, authority, asks, issuer_sha256, anchor_sha256 FROM proof_tasks
			WHERE node = ? AND deadline_ms > 0 AND recorded > ? ORDER BY recorded, task LIMIT 64`, node, after)
	})
	return out, last, err
}

// OpenProbe reads an open task that names an authority. It returns NotFound if the task has ended or is not applied
// here yet.
func (f *Fleet) OpenProbe(ctx context.Context, task string) (storeupdate.ProbeTask, error) {
	now := f.clock.Now().UnixMilli()
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (storeupdate.ProbeTask, error) {
		p := storeupdate.ProbeTask{Task: task}
		var names string
		ok, err := state.Found(q.QueryRowContext(ctx,
			`SELECT t.prober, t.authority, n.incarnation, n.names, c.region, t.store FROM proof_tasks t JOIN nodes n ON n.name = t.prober JOIN clusters c ON c.name = n.cluster
			WHERE t.task = ? AND t.recorded = 0 AND t.deadline_ms > ?`, task, now).
			Scan(&p.Prober, &p.Authority, &p.Incarnation, &names, &p.Region, &p.Store))
		if ok && p.Authority == "" {
			p.Authority, err = storeupdate.SubstituteAuthority(ctx, q, p.Prober, state.Time(now))
		}
		if err == nil && p.Authority == "" {
			err = fault.New(fault.NotFound, "no-task", "there is no such open task that needs a certificate").Do("wait to be asked again")
		}
		if err == nil {
			p.Names, err = nodenames.FromColumn(names)
		}
		return p, err
	})
}

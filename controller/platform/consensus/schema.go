package consensus

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// schemaEvery is how often the leader checks whether all members are ready for a finalized schema change.
	schemaEvery = time.Second
	// schemaRetry is the pause after a change that was refused.
	schemaRetry = time.Minute
	// A large table is copied in pieces that take about pieceTime each.
	pieceTime  = 150 * time.Millisecond
	fewestRows = 10
	mostRows   = 1000
	// stalledAfter is the time without a copied piece after which the status reports the change.
	stalledAfter = 2 * time.Minute
)

// completeSchema runs on the leader and brings finalized migrations and alterations into force.
func (n *Node) completeSchema(ctx context.Context) {
	w := n.store.Watch(state.UpgradeName)
	defer w.Close()
	for {
		pause, problem := schemaEvery, ""
		if err := n.advanceSchema(ctx); err != nil && ctx.Err() == nil {
			n.cfg.Logger.Error("cannot change the schema of the state", "error", err)
			pause, problem = schemaRetry, clip.Bytes(err.Error(), 1024)
		}
		n.schemaFailed.Store(&problem)
		select {
		case <-w.C():
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// advanceSchema brings the finalized changes into force. An unknown change would stop a controller, and a binary may
// have been replaced since finalization, so it checks again that every member knows each change. A rebuild in progress
// continues even if a member is unreachable, because all members knew the change when it began.
func (n *Node) advanceSchema(ctx context.Context) error {
	numbers, err := n.store.Finalized(ctx)
	if err != nil || len(n.dir.trusted()) == 0 {
		return err
	}
	begun, err := n.store.Begun(ctx)
	if err != nil {
		return err
	}
	if begun != 0 && !slices.Contains(numbers, begun) {
		numbers = append([]int{begun}, numbers...)
	}
	for _, number := range numbers {
		if number != begun && !n.everyMemberKnows(number) {
			return nil // status lists the members that do not
		}
		if err := n.changeSchema(ctx, number); err != nil {
			return err
		}
	}
	return nil
}

// changeSchema proposes a change repeatedly until it is complete. After each chunk of a large table, it pauses for at
// least as long as the chunk took, to give writers time.
func (n *Node) changeSchema(ctx context.Context, number int) error {
	if err := n.store.TrySchema(number); err != nil {
		return err
	}
	progress := time.Now()
	reportStall := func(cause string) { n.schemaFailed.Store(new(describeStall(number, time.Since(progress), cause))) }
	for rows := fewestRows; ; {
		began := time.Now()
		r, err := state.Reply[*clusterv1.SchemaChanged](ctx, n,
			state.Proposal{Command: &clusterv1.ChangeSchema{Number: uint32(number), Rows: uint32(rows)}, Actor: "system",
				Reason: "the upgrade was finalized"})
		if err != nil && !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) {
			return err
		}
		if err == nil && r.GetDone() {
			n.cfg.Logger.Info("the schema of the state was changed", "number", number, "rows", r.GetCopied())
			return nil
		}
		if err == nil {
			progress = time.Now()
		}
		reportStall(fmt.Sprint(err))

		rows = nextRows(rows, time.Since(began))
		for pause := time.Since(began); pause > 0; {
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return ctx.Err()
			}
			// Copy no faster than the disk can write. A WAL backlog would later stall all writers at once.
			if pause = 0; n.store.Backlogged() {
				pause = 100 * time.Millisecond
				reportStall("the write-ahead log of the leader's state stays too large; check its disk, and whether a backup or snapshot hangs")
			}
		}
	}
}

// describeStall returns the problem of a change whose last piece was copied some time ago, or "" if that is no problem yet.
func describeStall(number int, since time.Duration, cause string) string {
	if since < stalledAfter {
		return ""
	}
	return clip.Bytes(fmt.Sprintf("change %d has copied no row for over %.0f minutes: %s", number, stalledAfter.Minutes(), cause), 1024)
}

// nextRows sizes the next chunk so that it blocks writers for about pieceTime, however fast or busy the machine is.
func nextRows(rows int, took time.Duration) int {
	fitting := int(float64(rows) * float64(pieceTime) / float64(max(took, time.Millisecond)))
	return min(max(fitting, fewestRows), 2*rows, mostRows)
}

// everyMemberKnows reports whether all members are reachable and know a change.
func (n *Node) everyMemberKnows(number int) bool {
	return !slices.ContainsFunc(n.dir.trusted(), func(m Member) bool {
		return m.ID != n.cfg.NodeID && !(n.contacts.fresh(m.ID) && slices.Contains(n.contacts.get(m.ID).answer.GetSchema(), uint32(number)))
	})
}

// schemaProblem returns why the leader cannot apply a finalized change, or "" if there is no problem.
func (n *Node) schemaProblem(context.Context) string {
	if why := n.leaderSays(); why != "" {
		return "the schema of the state cannot be changed, the old one goes on serving: " + why
	}
	return ""
}

// leaderSays returns the leader's error message for a failed schema change.
func (n *Node) leaderSays() string {
	leader := n.self()
	if m, ok := n.dir.find(func(m Member) bool { return m.Name == n.Leader() }); ok && m.ID != n.cfg.NodeID {
		leader = n.contacts.get(m.ID).answer
	}
	return leader.GetSchemaProblem()
}

func (n *Node) schemaProblemHere() string {
	if p := n.schemaFailed.Load(); p != nil && n.IsLeader() {
		return *p
	}
	return ""
}

// knownSchema returns the schema numbers that this controller reports to the others.
func (n *Node) knownSchema() (out []uint32) {
	for _, x := range n.store.Known() {
		out = append(out, uint32(x))
	}
	return out
}

// schemaSince returns since when this controller has known the pending changes, or nil if there are none.
func (n *Node) schemaSince() *timestamppb.Timestamp {
	if since := n.store.PendingSince(); !since.IsZero() {
		return timestamppb.New(since)
	}
	return nil
}

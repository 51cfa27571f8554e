package consensus

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The leader gives every controller a state at the floor: it converts its own if necessary, and installs it as a snapshot.

const (
	// conversionRetry is the pause after a conversion that failed.
	conversionRetry = 30 * time.Second
	// indexGap puts an installed snapshot beyond the uncommitted entries of every follower. Raft cannot continue after a
	// snapshot that is older than the follower's last entry.
	indexGap = 1 << 14
)

// leadToFloor comes before all other duties of a leader. It returns false if the leadership has ended.
func (n *Node) leadToFloor(ctx context.Context) bool {
	began, said := time.Now(), ""
	for awaitsState(n.store) {
		wait := floorEvery
		if err := n.stepToFloor(ctx, time.Since(began)); err != nil && ctx.Err() == nil {
			if fault.HasReason(err, "conversion-failed") {
				wait = conversionRetry
			}
			if err.Error() != said {
				said = err.Error()
				n.cfg.Logger.Warn("the state is not converted yet", "error", err, "remedy", fault.From(err).Remedy)
			}
		}
		if awaitsState(n.store) && !pause(ctx, wait) {
			return false
		}
		if wait == conversionRetry && len(n.otherVoters()) > 0 { // another voter's disk may have room
			_ = n.raft.LeadershipTransfer().Error() // otherwise this one tries again
		}
	}
	return true
}

func (n *Node) stepToFloor(ctx context.Context, waited time.Duration) error {
	n.pingAll(ctx)
	var others []conversion.Voter
	for _, s := range n.otherVoters() {
		v := conversion.Voter{Name: string(s.ID), IsSilent: !n.contacts.fresh(string(s.ID))}
		// A state beyond this log is the conversion of a leader that stopped before a majority had it. That voter cannot be
		// elected any more, so the conversion starts again.
		if answer := n.contacts.get(v.Name).answer; !v.IsSilent && answer.Applied <= n.raft.LastIndex() {
			v.IsOlder, v.IsAtFloor, v.Applied = answer.Floor < state.Floor, !answer.AwaitsState, answer.Applied
		}
		others = append(others, v)
	}
	if n.store.Applied() == 0 && len(others) > 0 && len(n.dir.all()) == 0 { // without the members table it cannot ask them
		return n.raft.LeadershipTransfer().Error()
	}

	tail := 0
	for _, err := range n.tail(n.raft.LastIndex()) {
		if err != nil {
			return err
		}
		if tail++; tail > conversion.MaxTail {
			break
		}
	}

	switch action, id := conversion.Choose(conversion.Voter{Applied: n.store.Applied()}, others, tail, waited); action {
	case conversion.HandOver:
		return n.TransferLeadership(ctx, n.dir.name(id))
	case conversion.AwaitVoter:
		return fault.New(fault.Unavailable, "voter-awaited", "%s does not answer, and its state may be further", n.dir.name(id)).
			Do("start it; otherwise the conversion begins without it after %v", conversion.Patience)
	case conversion.GiveUp:
		return fault.New(fault.Refused, "conversion-failed", "no controller that answers has a state near the end of the earlier release's log").
			Do("start the others; or run that release once more, which applies the log; or restore a backup: csm-controller backup restore")
	default:
		return n.installState(ctx)
	}
}

// tail yields the commands in the log that the state lacks, up to an index.
func (n *Node) tail(last uint64) iter.Seq2[*raft.Log, error] {
	return func(yield func(*raft.Log, error) bool) {
		first, err := n.log.FirstIndex()
		for i := max(n.store.Applied()+1, first); i <= last && err == nil; i++ {
			entry := &raft.Log{}
			if err = n.log.GetLog(i, entry); err == nil && entry.Type == raft.LogCommand && !yield(entry, nil) {
				return
			}
		}
		if err != nil {
			yield(nil, fmt.Errorf("read the log: %w", err))
		}
	}
}

// installState makes the leader's state a snapshot that every follower must take, after a conversion if it needs one.
// Until the snapshot is complete, no state has changed.
func (n *Node) installState(ctx context.Context) (err error) {
	// A command between the copy and the snapshot would be acknowledged and then lost.
	if err := n.appending.Acquire(ctx, MaxInFlight); err != nil {
		return err
	}
	defer n.appending.Release(MaxInFlight)
	term := n.raft.CurrentTerm()
	if err := n.raft.Barrier(DefaultTimeout).Error(); err != nil {
		return fmt.Errorf("commit the log: %w", err)
	}
	last := n.raft.LastIndex()

	dir, err := n.store.Scratch()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	file, err := os.Create(filepath.Join(dir, "snapshot"))
	if err != nil {
		return err
	}
	defer file.Close()
	if err := n.writeState(ctx, file, last, term); err != nil {
		return err
	}

	size, err := file.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	// In a later term, the log may hold commands that the copy lacks. A leader cannot lose and regain its place without one.
	if n.raft.CurrentTerm() != term || ctx.Err() != nil {
		return raft.ErrLeadershipLost
	}
	meta := &raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Index: last + indexGap, Size: size}
	return n.raft.Restore(meta, io.NewSectionReader(file, 0, size), 0) // Raft would count the time of a large copy against a timeout
}

// writeState writes the state with all entries up to last, as a snapshot.
func (n *Node) writeState(ctx context.Context, w io.Writer, last, term uint64) error {
	if !n.store.IsBelowFloor() {
		return writeSnapshot(n.store, w)
	}

	began := time.Now()
	n.cfg.Logger.Info("converting the state", "applied", n.store.Applied(), "last", last)
	refused, err := conversion.Job{Store: n.store, Tail: n.tail(last), Index: last + indexGap + 1, Term: term}.Write(ctx, w)
	if fault.HasReason(err, "conversion-failed") {
		return err
	}
	if err != nil { // the remedy of a cause would be about the copy
		return fault.New(fault.Refused, "conversion-failed", "the state cannot be converted, and nothing was changed: %s", fault.From(err).Message).
			Do("check the disk of %s; otherwise upgrade to 1.2.0 and finalize first", n.cfg.DataDir)
	}
	// A voter whose own conversion reached no majority may have applied these commands under the rules that acknowledged them.
	isBeyond := func(m Member) bool { return n.contacts.get(m.ID).answer.GetApplied() > last }
	if further, ok := n.dir.find(isBeyond); ok && len(refused) > 0 {
		return fault.New(fault.Refused, "conversion-failed", "the conversion on %s was interrupted, and one here would refuse %d logged commands",
			further.Name, len(refused)).
			Do("run the earlier release once more on the other controllers, which applies the log; then start this release again")
	}
	for _, r := range refused {
		n.cfg.Logger.Warn("the conversion refused a command of the log", "index", r.Index, "command", r.Kind, "actor", r.Actor, "error", r.Message)
	}
	n.cfg.Logger.Info("converted the state", "took", time.Since(began).Round(time.Millisecond).String())
	return nil
}

// helpStranded installs the leader's state if a follower awaits one, but can follow the log and so gets no snapshot.
func (n *Node) helpStranded(ctx context.Context) {
	first, err := n.log.FirstIndex()
	isStranded := func(m Member) bool {
		answer := n.contacts.get(m.ID).answer
		return n.contacts.fresh(m.ID) && answer.AwaitsState && answer.LastLogIndex >= first && answer.LastLogTerm == n.raft.CurrentTerm()
	}
	if err != nil || !slices.ContainsFunc(n.dir.trusted(), isStranded) {
		return
	}

	n.cfg.Logger.Info("a controller awaits a state; installing this one on all")
	if err := n.installState(ctx); err != nil && ctx.Err() == nil {
		n.cfg.Logger.Warn("failed to install the state; trying again", "error", err)
	}
}

package state

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
	sqlite "modernc.org/sqlite"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A snapshot is: magic, length of the header (uint32, big endian), header (JSON), the SQLite file, SHA-256 of all that.
const (
	snapshotMagic = "CSM-STATE-1\n"
	maxHeader     = 64 << 10
	scratchPrefix = "scratch-"
	// backupStep is how many pages are copied between checks for whether the store is closing.
	backupStep = 4096
)

// SnapshotInfo is the header of a snapshot.
type SnapshotInfo struct {
	ClusterID   string `json:"cluster_id"`
	Format      int    `json:"format"`
	Applied     uint64 `json:"applied"`
	AppliedTerm uint64 `json:"applied_term"`
	// Floor is that of the program which wrote the snapshot, if the state has reached it. Otherwise it is 0.
	Floor int `json:"floor,omitempty"`
	// Size of the SQLite file in bytes.
	Size int64 `json:"size"`
}

// Indexed is an optional interface of a snapshot store's reader or sink. With it, the state machine checks that a
// snapshot holds no entries beyond its raft index. Raft would apply such entries twice.
type Indexed interface{ SnapshotIndex() uint64 }

// Snapshot pins the state as of the last commit. It returns raft.ErrNothingNewToSnapshot while raft is still replaying
// entries that the file already holds, because raft would label the snapshot with too low an index.
func (s *Store) Snapshot() (raft.FSMSnapshot, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.failed != nil {
		return nil, s.failed
	}
	if s.delivered.Load() < s.head.applied {
		return nil, raft.ErrNothingNewToSnapshot
	}
	n, err := s.pinCurrent()
	if err != nil {
		return nil, err
	}
	return n, nil
}

// Pinned is the state as of one commit, held open so that it can be copied for a backup or moved elsewhere.
type Pinned struct{ n *snapshot }

// Pin holds the state as of the last commit without blocking later commits. The caller must call Release.
func (s *Store) Pin() (*Pinned, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.failed != nil {
		return nil, s.failed
	}
	n, err := s.pinCurrent()
	return &Pinned{n}, err
}

// Info describes the pinned state. Its Size is not yet set.
func (p *Pinned) Info() SnapshotInfo { return p.n.info() }

// Migrations returns the migrations in force in the pinned state. A binary that knows them all can read it.
func (p *Pinned) Migrations() []int { return p.n.migrations }

// Write streams the state in snapshot format. It needs free space for a full copy in the state directory.
func (p *Pinned) Write(w io.Writer) (SnapshotInfo, error) { return p.n.persist(w) }

// Querier reads the pinned state. It must not be used during Write or after Release.
func (p *Pinned) Querier() Querier { return p.n.session }

// Release ends the read transaction. It may be called more than once.
func (p *Pinned) Release() { p.n.Release() }

// CopyTo writes the state as of the last commit into another state folder.
func (s *Store) CopyTo(ctx context.Context, dir string) error {
	pinned, err := s.Pin()
	if err != nil {
		return err
	}
	defer pinned.Release()

	in, out := io.Pipe()
	var writer sync.WaitGroup
	defer writer.Wait()
	writer.Go(func() {
		_, err := pinned.Write(out)
		out.CloseWithError(err)
	})
	_, err = RestoreFile(ctx, dir, in)
	in.CloseWithError(err)
	return err
}

// OptionsForCopy returns the options that open what CopyTo has written to dir.
func (s *Store) OptionsForCopy(dir string) Options {
	return Options{Dir: dir, ClusterID: s.opts.ClusterID, NodeID: s.opts.NodeID, Modules: s.opts.Modules, Logger: s.log, Checked: true}
}

// Scratch makes a folder inside the state folder dir. The caller removes it; after a crash, the next Open does.
func Scratch(dir string) (string, error) { return os.MkdirTemp(dir, scratchPrefix) }

// Scratch makes such a folder beside this state.
func (s *Store) Scratch() (string, error) { return Scratch(s.opts.Dir) }

func (n *snapshot) info() SnapshotInfo {
	info := SnapshotInfo{ClusterID: n.store.opts.ClusterID, Format: n.format, Applied: n.head.applied, AppliedTerm: n.head.term}
	if !n.head.isBelowFloor {
		info.Floor = Floor
	}
	return info
}

// pinCurrent begins a long-lived read transaction. The caller must hold s.writing.
func (s *Store) pinCurrent() (*snapshot, error) {
	if s.isClosed() {
		return nil, errClosed
	}
	g := s.current
	r, h, err := g.pin(context.Background(), s.schema)
	if err != nil {
		return nil, fmt.Errorf("pin the state for a snapshot: %w", err)
	}
	info, err := readInfo(context.Background(), r)
	if err != nil {
		g.unpin(r)
		return nil, err
	}
	migrations, err := readMigrations(context.Background(), r)
	if err != nil {
		g.unpin(r)
		return nil, err
	}
	return &snapshot{store: s, generation: g, session: r, head: h, format: info.Format, migrations: migrations}, nil
}

type snapshot struct {
	store      *Store
	generation *generation
	session    *session
	head       head
	format     int
	migrations []int
}

// Release ends the read transaction.
func (n *snapshot) Release() {
	if n.session != nil {
		n.generation.unpin(n.session)
		n.session = nil
	}
}

// Persist copies the pinned state to a scratch file with SQLite's backup API, and streams that file to the sink.
// Commits continue meanwhile.
func (n *snapshot) Persist(sink raft.SnapshotSink) error {
	err := checkLabel(sink, n.head.applied)
	if err == nil {
		_, err = n.persist(sink)
	}
	if err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

// checkLabel checks that the applied index does not exceed raft's index for the snapshot, if source exposes that.
func checkLabel(source any, applied uint64) error {
	for {
		if i, ok := source.(Indexed); ok && applied > i.SnapshotIndex() {
			return badSnapshot(fmt.Errorf("it holds entry %d and is labelled %d", applied, i.SnapshotIndex()))
		}
		w, ok := source.(raft.ReadCloserWrapper)
		if !ok {
			return nil
		}
		source = w.WrappedReadCloser()
	}
}

func (n *snapshot) persist(sink io.Writer) (info SnapshotInfo, err error) {
	scratch, err := n.store.Scratch()
	if err != nil {
		return info, fmt.Errorf("snapshot: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	path := filepath.Join(scratch, "state.db")
	if err := n.backup(path); err != nil {
		return info, fmt.Errorf("snapshot: copy the state: %w", err)
	}
	f, err := os.Open(path)
	if err != nil {
		return info, fmt.Errorf("snapshot: %w", err)
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return info, fmt.Errorf("snapshot: %w", err)
	}
	info = n.info()
	info.Size = st.Size()
	header, err := json.Marshal(info)
	if err != nil {
		return info, fmt.Errorf("snapshot: %w", err)
	}
	sum := sha256.New()
	out := bufio.NewWriterSize(io.MultiWriter(sink, sum), 1<<20)
	out.WriteString(snapshotMagic)
	out.Write(binary.BigEndian.AppendUint32(nil, uint32(len(header))))
	out.Write(header)
	if _, err := io.CopyN(out, f, st.Size()); err != nil {
		return info, fmt.Errorf("snapshot: %w", err)
	}
	if err := out.Flush(); err != nil {
		return info, fmt.Errorf("snapshot: %w", err)
	}
	if _, err := sink.Write(sum.Sum(nil)); err != nil {
		return info, fmt.Errorf("snapshot: %w", err)
	}
	return info, nil
}

func (n *snapshot) backup(path string) error {
	to := "file:" + (&url.URL{Path: path}).EscapedPath() + "?_pragma=journal_mode(OFF)&_pragma=synchronous(OFF)"
	return n.session.Plain.Raw(func(driverConn any) error {
		source, ok := driverConn.(interface {
			NewBackup(string) (*sqlite.Backup, error)
		})
		if !ok {
			return fmt.Errorf("%T has no backup", driverConn)
		}
		b, err := source.NewBackup(to)
		if err != nil {
			return err
		}
		for more := true; more && err == nil; {
			if err = n.generation.life.Err(); err == nil {
				more, err = b.Step(backupStep)
			}
		}
		return errors.Join(err, b.Finish())
	})
}

func (s *Store) isClosed() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.closed
}

// snapshotReader reads a snapshot and verifies its sum at the end of the file.
type snapshotReader struct {
	in   *bufio.Reader
	sum  hash.Hash
	Info SnapshotInfo
}

func badSnapshot(err error) error {
	return fault.Wrap(err, fault.Internal, "snapshot-broken", "the snapshot cannot be read").
		Do("move it away; an older one or another controller's serves as well")
}

func openSnapshot(r io.Reader) (*snapshotReader, error) {
	n := &snapshotReader{in: bufio.NewReaderSize(r, 1<<20), sum: sha256.New()}
	lead := make([]byte, len(snapshotMagic)+4)
	if _, err := io.ReadFull(n.in, lead); err != nil {
		return nil, badSnapshot(err)
	}
	if !bytes.HasPrefix(lead, []byte(snapshotMagic)) {
		return nil, badSnapshot(errors.New("it is no snapshot of a CSM state"))
	}
	size := binary.BigEndian.Uint32(lead[len(snapshotMagic):])
	if size > maxHeader {
		return nil, badSnapshot(fmt.Errorf("header of %d bytes", size))
	}
	header := make([]byte, size)
	if _, err := io.ReadFull(n.in, header); err != nil {
		return nil, badSnapshot(err)
	}
	if err := json.Unmarshal(header, &n.Info); err != nil {
		return nil, badSnapshot(err)
	}
	n.sum.Write(lead)
	n.sum.Write(header)
	return n, nil
}

// copyTo writes the SQLite file to w. After an error, the caller must discard the output.
func (n *snapshotReader) copyTo(w io.Writer) error {
	if _, err := io.CopyN(io.MultiWriter(w, n.sum), n.in, n.Info.Size); err != nil {
		return badSnapshot(err)
	}
	want := make([]byte, sha256.Size)
	if _, err := io.ReadFull(n.in, want); err != nil {
		return badSnapshot(err)
	}
	if !bytes.Equal(want, n.sum.Sum(nil)) {
		return badSnapshot(errors.New("its checksum differs"))
	}
	return nil
}

// ReadSnapshotInfo returns the header of a snapshot, without checking its content.
func ReadSnapshotInfo(r io.Reader) (SnapshotInfo, error) {
	n, err := openSnapshot(r)
	if err != nil {
		return SnapshotInfo{}, err
	}
	return n.Info, nil
}

// VerifySnapshot reads a whole snapshot and returns its header. Any corruption gives the fault snapshot-broken.
func VerifySnapshot(r io.Reader) (SnapshotInfo, error) {
	n, err := openSnapshot(r)
	if err != nil {
		return SnapshotInfo{}, err
	}
	return n.Info, n.copyTo(io.Discard)
}

// RestoreFile replaces the state in dir with a snapshot. The controller must be stopped. The next Open sets the file's
// node ID. A crash leaves either the old state or the new one.
func RestoreFile(ctx context.Context, dir string, r io.Reader) (FileInfo, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return FileInfo{}, fmt.Errorf("restore the state: %w", err)
	}
	number, err := currentGeneration(dir)
	if err != nil {
		// CURRENT or its file is broken: any number above the folders that are there is free.
		number = highestGeneration(dir)
	}
	info, err := placeSnapshot(ctx, dir, number+1, "", r)
	if err != nil {
		return info, err
	}
	return info, setCurrent(dir, number+1)
}

// placeSnapshot creates a complete generation from a snapshot. It does not change CURRENT.
func placeSnapshot(ctx context.Context, dir string, number uint64, nodeID string, r io.Reader) (info FileInfo, err error) {
	n, err := openSnapshot(r)
	if err != nil {
		return info, err
	}
	if n.Info.Format > Format {
		return info, FileInfo{ClusterID: n.Info.ClusterID, Format: n.Info.Format}.belongs(n.Info.ClusterID, "")
	}
	path := generationFile(dir, number)
	folder := filepath.Dir(path)
	if err := os.RemoveAll(folder); err != nil {
		return info, fmt.Errorf("restore the state: %w", err)
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return info, fmt.Errorf("restore the state: %w", err)
	}
	defer func() {
		if err != nil {
			os.RemoveAll(folder)
		}
	}()
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return info, fmt.Errorf("restore the state: %w", err)
	}
	if err := errors.Join(n.copyTo(f), f.Sync(), f.Close()); err != nil {
		return info, err
	}
	return adopt(ctx, path, nodeID, n.Info)
}

// adopt sets the node ID of a restored file and checks that its content matches the snapshot header.
func adopt(ctx context.Context, path, nodeID string, want SnapshotInfo) (info FileInfo, err error) {
	db, err := sqlconn.OpenDB(path)
	if err != nil {
		return info, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	w, err := openSession(ctx, db, "synchronous=FULL")
	if err != nil {
		return info, broken(err)
	}
	defer w.Close()
	if _, err := w.ExecContext(ctx, "UPDATE local_meta SET node_id = ?, clean = 1 WHERE id = 1", nodeID); err != nil {
		return info, broken(err)
	}
	if info, err = readInfo(ctx, w); err != nil {
		return info, err
	}
	if info.ClusterID != want.ClusterID || info.Applied != want.Applied || info.AppliedTerm != want.AppliedTerm {
		return info, badSnapshot(fmt.Errorf("its header says %+v, its content %+v", want, info))
	}
	_, _, err = checkpoint(ctx, w, "TRUNCATE")
	return info, err
}

// Restore implements raft.FSM by replacing the state with a snapshot. The new file becomes current once it is complete
// on disk. New reads use it at once, and running reads get 30 s to finish. Restore refuses a snapshot of another
// cluster.
func (s *Store) Restore(r io.ReadCloser) error {
	defer r.Close()
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.failed != nil {
		return s.failed
	}
	if s.isClosed() {
		return errClosed
	}
	ctx := context.Background()
	number := s.current.number + 1
	info, err := placeSnapshot(ctx, s.opts.Dir, number, s.opts.NodeID, r)
	if err != nil {
		return err
	}
	if err := errors.Join(info.belongs(s.opts.ClusterID, s.opts.NodeID), checkLabel(r, info.Applied)); err != nil {
		return errors.Join(err, os.RemoveAll(filepath.Dir(generationFile(s.opts.Dir, number))))
	}
	h, err := s.switchTo(ctx, number)
	if err != nil {
		return err
	}
	s.head = h
	s.delivered.Store(h.applied)
	s.accessChanged.Store(h.applied)
	s.publish()
	s.watches.notifyAll()
	s.waiters.wake(h.applied)
	return nil
}

// switchTo makes a complete generation the current one, and removes the previous one when its readers have finished.
// The caller must hold s.writing.
func (s *Store) switchTo(ctx context.Context, number uint64) (head, error) {
	old := s.current
	g, h, err := s.openGeneration(ctx, number)
	if err != nil {
		return h, err
	}
	if err := setCurrent(s.opts.Dir, number); err != nil {
		return h, errors.Join(err, g.close())
	}
	s.mu.Lock()
	s.current = g
	s.mu.Unlock()
	s.memory.forget()
	s.background.Go(func() {
		old.drain()
		if err := errors.Join(old.close(), os.RemoveAll(filepath.Dir(old.path))); err != nil {
			s.log.Warn("failed to remove the replaced state; trying again at the next start", "error", err)
		}
	})
	return h, nil
}

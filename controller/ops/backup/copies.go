package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// chunkSize is the bound of a chunk in BackupService.
	chunkSize = 256 << 10
	// copyTimeout allows a backup of 1 GB at 5 Mbit/s. A copy without progress ends after stallTimeout.
	copyTimeout  = 30 * time.Minute
	stallTimeout = 30 * time.Second
)

// Quorum reaches the other controllers. feature.Quorum implements it.
type Quorum interface {
	Linearize(ctx context.Context) error
	Peers() []string
	Dial(ctx context.Context, controller string) (grpc.ClientConnInterface, error)
}

func (b *Backups) peers() []string {
	if b.Quorum == nil {
		return nil
	}
	return b.Quorum.Peers()
}

// spread has the other controllers copy a new file. It returns when one has it, or all have failed. Those fetch it in CheckFiles,
// and report if they cannot.
func (b *Backups) spread(ctx context.Context, w Written) {
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()

	var asking panics.WaitGroup
	for _, peer := range b.peers() {
		asking.Go(func() {
			conn, err := b.Quorum.Dial(ctx, peer)
			if err == nil {
				_, err = clusterv1.NewBackupServiceClient(conn).CopyBackupFile(ctx,
					&clusterv1.CopyBackupFileRequest{Id: w.Header.ID, Controller: b.Controller, Size: w.Size, Sha256: w.SHA256[:]})
			}
			if err == nil {
				cancel() // the others continue by themselves
			} else if ctx.Err() == nil {
				b.logger.Warn("a controller failed to copy a backup", "backup", w.Header.ID, "controller", peer, "error", fault.FromGRPC(err))
			}
		})
	}
	asking.Wait()
}

var (
	// errNoSource means that no other controller has supplied a file. The backup's own check decides whether it is lost.
	errNoSource = errors.New("no other controller supplied the file")
	errSilent   = fmt.Errorf("%w: it does not answer", errNoSource)
)

// fetch copies a file into this controller's folder, unless it is there and not known to be damaged. It asks the writer first.
// It skips the controllers in silent, and adds those that do not answer.
func (b *Backups) fetch(ctx context.Context, d folder, k Backup, isDamaged bool, silent map[string]bool) error {
	b.fetching.Lock()
	defer b.fetching.Unlock()
	if _, err := os.Lstat(d.location(k.ID)); err == nil && !isDamaged {
		return nil
	}

	sources := slices.DeleteFunc(slices.Clone(b.peers()), func(peer string) bool { return silent[peer] })
	if i := slices.Index(sources, k.Controller); i > 0 {
		sources[0], sources[i] = sources[i], sources[0]
	}
	for _, peer := range sources {
		err := b.fetchFrom(ctx, peer, d, k)
		if !errors.Is(err, errNoSource) {
			return err
		}
		silent[peer] = errors.Is(err, errSilent)
		b.logger.Debug("failed to copy a backup", "backup", k.ID, "controller", peer, "error", err)
	}
	return errNoSource
}

// fetchFrom wraps errNoSource for each failure that is the peer's. Like Write, it gives only a complete file the backup's name.
func (b *Backups) fetchFrom(ctx context.Context, peer string, d folder, k Backup) error {
	ctx, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	stalled := time.AfterFunc(stallTimeout, cancel)
	defer stalled.Stop()

	conn, err := b.Quorum.Dial(ctx, peer)
	if err != nil {
		return errors.Join(errSilent, err)
	}
	stream, err := clusterv1.NewBackupServiceClient(conn).GetBackupFile(ctx, &clusterv1.GetBackupFileRequest{Id: k.ID})
	if err != nil {
		return errors.Join(errSilent, err)
	}

	f, err := os.CreateTemp(d.path, ".*"+Extension+partial)
	if err != nil {
		return cannotWrite(d.path, err)
	}
	defer os.Remove(f.Name())
	defer f.Close()
	for received := int64(0); received < k.Size; stalled.Reset(stallTimeout) {
		r, err := stream.Recv()
		if ctx.Err() != nil {
			return errSilent
		}
		if err != nil {
			return errors.Join(errNoSource, err)
		}
		if _, err := f.Write(r.Chunk); err != nil {
			return cannotWrite(d.path, err)
		}
		received += int64(len(r.Chunk))
	}
	if err := f.Sync(); err != nil {
		return cannotWrite(d.path, err)
	}

	// The record of a backup from which the state was restored has no checksum.
	if _, sum, err := hashFile(f.Name()); err != nil || len(k.SHA256) > 0 && !bytes.Equal(sum[:], k.SHA256) {
		return errors.Join(errNoSource, errors.New("its copy is damaged"), err)
	}
	if err := errors.Join(os.Rename(f.Name(), d.location(k.ID)), atomicfile.SyncFolder(d.path)); err != nil {
		return cannotWrite(d.path, err)
	}
	b.logger.Info("backup copied", "backup", k.ID, "from", peer)
	return nil
}

// keepCopies fetches the files that this controller's folder lacks or that are damaged, the newest first.
func (b *Backups) keepCopies(ctx context.Context, t Target, records []Backup) {
	d, isFolder := t.dest.(folder)
	if !isFolder || len(b.peers()) == 0 {
		b.copyProblem.Store(nil)
		return
	}
	b.pruneCopies(ctx, t, records)

	var problem *fault.Error
	observed, silent := *b.observed.Load(), map[string]bool{}
	for _, k := range records {
		if !k.hasFile() || !filepath.IsAbs(k.Location) {
			continue
		}

		err := b.fetch(ctx, d, k, observed[k.ID].isDamaged, silent)
		if err != nil && !errors.Is(err, errNoSource) {
			problem = fault.New(fault.Unavailable, "backup-not-copied", "%s has no copy of backup %s: %s", b.Controller, k.ID, fault.From(err).Message).
				Do("%s", fault.From(err).Remedy)
			break
		}
	}
	b.copyProblem.Store(problem)
}

// pruneCopies follows the writer of the newest backup, which has pruned its own folder and the records. It runs again only when those change.
func (b *Backups) pruneCopies(ctx context.Context, t Target, records []Backup) {
	i := slices.IndexFunc(records, Backup.Usable)
	if i < 0 || records[i].Controller == b.Controller || t.Keep <= 0 {
		return
	}
	newest, seen := records[i], fmt.Sprint(records[i].ID, len(records))
	if seen == b.prunedFor {
		return
	}

	files, err := b.prunableFiles(ctx, t)
	if err != nil || !slices.ContainsFunc(files, func(f File) bool { return f.Header.ID == newest.ID }) {
		return // the folder's own problem is reported, and the next round has the file
	}
	b.prunedFor = seen
	_, _ = t.dest.stage(ctx, b.clock.Now()) // it cannot fail for a folder, and removes what interrupted copies have left

	excess := len(files) - t.Keep
	for _, f := range files {
		// This controller may be behind, and may share the folder. So a newer file may be one whose record it lacks.
		isRecorded := slices.ContainsFunc(records, func(k Backup) bool { return k.ID == f.Header.ID && k.State != Failed })
		if excess <= 0 || isRecorded || f.Header.Index >= newest.Index {
			continue
		}
		if err := t.dest.remove(ctx, f); err != nil && !errors.Is(err, os.ErrNotExist) {
			b.logger.Warn("failed to remove an old backup", "file", f.Path, "error", err)
		}
		excess--
	}
}

// Serve registers the service through which the controllers copy each other's files.
func (b *Backups) Serve(r grpc.ServiceRegistrar) {
	clusterv1.RegisterBackupServiceServer(r, copyService{backups: b})
}

type copyService struct {
	clusterv1.UnimplementedBackupServiceServer
	backups *Backups
}

func (s copyService) folderFor(ctx context.Context, id string) (folder, error) {
	if err := resource.CheckID("backup", id); err != nil {
		return folder{}, err
	}
	t, err := s.backups.Target(ctx)
	if err != nil {
		return folder{}, err
	}
	d, isFolder := t.dest.(folder)
	if !isFolder {
		return d, fault.New(fault.NotFound, "no-backup-folder", "%s has no folder for backups", s.backups.Controller)
	}
	return d, nil
}

func (s copyService) CopyBackupFile(ctx context.Context, r *clusterv1.CopyBackupFileRequest) (*clusterv1.CopyBackupFileResponse, error) {
	d, err := s.folderFor(ctx, r.Id)
	if err != nil {
		return nil, err
	}

	// The caller leaves when any controller has a copy.
	k := Backup{ID: r.Id, Controller: r.Controller, Size: r.Size, SHA256: r.Sha256}
	return &clusterv1.CopyBackupFileResponse{}, s.backups.fetch(s.backups.life, d, k, false, map[string]bool{})
}

func (s copyService) GetBackupFile(r *clusterv1.GetBackupFileRequest, stream clusterv1.BackupService_GetBackupFileServer) error {
	d, err := s.folderFor(stream.Context(), r.Id)
	if err != nil {
		return err
	}
	file, err := File{Path: d.location(r.Id)}.open(stream.Context())
	if err != nil {
		return err
	}
	defer file.Close()

	for {
		chunk := make([]byte, chunkSize) // a message must not change after Send
		n, err := file.Read(chunk)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return unreadable(file.path, err)
		}
		if err := stream.Send(&clusterv1.GetBackupFileResponse{Chunk: chunk[:n]}); err != nil {
			return err
		}
	}
}

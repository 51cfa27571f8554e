package report

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// maxFile stays below the largest response that csm reads.
	maxFile      = 60 << 20
	chunkSize    = 256 << 10
	fetchTimeout = 25 * time.Second
	// unrecordedGrace is how long Sweep spares a new file, whose record may not have been applied yet.
	unrecordedGrace = 5 * time.Minute
)

// ReportFile describes a file that a job wrote.
type ReportFile struct {
	Name        string    `json:"name" example:"tenants/default/reportFiles/report-1842"`
	Report      string    `json:"report" example:"tenants/default/reports/expiry"`
	Title       string    `json:"title"`
	Format      string    `json:"format" enum:"pdf,html,csv,json"`
	FileName    string    `json:"fileName" example:"default-expiry-2026-12-24.pdf"`
	Size        int       `json:"size" doc:"in bytes"`
	SHA256      string    `json:"sha256"`
	Permissions []string  `json:"permissions" doc:"what a user needs on the tenant to download it"`
	Controller  string    `json:"controller" example:"csm1" doc:"the controller whose disk holds it"`
	Actor       string    `json:"actor"`
	CreateTime  time.Time `json:"createTime"`
}

// Files returns a tenant's files, newest first.
func (s *Reports) Files(ctx context.Context, tenant string) ([]ReportFile, error) {
	return state.Select(ctx, s.Store, scanJSON[ReportFile], `SELECT body FROM report_files WHERE tenant = ? ORDER BY revision DESC`, tenant)
}

// Lost reports whether a file went with its controller. It asks no other controller.
func (s *Reports) Lost(f ReportFile) bool {
	if f.Controller != s.Controller {
		return !slices.Contains(s.Quorum.Peers(), f.Controller)
	}
	_, err := os.Stat(filepath.Join(s.folder(), f.SHA256))
	return errors.Is(err, fs.ErrNotExist)
}

// File returns a file's description by its full name.
func (s *Reports) File(ctx context.Context, name string) (ReportFile, error) {
	f, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (ReportFile, error) {
		return scanJSON[ReportFile](q.QueryRowContext(ctx, `SELECT body FROM report_files WHERE name = ?`, name))
	})
	if found, err := state.Found(err); err != nil || found {
		return f, err
	}
	return f, fault.New(fault.NotFound, "no-report-file", "there is no report file %.80q", resource.Last(name)).
		Do("see `csm report files`; a tenant keeps its newest %d", FilesKept)
}

// Download returns a file if the caller may read all kinds of data in it.
func (s *Reports) Download(ctx context.Context, name string) (ReportFile, []byte, error) {
	f, err := s.File(ctx, name)
	if err == nil {
		err = authorizeAll(ctx, tenantOf(name), f.Permissions...)
	}
	if err != nil {
		return f, nil, err
	}
	data, err := s.load(ctx, f)
	if err == nil {
		s.Events.Record(ctx, fileDownloaded.On(name))
	}
	return f, data, err
}

// Files are named after their hash, so that two attempts of one job cannot overwrite each other.
func (s *Reports) folder() string { return filepath.Join(s.DataDir, "reports") }

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}

// store writes a file to disk, completes its description, and records that.
func (s *Reports) store(ctx context.Context, run *jobs.Run, f *ReportFile, data []byte) error {
	f.Size, f.SHA256 = len(data), digest(data)
	err := os.MkdirAll(s.folder(), 0o700)
	if err == nil {
		err = atomicfile.Replace(filepath.Join(s.folder(), f.SHA256), data, 0o600)
	}
	if err != nil {
		return fault.Wrap(err, fault.Unavailable, "report-not-written", "controller %s cannot store the report", s.Controller).
			Do("check the disk of its data folder, then retry the job")
	}
	body, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return s.propose(ctx, f.Name, &clusterv1.RecordReportFile{Name: f.Name, Lease: run.Lease(), Sha256: f.SHA256, Body: body})
}

// load reads a file from this controller's disk or from that of its writer, and checks its hash.
func (s *Reports) load(ctx context.Context, f ReportFile) (data []byte, err error) {
	if f.Controller == s.Controller {
		data, err = s.readLocal(f.SHA256)
	} else {
		data, err = s.fetch(ctx, f)
	}
	if err == nil && digest(data) != f.SHA256 {
		err = errors.New("the file does not match its hash")
	}
	if err != nil && (fault.HasReason(fault.FromGRPC(err), "no-report-file") || s.Lost(f)) {
		return nil, fault.New(fault.NotFound, "report-file-lost", "%s was lost with the disk of controller %s",
			resource.Last(f.Name), f.Controller).Do("run the report again; backups hold no report files")
	}
	if err != nil {
		return nil, fault.New(fault.Unavailable, "report-file-unavailable", "failed to read %s from controller %s: %v",
			resource.Last(f.Name), f.Controller, err).Do("try again when that controller is back, or run the report again")
	}
	return data, nil
}

func (s *Reports) readLocal(sum string) ([]byte, error) {
	if raw, err := hex.DecodeString(sum); err != nil || len(raw) != sha256.Size {
		return nil, fmt.Errorf("%.80q is not a SHA-256", sum)
	}
	data, err := os.ReadFile(filepath.Join(s.folder(), sum))
	if errors.Is(err, fs.ErrNotExist) {
		err = errors.New("the file is no longer on its disk")
	}
	return data, err
}

func (s *Reports) fetch(ctx context.Context, f ReportFile) (data []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	conn, err := s.Quorum.Dial(ctx, f.Controller)
	if err != nil {
		return nil, err
	}
	stream, err := clusterv1.NewReportServiceClient(conn).GetReportFile(ctx, &clusterv1.GetReportFileRequest{Sha256: f.SHA256})
	for err == nil && len(data) <= f.Size {
		var part *clusterv1.GetReportFileResponse
		part, err = stream.Recv()
		data = append(data, part.GetChunk()...)
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return data, err
}

// Serve registers the service through which other controllers read this one's files.
func (s *Reports) Serve(r grpc.ServiceRegistrar) {
	clusterv1.RegisterReportServiceServer(r, fileService{reports: s})
}

type fileService struct {
	clusterv1.UnimplementedReportServiceServer
	reports *Reports
}

func (s fileService) GetReportFile(r *clusterv1.GetReportFileRequest, stream clusterv1.ReportService_GetReportFileServer) error {
	data, err := s.reports.readLocal(r.Sha256)
	if err != nil {
		return fault.New(fault.NotFound, "no-report-file", "%v", err)
	}
	for chunk := range slices.Chunk(data, chunkSize) {
		if err := stream.Send(&clusterv1.GetReportFileResponse{Chunk: chunk}); err != nil {
			return err
		}
	}
	return nil
}

// Sweep deletes this controller's files that the state no longer lists.
func (s *Reports) Sweep(ctx context.Context) error {
	entries, err := os.ReadDir(s.folder())
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(entries) == 0 {
		return nil
	}
	// A controller that is still replaying the log would not know the newest records.
	if err = errors.Join(err, s.Quorum.Linearize(ctx)); err != nil {
		return err
	}
	recorded, err := state.Select(ctx, s.Store, state.Text, `SELECT sha256 FROM report_files ORDER BY sha256`)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if _, kept := slices.BinarySearch(recorded, e.Name()); kept {
			continue
		}
		if info, statErr := e.Info(); statErr == nil && s.Clock.Since(info.ModTime()) > unrecordedGrace {
			err = errors.Join(err, os.Remove(filepath.Join(s.folder(), e.Name())))
		}
	}
	return err
}

package report

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestNextRunOfASchedule(t *testing.T) {
	now := time.Date(2026, 12, 31, 6, 0, 0, 0, time.UTC) // a Thursday
	for spec, want := range map[[2]string]string{
		{"day", "06:00"}: "2027-01-01 06:00:00", {"day", "6:01"}: "2026-12-31 06:01:00",
		{"thursday", "05:00"}: "2027-01-07 05:00:00", {"month", "00:00"}: "2027-01-01 00:00:00",
	} {
		if got := must(ReportScheduleSpec{Every: spec[0], At: spec[1]}.next(now)).Format(time.DateTime); got != want {
			t.Errorf("%v: got %s, want %s", spec, got, want)
		}
	}
	if got := (ReportOptions{Month: "previous"}).month(now); got != "2026-11" {
		t.Errorf("the month before 31 December is %s", got)
	}
}

// peer is a quorum whose other controller is at the end of one connection.
type peer struct {
	feature.Quorum
	conn *grpc.ClientConn
}

func (p peer) Dial(context.Context, string) (grpc.ClientConnInterface, error) { return p.conn, nil }
func (p peer) Peers() []string                                                { return []string{"csm1"} }
func (p peer) Linearize(context.Context) error                                { return nil }

func TestAFileComesFromItsControllerUntilNewerOnesReplaceIt(t *testing.T) {
	log := statetest.NewAt(t, time.Now().Add(time.Hour), jobs.Module(), Module())
	writer := &Reports{Env: feature.Env{Controller: "csm1", DataDir: t.TempDir(), Store: log.Store, Log: log,
		Clock: log.Clock, Quorum: peer{}}}
	server, listener := grpc.NewServer(), must(net.Listen("tcp", "127.0.0.1:0"))
	writer.Serve(server)
	go server.Serve(listener)
	defer server.Stop()
	conn := must(grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials())))
	defer conn.Close()
	reader := &Reports{Env: feature.Env{Controller: "csm2", Quorum: peer{conn: conn}}}

	data := make([]byte, 3*chunkSize+1)
	f := ReportFile{Name: "tenants/default/reportFiles/first", Controller: "csm1", Size: len(data), SHA256: digest(data)}
	path := filepath.Join(writer.folder(), f.SHA256)
	if err := os.Mkdir(writer.folder(), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	lease := must(state.Reply[*clusterv1.JobLease](t.Context(), log, state.Proposal{Actor: "test",
		Command: &clusterv1.StartJob{Kind: jobKind, Tenant: "default", Controller: "csm1", Params: []byte("{}")}}))
	record := func(name, sum string) {
		command := &clusterv1.RecordReportFile{Name: name, Lease: lease, Sha256: sum, Body: []byte("{}")}
		must(log.Propose(t.Context(), state.Proposal{Actor: "test", Command: command}))
		if err := writer.Sweep(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	record(f.Name, f.SHA256)
	for range FilesKept {
		if got := must(reader.load(t.Context(), f)); len(got) != len(data) {
			t.Fatalf("got %d bytes", len(got))
		}
		f.Name += "x"
		record(f.Name, "other")
	}
	if _, err := reader.load(t.Context(), f); !fault.HasReason(err, "report-file-lost") {
		t.Errorf("the oldest file is still on disk: %v", err)
	}
	if reader.Lost(f) || !writer.Lost(f) || !reader.Lost(ReportFile{Controller: "removed"}) {
		t.Error("a file is lost if its controller has left or knows that it is gone")
	}
	if kept := must(writer.Files(t.Context(), "default")); len(kept) != FilesKept {
		t.Errorf("%d files are kept", len(kept))
	}
}

package archive_test

import (
	"context"
	"maps"
	"net"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// peer is another controller's folder behind the real gRPC service.
type peer struct {
	archive.Folder
	conn *grpc.ClientConn
	stop func()
}

type peers map[string]peer

func (p peers) Peers() []string { return slices.Sorted(maps.Keys(p)) }

func (p peers) Dial(_ context.Context, name string) (grpc.ClientConnInterface, error) {
	return p[name].conn, nil
}

func newPeers(t *testing.T, names ...string) peers {
	all := peers{}
	for _, name := range names {
		folder, listener := archive.FolderIn(t.TempDir()), bufconn.Listen(1<<20)
		server := grpc.NewServer(grpc.MaxRecvMsgSize(1 << 20)) // as between controllers
		folder.Serve(server)
		go server.Serve(listener)
		conn, err := grpc.NewClient("passthrough:///"+name, grpc.WithTransportCredentials(insecure.NewCredentials()),
			grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }))
		must(t, err)
		t.Cleanup(func() { conn.Close(); server.Stop() })
		all[name] = peer{folder, conn, server.Stop}
	}
	return all
}

func subject(t *testing.T, s archive.Store, folder archive.Folder) archivetest.Subject {
	return archivetest.Subject{Store: s, Reopen: func() archive.Store { return s },
		Damage: func(id string) { archivetest.Damage(t, folder, id) }}
}

func TestAFolderKeepsTheContract(t *testing.T) {
	archivetest.Run(t, func(t *testing.T) archivetest.Subject {
		folder := archive.FolderIn(t.TempDir())
		return subject(t, folder, folder)
	})
}

func TestAMirrorKeepsTheContract(t *testing.T) {
	archivetest.Run(t, func(t *testing.T) archivetest.Subject {
		folder := archive.FolderIn(t.TempDir())
		return subject(t, archive.Mirror{Folder: folder, Peers: newPeers(t, "csm2", "csm3")}, folder)
	})
}

func TestAMirrorNeedsAMajorityOfCopies(t *testing.T) {
	others := newPeers(t, "csm2", "csm3")
	mirror := archive.Mirror{Folder: archive.FolderIn(t.TempDir()), Peers: others}
	others["csm2"].stop()
	id, file := archivetest.RandomFile(2 << 20)
	must(t, mirror.Put(t.Context(), id, file))
	_, err := archive.ReadVerified(t.Context(), others["csm3"], id)
	must(t, err)

	others["csm3"].stop()
	err = mirror.Put(t.Context(), id, file)
	if !fault.HasReason(err, "too-few-copies") || !strings.Contains(err.Error(), "only 1 of 3") {
		t.Errorf("with one copy: %v", err)
	}
}

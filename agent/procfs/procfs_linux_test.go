package procfs_test

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/procfs"
)

func TestTheKernelsOwnTableIsUnderstood(t *testing.T) {
	self := procfs.Host.Process(os.Getpid())
	if !slices.Equal(self.Args, os.Args) {
		t.Errorf("command line: got %q, want %q", self.Args, os.Args)
	}
	if started, id := self.Start(); id == "" || time.Since(started).Abs() > time.Hour {
		t.Errorf("start: got %v and the ID %q, want a recent time and an ID", started, id)
	}
	if !self.Status().BelongsTo(os.Getuid()) {
		t.Errorf("user: got %v, want %d", self.Status()["Uid"], os.Getuid())
	}

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	all, err := procfs.Host.Listening()
	want := netip.MustParseAddrPort(l.Addr().String())
	at := slices.IndexFunc(all, func(s procfs.Socket) bool { return s.Address == want })
	if at < 0 {
		t.Fatalf("listeners: got %v and %v, want %s among them", all, err, want)
	}
	if _, isOwn := self.Sockets()[all[at].Inode]; !isOwn {
		t.Errorf("sockets: got %v, want the inode %d", self.Sockets(), all[at].Inode)
	}
}

//go:build unix

package setup

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/procfs/procfstest"
)

func TestOnlyTheSameNodeMovesToAnotherFile(t *testing.T) {
	for name, c := range map[string]struct {
		address, runsIn string
		isDeleted, want bool
	}{
		"both are stopped":         {address: "127.0.0.1", want: true},
		"the new one runs":         {address: "127.0.0.1", runsIn: "next", want: true},
		"the previous one runs":    {address: "127.0.0.1", runsIn: "conf"},
		"a second node":            {address: "127.0.0.2", runsIn: "next"},
		"the previous one is gone": {address: "127.0.0.2", isDeleted: true, want: true},
	} {
		r, top := newRequest(t)
		apply(t, r)
		write(t, top+"/next/cassandra.yaml", "listen_address: "+c.address+"\n")
		if c.runsIn != "" {
			procfstest.Write(t, r.Search.Proc, procfstest.Cassandra(top+"/"+c.runsIn+"/cassandra.yaml"))
		}
		if c.isDeleted {
			must(t, os.RemoveAll(top+"/conf"))
		}

		r.Search.Named = top + "/next"
		h, err := Prepare(Request{Path: r.Path, User: r.User, Search: r.Search})
		must(t, err)
		if h.moves != c.want {
			t.Errorf("%s: got a move: %t, want %t", name, h.moves, c.want)
		}
	}
}

func TestAMoveTakesTheStoreRootsAlong(t *testing.T) {
	r, top := newRequest(t)
	apply(t, r)
	write(t, top+"/next/cassandra.yaml", strings.ReplaceAll(read(t, top+"/conf/cassandra.yaml"), "/conf/", "/next/"))

	r.Search.Named = top + "/next"
	if got, want := apply(t, r).Cassandra[0].StoreRoots, []string{top + "/my keys", top + "/next"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAStoreRootIsNamedThroughTheLinkOfItsRelease(t *testing.T) {
	r, top := newRequest(t)
	must(t, os.Symlink("conf", top+"/current"))
	r.Search.Named = top + "/current"

	for range 2 {
		if got, want := apply(t, r).Cassandra[0].StoreRoots, []string{top + "/my keys", top + "/current"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

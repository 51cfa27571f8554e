package state_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestARewriteKeepsTheStateAndItsMark(t *testing.T) {
	dir := t.TempDir()
	m := open(t, dir)
	for range 20 {
		m.mustDo(wrapperspb.Bytes(bytes.Repeat([]byte("x"), 2000)))
	}
	applied := m.Applied()
	other := open(t, t.TempDir())
	if err := other.restore(m.snapshot()); err != nil {
		t.Fatal(err)
	}

	pinned, err := m.Pin()
	if err != nil {
		t.Fatal(err)
	}
	if err := m.Rewrite(t.Context()); !errors.Is(err, state.ErrPinned) {
		t.Errorf("during a backup: got %v, want ErrPinned", err)
	}
	pinned.Release()

	if err := m.Rewrite(t.Context()); err != nil {
		t.Fatal(err)
	}
	marker := m.entry(proposal(&clusterv1.Marker{}, ""))
	m.Apply(marker)
	other.Apply(marker)
	got, _, gotErr := m.Checksum(t.Context(), marker.Index)
	want, _, wantErr := other.Checksum(t.Context(), marker.Index)
	if err := errors.Join(gotErr, wantErr); err != nil || got != want {
		t.Errorf("got the checksum %x and %v, want %x as without a rewrite", got, err, want)
	}

	if err := other.restore(m.snapshot()); err != nil {
		t.Fatal(err)
	}
	if got, err := state.Read(t.Context(), other.Store, state.ReadFile); err != nil || got.Rewritten != applied {
		t.Errorf("after a snapshot: got %+v and %v, want the index %d", got, err, applied)
	}

	if err := m.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "1")); !os.IsNotExist(err) {
		t.Errorf("the previous file: got %v, want that it is gone", err)
	}
	if got := open(t, dir).Applied(); got != applied+1 {
		t.Errorf("after a restart: got the index %d, want %d", got, applied+1)
	}
}

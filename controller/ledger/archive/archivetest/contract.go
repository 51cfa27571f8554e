// Package archivetest has the contract that every archive.Store must pass, and an archive for tests of its sources.
package archivetest

import (
	"bytes"
	"crypto/rand"
	"errors"
	"sync"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
)

// Subject is an empty store under test.
type Subject struct {
	archive.Store
	// Reopen returns the same store as a restarted controller sees it.
	Reopen func() archive.Store
	// Damage changes the copy that Open reads, without the store's knowledge.
	Damage func(id string)
}

// Run runs the contract against fresh stores.
func Run(t *testing.T, factory func(t *testing.T) Subject) {
	for name, test := range map[string]func(*testing.T, Subject){
		"files of any size come back whole after a restart": roundTrip,
		"a missing file is ErrMissing":                      missingFile,
		"a file that does not match its ID is refused":      wrongID,
		"damage is noticed, and Put repairs it":             damage,
		"a deleted file is gone, and the others stay":       deletion,
		"concurrent writers of one file all succeed":        concurrentPuts,
	} {
		t.Run(name, func(t *testing.T) { test(t, factory(t)) })
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// RandomFile returns a file and its ID.
func RandomFile(size int) (string, []byte) {
	file := make([]byte, size)
	rand.Read(file)
	return archive.IDOf(file), file
}

func put(t *testing.T, s archive.Store, size int) (string, []byte) {
	t.Helper()
	id, file := RandomFile(size)
	must(t, s.Put(t.Context(), id, file))
	return id, file
}

func wantFiles(t *testing.T, s archive.Store, files map[string][]byte) {
	t.Helper()
	listed, err := s.List(t.Context())
	if err != nil || len(listed) != len(files) {
		t.Fatalf("listed %v, %v; want %d files", listed, err, len(files))
	}
	for _, o := range listed {
		got, err := archive.ReadVerified(t.Context(), s, o.ID)
		if err != nil || !bytes.Equal(got, files[o.ID]) || o.Size != int64(len(got)) {
			t.Errorf("%+v reads as %d bytes, %v", o, len(got), err)
		}
	}
}

func roundTrip(t *testing.T, s Subject) {
	files := map[string][]byte{}
	wantFiles(t, s, files)
	for _, size := range []int{1, 256 << 10, 256<<10 + 1, 3 << 20} {
		id, file := put(t, s, size)
		files[id] = file
	}
	wantFiles(t, s.Reopen(), files)
}

func missingFile(t *testing.T, s Subject) {
	unknown, _ := RandomFile(8)
	for _, id := range []string{unknown, "", "../node.json"} {
		if _, err := s.Open(t.Context(), id); !errors.Is(err, archive.ErrMissing) {
			t.Errorf("open %q: %v", id, err)
		}
		must(t, s.Delete(t.Context(), id))
	}
}

func wrongID(t *testing.T, s Subject) {
	id, file := put(t, s, 100)
	if err := s.Put(t.Context(), id, file[1:]); !errors.Is(err, archive.ErrDamaged) {
		t.Errorf("put: %v", err)
	}
	wantFiles(t, s, map[string][]byte{id: file})
}

func damage(t *testing.T, s Subject) {
	id, file := put(t, s, 100)
	s.Damage(id)
	if _, err := archive.ReadVerified(t.Context(), s, id); !errors.Is(err, archive.ErrDamaged) {
		t.Errorf("read: %v", err)
	}
	must(t, s.Put(t.Context(), id, file))
	wantFiles(t, s, map[string][]byte{id: file})
}

func deletion(t *testing.T, s Subject) {
	gone, _ := put(t, s, 100)
	id, file := put(t, s, 100)
	must(t, s.Delete(t.Context(), gone))
	wantFiles(t, s.Reopen(), map[string][]byte{id: file})
}

func concurrentPuts(t *testing.T, s Subject) {
	id, file := RandomFile(64 << 10)
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			if err := s.Put(t.Context(), id, file); err != nil {
				t.Error(err)
			}
		})
	}
	writers.Wait()
	wantFiles(t, s, map[string][]byte{id: file})
}

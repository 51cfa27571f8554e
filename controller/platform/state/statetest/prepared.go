package statetest

import (
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Saved holds the files of a closed state. Copying them is much quicker than building the state again for each test.
type Saved struct{ files fs.FS }

// Save closes the state and returns its files.
func (l *Log) Save(t testing.TB) Saved {
	t.Helper()
	l.Close()

	files, err := readFiles(os.DirFS(l.dir))
	if err != nil {
		t.Fatalf("read the state's files: %v", err)
	}
	return Saved{files}
}

// Open opens a copy in a temporary directory, with the clock at Start.
func (s Saved) Open(t testing.TB, modules ...state.Module) *Log {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, s.files); err != nil {
		t.Fatalf("copy the saved state: %v", err)
	}
	return open(t, dir, Start, modules...)
}

// prepared holds an empty, upgraded state for each schema that this process has asked for.
var prepared = struct {
	sync.Mutex
	bySchema map[string]Saved
}{bySchema: map[string]Saved{}}

func preparedState(t testing.TB, modules []state.Module) Saved {
	t.Helper()
	key := schemaKey(modules)
	prepared.Lock()
	defer prepared.Unlock()

	if _, ok := prepared.bySchema[key]; !ok {
		prepared.bySchema[key] = NewAt(t, Start, modules...).Save(t)
	}
	return prepared.bySchema[key]
}

func schemaKey(modules []state.Module) string {
	var key strings.Builder
	for _, m := range modules {
		fmt.Fprintln(&key, m.Name, m.Migrations)
		for _, a := range m.Alterations {
			fmt.Fprintln(&key, a.Number)
		}
	}
	return key.String()
}

func readFiles(dir fs.FS) (fs.FS, error) {
	files := fstest.MapFS{}
	return files, fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(dir, name)
		files[name] = &fstest.MapFile{Data: content}
		return err
	})
}

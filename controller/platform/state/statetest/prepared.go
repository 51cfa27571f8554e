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

// prepared holds the files of an empty, upgraded state for each schema that this process has asked for.
var prepared = struct {
	sync.Mutex
	bySchema map[string]fs.FS
}{bySchema: map[string]fs.FS{}}

// preparedState migrates a state once. Copying its files is much quicker than migrating again for each test.
func preparedState(t testing.TB, modules []state.Module) fs.FS {
	t.Helper()
	key := schemaKey(modules)
	prepared.Lock()
	defer prepared.Unlock()
	if prepared.bySchema[key] == nil {
		dir := t.TempDir()
		l := open(t, dir, Start, modules...)
		l.Upgrade(t)
		l.Close()
		files, err := readFiles(os.DirFS(dir))
		if err != nil {
			t.Fatalf("read the prepared state: %v", err)
		}
		prepared.bySchema[key] = files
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

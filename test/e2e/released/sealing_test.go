//go:build linux && components

package released_test

import (
	"bytes"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	_ "modernc.org/sqlite"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

// unsealedFiles returns the files of a data folder that hold a password hash or an audit signing key.
func unsealedFiles(c *controllers.Controller) (found []string, _ error) {
	return found, filepath.WalkDir(c.Data(), func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}

		data, err := os.ReadFile(path)
		if bytes.Contains(data, []byte("$argon2id$v=")) || bytes.Contains(data, []byte("PRIVATE+KEY+")) {
			found = append(found, strings.TrimPrefix(path, c.Data()+"/"))
		}
		return err
	})
}

// erases waits until the controllers have nothing unsealed on disk, and report nothing of it.
func (e *deployment) erases(all ...*controllers.Controller) {
	e.t.Helper()
	e.must(controllers.Eventually(e.t.Context(), patience, func() (err error) {
		for _, c := range all {
			if found, failed := unsealedFiles(c); len(found) > 0 || failed != nil {
				err = errors.Join(err, failed, fmt.Errorf("%s has unsealed credentials in %v", c.Name, found))
			}
			if !e.logged(c, "erased unsealed password hashes") {
				err = errors.Join(err, fmt.Errorf("%s has not finished", c.Name))
			}
		}
		return err
	}))

	if got := e.findings(); strings.Contains(got, "unsealed-hashes") {
		e.t.Errorf("got %s, want no condition unsealed-hashes", got)
	}
}

// findings returns what the doctor prints. It exits with an error if it finds anything.
func (e *deployment) findings() string {
	return fmt.Sprint(e.Run(e.t.Context(), "doctor", "-o", "json"))
}

func (e *deployment) advises(remedy string) {
	e.t.Helper()
	e.must(controllers.Eventually(e.t.Context(), patience, func() error {
		if got := e.findings(); !strings.Contains(got, remedy) {
			return fmt.Errorf("got %s, want the remedy %q", got, remedy)
		}
		return nil
	}))
}

// enlarge adds about so many MiB of indexed rows to a stopped controller's state, in a table that no checksum covers.
func (e *deployment) enlarge(c *controllers.Controller, mib int) {
	e.t.Helper()
	files, err := filepath.Glob(filepath.Join(c.Data(), "state", "*", "state.db"))
	e.must(err)
	db, err := sql.Open("sqlite", files[0])
	e.must(err)
	defer db.Close()

	_, err = db.ExecContext(e.t.Context(), `CREATE TABLE local_filler (n INTEGER PRIMARY KEY, name TEXT UNIQUE, body BLOB);
		WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c WHERE n < ?)
		INSERT INTO local_filler SELECT n, printf('%064d', n), zeroblob(300) FROM c`, mib<<20/450)
	e.must(err)
}

func (e *deployment) logged(c *controllers.Controller, text string) bool {
	log, err := os.ReadFile(c.Log)
	e.must(err)
	return bytes.Contains(log, []byte(text))
}

func TestTheConversionSealsAndErasesTheCredentialsOfTheRelease(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Third, today(t))
	e.enlarge(e.furthest(), 20) // every controller gets this state, which is too large to be rewritten while it runs
	for _, c := range e.Controllers {
		found, err := unsealedFiles(c)
		e.must(err)
		for _, place := range []string{"audit/", "raft/", "state/"} {
			if !slices.ContainsFunc(found, func(file string) bool { return strings.HasPrefix(file, place) }) {
				t.Fatalf("%s before the conversion: got %v, want a file in %s", c.Name, found, place)
			}
		}
	}

	e.start()
	e.admitsPeople()
	e.advises("it rewrites its state before it votes again")
	e.consistent()

	e.Controllers[0].Kill()
	for _, c := range e.Controllers {
		e.must(c.Stop(t.Context()))
		e.must(c.Start())
		e.must(e.Ready(t.Context()))
	}
	e.erases(e.Controllers...)
	e.consistent()

	e.csm("key", "rotate")
	e.csm("key", "kek", "rotate", "--wait")
	for _, c := range e.Controllers {
		c.Kill()
	}
	e.start()
	e.must(e.CheckPassword(t.Context()))
	e.readsArchive() // by the keys that an auditor saved under the release
	e.consistent()
}

// TestARestoredBackupOfTheReleaseIsSealedToo begins with the hashes in a snapshot.
func TestARestoredBackupOfTheReleaseIsSealedToo(t *testing.T) {
	t.Parallel()
	e := unpack(t, released.Third, today(t))
	c := e.restoreFolder()
	if found, err := unsealedFiles(c); !strings.Contains(strings.Join(found, " "), "snapshots/") {
		t.Fatalf("after the restore: got %v and %v, want a snapshot", found, err)
	}

	e.startAlone(c)
	aside, err := filepath.Glob(filepath.Join(c.Data(), "aside-*"))
	e.must(err)
	e.advises("delete " + filepath.Base(aside[0]))
	e.must(os.RemoveAll(aside[0]))
	e.erases(c)
	e.prints("user enable ada")
	e.must(e.CheckPassword(t.Context()))
}

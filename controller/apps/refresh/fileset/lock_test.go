package fileset

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// killed ends a run without its error handling. Only its lock is released, as by the operating system.
type killed struct{}

// tryLock does not wait.
func tryLock(paths ...string) (unlock func(), err error) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return Lock(ctx, paths)
}

// renew takes the steps of `csm app refresh`. It calls pause between them, and before and after each write of a file.
func renew(t *testing.T, paths []string, pause func()) (err error) {
	unlock, err := tryLock(paths...)
	if err != nil {
		return err
	}
	defer unlock()

	outer := update
	update = func(path string, data []byte) error {
		pause()
		err := atomicfile.Update(path, data)
		pause()
		return err
	}
	defer func() {
		update = outer
		if r := recover(); r != nil && r != (killed{}) {
			panic(r)
		}
	}()

	must(t, Finish(paths))
	pause()

	set, err := Open(paths, nil)
	must(t, err) // fails unless key and certificate match
	pause()

	must(t, errors.Join(set.CheckWritable(), set.CheckNewKey()))
	pause()

	key, chain := newPair(t)
	must(t, set.Write(key, chain, nil))
	written, err := Open(paths, nil)
	must(t, err)
	if !belongsTo(written.Chain, key) {
		t.Fatal("got the certificate of another key, want the one that this run wrote")
	}
	return nil
}

func TestRunsThatOverlapOrDieNeverLoseTheKey(t *testing.T) {
	// A run that first completes a journal has this many pauses.
	const steps = 13

	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			key, cert := filepath.Join(t.TempDir(), "key.pem"), filepath.Join(t.TempDir(), "cert.pem")
			writePair(t, []string{key, cert})
			someOrder := func() []string { return [][]string{{key, cert}, {cert, key}}[random.IntN(2)] }

			for _, fatalStep := range append(random.Perm(steps), random.Perm(steps)...) {
				step := 0
				must(t, renew(t, someOrder(), func() {
					if err := renew(t, someOrder(), func() {}); !fault.HasReason(err, "files-locked") {
						t.Fatalf("a second run at step %d: got %v, want files-locked", step, err)
					}
					if step == fatalStep {
						panic(killed{})
					}
					step++
				}))
			}

			must(t, renew(t, someOrder(), func() {}))
		})
	}
}

func TestEachNameOfAFileHasTheSameLock(t *testing.T) {
	bundle, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	key := filepath.Join(bundle, "key")
	must(t, os.WriteFile(key, nil, 0o600))
	must(t, os.Symlink(key, link))

	unlock, err := tryLock(key, link)
	must(t, err)
	defer unlock()

	for _, name := range []string{bundle, key, link} {
		if _, err := tryLock(name); !fault.HasReason(err, "files-locked") {
			t.Errorf("%s: got %v, want files-locked", name, err)
		}
	}
}

func TestTheCheckForANewKeyLeavesTheKeyFileAlone(t *testing.T) {
	paths := []string{filepath.Join(t.TempDir(), "key.pem"), filepath.Join(t.TempDir(), "cert.pem")}
	writePair(t, paths)
	set, err := Open(paths, nil)
	must(t, err)
	supplied := writePair(t, paths)

	must(t, set.CheckNewKey())

	wantKey(t, paths, supplied)
	files, err := os.ReadDir(filepath.Dir(paths[0]))
	must(t, err)
	if len(files) != 1 {
		t.Errorf("got the files %v, want only the key", files)
	}
}

func TestTheNextRunRemovesTheKeysThatAKilledOneLeft(t *testing.T) {
	paths, _, _ := interruptedWrite(t, func(int) bool { return true })

	folder := filepath.Dir(paths[0])
	files := []struct {
		name, content string
		stays         bool
	}{
		{"..key.pem.csm-journal-16167", `[{"Path":`, false},
		{"..key.pem.csm-probe-5515", "", false},
		{".key.pem-4711", "-----BEGIN EC PRIVATE KEY-----\n", false},
		{".key.pem-20240101", "a person's backup", true},
	}
	for _, f := range files {
		must(t, os.WriteFile(filepath.Join(folder, f.name), []byte(f.content), 0o600))
	}

	unlock, err := tryLock(paths...)
	must(t, err)
	defer unlock()
	must(t, Finish(paths))

	for _, f := range files {
		if _, err := os.Stat(filepath.Join(folder, f.name)); (err == nil) != f.stays {
			t.Errorf("%s exists: got %t, want %t", f.name, err == nil, f.stays)
		}
	}
}

package logfile

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/config"
)

func TestTheCopySurvivesAFailureARestartAndARotation(t *testing.T) {
	log, path := statetest.New(t), filepath.Join(t.TempDir(), "logs", "audit.jsonl")
	env := feature.Env{Store: log.Store, Clock: log.Clock, Events: log.Recorder(), Controller: "csm1", DataDir: t.TempDir()}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	restartAfter := func(name string, fails bool) []string {
		t.Helper()
		must(log.Recorder().RecordNow(t.Context(), events.Type{Name: "thing.change"}.On(name)))
		f := Feature(env, Config{To: path}, audit.Log{Store: log.Store})
		err := f.Loops[0].Run(t.Context())
		if conditions, _ := f.Conditions(t.Context()); (err != nil) != fails || (len(conditions) > 0) != fails {
			t.Fatal(err, conditions)
		}
		text, _ := os.ReadFile(path)
		return strings.Split(strings.TrimSpace(string(text)), "\n")
	}
	restartAfter("system/a", true)
	must(os.Mkdir(filepath.Dir(path), 0o700))
	if lines := restartAfter("system/b", false); len(lines) != len(log.Events(t)) {
		t.Error(lines)
	}
	must(os.Rename(path, path+".1"))
	must(os.WriteFile(path, []byte(`{"torn`), 0o600))
	lines := restartAfter("system/c", false)
	if len(lines) != 2 || !json.Valid([]byte(lines[1])) || !strings.Contains(lines[1], "system/c") {
		t.Error(lines)
	}
}

func TestTheTargetIsStdoutOrAFileOutsideTheDataFolder(t *testing.T) {
	for to, want := range map[string]int{"": 0, "stdout": 0, "/var/lib/csm.jsonl": 0, "audit.jsonl": 1, "/dev/stdout": 1,
		"/var/lib/csm/node.json": 1} {
		var p config.Problems
		if (Config{To: to}).Check(&p, "/var/lib/csm"); len(p.List()) != want {
			t.Errorf("%q: %v", to, p.List())
		}
	}
}

//go:build linux && components

package controlplane_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// tryCSM runs csm as the administrator, and returns its stdout and its stderr.
func (w world) tryCSM(on []*controllers.Controller, args ...string) (stdout, stderr string, err error) {
	var servers []string
	for _, c := range on {
		servers = append(servers, "https://"+c.Address(9640))
	}
	var errs strings.Builder
	cmd := exec.CommandContext(w.t.Context(), filepath.Join(w.Bin, "csm"), args...)
	cmd.Stderr, cmd.Env = &errs, append(os.Environ(), "CSM_CONFIG="+filepath.Join(w.Dir, "csm.yaml"), "CSM_CA_PIN="+w.API.Pin,
		"CSM_SERVER="+strings.Join(servers, ","), "CSM_CERT="+w.AdminFile, "CSM_KEY="+w.AdminFile)
	out, err := cmd.Output()
	return string(out), errs.String(), err
}

func (w world) csm(args ...string) string {
	w.t.Helper()
	out, stderr, err := w.tryCSM(w.Controllers, args...)
	if err != nil {
		w.t.Fatalf("csm %s: %v\n%s%s", strings.Join(args, " "), err, out, stderr)
	}
	return out
}

func (w world) eventually(check func() error) {
	w.t.Helper()
	w.must(controllers.Eventually(w.t.Context(), 2*time.Minute, check))
}

// fillAuditLog creates clusters until a signed checkpoint covers more than one block of 256 events.
func (w world) fillAuditLog() {
	w.t.Helper()
	for i := range 256 {
		body := map[string]any{"id": fmt.Sprint("c", i), "authority": "tenants/default/authorities/root"}
		w.must(w.API.Do(w.t.Context(), http.MethodPost, "/v1/tenants/default/clusters", body, nil))
	}
	w.eventually(func() error {
		var log struct{ Checkpoint struct{ Size int } }
		err := w.API.Do(w.t.Context(), http.MethodGet, "/v1/system/auditCheckpoints:latest", nil, &log)
		if err == nil && log.Checkpoint.Size < 256 {
			err = fmt.Errorf("the checkpoint has %d events", log.Checkpoint.Size)
		}
		return err
	})
}

// checkArchivedAudit finds one of the first events, and verifies an export of the whole log.
func (w world) checkArchivedAudit() {
	w.t.Helper()
	if out := w.csm("audit", "search", "--resource", "tenants/default/clusters/c0"); !strings.Contains(out, "cluster.create") {
		w.t.Errorf("the search finds:\n%s", out)
	}
	file := filepath.Join(w.t.TempDir(), "audit.jsonl")
	w.must(os.WriteFile(file, []byte(w.csm("audit", "export")), 0o600))
	w.csm("audit", "verify", file)
	if export, err := os.ReadFile(file); err != nil || strings.Count(string(export), `"type":"cluster.create"`) != 256 {
		w.t.Errorf("the export lacks events: %v", err)
	}
}

func segmentFile(c *controllers.Controller, name string) string {
	return filepath.Join(c.Data(), "archive", filepath.Base(name)+".segment")
}

// holdsArchive waits until a controller has the given files, by segment name.
func (w world) holdsArchive(c *controllers.Controller, files map[string]string) {
	w.t.Helper()
	w.eventually(func() error {
		for name, want := range files {
			if got, err := os.ReadFile(segmentFile(c, name)); err != nil || string(got) != want {
				return fmt.Errorf("%s has no intact copy of %s: %v", c.Name, name, err)
			}
		}
		return nil
	})
}

func TestAnArchiveJobResumesOnAnotherControllerAfterAKill(t *testing.T) {
	tier.Full(t)
	t.Parallel()
	w := start(t)
	w.fillAuditLog()
	leader, err := w.Leader(t.Context())
	w.must(err)
	// A paused controller does not answer the copy of the first segment, so the job stays in the middle of its work.
	i := slices.IndexFunc(w.Controllers, func(c *controllers.Controller) bool { return c != leader })
	paused, awake := w.Controllers[i], slices.Delete(slices.Clone(w.Controllers), i, i+1)
	w.must(paused.Signal(syscall.SIGSTOP))
	name, stderr, err := w.tryCSM(awake, "audit", "retention", "run", "--older-than", "1ms", "-o", "name")
	if name = strings.TrimSpace(name); err != nil {
		t.Fatal(err, stderr)
	}
	var job struct {
		State, Controller string
		Attempts          int
		Result            struct{ AuditEvents int }
	}
	w.eventually(func() error {
		err := w.API.On(t.Context(), leader.Address(9640), http.MethodGet, "/v1/"+name, nil, &job)
		written, _ := filepath.Glob(segmentFile(leader, "*"))
		if err == nil && (job.State != "running" || len(written) == 0) {
			err = fmt.Errorf("the job is %s, and has written %d files", job.State, len(written))
		}
		return err
	})
	killed := awake[slices.IndexFunc(awake, func(c *controllers.Controller) bool { return c.Name == job.Controller })]
	killed.Kill()
	w.must(paused.Signal(syscall.SIGCONT))

	out, progress, err := w.tryCSM(w.Controllers, "job", "watch", name, "-o", "json")
	if err != nil || json.Unmarshal([]byte(out), &job) != nil || !strings.Contains(progress, "#] 100%") {
		t.Fatalf("%v\n%s%s", err, out, progress)
	}
	if job.Controller == killed.Name || job.Attempts < 2 || job.Result.AuditEvents != 256 {
		t.Errorf("%s was killed, and the job is %+v", killed.Name, job)
	}
	w.checkArchivedAudit()
}

func TestTheArchiveIsRepairedFromPeersAndRestoredFromABackup(t *testing.T) {
	tier.Full(t)
	t.Parallel()
	w, _ := copies(t, "")
	w.fillAuditLog()
	w.csm("audit", "retention", "update", "--keep-certificates", "2y", "--keep-audit", "7y", "--yes")
	w.csm("audit", "retention", "hold", "create", "case-14", "--reason", "preservation notice")
	w.csm("audit", "retention", "run", "--older-than", "1ms", "--wait")
	if _, stderr, err := w.tryCSM(w.Controllers, "key", "shred", "default", "--reason", "test", "--dry-run"); err == nil ||
		!strings.Contains(stderr, "legal hold case-14") {
		t.Errorf("shredding under a hold: %v\n%s", err, stderr)
	}
	files, first := map[string]string{}, w.Controllers[0]
	for name := range strings.FieldsSeq(w.csm("audit", "retention", "segments", "-o", "name")) {
		content, err := os.ReadFile(segmentFile(first, name))
		w.must(err)
		files[name] = string(content)
		w.must(os.WriteFile(segmentFile(w.Controllers[1], name), content[1:], 0o600))
		w.must(os.Remove(segmentFile(w.Controllers[2], name)))
	}
	if len(files) != 3 {
		t.Fatalf("%d segments, want the system's events, the tenant's, and the hashes", len(files))
	}
	w.holdsArchive(w.Controllers[1], files)
	w.holdsArchive(w.Controllers[2], files)

	b := w.backup(first)
	w.wipe(w.Controllers...)
	if out, err := first.Command(t.Context(), "backup", "restore", b.Location, "--recovery-share", w.Recovery()); err != nil {
		t.Fatalf("restore: %v\n%s", err, out)
	}
	w.must(first.Start())
	w.must(w.Wait(t.Context(), 1))
	w.must(w.Admit(t.Context(), w.Controllers[1]))
	w.holdsArchive(w.Controllers[1], files)
	w.checkArchivedAudit()
}

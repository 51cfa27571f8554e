//go:build linux && components

// Package copies checks that a copy of a controller's data folder opens nothing, in a new system and in an upgraded one.
package copies

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

type system struct {
	*controllers.Plane
	t *testing.T
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func start(t *testing.T, bin string, regions []string, initFlags ...string) system {
	t.Helper()
	addresses, err := process.Claim(70, len(regions), 9640, 9641, 9642, 9643, 9644)
	must(t, err)
	t.Cleanup(addresses.Release)

	p, err := controllers.New(controllers.Options{Dir: t.TempDir(), Bin: bin, Host: addresses.Host, Regions: regions, Root: "lab", InitFlags: initFlags})
	must(t, err)
	for _, c := range p.Controllers {
		t.Cleanup(c.Kill)
	}

	must(t, p.Found(t.Context()))
	must(t, p.AdmitOthers(t.Context()))
	return system{p, t}
}

// csm returns what the command prints at the last controller, and whether it has succeeded.
func (s system) csm(line string) (string, bool) {
	server := "https://" + s.Controllers[len(s.Controllers)-1].Address(9640)
	c := exec.CommandContext(s.t.Context(), filepath.Join(programs.Dir(s.t), "csm"),
		append(strings.Fields(line), "--server", server, "--ca-pin", s.API.Pin, "--cert", s.AdminFile, "--key", s.AdminFile)...)
	c.Dir, c.Env = s.Dir, []string{"HOME=" + s.Dir}

	out, err := c.CombinedOutput()
	return string(out), err == nil
}

func (s system) await(line, want string) {
	s.t.Helper()
	must(s.t, controllers.Eventually(s.t.Context(), time.Minute, func() error {
		if out, _ := s.csm(line); !strings.Contains(out, want) {
			return fmt.Errorf("csm %s: got\n%s\nwant %q", line, out, want)
		}
		return nil
	}))
}

// runCopy stops a controller, and starts today's program on a copy of its folder. It returns what that prints before it ends.
func (s system) runCopy(c *controllers.Controller) string {
	s.t.Helper()
	must(s.t, c.Stop(s.t.Context()))
	stolen := filepath.Join(s.t.TempDir(), "data")
	must(s.t, exec.CommandContext(s.t.Context(), "cp", "-a", "--sparse=always", c.Data(), stolen).Run())

	ctx, cancel := context.WithTimeout(s.t.Context(), 30*time.Second)
	defer cancel()
	run := exec.CommandContext(ctx, filepath.Join(programs.Dir(s.t), "csm-controller"), "run", "--config", c.Config)
	run.Env = []string{"CSM_DATA_DIR=" + stolen}
	out, _ := run.CombinedOutput() // the caller judges by the message
	return string(out)
}

func (s system) checkOpensNothing(c *controllers.Controller) {
	s.t.Helper()
	if out := s.runCopy(c); !strings.Contains(out, "host key") {
		s.t.Errorf("a copy of %s: got\n%s\nwant a refusal for lack of the host key", c.Name, out)
	}

	must(s.t, filepath.WalkDir(c.Data(), func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() || e.Name() == "reserve" {
			return err
		}

		content, err := os.ReadFile(path)
		for _, secret := range []string{"PRIVATE KEY", "csm-recovery-1:"} {
			if bytes.Contains(content, []byte(secret)) {
				s.t.Errorf("%s holds %q", path, secret)
			}
		}
		if strings.HasPrefix(e.Name(), "master.key") {
			s.t.Errorf("%s is still there", path)
		}
		return err
	}))
}

func TestANewSystemKeepsItsShareSealedUntilAPersonHasIt(t *testing.T) {
	t.Parallel()
	s := start(t, programs.Dir(t), []string{"eu", "us"}, "--recovery-out=")
	const waits = "no person has the recovery share"

	s.await("doctor", waits)
	s.await("tenant bind default --regions eu --reason contract --yes", "replace it first")
	s.await("key recovery download --yes --out saved.key", "saved.key")
	s.await("doctor", waits)
	s.await("audit search", "recovery-key.download")

	s.await("key recovery check saved.key", "have deleted their copy")
	s.await("key recovery download --yes --out again.key", "a person has received it")
	if out, _ := s.csm("doctor"); strings.Contains(out, waits) {
		t.Errorf("after the receipt: got\n%s\nwant no word of the share", out)
	}

	for _, c := range s.Controllers {
		s.checkOpensNothing(c)
	}
}

func TestAnUpgradeTakesTheKeyAndTheShareOutOfTheFolder(t *testing.T) {
	t.Parallel()
	old, err := released.Latest.Programs(t.Context(), "../../..")
	must(t, err)
	s := start(t, old, []string{"eu"})
	c := s.Controllers[0]
	must(t, os.Rename(s.Recovery(), filepath.Join(c.Data(), "recovery.key")))

	// Until the upgrade is finalized, the release still starts.
	for _, bin := range []string{programs.Dir(t), old, programs.Dir(t)} {
		must(t, c.Stop(t.Context()))
		c.Use(bin)
		must(t, c.Start())
		must(t, s.Ready(t.Context()))
	}
	must(t, controllers.Eventually(t.Context(), time.Minute, func() error {
		return s.API.Do(t.Context(), http.MethodPost, "/v1/system:finalizeUpgrade", map[string]string{"reason": "test"}, nil)
	}))

	s.await("doctor", "no person has the recovery share")
	s.await("doctor", c.Data()+"-seal")
	s.checkOpensNothing(c)

	must(t, c.Start())
	s.await("ca create after --region eu", "after")
	moved, err := filepath.Glob(c.Data() + "-seal/*recovery.key")
	if err != nil || len(moved) != 1 {
		t.Fatalf("files of the share: got %v, %v, want one", moved, err)
	}
	if out, ok := s.csm("key recovery check " + moved[0]); !ok {
		t.Errorf("the moved share: %s", out)
	}
}

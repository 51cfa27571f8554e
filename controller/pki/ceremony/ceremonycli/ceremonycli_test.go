//go:build components

package ceremonycli

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

// user runs commands in a folder. typed is their stdin.
type user struct {
	t          *testing.T
	dir, typed string
}

func (u user) run(code int, args ...string) (out, errs string) {
	u.t.Helper()
	root := cli.Root(Command)
	g := term.Of(root)
	var o, e bytes.Buffer
	g.In, g.Out, g.Err = strings.NewReader(u.typed), &o, &e
	g.Now = func() time.Time { return time.Date(2026, 3, 14, 9, 0, 0, 0, time.UTC) }
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "./", u.dir+"/")
	}
	if got := term.Run(context.Background(), root, append([]string{"ceremony"}, args...)); got != code {
		u.t.Fatalf("%v: exit code %d, not %d: %s", args, got, code, e.String())
	}
	return o.String(), e.String()
}

func (u user) write(name, text string) {
	u.t.Helper()
	if err := os.WriteFile(filepath.Join(u.dir, name), []byte(text), 0o600); err != nil {
		u.t.Fatal(err)
	}
}

func (u user) hash(args ...string) string {
	u.t.Helper()
	out, _ := u.run(0, append([]string{"plan", "./root.yaml", "-o", "json"}, args...)...)
	var v struct{ PlanHash string }
	if err := json.Unmarshal([]byte(out), &v); err != nil {
		u.t.Fatal(err)
	}
	return v.PlanHash
}

func TestAFileThatWasChangedAfterItsPlanMakesNothing(t *testing.T) {
	rudehsm.UseHelper(t)
	token := rudehsm.NewToken(t, "root", "1234")
	u := user{t, t.TempDir(), "1234\n"}
	line, _ := u.run(0, "witness", "dora", "--out", "./dora.key")
	u.run(3, "witness", "dora", "--out", "./dora.key") // it would be lost
	plan := "root: {common_name: Root, not_before: 2026-03-01, not_after: 2046-03-01, signatures: classical}\nkeep: {token: {module: " +
		rudehsm.SoftHSM + ", label: root, environment: [" + token.Env[0] +
		"]}}\nwitnesses: {keys: {" + strings.TrimSpace(line) + "}}\nsigns: {crl_days: 90}\n"
	u.write("root.yaml", plan)
	heard := u.hash()
	run := []string{"run", "./root.yaml", "--dir", "./root", "--operator", "eve", "--witness", "./dora.key"}
	u.run(3, run...) // without a hash
	u.run(6, append(run, "--plan", u.hash("--rehearsal"))...)
	u.write("root.yaml", strings.Replace(plan, "2046", "2045", 1))
	u.run(6, append(run, "--plan", heard)...)
	if _, err := os.Stat(filepath.Join(u.dir, "root")); err == nil {
		t.Error("a refused plan left a folder")
	}
	u.write("root.yaml", plan)
	u.run(0, append(run, "--plan", heard)...)
	u.write("crl.yaml", "{number: 1, date: 2026-03-14, days: 90}")
	sign := []string{"sign", "./root.yaml", "--dir", "./root", "--operator", "eve", "--crl", "./crl.yaml"}
	if out, _ := u.run(0, append(sign, "--dry-run")...); !strings.Contains(out, "revocation list 1") || !strings.Contains(out, heard) {
		t.Error(out)
	}
	out, _ := u.run(0, append(sign, "--plan", heard, "--witness", "./dora.key")...)
	if _, err := os.Stat(strings.TrimSpace(out)); err != nil {
		t.Error(err)
	}
	if out, _ := u.run(0, "verify", "./root"); !strings.Contains(out, "plan "+heard) {
		t.Error(out)
	}
	u.run(0, "verify", "./root", "--plan", heard)
	u.run(6, "verify", "./root", "--plan", u.hash("--rehearsal"))
	u.run(4, "verify", "./")
}

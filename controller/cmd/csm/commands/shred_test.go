//go:build components

package commands_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestAShreddedCAIsNotReportedAsDamage(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "tenant create acme")
	u.ok(u.run("-T", "acme", "ca", "create", "soft", "--region", "eu"))
	before := u.run("doctor")
	plan := u.run("key", "shred", "acme", "--reason", "ended", "--dry-run")
	u.says(0, plan, "the keys of soft (", "are destroyed")
	u.ok(u.run("key", "shred", "acme", "--reason", "ended", "--plan", regexp.MustCompile(`plan (\w+):`).FindStringSubmatch(plan.err)[1]))

	request := filepath.Join(t.TempDir(), "app.csr")
	if err := os.WriteFile(request, []byte(u.w.CSR("app.example")), 0o600); err != nil {
		t.Fatal(err)
	}
	u.says(3, u.run("-T", "acme", "certificate", "issue", "--ca", "soft", "--csr", request), "was shredded")
	u.says(3, u.run("-T", "acme", "ca", "create-issuer", "soft", "--region", "us"), "was shredded")
	for _, command := range [][]string{{"ca", "list"}, {"ca", "get", "soft"}} {
		if r := u.ok(u.run(append(command, "-T", "acme")...)); !strings.Contains(r.out, "shredded") {
			t.Errorf("%s: %s", command, r.out)
		}
	}
	if after := u.run("doctor"); after.code != before.code || strings.Contains(after.out, "acme") {
		t.Errorf("before:\n%s\nafter:\n%s", before.out, after.out)
	}
}

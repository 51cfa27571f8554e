//go:build components

package commands_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const day = 24 * time.Hour

// viewer is a user whose one file holds key and certificate of a viewer, as `csm-controller admin add` writes it.
func viewer(t *testing.T) (u user, file string) {
	u = newUser(t)
	_, cert, key := u.w.Viewer("nagios")
	file = filepath.Join(t.TempDir(), "nagios.pem")
	var all []byte
	for _, f := range []string{key, cert} {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, b...)
	}
	if err := os.WriteFile(file, all, 0o640); err != nil {
		t.Fatal(err)
	}
	u.ok(u.run("context", "set", "test", "--cert", file, "--key", file))
	return u, file
}

// ends returns the expiry time of the certificate in a file.
func ends(t *testing.T, file string) time.Time {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	certs, err := certificate.DecodePEM(b)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := certificate.DecodeKeyPEM(b); err != nil {
		t.Fatalf("the key is gone: %v", err)
	}
	return certs[0].NotAfter
}

func TestAViewerChecksAndChangesNothing(t *testing.T) {
	t.Parallel()
	u, _ := viewer(t)
	if out := u.ok(u.run("whoami")).out; !strings.Contains(out, "viewer") || !strings.Contains(out, "certificate ends") {
		t.Error(out)
	}
	u.w.Cluster("prod")
	u.w.BackUp()
	for _, args := range [][]string{{"status"}, {"check"}, {"node", "list", "-c", "prod"},
		{"get", "tenants/default/authorities"}, {"ca", "list"}, {"certificate", "list"}} {
		u.ok(u.run(args...))
	}
	if r := u.run("doctor"); r.code != 0 && r.code != 10 || strings.Contains(r.out, "permission") {
		t.Errorf("doctor: %d %s %s", r.code, r.out, r.err)
	}
	for _, args := range [][]string{{"cluster", "create", "x", "--ca", "internal"}, {"system", "join-command", "--reason", "x"},
		{"status", "--verify"}, {"backup", "list"},
		{"cluster", "join-command", "n1", "-c", "prod", "--dns", "n1.example", "--dry-run"}} {
		r := u.exits(3, u.run(args...))
		if !strings.Contains(r.err, "lacks the permission") || !strings.Contains(r.err, "csm access explain") {
			t.Errorf("%v: %s", args, r.err)
		}
	}
}

func TestAnIdentityInUseIsRenewedInItsFile(t *testing.T) {
	t.Parallel()
	u, file := viewer(t)
	first := ends(t, file)
	u.w.BackUp()
	u.ok(u.run("check"))
	if !ends(t, file).Equal(first) {
		t.Fatal("a new certificate was renewed")
	}
	for range 6 { // two certificate lifetimes
		u.w.Pass(11 * day)
		u.ok(u.run("whoami"))
		if left := ends(t, file).Sub(u.w.Log.Clock.Now()); left < 29*day {
			t.Fatalf("%v are left", left)
		}
	}
	u.w.Pass(170 * day)
	u.ok(u.run("whoami"))
	if fi, err := os.Stat(file); err != nil || fi.Mode().Perm() != 0o640 {
		t.Errorf("mode %v, %v", fi.Mode(), err)
	}
	u.w.Pass(211 * day)
	if r := u.exits(7, u.run("whoami")); !strings.Contains(r.err, "csm-controller admin add nagios") {
		t.Errorf("beyond the grace: %s", r.err)
	}
	if r := u.exits(3, u.run("check")); !strings.Contains(r.out, "UNKNOWN") {
		t.Error(r.out)
	}
}

func TestARenewalThatFailsIsToldBeforeTheEnd(t *testing.T) {
	t.Parallel()
	u, file := viewer(t)
	long := filepath.Join(filepath.Dir(file), strings.Repeat("n", 250)) // too long for the name of a temporary file beside it
	if err := os.Rename(file, long); err != nil {
		t.Fatal(err)
	}
	u.ok(u.run("context", "set", "test", "--cert", long, "--key", long))
	u.w.Pass(11 * day)
	if r := u.ok(u.run("whoami")); r.err != "" {
		t.Errorf("there is time enough: %s", r.err)
	}
	u.w.Pass(10 * day)
	if r := u.ok(u.run("whoami")); !strings.Contains(r.err, "cannot be written") {
		t.Errorf("a few days before the end: %q", r.err)
	}
}

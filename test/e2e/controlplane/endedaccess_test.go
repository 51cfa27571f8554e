//go:build linux && components

package controlplane_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

// startWithOwnFolders gives each controller a folder for backups that no other one reads, as on three hosts.
func startWithOwnFolders(t *testing.T) world {
	t.Helper()
	addresses, err := process.Claim(170, 3, 9640, 9641, 9642, 9643, 9644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(addresses.Release)
	p, err := controllers.New(controllers.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Host: addresses.Host,
		Regions: []string{"eu-west", "us-east", "ap-south"}, Root: "lab"})
	w := world{p, t}
	w.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(p.Tails(20))
		}
		p.Stop()
	})

	for _, c := range p.Controllers {
		w.must(os.Mkdir(backupsOf(c), 0o700))
		w.must(c.Configure("backup: {to: \"file://" + backupsOf(c) + "\", keep: 2}\n"))
	}
	w.must(p.Found(t.Context()))
	w.must(p.Complete(t.Context()))
	return w
}

func backupsOf(c *controllers.Controller) string {
	return filepath.Join(filepath.Dir(c.Config), "backups")
}

// as returns the shell of a person whose contexts are in a file of their own.
func (w world) as(person string) manual.Shell {
	var servers []string
	for _, c := range w.Controllers {
		servers = append(servers, "https://"+c.Address(9640))
	}

	env := []string{"CSM_CONFIG=" + filepath.Join(w.Dir, person+".yaml"), "CSM_SERVER=" + strings.Join(servers, ","), "CSM_CA_PIN=" + w.API.Pin}
	if person == "admin" {
		env = append(env, "CSM_CERT="+w.AdminFile, "CSM_KEY="+w.AdminFile)
	}
	return manual.Shell{Dir: w.Dir, Bin: w.Bin, Env: env}
}

// A way is one credential or right. grant and end run as the administrator, and logIn and use as the person of that name.
type way struct{ name, grant, logIn, use, end string }

func userWith(name, role string) string {
	return fmt.Sprintf("csm user create %[1]s --password-stdin < password\ncsm access grant %[2]s %[1]s --yes\n", name, role)
}

func logInAs(name string) string { return "csm login " + name + " --password-stdin < password" }

func keyOf(name string) string {
	return "csm user apikey create key --user " + name + " > " + name + ".key\n"
}

// withPlan confirms a command that needs the hash of its plan.
func withPlan(command string) string {
	return command + " --plan $(" + command + " --dry-run 2>&1 | sed -n 's/^plan \\([0-9a-f]*\\):.*/\\1/p')"
}

const onFirst = "csm-controller --config csm1/controller.yaml "

var ways = []way{
	{name: "disabled", grant: userWith("disabled", "viewer"), use: logInAs("disabled"), end: "csm user disable disabled --yes"},
	{name: "deleted", grant: userWith("deleted", "viewer"), use: logInAs("deleted"), end: "csm user delete deleted --yes"},
	{name: "password", grant: userWith("password", "viewer"), use: logInAs("password"),
		end: "echo 'quite another long phrase 7' | csm user password password --password-stdin --yes"},
	{name: "session", grant: userWith("session", "viewer"), logIn: logInAs("session"), use: "csm cluster list",
		end: "csm user logout session --yes"},
	{name: "key", grant: userWith("key", "viewer") + keyOf("key"), use: "csm cluster list --api-key-file key.key",
		end: "csm user apikey delete $(csm user apikey list --user key -o name) --yes"},
	{name: "binding", grant: userWith("binding", "viewer") + keyOf("binding"), use: "csm cluster get prod --api-key-file binding.key",
		end: "csm access revoke viewer binding --yes"},
	{name: "member", grant: "csm user create member --password-stdin < password\ncsm user group add dbas member --yes\n" +
		"csm access grant viewer group:local/dbas --yes\n" + keyOf("member"),
		use: "csm cluster get prod --api-key-file member.key", end: "csm user group remove dbas member --yes"},
	{name: "role", grant: "csm access role create shift --allow cluster:get,node:list --yes\n" + userWith("role", "shift") + keyOf("role"),
		use: "csm cluster get prod --api-key-file role.key", end: "csm access role update shift --remove cluster:get --yes"},
	{name: "revoked", grant: onFirst + "admin add revoked", use: "csm cluster list --cert revoked.pem --key revoked.pem",
		end: onFirst + "admin revoke revoked --reason left"},
	{name: "replaced", grant: onFirst + "admin add replaced", use: "csm cluster list --cert replaced.pem --key replaced.pem",
		end: onFirst + "admin add replaced --out replaced-2.pem"},
	{name: "owner", grant: userWith("owner", "developer") + keyOf("owner") + "csm app create orders --owner owner --dns orders.example --ca root --yes",
		use: "rm -f orders.pem; csm certificate issue --ca root --csr orders.csr --out orders.pem --api-key-file owner.key",
		end: "csm app delete orders --reason gone --yes"},
	{name: "thief", grant: userWith("thief", "administrator") + keyOf("thief") + "csm certificate issue --ca root --csr stolen.csr --out stolen.pem",
		use: "rm -f again.pem; csm certificate issue --ca root --csr stolen.csr --out again.pem --api-key-file thief.key",
		end: "csm certificate revoke stolen.pem --why keyCompromise --yes"},
}

func TestARestoreLetsNoOneBackIn(t *testing.T) {
	t.Parallel()
	w := startWithOwnFolders(t)
	admin, writer, survivor := w.as("admin"), w.Controllers[0], w.Controllers[2]
	for name, text := range map[string]string{"password": "a long and unusual phrase 42\n", "orders.csr": request(t, "orders.example"),
		"stolen.csr": request(t, "stolen.example"), "late.csr": request(t, "late.example")} {
		w.must(os.WriteFile(filepath.Join(w.Dir, name), []byte(text), 0o600))
	}

	w.must(w.cluster("prod"))
	kept, removed, suspended := w.host("kept"), w.host("removed"), w.host("suspended")
	var token struct{ Name, Token string }
	w.must(w.API.Do(t.Context(), http.MethodPost, "/v1/tenants/default/clusters/prod/joinTokens", map[string]any{"node": "n9", "ips": []string{"127.0.0.1"}}, &token))
	admin.Run(t, userWith("back", "viewer")+userWith("barred", "viewer")+"csm user disable barred --yes")
	for _, way := range ways {
		admin.Run(t, way.grant)
		w.as(way.name).Run(t, way.logIn+"\n"+way.use)
	}
	for _, h := range []*host{kept, removed, suspended} {
		h.installed()
	}
	b := w.backup(writer)

	for _, way := range ways {
		admin.Run(t, way.end)
	}
	admin.Run(t, withPlan("csm node remove prod/removed --reason gone")+`
		csm node suspend prod/suspended --reason doubt --yes
		csm cluster revoke-token `+filepath.Base(token.Name)+` -c prod --yes
		csm user disable back --yes
		csm user enable back --yes
		csm user enable barred --yes
		csm certificate issue --ca root --csr late.csr --out late.pem
		csm certificate revoke late.pem --why keyCompromise --yes`)

	// Only the folder of a controller that neither wrote the backup nor took the changes is left.
	file := filepath.Join(backupsOf(survivor), filepath.Base(b.Location))
	w.eventually(func() error {
		out, err := survivor.Command(t.Context(), "backup", "inspect", file, "--recovery-share", w.Recovery(), "-o", "json")
		if err != nil {
			return fmt.Errorf("inspect the backup: %w\n%s", err, out)
		}
		if !regexp.MustCompile(`"compromised keys",\s+"count": 2`).MatchString(w.lastOutput(survivor, "backup")) {
			return fmt.Errorf("the record lacks the last revocation:\n%s", out)
		}
		return nil
	})
	w.wipe(w.Controllers...)
	w.must(os.RemoveAll(backupsOf(writer)))
	w.must(os.RemoveAll(backupsOf(w.Controllers[1])))
	w.checkHoldsNoSecret(backupsOf(survivor), "disabled", "stolen.example", "PRIVATE KEY", "SQLite format", "argon2")

	out, err := survivor.Command(t.Context(), "backup", "restore", file, "--recovery-share", w.Recovery())
	if err != nil || !strings.Contains(out, "the record is complete until") || strings.Contains(out, "warning") {
		t.Fatalf("restore: %v\n%s", err, out)
	}
	w.must(survivor.Start())
	w.must(w.Wait(t.Context(), 1))
	w.Controllers = []*controllers.Controller{survivor}
	admin = w.as("admin")

	for _, way := range append(ways, way{name: "barred", use: logInAs("barred")}) {
		const refused, unauthenticated = 3, 7
		if out, code := w.as(way.name).Try(t, way.use); code != refused && code != unauthenticated {
			t.Errorf("%s: got exit code %d, want a refusal:\n%s", way.name, code, out)
		}
	}
	w.as("back").Run(t, logInAs("back"))
	w.checkListed(admin.Run(t, "csm ca crl root --pem 2>/dev/null"), "stolen.pem", "late.pem")

	kept.await("back", func(v nodeView) bool { return v.Agent.Connected })
	removed.restartUntil("is revoked")
	suspended.restartUntil("is suspended")
	removed.kill()
	w.must(os.RemoveAll(filepath.Join(removed.dir, "state")))
	w.must(os.WriteFile(filepath.Join(removed.dir, "token"), []byte(token.Token), 0o600))
	removed.restartUntil("this join token was revoked")

	if review := admin.Run(t, "csm backup review"); !strings.Contains(review, "the record is complete until") || !strings.Contains(review, "disabled users") {
		t.Errorf("the review does not say what has ended:\n%s", review)
	}
}

// restartUntil starts the agent again, and waits for a text in its log.
func (h *host) restartUntil(want string) {
	h.w.t.Helper()
	h.kill()
	h.w.must(os.Remove(h.log))
	h.start()

	h.w.eventually(func() error {
		if log := process.Tail(h.log, 50); !strings.Contains(log, want) {
			return fmt.Errorf("the log of %s lacks %q:\n%s", h.name, want, log)
		}
		return nil
	})
}

// lastOutput returns all that a controller's commands of one group have printed.
func (w world) lastOutput(c *controllers.Controller, group string) string {
	return process.Tail(filepath.Join(filepath.Dir(c.Config), group+".log"), 1000)
}

func (w world) checkHoldsNoSecret(folder string, secrets ...string) {
	w.t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*"))
	w.must(err)

	for _, file := range files {
		content, err := os.ReadFile(file)
		w.must(err)
		if kind := filepath.Ext(file); kind != ".csmbackup" && kind != ".csmended" {
			w.t.Errorf("%s is neither a backup nor a part of the record", file)
		}
		for _, secret := range secrets {
			if bytes.Contains(content, []byte(secret)) {
				w.t.Errorf("%s shows %q", file, secret)
			}
		}
	}
}

// checkListed fails unless the revocation lists name the certificate of each file.
func (w world) checkListed(lists string, files ...string) {
	w.t.Helper()
	isListed := map[string]bool{}
	for block, rest := pem.Decode([]byte(lists)); block != nil; block, rest = pem.Decode(rest) {
		list, err := x509.ParseRevocationList(block.Bytes)
		w.must(err)
		for _, entry := range list.RevokedCertificateEntries {
			isListed[entry.SerialNumber.String()] = true
		}
	}

	for _, file := range files {
		text, err := os.ReadFile(filepath.Join(w.Dir, file))
		w.must(err)
		block, _ := pem.Decode(text)
		leaf, err := x509.ParseCertificate(block.Bytes)
		w.must(err)
		if !isListed[leaf.SerialNumber.String()] {
			w.t.Errorf("no revocation list names %s", file)
		}
	}
}

func TestLosingOneControllerLosesNoBackupAndNoLogin(t *testing.T) {
	t.Parallel()
	w := startWithOwnFolders(t)
	lost, second, third := w.Controllers[0], w.Controllers[1], w.Controllers[2]
	awaitFiles := func(c *controllers.Controller, want ...backupView) {
		t.Helper()
		w.eventually(func() error {
			got, err := filepath.Glob(filepath.Join(backupsOf(c), "*.csmbackup"))
			for i, b := range want {
				if len(got) != len(want) || filepath.Base(got[i]) != filepath.Base(b.Location) {
					return fmt.Errorf("%s has the files %q, want those of %+v", c.Name, got, want)
				}
			}
			return err
		})
	}

	w.backup(lost)
	older, newer := w.backup(lost), w.backup(lost)
	awaitFiles(second, older, newer)
	w.wipe(lost)
	w.must(os.RemoveAll(backupsOf(lost)))
	w.must(os.Remove(w.AdminFile))
	w.Controllers = w.Controllers[1:]

	console := manual.Shell{Dir: w.Dir, Bin: w.Bin, Env: []string{"CSM_CONFIG=" + filepath.Join(w.Dir, "new.yaml")}}
	if out, _ := console.Try(t, "csm status"); !strings.Contains(out, "csm-controller admin add NAME") {
		t.Errorf("csm names no way to log in:\n%s", out)
	}
	var added string
	w.eventually(func() (err error) { // the others may be electing a leader
		added, err = second.Command(t.Context(), "admin", "add", "rescue", "--out", filepath.Join(w.Dir, "rescue.pem"))
		return err
	})
	console.Run(t, regexp.MustCompile(`csm context set.*`).FindString(added)+"\n"+withPlan("csm system remove csm1 --reason lost"))

	awaitFiles(third, older, newer)
	w.must(os.Truncate(filepath.Join(backupsOf(third), filepath.Base(older.Location)), 100))
	w.eventually(func() error {
		_, err := third.Command(t.Context(), "backup", "inspect", filepath.Join(backupsOf(third), filepath.Base(older.Location)))
		return err
	})
	console.Run(t, "csm backup verify "+filepath.Base(newer.Name)+" --wait")
}

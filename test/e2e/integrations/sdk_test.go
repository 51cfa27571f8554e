//go:build linux && components

package integrations

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const sdkPassword = "tulip gravel moon tax"

// sdkBuilds build one SDK each in dir, and return the command that runs its example.
var sdkBuilds = map[string]func(t *testing.T, root, dir string) []string{
	"go": func(t *testing.T, root, dir string) []string {
		thirdparty.Run(t, root+"/deploy/sdk/go", "go", "build", "-buildvcs=false", "-o", dir+"/example", "./example")
		return []string{dir + "/example"}
	},
	"python": func(t *testing.T, root, dir string) []string {
		packed := sdkPacked(t, root, "python")
		thirdparty.Run(t, packed, "python3", "-m", "venv", dir) // the SDK has its own .python-version
		thirdparty.Run(t, dir, dir+"/bin/pip", "install", "-q", packed+"/dist/csm_sdk-1.2.0-py3-none-any.whl")
		return []string{dir + "/bin/python", packed + "/examples/example.py"}
	},
	"java": func(t *testing.T, root, dir string) []string {
		classes := sdkPacked(t, root, "java") + "/target/csm-sdk-1.2.0.jar:" + root + "/build/sdk/java/target/dependency/*"
		// This is the Java on the PATH, because the harness's is the older one that Cassandra needs.
		// The example runs without a locale, and would print only ASCII.
		return []string{"java", "-XX:TieredStopAtLevel=1", "-Dstdout.encoding=UTF-8", "-cp", classes, root + "/deploy/sdk/java/Example.java"}
	},
	"typescript": func(t *testing.T, root, dir string) []string {
		packed := sdkPacked(t, root, "typescript")
		thirdparty.Run(t, dir, "npm", "install", "--prefix", dir, "--no-audit", "--no-fund", packed+"/csm-sdk-1.2.0.tgz")
		thirdparty.Run(t, dir, "cp", packed+"/dist/example.js", "example.mjs")
		return []string{"node", dir + "/example.mjs"}
	},
}

// sdkPacked returns the folder in which `make sdks` packs an SDK.
func sdkPacked(t *testing.T, root, language string) string {
	if out, err := exec.CommandContext(t.Context(), "make", "-C", root, "build/sdk/"+language+"/packed").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return root + "/build/sdk/" + language
}

func TestSDKExamples(t *testing.T) {
	tier.Full(t)
	root, err := filepath.Abs("../../..")
	sdkMust(t, err)
	plane := sdkController(t)
	for _, language := range []string{"go", "python", "java", "typescript"} {
		t.Run(language, func(t *testing.T) {
			u := sdkNewUser(t, plane, language)
			u.example = sdkBuilds[language](t, root, t.TempDir())
			u.getsAndKeepsACertificate()
			u.survivesARudeProxy()
			u.goesOnToTheNextController()
			u.renewsWhenTheIssuerRetires()
			u.takesTurnsWithOtherRenewals()
			u.keepsItsFileWhenRefused()
			u.sendsNothingToAnImpostor()
		})
	}
}

func sdkMust(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sdkController(t *testing.T) *controllers.Plane {
	hosts, err := process.Claim(160, 2, 9640, 9641, 9642, 9643, 9644)
	sdkMust(t, err)
	t.Cleanup(hosts.Release)
	plane, err := controllers.Start(t.Context(), controllers.Options{Dir: t.TempDir(), Bin: programs.Dir(t), Host: hosts.Host,
		Regions: []string{"eu"}, Root: "lab"})
	if plane != nil {
		t.Cleanup(plane.Stop)
	}
	sdkMust(t, err)
	return plane
}

// sdkUser is a developer who owns one application, and runs the example of one SDK for it.
type sdkUser struct {
	t                        *testing.T
	plane                    *controllers.Plane
	example                  []string
	name, apiKey, host, file string
}

func sdkNewUser(t *testing.T, plane *controllers.Plane, name string) *sdkUser {
	u := &sdkUser{t: t, plane: plane, name: name, host: name + ".example.com", file: filepath.Join(t.TempDir(), "app.pem")}
	type object = map[string]any
	var key struct{ Key string }
	u.post("system/users", object{"username": name, "password": sdkPassword}, nil)
	u.post("system/users/"+name+"/apiKeys", object{"label": "example"}, &key)
	u.post("tenants/default/roleBindings", object{"subject": "user:" + name, "role": "developer"}, nil)
	u.post("tenants/default/applications", object{"id": name, "owners": []string{"user:" + name}, "dns": []string{u.host}}, nil)
	for range 2 { // with the example's own, they fill more than one page
		u.post("tenants/default/certificates:issue", object{"authority": "root", "serverKey": "P-384", "dns": []string{u.host}}, nil)
	}
	u.apiKey = key.Key
	return u
}

func (u *sdkUser) post(path string, body, result any) {
	u.t.Helper()
	sdkMust(u.t, u.plane.API.Do(u.t.Context(), http.MethodPost, "/v1/"+path, body, result))
}

// pinned is the environment for a pin and an API key. The first server is the unused host of the claimed range.
func (u *sdkUser) pinned() []string {
	return []string{fmt.Sprintf("CSM_SERVER=https://%s:9640,%s", u.plane.Host(2), u.plane.Host(1)),
		"CSM_CA_PIN=" + u.plane.API.Pin, "CSM_API_KEY=" + u.apiKey}
}

func (u *sdkUser) command(ctx context.Context, env []string, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, u.example[0], slices.Concat(u.example[1:], args)...)
	c.Env = append([]string{"PATH=" + os.Getenv("PATH")}, env...)
	return c
}

// run runs the example for a host name. Its output must hold each of want, and never a secret.
func (u *sdkUser) run(succeeds bool, env []string, host string, want ...string) string {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), 5*time.Minute)
	defer cancel()
	output, err := u.command(ctx, env, host, u.file).CombinedOutput()
	out := string(output)
	if (err == nil) != succeeds || slices.ContainsFunc(want, func(s string) bool { return !strings.Contains(out, s) }) {
		u.t.Fatalf("got %v, want success %t and %q in:\n%s", err, succeeds, want, out)
	}
	if strings.Contains(out, u.apiKey) || strings.Contains(out, sdkPassword) {
		u.t.Fatalf("the output holds a secret:\n%s", out)
	}
	return out
}

// certificate checks the file, and returns the ID of its certificate.
func (u *sdkUser) certificate() string {
	u.t.Helper()
	pair, err := tls.LoadX509KeyPair(u.file, u.file)
	sdkMust(u.t, err)
	sdkMust(u.t, pair.Leaf.VerifyHostname(u.host))
	info, err := os.Stat(u.file)
	sdkMust(u.t, err)
	files, _ := os.ReadDir(filepath.Dir(u.file)) // the file and its lock
	if info.Mode().Perm() != 0o600 || len(files) != 2 || len(pair.Certificate) < 2 {
		u.t.Fatalf("mode %v, files %v, a chain of %d", info.Mode(), files, len(pair.Certificate))
	}
	return fmt.Sprintf("%x", sha256.Sum256(pair.Leaf.Raw))
}

func (u *sdkUser) getsAndKeepsACertificate() {
	out := u.run(true, u.pinned(), u.host, "renewed: true", "BEGIN CERTIFICATE")
	first := u.certificate()
	if !strings.Contains(out, first) || strings.Count(out, "active plan: revoke") != 3 {
		u.t.Fatalf("want the new certificate among three:\n%s", out)
	}

	log := filepath.Join(u.t.TempDir(), "output")
	output, err := os.Create(log)
	sdkMust(u.t, err)
	defer output.Close()
	daemon := u.command(u.t.Context(), u.pinned(), u.host, u.file, "1")
	daemon.Stdout, daemon.Stderr = output, output
	sdkMust(u.t, daemon.Start())
	defer func() { _, _ = daemon.Process.Kill(), daemon.Wait() }()
	await := func(want string) {
		u.t.Helper()
		sdkMust(u.t, controllers.Eventually(u.t.Context(), 3*time.Minute, func() error {
			if out, _ := os.ReadFile(log); !bytes.Contains(out, []byte(want)) {
				return fmt.Errorf("no %q in:\n%s", want, out)
			}
			return nil
		}))
	}
	await("renewed: false")
	await("END CERTIFICATE")
	if u.certificate() != first {
		u.t.Fatal("a fresh certificate was replaced")
	}
	u.post("tenants/default/certificates/"+first+":revoke", struct{}{}, nil)
	await("replaced:")
	if u.certificate() == first {
		u.t.Fatal("the revoked certificate is still in the file")
	}
}

func (u *sdkUser) keepsItsFileWhenRefused() {
	before := u.certificate()
	u.run(false, u.pinned(), "not-ours.example.com", "403", "not-ours.example.com")
	if u.certificate() != before {
		u.t.Fatal("a refused request changed the file")
	}
}

func (u *sdkUser) renewsWhenTheIssuerRetires() {
	u.run(true, u.pinned(), u.host)
	var current struct{ Issuer string }
	sdkMust(u.t, u.plane.API.Do(u.t.Context(), http.MethodGet, "/v1/tenants/default/certificates/"+u.certificate(), nil, &current))
	u.post(current.Issuer+":rekey", struct{}{}, nil)
	u.run(true, u.pinned(), u.host, "renewed: true")
	u.run(true, u.pinned(), u.host, "renewed: false")
}

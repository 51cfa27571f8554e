//go:build linux && components

package access_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/pquerna/otp/totp"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func wantExit(t *testing.T, shell manual.Shell, script string, want int) string {
	t.Helper()
	out, code := shell.Try(t, script)
	if code != want {
		t.Fatalf("exit code %d, want %d\n%s\n%s", code, want, shell.Fill(script), out)
	}
	return out
}

// authenticatorApp answers the prompt of `csm account mfa add` in a shell. key waits until it has, and returns the key.
func authenticatorApp(t *testing.T, shell manual.Shell) (key func() string) {
	shell.Words["csm account mfa add"] = "timeout 60 sh -c 'until cat code 2>/dev/null; do sleep 0.1; done' | " +
		"csm account mfa add 2>prompt"
	var secret string
	done := make(chan error, 1)
	go func() {
		done <- controllers.Eventually(t.Context(), patience, func() error {
			prompt := process.Tail(filepath.Join(shell.Dir, "prompt"), 10)
			found := regexp.MustCompile(`secret=(\w+)`).FindStringSubmatch(prompt)
			if found == nil {
				return errors.New("no key in: " + prompt)
			}
			secret = found[1]
			code, err := totp.GenerateCode(secret, time.Now())
			return errors.Join(err, atomicfile.Replace(filepath.Join(shell.Dir, "code"), []byte(code+"\n"), 0o600))
		})
	}()
	return func() string {
		must(t, <-done)
		return secret
	}
}

func TestTheAccessGuide(t *testing.T) {
	t.Parallel()
	s := newSystem(t)
	s.start(t)
	page := manual.Read(t, "guides/access.md")
	step := func(title string) []manual.Block { return page.Section(t, title).Blocks("sh") }
	s.admin.Words["csm user create"] = "echo '" + password + "' | csm user create --password-stdin"
	for _, title := range []string{"1. Create a tenant with a CA", "2. Create users and give them roles",
		"3. Register an application",
		"4. Require a second person"} {
		s.admin.Follow(t, step(title)[0])
	}

	// Each person starts on a machine without a context.
	person := func() manual.Shell {
		return manual.Shell{Dir: t.TempDir(), Bin: s.admin.Bin, Env: s.admin.Env,
			Words: map[string]string{"csm login": typed["csm login"], "csm1.example.com": s.hosts.Host(2).String(),
				"sha256:…": s.API.Pin}}
	}
	alice, sam := person(), person()
	key := authenticatorApp(t, alice)
	wantText(t, alice.Follow(t, step("5. Log in as the developer")[0]), "logged in as alice", "developer")
	alice.Run(t, "csm logout")
	wantText(t, wantExit(t, alice, "csm login alice", 7), "second factor")
	code, err := totp.GenerateCode(key(), time.Now().Add(30*time.Second)) // the enrolment has used up the current code
	must(t, err)
	alice.Run(t, "csm login alice --code "+code)

	request := step("6. Request a certificate")
	printed := wantExit(t, alice, request[0].Text, 9)
	wantExit(t, alice, request[1].Text, 3)
	id := regexp.MustCompile(`csm approval fetch ([\w/-]+)`).FindStringSubmatch(printed)
	if id == nil {
		t.Fatalf("the request names no approval:\n%s", printed)
	}
	alice.Words["APPROVAL"], sam.Words["APPROVAL"] = id[1], id[1]
	wantExit(t, alice, "csm approval approve APPROVAL --yes", 3)
	sam.Follow(t, step("7. Approve it")[0])
	wantText(t, alice.Follow(t, step("8. Fetch the certificate")[0]), "orders.example.com")
	file, err := os.ReadFile(filepath.Join(alice.Dir, "orders.pem"))
	must(t, err)
	chain, err := certificate.DecodePEM(file)
	must(t, err)
	must(t, chain[0].VerifyHostname("orders.example.com"))
	wantExit(t, alice, "csm certificate list -T default", 3)

	wantText(t, s.admin.Follow(t, step("9. Review and revoke access")[0]), "user:alice", "user:sam")
	alice.Run(t, "csm whoami --consistent") // her controller catches up
	wantExit(t, alice, "csm certificate list", 3)
}

func TestTheAPIPortGuide(t *testing.T) {
	tier.Full(t)
	t.Parallel()
	s := newSystem(t)
	s.start(t)
	page := manual.Read(t, "guides/api-port.md")
	wantText(t, s.admin.Follow(t, page.Section(t, "A certificate from one of CSM's authorities").Blocks("sh")[0]),
		`"api":"v1"`)
	wantText(t, s.admin.Run(t, "curl -sS --cacert root.pem --cert admin.pem https://csm.example.net:9640/v1/whoami"),
		"system/admins/")
	s.admin.Run(t, `python3 -c 'import ssl, urllib.request as r
r.urlopen("https://csm.example.net:9640/v1/version", context=ssl.create_default_context(cafile="root.pem"))'`)

	s.admin.Follow(t, page.Section(t, "csm without a pin").Blocks("sh")[0])
	const whoami = "csm whoami --context prod --cert admin.pem --key admin.pem"
	wantText(t, wantExit(t, s.admin, whoami, 7), "not trusted")
	s.admin.Run(t, "SSL_CERT_FILE=root.pem "+whoami)
	s.admin.Run(t, whoami+" --ca-file root.pem")
	s.admin.Run(t, whoami+" --ca-pin "+s.API.Pin)
}

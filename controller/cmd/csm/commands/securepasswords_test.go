//go:build components

package commands_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// passwordFolder is a user whose commands share one passwords file. The test can act between their requests.
type passwordFolder struct {
	user
	file  string
	hooks *sync.Map // from the end of a path to its http.HandlerFunc
}

// newPasswordFolder has a cluster whose node accepts TLS already, so that a run needs the passwords at once.
func newPasswordFolder(t *testing.T) passwordFolder {
	w, hooks := resttest.New(t, nil), &sync.Map{}
	controller := w.Handler // the world drops its own at cleanup, while an interrupted request may still run
	w.Server.Config.Handler = http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		_, verb, _ := strings.Cut(r.URL.Path, ":")
		if hook, found := hooks.LoadAndDelete(verb); found {
			hook.(http.HandlerFunc)(out, r)
			return
		}
		if verb == "setLogins" { // the controller would connect to the node, which does not exist
			t.Error("got a request with passwords, want none")
			out.WriteHeader(http.StatusBadRequest)
			return
		}
		controller.ServeHTTP(out, r)
	})

	agent := w.Join(w.Cluster("prod"), "n1")
	agent.Install()
	settings := &agentv1.TLSSettings{Internode: "none", InternodeClientAuth: "false",
		ClientEnabled: true, ClientOptional: true, ClientAuth: "false", Authorizer: "AllowAllAuthorizer"}
	agent.Instance.Running = true
	agent.Instance.Migration = &agentv1.MigrationFacts{File: settings, Running: settings, StoreFolder: "/tls"}
	agent.Instance.Clients = &agentv1.ClientFacts{Time: timestamppb.New(w.Log.Clock.Now())}
	agent.Report()

	return passwordFolder{user: newUserOf(t, w), file: filepath.Join(t.TempDir(), "passwords.json"), hooks: hooks}
}

// onNext replaces the controller for the next request with this verb.
func (f passwordFolder) onNext(verb string, hook http.HandlerFunc) { f.hooks.Store(verb, hook) }

func (f passwordFolder) secure(ctx context.Context, flags string) result {
	return f.runIn(ctx, f.words("cluster secure prod --yes --timeout 2m --passwords "+f.file+" "+flags)...)
}

// secureUntilSent interrupts a command at its first request with passwords, and returns those.
func (f passwordFolder) secureUntilSent(flags string) api.RingLogins {
	ctx, interrupt := context.WithCancel(f.t.Context())
	defer interrupt()

	sent := make(chan api.RingLogins, 1)
	f.onNext("setLogins", func(_ http.ResponseWriter, r *http.Request) {
		var logins api.RingLogins
		if err := json.NewDecoder(r.Body).Decode(&logins); err != nil {
			f.t.Errorf("decode the passwords of the request: %v", err)
		}
		sent <- logins
		interrupt()
		<-r.Context().Done()
	})

	ended := f.secure(ctx, flags)
	if len(sent) == 0 {
		f.t.Errorf("got %+v, want a command that sends its passwords", ended)
		return api.RingLogins{}
	}
	return <-sent
}

// acceptWithoutARing answers a request with passwords by the run as it is, which asks for them again.
func (f passwordFolder) acceptWithoutARing(out http.ResponseWriter, r *http.Request) {
	r.Method, r.Body, r.ContentLength = http.MethodGet, http.NoBody, 0
	r.URL.Path = strings.TrimSuffix(r.URL.Path, ":setLogins")
	f.w.Handler.ServeHTTP(out, r)
}

func (f passwordFolder) wantSaved(sent api.RingLogins) {
	f.t.Helper()
	if sent.Superuser == nil {
		f.t.Fatal("got a request without a superuser, want one with it")
	}

	saved := string(f.read(f.file))
	for _, login := range append(sent.Applications, *sent.Superuser) {
		if !strings.Contains(saved, login.Password) {
			f.t.Errorf("got the file %s, want the sent password of %s in it", saved, login.Role)
		}
	}
}

func (f passwordFolder) wantFiles(want int) {
	f.t.Helper()
	got, err := filepath.Glob(f.file + "*")
	f.must(err)
	if len(got) != want {
		f.t.Errorf("got the files %v, want %d", got, want)
	}
}

func TestAForgottenCommandKeepsThePasswordsOfTheRunningOne(t *testing.T) {
	t.Parallel()
	for name, verb := range map[string]string{
		"before it has saved any": "planSecure",
		"after it has saved them": "secure",
	} {
		t.Run(name, func(t *testing.T) {
			f := newPasswordFolder(t)
			sent := make(chan api.RingLogins, 1)
			f.onNext(verb, func(out http.ResponseWriter, r *http.Request) {
				if verb == "secure" {
					sent <- f.secureUntilSent("--app shop")
					f.w.Handler.ServeHTTP(out, r)
					return
				}

				plan := httptest.NewRecorder()
				f.w.Handler.ServeHTTP(plan, r)
				sent <- f.secureUntilSent("--app shop")
				out.Header().Set("Content-Type", "application/json")
				fmt.Fprint(out, plan.Body)
			})

			f.exits(3, f.secure(t.Context(), "--app shop --app billing"))

			f.wantSaved(<-sent)
			f.wantFiles(1)
		})
	}
}

func TestARefusedCommandWithdrawsThePasswordsThatOnlyItHas(t *testing.T) {
	t.Parallel()
	f := newPasswordFolder(t)
	f.onNext("secure", func(out http.ResponseWriter, r *http.Request) {
		f.secureUntilSent("--passwords " + f.path("elsewhere.json"))
		f.w.Handler.ServeHTTP(out, r)
	})

	f.says(3, f.secure(t.Context(), "--app shop"), "removed the unused passwords of shop, admin")
	f.wantFiles(0)
}

func TestNoPasswordIsSentThatTheFileHasLost(t *testing.T) {
	t.Parallel()
	const other = `{"superuser": {"role": "admin", "password": "another password of 32 characters"}}`

	for name, c := range map[string]struct {
		mishap func(file string) error
		code   int
		want   string
	}{
		"removed": {os.Remove, 3, "put the file back"},
		"changed": {func(file string) error { return os.WriteFile(file, []byte(other), 0o600) }, 3, "changed the password of admin, shop"},
		"damaged": {func(file string) error { return os.WriteFile(file, []byte("{"), 0o600) }, 2, "correct it"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newPasswordFolder(t)
			f.onNext("setLogins", func(out http.ResponseWriter, r *http.Request) {
				if err := c.mishap(f.file); err != nil {
					t.Errorf("damage the file: %v", err)
				}
				f.acceptWithoutARing(out, r)
			})

			f.says(c.code, f.secure(t.Context(), "--app shop"), c.want)
		})
	}
}

func TestCommandsAtTheSameTimeAddTheirPasswordsToOneFile(t *testing.T) {
	t.Parallel()
	f := newPasswordFolder(t)
	first := f.secureUntilSent("--app shop")
	f.prints(0, "migration pause -c prod --reason test")

	const commands = 8
	var all sync.WaitGroup
	for i := range commands {
		all.Go(func() { f.secure(t.Context(), fmt.Sprint("--app app", i)) })
	}
	all.Wait()

	f.wantSaved(first)
	if got := strings.Count(string(f.read(f.file)), `"password"`); got != commands+2 {
		t.Errorf("got %d passwords in the file, want %d", got, commands+2)
	}
	f.wantFiles(1)
}

func TestThePasswordOfAnExistingSuperuserIsReadAgainToo(t *testing.T) {
	t.Parallel()
	f := newPasswordFolder(t)
	file := f.user.file("admin.txt", "the password of admin")
	f.onNext("setLogins", func(out http.ResponseWriter, r *http.Request) {
		if err := os.Remove(file); err != nil {
			t.Errorf("remove the file: %v", err)
		}
		f.acceptWithoutARing(out, r)
	})

	f.says(2, f.secure(t.Context(), "--superuser admin --password-file "+file), `cannot read the password of "admin"`)
}

func TestPasswordsFromAPipeAreReadOnce(t *testing.T) {
	t.Parallel()
	const want = "a password from a password manager"
	f := newPasswordFolder(t)

	pipe, manager, err := os.Pipe()
	f.must(err)
	defer pipe.Close()
	f.must(json.NewEncoder(manager).Encode(api.RingLogins{Superuser: &api.RingLogin{Role: "admin", Password: want}}))
	f.must(manager.Close())

	got := f.secureUntilSent(fmt.Sprint("--passwords /dev/fd/", pipe.Fd())).Superuser
	if got == nil || got.Password != want {
		t.Errorf("got the superuser %v, want the password %q", got, want)
	}
}

// failWithoutOutcome answers as a controller whose read has taken too long.
func failWithoutOutcome(out http.ResponseWriter, r *http.Request) {
	rest.WriteProblem(out, r, fault.New(fault.Unavailable, "read-too-long", "the read took more than 5s and was stopped"))
}

func TestACommandFollowsTheRunThatBeganDespiteAnError(t *testing.T) {
	t.Parallel()
	f := newPasswordFolder(t)
	f.onNext("secure", func(out http.ResponseWriter, r *http.Request) {
		f.w.Handler.ServeHTTP(httptest.NewRecorder(), r)
		failWithoutOutcome(out, r)
	})

	f.wantSaved(f.secureUntilSent("--app shop"))
}

func TestAnUnknownOutcomeKeepsThePasswords(t *testing.T) {
	t.Parallel()
	f := newPasswordFolder(t)
	f.onNext("secure", failWithoutOutcome)

	f.says(5, f.secure(t.Context(), "--app shop"), "may have begun")
	f.wantFiles(1)
}

func TestAnUnknownOutcomeKeepsTheHandOverFile(t *testing.T) {
	t.Parallel()
	f := newPasswordFolder(t)
	release := "cluster release prod --reason moved --keep-certificates --out " + f.file
	release += " --plan " + f.find(`--plan (\w+)`, f.run(f.words(release+" --dry-run")...).err)
	f.onNext("release", func(out http.ResponseWriter, plan *http.Request) {
		f.onNext("release", failWithoutOutcome)
		f.w.Handler.ServeHTTP(out, plan)
	})

	f.says(5, f.run(f.words(release)...), "may be released")
	f.wantFiles(1)
}

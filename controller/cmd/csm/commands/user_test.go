//go:build components

package commands_test

import (
	"bytes"
	"context"
	"flag"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"weak"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/test/harness/commandcheck"
)

var update = flag.Bool("update", false, "write the golden files")

// user is a person at a shell without a terminal, with a separate home folder.
type user struct {
	t *testing.T
	// w is nil if the user works offline, or with a controller of startController.
	w   *resttest.World
	env map[string]string
	// stdin returns the input of a command, and can read what the command has written to stderr. Nil means no input.
	stdin func(stderr *bytes.Buffer) io.Reader
}

type result struct {
	code     int
	out, err string
}

func newOfflineUser(t *testing.T) user {
	return user{t: t, env: map[string]string{"HOME": t.TempDir()}}
}

func newUser(t *testing.T) user { return newUserWith(t, nil) }

// newUserWith edits the controller first.
func newUserWith(t *testing.T, change func(*rest.Deps, *server.Services)) user {
	return newUserOf(t, resttest.New(t, change))
}

func newUserOf(t *testing.T, w *resttest.World) user {
	u := newOfflineUser(t)
	u.w = w
	u.ok(u.run("context", "set", "test", "--server", u.w.Server.URL, "--ca-pin", u.w.Pin, "--cert", u.w.AdaCert, "--key", u.w.AdaKey))
	return u
}

// typing returns the same user, whose commands read these lines from stdin.
func (u user) typing(lines ...string) user {
	u.stdin = func(*bytes.Buffer) io.Reader { return strings.NewReader(strings.Join(lines, "\n") + "\n") }
	return u
}

func (u user) run(args ...string) result { u.t.Helper(); return u.runIn(context.Background(), args...) }

func (u user) runIn(ctx context.Context, args ...string) result {
	u.t.Helper()
	return u.runUntil(ctx, func(string) bool { return false }, args...)
}

// runUntil runs a command and interrupts it when enough returns true for its output.
func (u user) runUntil(ctx context.Context, enough func(printed string) bool, args ...string) result {
	u.t.Helper()
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	root := commands.Root()
	defer dismantle(root)
	g := term.Of(root)
	var out, errs bytes.Buffer
	g.In, g.Out, g.Err = strings.NewReader(""), writer(func(b []byte) {
		if out.Write(b); enough(out.String()) {
			interrupt()
		}
	}), &errs
	if u.stdin != nil {
		g.In = u.stdin(&errs)
	}
	if u.w != nil {
		clock, last := weak.Make(u.w.Log.Clock), u.w.Log.Clock.Now() // its timers refer to the controller
		g.Now = func() time.Time {
			if c := clock.Value(); c != nil {
				return c.Now()
			}
			return last
		}
	}
	env := u.env // cobra keeps each command for ever, so g must not refer to u and its controller
	g.Env = func(k string) string { return env[k] }
	code := term.Run(ctx, root, args)
	if code == 0 {
		commandcheck.Record(args)
	}
	return result{code, out.String(), errs.String()}
}

// dismantle lets the collector free a tree of commands. Cobra keeps flag completions in a global map, and through them
// each tree, which adds up to gigabytes in this package.
func dismantle(c *cobra.Command) {
	for _, child := range c.Commands() {
		dismantle(child)
	}
	*c = cobra.Command{}
}

type writer func([]byte)

func (w writer) Write(b []byte) (int, error) { w(b); return len(b), nil }

func (u user) ok(r result) result { u.t.Helper(); return u.exits(0, r) }

func (u user) exits(code int, r result) result {
	u.t.Helper()
	if r.code != code {
		u.t.Fatalf("exit %d, want %d\nstdout: %s\nstderr: %s", r.code, code, r.out, r.err)
	}
	return r
}

// says checks the exit code of a command and parts of its output.
func (u user) says(code int, r result, parts ...string) {
	u.t.Helper()
	u.exits(code, r)
	u.wantText(r.out+r.err, parts...)
}

var spaces = regexp.MustCompile(` +`)

// hasText reports whether got contains part. One space in part also matches the padding between columns.
func hasText(got, part string) bool {
	return strings.Contains(got, part) || strings.Contains(spaces.ReplaceAllString(got, " "), part)
}

func (u user) wantText(got string, parts ...string) {
	u.t.Helper()
	for _, part := range parts {
		if !hasText(got, part) {
			u.t.Errorf("%q is not in:\n%s", part, got)
		}
	}
}

// words splits a command line at spaces. ~ stands for the user's home folder.
func (u user) words(line string) []string {
	args := strings.Fields(line)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "~/", u.env["HOME"]+"/")
	}
	return args
}

// prints runs a command line, checks its exit code and parts of its output, and returns its stdout.
func (u user) prints(code int, line string, parts ...string) string {
	u.t.Helper()
	r := u.run(u.words(line)...)
	u.says(code, r, parts...)
	return r.out
}

// omits runs a command line that must succeed without printing part on stdout.
func (u user) omits(line, part string) {
	u.t.Helper()
	if out := u.prints(0, line); hasText(out, part) {
		u.t.Errorf("csm %s prints %q:\n%s", line, part, out)
	}
}

// onlyID runs a command line that must print one resource, and returns the last part of its name.
func (u user) onlyID(line string) string {
	u.t.Helper()
	names := strings.Fields(u.prints(0, line+" -o name"))
	if len(names) != 1 {
		u.t.Fatalf("csm %s prints %q, want one name", line, names)
	}
	return names[0][strings.LastIndexByte(names[0], '/')+1:]
}

// find returns the first group of a pattern that must occur in text.
func (u user) find(pattern, text string) string {
	u.t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if m == nil {
		u.t.Fatalf("%s is not in:\n%s", pattern, text)
	}
	return m[1]
}

var planHash = regexp.MustCompile(`--plan ([0-9a-f]{16})`)

// byPlan runs a command as a script does: first with --dry-run, then with the hash of its plan.
func (u user) byPlan(args ...string) result {
	u.t.Helper()
	dry := u.ok(u.run(append(args, "--dry-run")...))
	return u.run(append(args, "--plan", u.find(`plan ([0-9a-f]{16})`, dry.err+dry.out))...)
}

// planned is byPlan for a command that must succeed.
func (u user) planned(args ...string) result { u.t.Helper(); return u.ok(u.byPlan(args...)) }

// confirms is prints for a command line that must succeed with the hash of its plan.
func (u user) confirms(line string, parts ...string) string {
	u.t.Helper()
	r := u.byPlan(u.words(line)...)
	u.says(0, r, parts...)
	return r.out
}

func (u user) must(err error) {
	u.t.Helper()
	if err != nil {
		u.t.Fatal(err)
	}
}

// path returns the path of a file in the user's home folder.
func (u user) path(name string) string { return filepath.Join(u.env["HOME"], name) }

// file writes a file into the user's home folder, and returns its path.
func (u user) file(name, content string) string {
	u.t.Helper()
	u.must(os.WriteFile(u.path(name), []byte(content), 0o600))
	return u.path(name)
}

func (u user) read(path string) []byte {
	u.t.Helper()
	b, err := os.ReadFile(path)
	u.must(err)
	return b
}

var changing = regexp.MustCompile(`[0-9a-f]{64}|csm[tjc]_[A-Za-z0-9_-]+|sha256:\S+|\b[0-9a-f]{12}\b|\b[a-z2-7]{26}\b|` +
	`https://127[0-9.:]+|applied: .*|-> \d+ *`)

// golden compares got with a file in testdata, after blanking values that vary between runs.
func (u user) golden(name, got string) {
	u.t.Helper()
	got = changing.ReplaceAllString(got, "…")
	path := filepath.Join("testdata", name+".golden")
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			u.t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		u.t.Fatal(err)
	}
	if got != string(want) {
		u.t.Errorf("%s differs; go test -tags components ./controller/cmd/csm/commands -update writes it\ngot:\n%s\nwant:\n%s", path, got, want)
	}
}

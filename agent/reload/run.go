package reload

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxOutput limits the captured stdout and stderr, in bytes each.
const maxOutput = 16 << 10

// maxRing limits the captured ring listing, in bytes: about two thousand members.
const maxRing = 192 << 10

// run executes the command, and kills it and its children on timeout. It returns the end of the output.
func (c Command) run(ctx context.Context, kept int) (Output, error) {
	ctx, cancel := context.WithTimeout(ctx, c.limit())
	defer cancel()
	c = c.Current()
	out, did, jmxErr := c.direct(ctx)
	switch {
	case did:
		return out, jmxErr
	case fault.HasReason(jmxErr, "jmx-tls"):
		// JMX changes to TLS at a restart of Cassandra, and no edit of agent.yaml can be timed to that.
		c.Args = slices.Insert(slices.Clone(c.Args), 0, "--ssl")
	}
	c, done, err := c.ready()
	if jmxErr != nil && fault.HasReason(err, "no-nodetool") {
		err = fault.Wrap(jmxErr, fault.Unavailable, "no-nodetool", "plain JMX failed, and neither nodetool nor Java was found").
			Do("check jmx in agent.yaml; or %s", fault.From(err).Remedy)
	}
	if err != nil {
		return Output{ExitCode: -1}, err
	}
	defer done()
	cmd := exec.CommandContext(ctx, c.Path, c.Args...)
	stdout, stderr := tail{max: kept}, tail{max: maxOutput}
	cmd.Stdout, cmd.Stderr, cmd.Dir, cmd.Env = &stdout, &stderr, c.Dir, c.Env
	if cmd.Env == nil {
		cmd.Env = keep("PATH", "HOME", "JAVA_HOME", "CASSANDRA_HOME", "CASSANDRA_CONF", "SystemRoot")
	}
	if c.Home != "" {
		home, leave := enter(c.Home)
		defer leave()
		cmd.Env = atHome(cmd.Env, home)
	}
	cmd.WaitDelay = 2 * time.Second
	ownGroup(cmd)
	start := time.Now()
	err = cmd.Run()
	out = Output{ExitCode: -1, Stdout: stdout.String(), Stderr: stderr.String(), Took: time.Since(start)}
	if cmd.ProcessState != nil {
		out.ExitCode = cmd.ProcessState.ExitCode()
	}
	if ctx.Err() != nil {
		return out, late(c.limit()).Do("run the command yourself: %s", c.Path)
	}
	var exit *exec.ExitError
	if err == nil || errors.As(err, &exit) && out.ExitCode >= 0 {
		return out, nil
	}
	return out, fault.Wrap(err, fault.Unavailable, "reload-not-run", "the reload command could not be run").
		Do("check `reload` in agent.yaml: %s must be there and executable for the helper's user", c.Path)
}

// runDirect is run without any program.
func (c Command) runDirect(ctx context.Context) (Output, error) {
	ctx, cancel := context.WithTimeout(ctx, c.limit())
	defer cancel()

	out, did, err := c.Current().direct(ctx)
	if !did {
		return out, fault.New(fault.Unavailable, "jmx-unknown", "plain JMX gives no answer").Do("run nodetool")
	}
	return out, err
}

// limit is how long the command may take.
func (c Command) limit() time.Duration {
	if c.Timeout <= 0 {
		return DefaultTimeout
	}
	return c.Timeout
}

func late(limit time.Duration) *fault.Error {
	return fault.New(fault.Unavailable, "reload-timeout", "the command did not end within %s", limit)
}

func keep(names ...string) []string {
	env := []string{}
	for _, n := range names {
		if v, ok := os.LookupEnv(n); ok {
			env = append(env, n+"="+v)
		}
	}
	return env
}

// enter creates home. If it cannot, as on systemd's read-only file system, it creates a temporary folder that leave
// removes. nodetool of Cassandra 5.0 fails if it cannot create its history folder.
func enter(home string) (dir string, leave func()) {
	if os.MkdirAll(filepath.Join(home, ".cassandra"), 0o700) == nil {
		return home, func() {}
	}
	dir, err := os.MkdirTemp("", "csm-nodetool-")
	if err != nil {
		return home, func() {}
	}
	return dir, func() { os.RemoveAll(dir) }
}

const javaOptions = "JAVA_TOOL_OPTIONS="

// atHome makes the command's JVMs keep their files in home and write no performance data to /tmp. Options already in
// env come last, so they win.
func atHome(env []string, home string) []string {
	// A JVM joins quoted pieces as a shell does, but it knows no backslash.
	options := javaOptions + "-Duser.home='" + strings.ReplaceAll(home, "'", `'"'"'`) + "' -XX:-UsePerfData"
	out := []string{}
	for _, e := range env {
		if given, ok := strings.CutPrefix(e, javaOptions); ok {
			options += " " + given
			continue
		}
		out = append(out, e)
	}
	return append(out, options)
}

// tail keeps the last max bytes written.
type tail struct {
	max int
	b   bytes.Buffer
}

func (t *tail) Write(p []byte) (int, error) {
	n := len(p)
	if len(p) > t.max {
		p = p[len(p)-t.max:]
	}
	if over := t.b.Len() + len(p) - t.max; over > 0 {
		t.b.Next(over)
	}
	t.b.Write(p)
	return n, nil
}

func (t *tail) String() string { return t.b.String() }

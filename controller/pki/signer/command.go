package signer

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
	"github.com/cassandra-security-manager/csm/shared/text/redact"
)

// The exit codes of a command are those of certmonger's helpers.
const (
	exitIssued       = 0
	exitPending      = 1
	exitRejected     = 2
	exitUnreachable  = 3
	exitUnconfigured = 4
	exitPendingFor   = 5
	exitUnsupported  = 6
)

// MaxTimeout is the longest time that one call of a signer may take.
const MaxTimeout = 30 * time.Minute

const (
	defaultTimeout = 2 * time.Minute
	// maxOutput and maxCookie are in bytes.
	maxOutput, maxCookie = 64 << 10, 1024
	maxDelay             = 7 * 24 * time.Hour
)

// CommandConfig is a program that passes requests to a CA.
type CommandConfig struct {
	// Its name in `--signer command:NAME`.
	Name string `yaml:"name"`
	// Absolute path of the program. It gets no arguments, and none of the controller's environment except PATH.
	Path string `yaml:"path"`
	// How long one call may take, at most 30m. Default: 2m.
	Timeout time.Duration `yaml:"timeout"`
}

// CheckCommands checks the list that controller.yaml has under key.
func CheckCommands(p *config.Problems, key string, all []CommandConfig) {
	for i, c := range all {
		at := fmt.Sprintf("%s[%d]", key, i)
		if resource.CheckID("signer", c.Name) != nil || slices.ContainsFunc(all[:i], func(o CommandConfig) bool { return o.Name == c.Name }) {
			p.Add(at+".name", "is not a unique name", "use lower-case letters, digits and hyphens")
		}
		if !filepath.IsAbs(c.Path) {
			p.Add(at+".path", "is not an absolute path", "write the whole path of the program")
		}
		if c.Timeout < 0 || c.Timeout > MaxTimeout {
			p.Add(at+".timeout", "is out of range", "use at most 30m")
		}
	}
}

type command struct{ config CommandConfig }

func (c command) Timeout() time.Duration { return cmp.Or(c.config.Timeout, defaultTimeout) }

func (c command) Ready(context.Context) error {
	if _, err := exec.LookPath(c.config.Path); err != nil {
		return c.errCannotRun(err)
	}
	return nil
}

func (c command) errCannotRun(err error) error {
	return fault.New(fault.Unavailable, "signer-command", "failed to run %s: %v", c.config.Path, err).
		Do("install it on every controller; under systemd it must be in ExecPaths= of the unit")
}

func (c command) Sign(ctx context.Context, r Request) Answer {
	operation := "submit"
	if r.Cookie != "" {
		operation = "poll"
	}

	out, err := c.run(ctx, certificate.EncodeRequest(r.CSR.Raw), "CSM_OPERATION="+operation, "CSM_ORDER="+r.ID, "CSM_COOKIE="+r.Cookie)
	if err != nil {
		return failure(Unreachable, err)
	}

	a := c.interpret(out)
	if a.Outcome == Unknown && r.Cookie != "" { // a poll has no effect, so it can be repeated
		a.Outcome = Unreachable
	}
	return a
}

func (c command) interpret(out output) Answer {
	a := Answer{Outcome: Unknown, Problem: fmt.Sprintf("%s %s", c.config.Path, out), Remedy: "correct the command, or the CA's settings"}
	first, rest, _ := strings.Cut(strings.TrimSpace(out.stdout), "\n")
	seconds, notNumber := strconv.ParseUint(strings.TrimSpace(first), 10, 31)
	delay := min(time.Duration(seconds)*time.Second, maxDelay)

	switch out.code {
	case exitIssued:
		if certs, err := certificate.ReadCertificates([]byte(out.stdout)); err == nil {
			return Answer{Outcome: Issued, Certificates: certs}
		}
		a.Problem = c.config.Path + " exited with 0, but printed no certificate"
	case exitPending:
		if cookie := strings.TrimSpace(out.stdout); isCookie(cookie) {
			return Answer{Outcome: Pending, Cookie: cookie}
		}
	case exitPendingFor:
		if cookie := strings.TrimSpace(rest); isCookie(cookie) && notNumber == nil {
			return Answer{Outcome: Pending, Cookie: cookie, Delay: delay}
		}
	case exitRejected, exitUnconfigured, exitUnsupported:
		a.Outcome = Rejected
	case exitUnreachable:
		a.Outcome, a.Remedy = Unreachable, "check that the controllers reach the CA"
		if notNumber == nil {
			a.Delay = delay
		}
	}
	return a
}

// isCookie accepts one word. A shell script that fails also exits with 1, but prints nothing or a sentence.
func isCookie(s string) bool {
	return s != "" && len(s) <= maxCookie && !strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r > '~' })
}

func (c command) Revoke(ctx context.Context, leaf *x509.Certificate, reason string) error {
	out, err := c.run(ctx, certificate.EncodePEM(leaf), "CSM_OPERATION=revoke", "CSM_REASON="+reason, "CSM_SERIAL="+leaf.SerialNumber.String())
	switch {
	case err != nil || out.code == exitIssued:
		return err
	case out.code == exitUnsupported:
		return fault.New(fault.Refused, "signer-command", "%s does not revoke certificates", c.config.Path)
	case out.code == exitUnreachable || out.code < 0:
		return fault.New(fault.Unavailable, "signer-command", "%s %s", c.config.Path, out)
	}
	return fault.New(fault.Refused, "signer-command", "%s %s", c.config.Path, out)
}

// output is how a run ended. code is negative if the program was killed.
type output struct {
	code           int
	stdout, stderr string
}

// String quotes the last line of stderr. Earlier lines are usually progress, and may hold more than users should see.
func (o output) String() string {
	text := fmt.Sprintf("exited with %d", o.code)
	if o.code < 0 {
		text = "was stopped before it answered"
	}

	said := strings.TrimSpace(redact.Output(o.stderr))
	if said = said[strings.LastIndexByte(said, '\n')+1:]; said != "" {
		text += ": " + clip.Ellipsis(strings.Join(strings.Fields(said), " "), 600)
	}
	return text
}

// run returns an error only if the program did not start.
func (c command) run(ctx context.Context, stdin []byte, env ...string) (output, error) {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout())
	defer cancel()

	var stdout, stderr tail
	cmd := exec.CommandContext(ctx, c.config.Path)
	cmd.Env = append(env, "PATH="+os.Getenv("PATH"))
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(stdin), &stdout, &stderr
	cmd.WaitDelay = time.Second // a child of the program may keep the pipes open
	killChildren(cmd)

	if err := cmd.Run(); cmd.ProcessState == nil {
		return output{}, c.errCannotRun(cmp.Or(errors.Unwrap(err), err))
	}
	return output{cmd.ProcessState.ExitCode(), string(stdout), string(stderr)}, nil
}

// tail keeps the last maxOutput bytes.
type tail []byte

func (t *tail) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	*t = (*t)[max(0, len(*t)-maxOutput):]
	return len(p), nil
}

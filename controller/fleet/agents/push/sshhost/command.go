package sshhost

import (
	"errors"
	"io"
	"strings"
	"sync"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
)

// maxOutput is how many bytes are kept from the end of a command's output.
const maxOutput = 1024

// Script returns the command that runs a fixed shell script. The arguments become $1 and so on, so the shell never runs
// them as code.
func Script(script string, args ...string) []string {
	return append([]string{"sh", "-c", script, "sh"}, args...)
}

// As returns the command that runs words as a user. It uses sudo unless that user is the one logged in.
func (c *Client) As(user string, words ...string) []string {
	if user == c.host.User {
		return words
	}
	// The C locale keeps sudo's messages in the language that exitFault reads.
	return append([]string{"env", "LC_ALL=C", "sudo", "-n", "-H", "-u", user, "--"}, words...)
}

// tail keeps the end of what is written to it.
type tail struct {
	mu   sync.Mutex
	text []byte
}

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.text = append(t.text, p...)
	t.text = t.text[max(0, len(t.text)-maxOutput):]
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(string(t.text))
}

// Command is a running command.
type Command struct {
	Stdin  io.WriteCloser
	Stdout io.Reader

	client  *Client
	session *ssh.Session
	stderr  tail
}

// Start starts a command without a terminal.
func (c *Client) Start(words ...string) (_ *Command, err error) {
	defer time.AfterFunc(connectTimeout, c.Close).Stop()
	cmd := &Command{client: c}
	if cmd.session, err = c.openSession(); err != nil {
		return nil, err
	}
	cmd.session.Stderr = &cmd.stderr
	if cmd.Stdin, err = cmd.session.StdinPipe(); err != nil {
		return nil, err
	}
	if cmd.Stdout, err = cmd.session.StdoutPipe(); err != nil {
		return nil, err
	}
	if err := cmd.session.Start(shell.JoinQuoted(words...)); err != nil {
		return nil, c.Lost(err)
	}
	return cmd, nil
}

// openSession asks up to three times. sshd frees a closed session only after the packets that it has already read, so with
// MaxSessions 1 it may refuse the next one at first.
func (c *Client) openSession() (s *ssh.Session, err error) {
	for range 3 {
		if s, err = c.ssh.NewSession(); err == nil {
			return s, nil
		}
		if _, refused := errors.AsType[*ssh.OpenChannelError](err); !refused {
			return nil, c.Lost(err)
		}
	}
	return nil, fault.Wrap(err, fault.Refused, "ssh-session-refused", "%s allows %s no session", c.host.Address, c.host.User).
		Do("set MaxSessions in its sshd_config to at least 1")
}

// Wait closes the command's input and waits for its end. It cuts the connection after the timeout.
func (cmd *Command) Wait(timeout time.Duration) error {
	defer time.AfterFunc(timeout, cmd.client.Close).Stop()
	defer cmd.session.Close()
	cmd.Stdin.Close()
	err := cmd.session.Wait()
	if exit, ok := errors.AsType[*ssh.ExitError](err); ok {
		return exitFault(cmd.client.host, exit.ExitStatus(), cmd.stderr.String())
	} else if err != nil {
		return cmd.client.Lost(err)
	}
	return nil
}

// Run runs a command and returns the last line of its output. Login scripts may have printed lines before it.
func (c *Client) Run(timeout time.Duration, input string, words ...string) (string, error) {
	return c.runWith(timeout, strings.NewReader(input), words)
}

func (c *Client) runWith(timeout time.Duration, input io.Reader, words []string) (string, error) {
	defer time.AfterFunc(timeout, c.Close).Stop()
	cmd, err := c.Start(words...)
	if err != nil {
		return "", err
	}
	// Wait reports the cause if the command does not take its input or its output breaks off.
	_, _ = io.Copy(cmd.Stdin, input)
	cmd.Stdin.Close()
	var out tail
	_, _ = io.Copy(&out, cmd.Stdout)
	text := out.String()
	return text[strings.LastIndexByte(text, '\n')+1:], cmd.Wait(timeout)
}

const loginDropped, connectionLost = "ssh-login-dropped", "ssh-connection-lost"

// IsDropped reports whether a connection ended early, so that another attempt may succeed.
func IsDropped(err error) bool {
	return fault.HasReason(err, loginDropped) || fault.HasReason(err, connectionLost)
}

// Lost returns the fault for a connection that ended early.
func (c *Client) Lost(cause error) error {
	return fault.Wrap(cause, fault.Unavailable, connectionLost, "the SSH connection to %s was cut or timed out", c.host.Address).
		Do("check the network and the host; an agent that was running completes or rolls back its install by itself")
}

// SudoRefused is the reason of the fault for a command that sudo did not run. It has no remedy if a rule is missing.
const SudoRefused = "sudo-refused"

const commandFailed = "command-failed"

func exitFault(host Host, status int, stderr string) error {
	if strings.Contains(stderr, "must have a tty") {
		return fault.New(fault.Refused, SudoRefused, "sudo on %s requires a terminal: %s", host.Address, stderr).
			Do("add this line to the end of sudoers on the host: Defaults:%s !requiretty", host.User)
	}
	for _, sign := range []string{"a password is required", "is not allowed to", "not in the sudoers"} {
		if strings.Contains(stderr, sign) {
			return fault.New(fault.Refused, SudoRefused, "sudo on %s does not run the command for %s without a password: %s",
				host.Address, host.User, stderr)
		}
	}
	return fault.New(fault.Unavailable, commandFailed, "a command on %s ended with status %d: %s", host.Address, status, stderr).
		Do("correct the cause on the host, then push again")
}

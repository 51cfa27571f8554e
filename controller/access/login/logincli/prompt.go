// Package logincli holds the csm commands login, logout, account, user, session and apikey.
package logincli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	xterm "golang.org/x/term"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// maxLine limits a line of input, in bytes.
const maxLine = 4096

func interactive(s *cli.Session) bool { return term.Terminal(s.In) }

// ask reads one line of stdin. On a terminal it first shows the prompt, and hides a secret while it is typed.
func ask(s *cli.Session, prompt string, secret bool) (string, error) {
	read := s.StdinLines().Next
	if interactive(s) {
		read = func() (string, error) { return readLine(s.In) }
		if fd := int(s.In.(*os.File).Fd()); secret {
			before, err := xterm.GetState(fd)
			if err != nil {
				return "", err
			}
			defer fmt.Fprintln(s.Err)
			// Also after Ctrl-C, when the read never returns. If it fails, the terminal is gone.
			defer func() { _ = xterm.Restore(fd, before) }()
			read = func() (string, error) {
				b, err := xterm.ReadPassword(fd)
				return string(b), err
			}
		}
		fmt.Fprintf(s.Err, "%s: ", prompt)
	}
	var line string
	done := make(chan error, 1)
	go func() { // a read of the terminal cannot be cancelled
		var err error
		line, err = read()
		done <- err
	}()
	select {
	case err := <-done:
		if _, isNotText := errors.AsType[*textfile.Error](err); isNotText {
			return "", err
		}
		if err != nil && err != io.EOF {
			return "", fault.Wrap(err, fault.Invalid, "no-input", "stdin cannot be read")
		}
	case <-s.Cmd.Context().Done():
		return "", term.Exit(term.ExitInterrupted)
	}
	if line = strings.TrimSuffix(line, "\r"); line == "" {
		return "", fault.New(fault.Invalid, "no-input", "no %s was given", strings.ToLower(prompt)).
			Do("type it at the prompt, or write it to stdin as a line of its own")
	}
	return line, nil
}

// readLine reads from a terminal. It stops at the line break, because xterm.ReadPassword may read the next line.
func readLine(in io.Reader) (string, error) {
	var line []byte
	for b := make([]byte, 1); len(line) < maxLine; line = append(line, b[0]) {
		if _, err := io.ReadFull(in, b); err != nil || b[0] == '\n' {
			return string(line), err
		}
	}
	return "", fmt.Errorf("a line is longer than %d bytes", maxLine)
}

// AskPassword reads a password. A script must say that it supplies one, so that csm never consumes other input.
func AskPassword(s *cli.Session, prompt string, fromStdin bool) (string, error) {
	if !fromStdin && !interactive(s) {
		return "", fault.New(fault.Invalid, "usage", "a password is needed, but stdin is not a terminal").
			Do("write the password to stdin, and add --password-stdin")
	}
	return ask(s, prompt, true)
}

// askNewPassword reads a new password, twice on a terminal, and passes it to use. There it asks again for a weak one.
func askNewPassword(s *cli.Session, fromStdin bool, use func(password string) error) error {
	for {
		password, err := AskPassword(s, "New password", fromStdin)
		if err != nil {
			return err
		}
		if !interactive(s) {
			return use(password)
		}
		again, err := ask(s, "Repeated password", true)
		if err != nil {
			return err
		}
		if again != password {
			fmt.Fprintln(s.Err, "The passwords differ.")
		} else if err := use(password); !retry(s, err, "weak-password", "password-reused") {
			return err
		}
	}
}

// retry shows an error that the user at a terminal can correct, and reports whether to ask again.
func retry(s *cli.Session, err error, reasons ...string) bool {
	for _, reason := range reasons {
		if f := fault.From(err); interactive(s) && fault.HasReason(err, reason) {
			fmt.Fprintf(s.Err, "%s; %s\n", term.OneLine(f.Message), term.OneLine(f.Remedy))
			return true
		}
	}
	return false
}

// post sends a request that has no dry run.
func post[R any](s *cli.Session, r op.Request[R]) (result R, err error) {
	if err = refuseDryRun(s); err == nil {
		result, _, err = cli.Get(s, r)
	}
	return result, err
}

func refuseDryRun(s *cli.Session) error {
	if s.DryRun {
		return fault.New(fault.Invalid, "usage", "`%s` has no dry run", s.Cmd.CommandPath()).Do("leave --dry-run out")
	}
	return nil
}

// done reports a change that has no resource to print.
func done(s *cli.Session, err error, format string, args ...any) error {
	if err == nil && !s.DryRun {
		s.Say(format, args...)
	}
	return err
}

package cli

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Change is what a command is about to do.
type Change struct {
	// Verb and Name identify the change. Etag is the resource's current ETag, so that the plan is invalid once the
	// resource changes.
	Verb, Name, Etag string
	// Effects describes each effect of the change.
	Effects []string
	// Impact is what the change does to a running cluster, or nil. It stands right above the question.
	Impact *api.PlanImpact
	// Grave means that --yes alone does not confirm the change.
	Grave bool
	// given is the hash of a plan that a controller computed.
	given string
}

// hash returns the plan hash that --dry-run prints and --plan accepts.
func (c Change) hash() string {
	return Pick(c.given, plan.Hash(c.Verb, c.Name, c.Etag))
}

// showPlans shows what a dry run would have done.
func (s *Session) showPlans() {
	for _, c := range s.intended {
		s.Say("plan %s: %s %s", c.hash(), c.Verb, c.Name)
		for _, e := range c.Effects {
			s.Say("  - %s", term.OneLine(e))
		}
		if c.Grave || s.Target.Protected {
			s.Say("to do it: the same command with --plan %s instead of --dry-run", c.hash())
		}
	}
	s.intended = nil
}

// Confirm returns nil if the change may proceed. With --dry-run it always returns nil: the controller validates the
// request without applying it, and the plan is shown if the request is valid.
//
// Confirm is for procedures that csm itself composes of many requests. For one request, use SendConfirmed.
func (s *Session) Confirm(c Change) error {
	err := s.confirm(c)
	s.confirmed = err == nil
	return err
}

func (s *Session) confirm(c Change) error {
	if s.DryRun {
		s.intended = append(s.intended, c)
		return nil
	}
	if s.Plan != "" {
		if s.Plan != c.hash() {
			return fault.New(fault.Stale, "plan-hash", "the plan %s is not what would be done now (%s)", s.Plan, c.hash()).
				Do("check the plan again with --dry-run")
		}
		return nil
	}
	if !c.Grave && !s.Target.Protected && s.Yes {
		return nil
	}
	if f, ok := s.In.(*os.File); !ok || !term.Terminal(f) || !term.Terminal(s.Err) {
		if c.Grave || s.Target.Protected {
			return fault.New(fault.Refused, "plan-needed", "%s %s needs the hash of its plan", c.Verb, c.Name).
				Do("run it with --dry-run, then with --plan HASH")
		}
		return fault.New(fault.Refused, "not-confirmed", "%s %s was not confirmed", c.Verb, c.Name).Do("add --yes")
	}
	return s.askBack(c)
}

func (s *Session) askBack(c Change) error {
	if c.Impact != nil {
		fmt.Fprintln(s.Err) // a plan stands above
	}
	fmt.Fprintln(s.Err, s.Readable(c.Verb+" "+c.Name))
	for _, e := range c.Effects {
		fmt.Fprintf(s.Err, "  - %s\n", term.OneLine(s.Readable(e)))
	}
	fmt.Fprint(s.Err, s.Fitted(ImpactLines(c.Impact)))

	want := "yes"
	if c.Grave || s.Target.Protected {
		want = Short(c.Name)
	}
	fmt.Fprintf(s.Err, "type %q to go on: ", want)
	line, err := s.readLine()
	if err != nil {
		return err
	}
	if line == "" {
		return fault.New(fault.Refused, "not-confirmed", "nothing was typed; nothing was changed")
	}
	if strings.TrimSpace(line) != want {
		return fault.New(fault.Refused, "not-confirmed", "%q was typed; nothing was changed", strings.TrimSpace(line))
	}
	return nil
}

// Ask asks a person at the terminal a question whose default answer is no. It must come before any change.
func (s *Session) Ask(question string) (bool, error) {
	fmt.Fprintf(s.Err, "%s [y/N] ", question)
	line, err := s.readLine()
	answer := strings.ToLower(strings.TrimSpace(line))
	return answer == "y" || answer == "yes", err
}

func (s *Session) readLine() (string, error) {
	typed := make(chan string, 1)
	go func() { // a read of the terminal cannot be cancelled
		line, _ := bufio.NewReader(io.LimitReader(s.In, 4096)).ReadString('\n')
		typed <- line
	}()

	select {
	case line := <-typed:
		return line, nil
	case <-s.Cmd.Context().Done():
		fmt.Fprintln(s.Err, "\ninterrupted; nothing was changed")
		return "", term.Exit(term.ExitInterrupted)
	}
}

// maxInput limits a file that a command reads, in bytes.
const maxInput = 1 << 20

// ReadInput reads the bytes of a file, or of stdin for "-". For text, use ReadText.
func (s *Session) ReadInput(path string) ([]byte, error) { return ReadInput(s.In, path) }

// ReadInput reads a file, or in for "-". It refuses more than 1 MiB.
func ReadInput(in io.Reader, path string) ([]byte, error) { return ReadFile(in, path, maxInput) }

// ReadFile is ReadInput with another limit, in bytes. It never returns a part of a file.
func ReadFile(in io.Reader, path string, limit int64) ([]byte, error) {
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, fault.Wrap(err, fault.Invalid, "no-file", "the file cannot be read").Do("check its name and mode")
		}
		defer f.Close()
		in = f
	} else if in == nil {
		return nil, fault.New(fault.Invalid, "no-file", "this input cannot come from stdin").Do("name a file")
	}
	b, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "no-file", "%s cannot be read", path)
	}
	if int64(len(b)) > limit {
		size := fmt.Sprintf("%d MiB", limit>>20)
		if limit < 1<<20 {
			size = fmt.Sprintf("%d KiB", limit>>10)
		}
		return nil, fault.New(fault.Invalid, "file-too-large", "%s is larger than %s", path, size).
			Do("check that it is the right file; docs/reference/limits.md lists the limits")
	}
	return b, nil
}

// NeedReason refuses a change without --reason.
func (s *Session) NeedReason() error {
	if s.Reason == "" {
		return fault.NoReason()
	}
	return nil
}

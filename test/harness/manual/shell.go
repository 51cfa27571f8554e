package manual

import (
	"context"
	"errors"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/commandcheck"
)

// patience bounds one block of commands, and how long a block is repeated.
const patience = 5 * time.Minute

// Shell is where the reader of a page types its commands.
type Shell struct {
	// Dir is the folder where the reader works, and the home folder.
	Dir string
	// Bin holds CSM's programs.
	Bin string
	// Env is added to the environment.
	Env []string
	// Enter is a command that each script is given to, for example to enter a namespace.
	Enter []string
	// Words are what the reader types in the place of words of the page.
	Words map[string]string
	// Printed find such words in what a block printed.
	Printed map[string]*regexp.Regexp
}

// ReadAloud are the words of a ceremony: the hash of a plan, and the public key of the witness dora.
var ReadAloud = map[string]*regexp.Regexp{
	"HASH":        regexp.MustCompile(`(?m)^plan ([0-9a-f-]{39})$`),
	"MHYwEAYH...": regexp.MustCompile(`(?m)^dora: (\S+)$`),
}

// Fill puts the reader's words into a text of the page. Of two words that begin alike the longer one counts.
func (s Shell) Fill(text string) string {
	var pairs []string
	for _, w := range slices.Backward(slices.Sorted(maps.Keys(s.Words))) {
		pairs = append(pairs, w, s.Words[w])
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// Try runs commands until one fails, and gives what they printed and the exit code.
func (s Shell) Try(t testing.TB, script string) (out string, code int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	words := append(slices.Clone(s.Enter), "sh", "-ec", `cd "$0"`+"\n"+s.Fill(script), s.Dir)
	c := exec.CommandContext(ctx, words[0], words[1:]...)
	c.Env = append(append(os.Environ(), "HOME="+s.Dir, "PATH="+s.Bin+":"+os.Getenv("PATH")), s.Env...)
	printed, err := c.CombinedOutput()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("%v\n%s", err, script)
	}
	if err == nil {
		recordCommands(script)
	}
	return string(printed), c.ProcessState.ExitCode()
}

// recordCommands takes a script that has succeeded under sh -e. In a pipe or a list, csm may have failed unnoticed.
func recordCommands(script string) {
	for line := range strings.Lines(script) {
		if args, ok := strings.CutPrefix(line, "csm "); ok && !strings.ContainsAny(args, `|&\`) {
			commandcheck.Record(strings.Fields(args))
		}
	}
}

// Run is Try for commands that must succeed.
func (s Shell) Run(t testing.TB, script string) string {
	t.Helper()
	out, code := s.Try(t, script)
	if code != 0 {
		t.Fatalf("exit code %d\n%s\n%s", code, s.Fill(script), out)
	}
	return out
}

var repeat = regexp.MustCompile("Repeat this .*until .*?(?:`([a-z]+)`)?:$")

// Follow runs a block of the page. If its intro says so, it is repeated until its exit code is 0 and it prints the word
// that the intro ends with.
func (s Shell) Follow(t testing.TB, b Block) string {
	t.Helper()
	out, code := s.Try(t, b.Text)
	if again := repeat.FindStringSubmatch(b.Intro); again != nil {
		wanted := regexp.MustCompile(`\b` + again[1] + `\b`)
		for end := time.Now().Add(patience); (code != 0 || !wanted.MatchString(out)) &&
			time.Now().Before(end); out, code = s.Try(t, b.Text) {
			time.Sleep(100 * time.Millisecond)
		}
		if !wanted.MatchString(out) {
			t.Fatalf("%s does not print %s: %s", b.Text, again[1], out)
		}
	}
	if code != 0 {
		t.Fatalf("exit code %d\n%s\n%s", code, s.Fill(b.Text), out)
	}
	for word, printed := range s.Printed {
		if value := printed.FindStringSubmatch(out); value != nil {
			s.Words[word] = value[1]
		}
	}
	return out
}

package commands_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
)

func eachCommand(c *cobra.Command, do func(*cobra.Command)) {
	do(c)
	for _, sub := range c.Commands() {
		eachCommand(sub, do)
	}
}

func TestEveryTopLevelCommandIsInAGroup(t *testing.T) {
	t.Parallel()
	for _, c := range commands.Root().Commands() {
		if c.GroupID == "" && !c.Hidden {
			t.Errorf("add %s to a group in groups.go", c.Name())
		}
	}
}

// pflag prints the first backquoted words of a flag's help as the name of its value.
func TestNoFlagTakesACommandForTheNameOfItsValue(t *testing.T) {
	t.Parallel()
	eachCommand(commands.Root(), func(c *cobra.Command) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if name, _ := pflag.UnquoteUsage(f); strings.Contains(name, " ") {
				t.Errorf("%s --%s: remove the backquotes around %q", c.CommandPath(), f.Name, name)
			}
		})
	})
}

var shellWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\$\([^)]*\)|[^\s'"])+`)

// arguments returns the arguments of the first csm in a shell line, or nil if the line does not call csm.
func arguments(line string) (args []string) {
	for _, word := range shellWord.FindAllString(line, -1) {
		switch {
		case strings.ContainsAny(word[:1], "|<>#&;") && args != nil, word[0] == '#':
			return args
		case args != nil:
			args = append(args, strings.Trim(word, `'"`))
		case word == "csm":
			args = []string{}
		}
	}
	return args
}

func TestEveryExampleNamesRealCommandsFlagsAndArguments(t *testing.T) {
	t.Parallel()
	eachCommand(commands.Root(), func(c *cobra.Command) {
		for line := range strings.Lines(strings.ReplaceAll(c.Example, "\\\n", " ")) {
			args := arguments(line)
			if args == nil {
				continue
			}
			called, rest, err := commands.Root().Find(args)
			if err == nil {
				err = called.ParseFlags(rest)
			}
			if err == nil {
				err = called.ValidateArgs(called.Flags().Args())
			}
			if err == nil {
				err = called.ValidateRequiredFlags()
			}
			if err != nil || !called.Runnable() {
				t.Errorf("%s: the example %q does not run: %v", c.CommandPath(), strings.TrimSpace(line), err)
			}
		}
	})
}

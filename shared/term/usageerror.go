package term

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// cobra's errors have no types.
var (
	wrongCount   = regexp.MustCompile(`^(?:accepts|requires) .*arg\(s\)|^unknown command`)
	missingFlags = regexp.MustCompile(`^required flag\(s\) (.*) not set`)
	missingOne   = regexp.MustCompile(`^at least one of the flags in the group \[(.*?)\]`)
	exclusive    = regexp.MustCompile(`none of the others can be; \[(.*?)\]`)
	wrongValue   = regexp.MustCompile(`^invalid argument ".*" for "(?:-., )?(--[^"]+)" flag: (.*)$`)
	flagName     = regexp.MustCompile(`[\w-]+`)
)

// usage turns an error of the command-line parser into a fault.
func usage(c *cobra.Command, msg string) error {
	msg, _, _ = strings.Cut(msg, "\n")
	f := fault.New(fault.Invalid, "usage", "%s", explainUsage(c, msg))
	if name, unknown := strings.CutPrefix(msg, "unknown flag: --"); unknown {
		if similar := similarFlags(c, name); len(similar) == 1 {
			return f.Do("did you mean --%s? See `%s --help`", similar[0], c.CommandPath())
		}
	}
	return f.Do("see `%s --help`", c.CommandPath())
}

func explainUsage(c *cobra.Command, msg string) string {
	if wrongCount.MatchString(msg) && !c.HasSubCommands() {
		_, wanted, _ := strings.Cut(c.Use, " ")
		switch given := c.Flags().NArg(); {
		case strings.HasPrefix(msg, "unknown command"):
			return fmt.Sprintf("%s takes no argument, but got %.80q", c.CommandPath(), c.Flags().Arg(0))
		case wanted == "":
			return msg
		case given <= 1:
			return fmt.Sprintf("%s needs %s", c.CommandPath(), wanted)
		default: // the extra argument may be a password
			return fmt.Sprintf("%s takes %s, but got %d arguments", c.CommandPath(), wanted, given)
		}
	}
	if m := missingFlags.FindStringSubmatch(msg); m != nil {
		return c.CommandPath() + " needs " + listFlags(m[1], "and")
	}
	if m := missingOne.FindStringSubmatch(msg); m != nil {
		return c.CommandPath() + " needs " + listFlags(m[1], "or")
	}
	if m := exclusive.FindStringSubmatch(msg); m != nil {
		return listFlags(m[1], "and") + " cannot be used together"
	}
	if m := wrongValue.FindStringSubmatch(msg); m != nil {
		return m[1] + ": " + m[2]
	}
	return msg
}

func listFlags(text, conjunction string) string {
	names := flagName.FindAllString(text, -1)
	list := "--" + strings.Join(names, ", --")
	if i := strings.LastIndex(list, ","); i >= 0 {
		return list[:i] + " " + conjunction + list[i+1:]
	}
	return list
}

// similarFlags uses cobra's search for misspelled commands.
func similarFlags(c *cobra.Command, name string) []string {
	all := &cobra.Command{SuggestionsMinimumDistance: min(2, len(name)/3)}
	c.Flags().VisitAll(func(f *pflag.Flag) {
		all.AddCommand(&cobra.Command{Use: f.Name, Hidden: f.Hidden, Run: func(*cobra.Command, []string) {}})
	})
	return all.SuggestionsFor(name)
}

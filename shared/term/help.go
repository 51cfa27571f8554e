package term

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// helpWidth is the number of columns at which help is wrapped. Examples are not wrapped, so that they can be copied.
const helpWidth = 110

func init() { cobra.AddTemplateFunc("flagUsages", flagUsages) }

// flagUsages lists flags. Only a switch that is on by default shows that it takes a value.
func flagUsages(flags *pflag.FlagSet) string {
	shown := pflag.NewFlagSet("", pflag.ContinueOnError)
	shown.SortFlags = flags.SortFlags
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" && f.DefValue == "false" {
			plain.Value = struct{ pflag.Value }{f.Value} // hides IsBoolFlag, for which pflag prints [=true|false]
		}
		shown.AddFlag(&plain)
	})
	return shown.FlagUsagesWrapped(helpWidth)
}

// useHelp makes the help of every command open with what the command does, and wraps it. Only -v lists the global flags.
func useHelp(root *cobra.Command) {
	root.SetUsageTemplate(strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", " | flagUsages "))
	root.SetHelpFunc(func(c *cobra.Command, _ []string) {
		text := c.UsageString()
		if c.HasParent() && !Of(c).Verbose {
			global := strings.TrimRight(flagUsages(c.InheritedFlags()), " \n")
			text = strings.Replace(text, "Global Flags:\n"+global, flagsOfParents(c)+"Add -v to --help to see the global flags.", 1)
		}
		fmt.Fprintf(c.OutOrStdout(), "%s\n\n%s", wrap(description(c), helpWidth), text)
	})
}

// flagsOfParents lists the flags that a command inherits from its groups, which are not global.
func flagsOfParents(c *cobra.Command) (text string) {
	for p := c.Parent(); p.HasParent(); p = p.Parent() {
		if p.HasAvailablePersistentFlags() {
			text += fmt.Sprintf("Flags of %s:\n%s\n", p.CommandPath(), flagUsages(p.PersistentFlags()))
		}
	}
	return text
}

// description returns a command's summary, followed by its details.
func description(c *cobra.Command) string {
	if strings.HasPrefix(c.Long, c.Short) {
		return strings.TrimSpace(c.Long)
	}
	return strings.TrimSpace(c.Short + ".\n\n" + c.Long)
}

// wrap fills the paragraphs of a text to a width. Indented lines and list items keep their own lines.
func wrap(text string, width int) string {
	var lines []string
	open := false // whether the last line may take more words
	for line := range strings.SplitSeq(text, "\n") {
		if line == "" || line[0] == ' ' || line[0] == '\t' {
			lines, open = append(lines, line), false
			continue
		}
		open = open && !strings.HasPrefix(line, "- ")
		for word := range strings.FieldsSeq(line) {
			if last := len(lines) - 1; open && utf8.RuneCountInString(lines[last]+word) < width {
				lines[last] += " " + word
			} else {
				lines, open = append(lines, word), true
			}
		}
		open = !strings.HasSuffix(line, ".") && !strings.HasSuffix(line, ":")
	}
	return strings.Join(lines, "\n")
}

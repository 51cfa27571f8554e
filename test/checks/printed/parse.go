package printed

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var (
	placeholder = regexp.MustCompile(`[§…$<|]|^[A-Z][A-Z_-]*$`)
	// computedTail is a word such as "plan%s", to which the program may append flags.
	computedTail = regexp.MustCompile(`^([a-z-]*[a-z]|§)§+$`)
)

// parse returns the usage error that the program would report.
func (c command) parse(program *cobra.Command) error {
	program.InitDefaultHelpCmd()
	program.InitDefaultCompletionCmd()
	var words []string
	for _, word := range c.words[1:] {
		if m := computedTail.FindStringSubmatch(word); m != nil {
			words = append(words, m[1], ellipsis)
		} else {
			words = append(words, word)
		}
	}
	called, rest, _ := program.Find(words) // an unknown command stays in rest
	if called == program && c.unmarked || called.HasSubCommands() && len(rest) > 0 && placeholder.MatchString(rest[0]) {
		return nil
	}
	err := parseFlags(called, rest)
	if noValue := new(pflag.ValueRequiredError); c.setting == prose && errors.As(err, &noValue) {
		return nil
	}
	args := called.Flags().Args()
	switch {
	case !called.Runnable() && len(args) > 0:
		return fmt.Errorf("%s has no command %q", called.CommandPath(), args[0])
	case err != nil:
		return err
	case slices.Contains(args, ellipsis), called.Flags().Changed("help"):
		return nil
	case c.setting == prose && len(args) == 0, c.setting == message && len(rest) == 0 && !c.ordered:
		return nil
	}
	return c.checkComplete(called, args)
}

// parseFlags parses the flags, and those of their values that are no placeholders.
func parseFlags(called *cobra.Command, words []string) error {
	called.InitDefaultHelpFlag()
	called.InitDefaultVersionFlag()
	called.Flags().VisitAll(func(f *pflag.Flag) { f.Changed = false })
	// pflag keeps the previous arguments if it gets no word.
	return called.Flags().ParseAll(append([]string{"--no-color"}, words...), func(f *pflag.Flag, value string) error {
		if f.Changed = true; placeholder.MatchString(value) {
			return nil
		}
		return called.Flags().Set(f.Name, value)
	})
}

func (c command) checkComplete(called *cobra.Command, args []string) error {
	err := called.ValidateArgs(args)
	if n := len(args) - 1; err != nil && n >= 0 && args[n] == computed && called.ValidateArgs(args[:n]) == nil {
		return nil // the computed text holds flags
	}
	err = cmp.Or(err, called.ValidateRequiredFlags())
	if err != nil || c.setting == dialog { // a dialog lists flags that exclude each other, and prints those with a value
		return err
	}
	if !called.Flags().Changed("reason") && needsReason(called) {
		return errors.New("--reason is missing (or add the command to reasonOptional)")
	}
	return called.ValidateFlagGroups()
}

// reasonOptional are the commands whose examples all give a reason although they need none.
var reasonOptional = []string{"approval waive", "certificate policy set", "certificate template set", "job abort", "key recovery replace",
	"key vault rewrap", "node cycle-links", "node join-request approve"}

// needsReason asks the command's examples, because cobra cannot require a global flag for only some commands.
func needsReason(called *cobra.Command) (needed bool) {
	isCalled := func(words []string) bool {
		found, _, _ := called.Root().Find(words)
		return found == called
	}
	if slices.ContainsFunc(reasonOptional, func(name string) bool { return isCalled(strings.Fields(name)) }) {
		return false
	}
	for _, example := range inLines(called.Example, 0, script) {
		switch {
		case !isCalled(example.words[1:]):
		case strings.Contains(strings.Join(example.words, " "), " --reason"):
			needed = true
		case called.Flags().Changed("dry-run") || !slices.Contains(example.words, "--dry-run"):
			return false
		}
	}
	return needed
}

package term

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ConfigCommand returns `config check [FILE]` for a program whose configuration has type T. options returns the
// configuration's sources; FILE overrides their Path. The exit code is 2 if there are problems. checks follow
// T's own, for what its package cannot import.
func ConfigCommand[T any](defaults func() T, options func(cmd *cobra.Command) config.Options,
	checks ...func(context.Context, *T, *config.Problems),
) *cobra.Command {
	group := &cobra.Command{Use: "config", Short: "Check the configuration, or list its keys"}
	check := &cobra.Command{
		Use: "check [FILE]", Short: "Check the configuration file, with the line and remedy of each problem", Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o := options(cmd)
			if len(args) == 1 {
				o.Path = args[0]
			}
			loaded, err := config.Load(defaults(), o)
			warnings := &config.Problems{Path: o.Path}
			if c, ok := any(&loaded).(startChecker); ok && err == nil {
				problems := &config.Problems{Path: o.Path}
				c.CheckStart(problems, warnings)
				for _, check := range checks {
					check(cmd.Context(), &loaded, problems)
				}
				err = problems.Err()
			}
			return Of(cmd).printCheck(o.Path, err, warnings.List())
		},
	}
	check.Example = "  " + "config check /etc/csm/file.yaml\n  config check -o json"
	group.AddCommand(check)
	return group
}

// startChecker is a configuration with extra checks for starting the program. CheckStart adds to problems what prevents
// a start, and to warnings what may be correct on another host or for another command.
type startChecker interface {
	CheckStart(problems, warnings *config.Problems)
}

func (g *Global) printCheck(path string, err error, warnings []config.Problem) error {
	problems := config.Of(err)
	if err != nil && problems == nil {
		return err
	}
	type report struct {
		File     string           `json:"file"`
		OK       bool             `json:"ok"`
		Problems []config.Problem `json:"problems"`
		Warnings []config.Problem `json:"warnings,omitempty"`
	}
	r := report{File: path, OK: len(problems) == 0, Problems: append([]config.Problem{}, problems...), Warnings: warnings}
	text := fmt.Sprintf("%s: good\n", path)
	if !r.OK {
		var lines strings.Builder
		for _, p := range problems {
			lines.WriteString(p.String() + "\n")
			if p.Remedy != "" {
				lines.WriteString("  do:  " + p.Remedy + "\n")
			}
		}
		text = lines.String()
	}
	if perr := g.Print(View{Object: r, Text: text, Name: func(any) string { return path }}); perr != nil {
		return perr
	}
	for _, w := range warnings {
		if !g.Machine() {
			g.Say("warning: %s\n  do:  %s", w, w.Remedy)
		}
	}
	if r.OK {
		return nil
	}
	if len(problems) == 1 {
		return fault.New(fault.Invalid, "bad-config", "one problem in the configuration").Do("do what it says, and check again")
	}
	return fault.New(fault.Invalid, "bad-config", "%d problems in the configuration", len(problems)).Do("do what they say, and check again")
}

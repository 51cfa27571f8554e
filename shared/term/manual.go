package term

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// manualCommand writes the program's man pages for the packages, or its reference page for the manual.
func manualCommand() *cobra.Command {
	var markdown bool
	c := &cobra.Command{
		Use: "manual FOLDER", Short: "Write man pages for all commands into a folder", Args: cobra.ExactArgs(1), Hidden: true,
		Long:    "Each command gets one page in section 1. SOURCE_DATE_EPOCH sets the date of the pages.",
		Example: "  csm manual ./man",
		RunE: func(cmd *cobra.Command, args []string) error {
			root := cmd.Root()
			err := os.MkdirAll(args[0], 0o755)
			if err == nil && markdown {
				err = os.WriteFile(args[0]+"/"+root.Name()+".md", []byte(referencePage(root)), 0o644)
			} else if err == nil {
				header := &doc.GenManHeader{Section: "1", Source: "CSM " + Version, Manual: "Cassandra Security Manager"}
				err = doc.GenManTree(root, header, args[0])
			}
			if err != nil {
				return fault.Wrap(err, fault.Internal, "manual", "cannot write the pages to %s", args[0]).
					Do("choose a folder that you may write")
			}
			return nil
		},
	}
	c.Flags().BoolVar(&markdown, "markdown", false, "write one Markdown page in place of man pages")
	return c
}

// referencePage returns the help of a program and all its commands as Markdown.
func referencePage(root *cobra.Command) string {
	var b strings.Builder
	var write func(c *cobra.Command, level int)
	write = func(c *cobra.Command, level int) {
		fmt.Fprintf(&b, "%s %s\n", strings.Repeat("#", min(level, 3)), c.CommandPath())
		text := wrap(description(c), helpWidth)
		if !c.HasSubCommands() {
			text += "\n\nUsage: " + c.Parent().CommandPath() + " " + c.Use
		}
		if c.Example != "" {
			text += "\n\nExamples:\n" + c.Example
		}
		if flags := flagUsages(c.LocalFlags()); flags != "" {
			text += "\n\nFlags:\n" + strings.TrimRight(flags, "\n")
		}
		fmt.Fprintf(&b, "```text\n%s\n```\n\n", text)
		for _, sub := range c.Commands() {
			if sub.IsAvailableCommand() && sub.Name() != "completion" {
				write(sub, level+1)
			}
		}
	}
	write(root, 1)
	return b.String() + "<!-- Written by `make generate`. -->\n"
}

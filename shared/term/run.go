package term

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ExitInterrupted is the exit code after Ctrl-C. An operation that a controller has accepted continues there.
const ExitInterrupted = 130

// Exit is an error that ends a command with the given exit code and no message. It is only for commands that follow
// another program's conventions (Nagios).
type Exit int

func (e Exit) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// Main runs a program with the arguments of the process and gives its exit code. SIGINT and SIGTERM end the
// context of the command; a second one ends the process at once.
func Main(root *cobra.Command) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	go func() { <-ctx.Done(); stop() }()
	return superviseExit(Run(ctx, root, os.Args[1:]))
}

// Run runs a program made by Root and gives its exit code. Streams are those of Of(root).
func Run(ctx context.Context, root *cobra.Command, args []string) int {
	g := Of(root)
	root.SetArgs(args)
	root.SetIn(g.In)
	g.typed = " " + strings.Join(args, " ") + " "
	root.SetOut(g.Out)
	root.SetErr(g.Err)
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error { return usage(c, err.Error()) })
	entered := false
	prepare(root, g, &entered)
	asked, err := root.ExecuteContextC(context.WithValue(ctx, globalKey{}, g))
	if err == nil {
		return 0
	}
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		fmt.Fprintln(g.Err, "interrupted; work that a controller has accepted continues there")
		return ExitInterrupted
	}
	var own Exit
	if errors.As(err, &own) {
		return int(own)
	}
	var f *fault.Error
	if !entered && !errors.As(err, &f) {
		err = usage(asked, err.Error())
	}
	g.Fail(err)
	return fault.ExitCode(err)
}

// prepare makes command groups refuse unknown verbs, and sets entered when a command starts to run. Any earlier error
// is a usage error.
func prepare(c *cobra.Command, g *Global, entered *bool) {
	if run := c.RunE; run != nil {
		c.RunE = func(cmd *cobra.Command, args []string) error {
			if err := g.check(); err != nil {
				return err
			}
			*entered = true
			return run(cmd, args)
		}
	} else if c.Run == nil && c.HasSubCommands() {
		c.Args = cobra.ArbitraryArgs
		c.RunE = func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cmd.Help()
			}
			msg := fmt.Sprintf("there is no command %q", cmd.CommandPath()+" "+args[0])
			if meant := suggestCommands(cmd, args[0]); len(meant) > 0 {
				return fault.New(fault.Invalid, "usage", "%s", msg).Do("did you mean %s?", listQuoted(meant))
			}
			return usage(cmd, msg)
		}
	}
	for _, sub := range c.Commands() {
		prepare(sub, g, entered)
	}
}

// Problem is an error as -o json prints it (RFC 9457).
type Problem struct {
	Type   string `json:"type"`
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail"`
	Reason string `json:"reason,omitempty"`
	Remedy string `json:"remedy,omitempty"`
}

// Fail prints an error on stderr: as "error: …" and "do: …" lines, or as a Problem for machine-readable output. Without
// -v it shortens an error that would not fit on a screen.
func (g *Global) Fail(err error) {
	f := fault.From(err)
	if f.Message == "" && (f.Code == fault.Differs || f.Code == fault.Refused) { // the command has printed its verdict
		return
	}
	msg, remedy := f.Message, f.Remedy
	if !g.Machine() && f.Code == fault.Internal && f.Unwrap() != nil {
		// The error may not be a fault, so print the whole chain with its context.
		msg = err.Error()
	}
	if !g.Verbose {
		words := g.errorWording(g.Err)
		msg, remedy = shorten(words.rewrite("", msg), messageRows), shorten(words.remedy(remedy), remedyRows)
	}
	if g.Machine() {
		b, _ := json.Marshal(Problem{Type: "urn:csm:problem:" + f.Reason, Title: http.StatusText(f.Code.HTTPStatus()),
			Status: f.Code.HTTPStatus(), Detail: msg, Reason: f.Reason, Remedy: remedy})
		fmt.Fprintf(g.Err, "%s\n", b)
		return
	}
	label := "error:"
	if g.Color(g.Err) {
		label = "\x1b[31;1merror:\x1b[0m"
	}
	fmt.Fprintf(g.Err, "%s %s\n", label, strings.ReplaceAll(cleanText(strings.TrimSpace(msg)), "\n", "\n       "))
	if remedy != "" {
		fmt.Fprintf(g.Err, "  do:  %s\n", cleanText(remedy))
	}
}

// Say prints a line of progress on stderr, unless -q.
func (g *Global) Say(format string, args ...any) {
	if !g.Quiet {
		fmt.Fprintln(g.Err, cleanText(g.Readable(fmt.Sprintf(format, args...))))
	}
}

// Detail prints a line on stderr with -v only.
func (g *Global) Detail(format string, args ...any) {
	if g.Verbose && !g.Quiet {
		fmt.Fprintln(g.Err, cleanText(fmt.Sprintf(format, args...)))
	}
}

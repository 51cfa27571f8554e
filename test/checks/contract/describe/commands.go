package describe

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"google.golang.org/grpc/status"

	csm "github.com/cassandra-security-manager/csm/controller/cmd/csm/commands"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

func commands(roots ...*cobra.Command) (out []contract.Block) {
	for _, r := range roots {
		r.InitDefaultHelpCmd()
		r.InitDefaultCompletionCmd()
		out = append(out, command(r.Name(), r)...)
	}
	return out
}

// command describes a command and those below it, under the path by which it is called. An alias counts as a command.
func command(path string, c *cobra.Command) []contract.Block {
	b := contract.Block{Name: path, Facts: arguments(c)}
	persistent := c.PersistentFlags()
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Name != "help" {
			b.Members = append(b.Members, flag(f, persistent.Lookup(f.Name) == f))
		}
	})
	out := []contract.Block{b}
	for _, sub := range c.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			out = append(out, command(path+" "+name, sub)...)
		}
	}
	return out
}

// flag describes by what a flag accepts, because the name of its type is no promise.
func flag(f *pflag.Flag, persistent bool) contract.Member {
	facts := contract.Facts{}.Add("takes", takes(f.Value))
	if list, ok := f.Value.(pflag.SliceValue); ok {
		commas := f.Value.Set("a,b") == nil && len(list.GetSlice()) > 1 && !slices.Contains(list.GetSlice(), "a,b")
		facts = facts.AddIf(true, "repeatable").AddIf(commas, "comma-separated")
	}
	if !slices.Contains([]string{"0", "0s", "false", "[]"}, f.DefValue) {
		facts = facts.Add("default", f.DefValue)
	}
	if f.NoOptDefVal == "true" {
		facts = facts.AddIf(true, "switch")
	} else {
		facts = facts.Add("alone", f.NoOptDefVal)
	}
	required := slices.Equal(f.Annotations[cobra.BashCompOneRequiredFlag], []string{"true"})
	facts = facts.Add("short", f.Shorthand).AddIf(required, "required")
	return contract.Member{Name: "--" + f.Name, Facts: facts.AddIf(persistent, "inherited")}
}

// takes tries values of each kind. A flag that takes them all is without a limit.
func takes(v pflag.Value) string {
	var out []string
	samples := []struct{ kind, value string }{{"word", "some-word"}, {"number", "7"}, {"duration", "90m"}, {"bool", "true"}, {"zero", "0"},
		{"days", "1d12h"}}
	for _, s := range samples {
		if v.Set(s.value) == nil {
			out = append(out, s.kind)
		}
	}
	if len(out) == len(samples) {
		return ""
	}
	return strings.Join(out, "|")
}

// manyArguments stands for any number: no command takes so many by a rule.
const manyArguments = 8

// arguments tries how many arguments a command accepts, because cobra keeps that in a function.
func arguments(c *cobra.Command) contract.Facts {
	if !c.Runnable() {
		return nil
	}
	word := "word"
	if len(c.ValidArgs) > 0 {
		word = firstWord(c.ValidArgs[0])
	}
	var accepted []int
	for n := range manyArguments + 1 {
		if c.ValidateArgs(slices.Repeat([]string{word}, n)) == nil {
			accepted = append(accepted, n)
		}
	}
	facts := contract.Facts{}.AddIf(true, "runs")
	if len(accepted) == 0 {
		return facts.Add("max-args", "-1")
	}
	if accepted[0] > 0 {
		facts = facts.Add("min-args", strconv.Itoa(accepted[0]))
	}
	if last := accepted[len(accepted)-1]; last < manyArguments {
		facts = facts.Add("max-args", strconv.Itoa(last))
	}
	return facts.Add("words", words(c.ValidArgs))
}

func words(valid []cobra.Completion) string {
	out := make([]string, len(valid))
	for i, v := range valid {
		out[i] = firstWord(v)
	}
	return strings.Join(out, "|")
}

// firstWord leaves the description of a completion out.
func firstWord(v cobra.Completion) string {
	word, _, _ := strings.Cut(v, "\t")
	return word
}

// exitCodes are those of each class of errors, and what some calls that need no controller end with.
func exitCodes() []contract.Block {
	classes := contract.Block{Name: "errors"}
	for c := fault.Code(0); ; c++ {
		if c != fault.Internal && c.String() == fault.Internal.String() {
			break
		}
		err := fault.New(c, "reason", "message")
		classes.Members = append(classes.Members, contract.Member{Name: c.String(), Facts: contract.Facts{}.
			Add("number", strconv.Itoa(int(c))).Add("exit", strconv.Itoa(fault.ExitCode(err))).Add("http",
			strconv.Itoa(c.HTTPStatus())).Add("grpc", status.Convert(err).Code().String())})
	}
	calls := contract.Block{Name: "calls"}
	for _, args := range [][]string{{"version"}, {"no-such-command"}, {"version", "--no-such-flag"},
		{"version", "--output", "no-such-format"}, {"check", "no-such-check"}} {
		calls.Members = append(calls.Members,
			contract.Member{Name: "csm " + strings.Join(args, " "), Facts: contract.Facts{}.Add("exit", strconv.Itoa(call(args)))})
	}
	calls.Members = append(calls.Members,
		contract.Member{Name: "interrupted", Facts: contract.Facts{}.Add("exit", strconv.Itoa(term.ExitInterrupted))})
	return []contract.Block{classes, calls}
}

func call(args []string) int {
	root := csm.Root()
	g := term.Of(root)
	g.In, g.Out, g.Err = strings.NewReader(""), io.Discard, io.Discard
	return term.Run(context.Background(), root, args)
}

package offlinecli

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Command returns `csm certificate issue-offline`.
func Command(a *cli.App) *cobra.Command {
	var o Order
	issue := Issue(&o)
	issue.Use = "issue-offline"
	issue.Flags().String("config", "", "controller.yaml that names the HSM or Vault with the issuer's key") // csm-controller has this flag
	issue.RunE = func(cmd *cobra.Command, _ []string) error { return start(a, o, cmd) }
	return issue
}

// program is what opens a state. It is looked for beside csm and on the path.
const program = "csm-controller"

// start lets csm-controller do it, with names that need no context of csm.
func start(a *cli.App, o Order, cmd *cobra.Command) error {
	g := term.Of(cmd)
	target, err := a.Resolve(g.Env) // for tenant and cluster alone: no controller is asked
	if err != nil {
		return err
	}
	s := &cli.Session{App: a, Global: g, Cmd: cmd, Target: target}
	if o, err = o.withFullNames(s); err != nil {
		return err
	}
	full := map[string]string{"ca": o.Authority, "node": o.Node}
	path, err := find()
	if err != nil {
		return err
	}
	c := exec.CommandContext(cmd.Context(), path, arguments(cmd.Flags(), full)...)
	c.Stdin, c.Stdout, c.Stderr = g.In, g.Out, g.Err
	var exit *exec.ExitError
	switch err := c.Run(); {
	case errors.As(err, &exit):
		return term.Exit(exit.ExitCode()) // csm-controller has said why
	case err != nil:
		return fault.Wrap(err, fault.Unavailable, "no-csm-controller", "%s cannot be started", path).Do("check the file and its mode")
	}
	return nil
}

// ofContext are the flags of csm that csm-controller does not have: they say which controllers to ask.
var ofContext = []string{"context", "tenant", "cluster", "server", "ca-pin", "cert", "key", "wait", "dry-run", "plan", "consistent"}

// arguments are the flags that were given; full replaces the values of some. Pure.
func arguments(flags *pflag.FlagSet, full map[string]string) []string {
	out := []string{"offline", "issue"}
	flags.Visit(func(f *pflag.Flag) {
		if slices.Contains(ofContext, f.Name) {
			return
		}
		value := f.Value.String()
		if v := full[f.Name]; v != "" {
			value = v
		}
		out = append(out, "--"+f.Name+"="+value)
	})
	return out
}

func find() (string, error) {
	if own, err := os.Executable(); err == nil {
		beside := filepath.Join(filepath.Dir(own), program)
		if _, err := os.Stat(beside); err == nil {
			return beside, nil
		}
	}
	path, err := exec.LookPath(program)
	if err != nil {
		return "", fault.New(fault.Invalid, "no-csm-controller", "csm-controller is not installed here; it signs offline").
			Do("install the package csm-controller on this machine; it need not run")
	}
	return path, nil
}

package databasecli

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// cqlsh is one run of `csm db shell`.
type cqlsh struct {
	*cli.Session
	cluster, role, ttl, passwords string
	program                       string
	args                          []string
}

func shell(a *cli.App) *cobra.Command {
	var x cqlsh
	c := &cobra.Command{Use: "shell [-- CQLSH-ARGUMENT...]", Short: "Open cqlsh as a personal superuser, or with temporary access", Args: cobra.ArbitraryArgs,
		Long: "An administrator gets a certificate and a superuser with her name. With --passwords, it uses a saved password instead.\n" +
			"With --role and without --passwords, it asks for temporary access instead, and waits until a second person approves.\n" +
			"When cqlsh exits, csm ends the certificate and the login, deletes its files, and exits with the same code.",
		Example: "  csm db shell -c dev\n  csm db shell -c prod-eu --role shop_reader --reason 'incident 4711'\n" +
			"  csm db shell -c prod-eu --role shop_reader --reason 'incident 4711' -- -f report.cql"}
	c.Flags().StringVar(&x.role, "role", "", "Cassandra role whose permissions you need")
	c.Flags().StringVar(&x.passwords, "passwords", "", "file of saved passwords (default CLUSTER-passwords.json, if CSM cannot give you a login)")
	c.Flags().StringVar(&x.ttl, "ttl", "1h", "time limit of the login, at most 24h")
	c.Flags().StringVar(&x.program, "cqlsh", "cqlsh", "name or path of cqlsh")

	return inCluster(a, c, func(s *cli.Session, cluster string, args []string) (err error) {
		if len(args) > 0 && c.ArgsLenAtDash() != 0 {
			return fault.New(fault.Invalid, "usage", "unexpected argument %.60q", args[0]).Do("put the arguments of cqlsh after --")
		}
		if c.Flags().Changed("role") && x.role == "" { // a script's empty variable must not make it a superuser
			return fault.New(fault.Invalid, "usage", "--role is empty").Do("name a Cassandra role")
		}
		if x.program, err = exec.LookPath(x.program); err != nil {
			return fault.Wrap(err, fault.Invalid, "no-cqlsh", "cannot find cqlsh").Do("run `pip install cqlsh`, or name it with --cqlsh")
		}

		x.Session, x.cluster, x.args = s, cluster, args
		switch {
		case x.passwords != "":
			return x.withSavedPassword()
		case x.role != "":
			return x.withTemporaryAccess()
		}
		return x.withPersonalLogin()
	})
}

func (x cqlsh) withTemporaryAccess() error {
	if err := x.NeedReason(); err != nil {
		return fault.From(err).Do("add --reason to ask for temporary access, or --passwords FILE to use a saved password")
	}

	x.Wait = true
	r, _, err := cli.Send(x.Session, op.CreateAccessRequest(x.cluster, api.NewAccessRequest{Role: x.role, Duration: x.ttl, Reason: x.Reason}))
	if err != nil || x.DryRun {
		return err
	}

	signals := catchSignals()
	defer signal.Stop(signals)
	defer endAccess(x.Session, r)

	file, _, err := cli.Send(x.Session, op.DownloadBundle(r.Bundle, api.DownloadBundleBody{}))
	if err != nil {
		return err
	}
	x.Say("you have the role %q until cqlsh exits, or until %s", r.Role, x.At(r.ExpireTime))
	return runCqlsh(x.Session, x.program, x.args, file.Archive, signals)
}

// catchSignals keeps a signal from ending csm before it has cleaned up.
func catchSignals() chan os.Signal {
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	return signals
}

func runCqlsh(s *cli.Session, program string, args []string, archive []byte, signals <-chan os.Signal) error {
	dir, err := os.MkdirTemp("", "csm-shell")
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "cannot create a temporary folder").Do("set TMPDIR")
	}
	defer os.RemoveAll(dir)
	files, err := bundlefile.WriteForCqlsh(archive, dir)
	if err != nil {
		return err
	}
	c := exec.Command(program, append([]string{"--cqlshrc", files.Config}, args...)...)
	c.Stdin, c.Stdout, c.Stderr = s.In, s.Out, s.Err
	c.Env = slices.DeleteFunc(os.Environ(), func(entry string) bool { // these override cqlshrc
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains([]string{"CQLSH_HOST", "CQLSH_PORT", "SSL_CERTFILE", "SSL_VALIDATE"}, name)
	})
	c.Env = append(c.Env, "PYTHONPATH="+files.PythonPath)
	if err := c.Start(); err != nil {
		return fault.Wrap(err, fault.Invalid, "no-cqlsh", "cannot start %s", program).Do("name another with --cqlsh")
	}
	done := make(chan error, 1)
	go func() { done <- c.Wait() }()
	for {
		select {
		case received := <-signals:
			if received != os.Interrupt { // the terminal sends Ctrl-C to cqlsh too, where it only clears the line
				_ = c.Process.Signal(received)
			}
		case err := <-done:
			if exit, ok := errors.AsType[*exec.ExitError](err); ok {
				return term.Exit(max(exit.ExitCode(), 1))
			}
			return err
		}
	}
}

func endAccess(s *cli.Session, r api.AccessRequest) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Cmd.Context()), term.DefaultTimeout)
	defer cancel()
	if _, _, err := cli.Do(ctx, s, op.RevokeAccessRequest(r.Name)); err != nil {
		s.Say("warning: the access lasts until %s: %v; end it with `csm db access revoke %s -c %s`", s.At(r.ExpireTime), err,
			resource.Last(r.Name), resource.Segment(r.Name, "clusters"))
	}
}

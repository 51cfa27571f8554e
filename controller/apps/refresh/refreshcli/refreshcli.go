// Package refreshcli is `csm app refresh`.
package refreshcli

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// pause lies between two checks. It grows with failures, so that a failing hook does not restart a program every minute.
var pause = backoff.Policy{First: time.Minute, Max: 15 * time.Minute, Jitter: [2]float64{0.5, 1.5}}

// Command returns the command.
func Command(a *cli.App) *cobra.Command {
	var r refresher
	var passwordFile, host string
	var once bool
	c := &cobra.Command{Use: "refresh FILE...", Short: "Keep a bundle or a set of stores renewed, until stopped", Args: cobra.MinimumNArgs(1),
		Long: "Name one bundle, as a zip file or unpacked in a folder, or the key, certificate and truststore of an application in PEM,\n" +
			"PKCS#12 or JKS. The command logs in with that certificate, so the application needs --self-renewal. It replaces the\n" +
			"key and certificate when they are due, adds new CAs, and then runs --exec. Passwords, owners, modes and ACLs stay.\n" +
			"With --cluster, truststores also get the CAs of that cluster.",
		Example: "  csm app refresh /etc/orders/orders.zip --exec 'systemctl try-restart orders'\n" +
			"  csm app refresh keystore.p12 truststore.p12 --password-file store.pass -c prod-eu --exec ./reload.sh"}
	f := c.Flags()
	f.StringVar(&r.hook, "exec", "", "shell command that makes the program load the files; CSM_NEW_CA is 1 if their CAs have changed")
	f.StringVar(&passwordFile, "password-file", "", "file with the password of the stores")
	f.BoolVar(&once, "once", false, "check once and exit, as for cron")
	f.BoolVar(&r.force, "force", false, "renew at the first check, even if it is not due")
	f.BoolVar(&r.keepKey, "keep-key", false, "renew with the same key, such as one that is pinned or also in other files")
	f.StringVar(&host, "host", "", "name of this host in the list of holders (default: the host name)")
	c.RunE = func(cmd *cobra.Command, paths []string) (err error) {
		if r.hook == "" {
			return fault.New(fault.Invalid, "usage", "most programs read their files only once, so the command needs a hook").
				Do("add --exec 'systemctl try-restart NAME', or --exec true if the program reads them at each use")
		}
		if err := r.locate(host, paths); err != nil {
			return err
		}
		if r.session, err = a.OpenAnonymous(cmd); err != nil {
			return err
		}
		if r.password, err = r.session.Password(passwordFile); err != nil {
			return err
		}
		if r.log, err = (term.Log{Level: "info", Format: "text"}).Logger(r.session.Err); err != nil {
			return err
		}
		// A mistake in the setup ends the command. Later failures are retried.
		if err = r.check(); once || r.session.DryRun || err != nil && !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Partial) {
			return err
		}
		r.repeat(err)
		return nil
	}
	return c
}

// locate sets the host and the absolute paths.
func (r *refresher) locate(host string, paths []string) (err error) {
	if host == "" {
		if host, err = os.Hostname(); err != nil {
			return fault.Wrap(err, fault.Invalid, "usage", "the host name is unknown").Do("add --host")
		}
	}

	r.paths = make([]string, len(paths))
	for i, path := range paths {
		if r.paths[i], err = filepath.Abs(path); err != nil {
			return fmt.Errorf("resolve %s: %w", path, err)
		}
	}
	r.host = host
	return nil
}

// repeat checks until the command is stopped. err is the result of the first check.
func (r *refresher) repeat(err error) {
	ctx := r.session.Cmd.Context()
	for failures := 0; ctx.Err() == nil; err = r.check() {
		if failures++; err == nil {
			failures = 0
		} else {
			r.log.Error("failed to refresh the files; will retry", "error", err)
		}
		if cli.Pause(ctx, pause.Jittered(max(failures-1, 0), rand.Float64())) != nil {
			return
		}
	}
}

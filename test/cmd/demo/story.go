//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
	"golang.org/x/sync/errgroup"

	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

func (d *demo) tell(ctx context.Context) (err error) {
	d.load, err = plainring.StartLoad(ctx, atOne(d.Driver(nil)))
	if err != nil {
		return fmt.Errorf("start the application: %w", err)
	}
	defer d.load.Stop()
	d.say("An application writes and reads throughout, at consistency ONE: a quorum would need both nodes.")

	for _, chapter := range []func(context.Context) error{d.examine, d.secure, d.refuseStrangers, d.renewWithoutLeader, d.conclude} {
		if err := chapter(ctx); err != nil {
			return err
		}
	}
	return nil
}

func atOne(driver *gocql.ClusterConfig) *gocql.ClusterConfig {
	driver.Consistency = gocql.One
	return driver
}

func (d *demo) examine(ctx context.Context) error {
	d.heading("1. See how safe the cluster is.")
	return d.enter(ctx, "csm examine "+d.Ring.Hosts()[0],
		`^shop is not safe`, `^critical .* without a login`, `^critical .* plaintext internode`)
}

func (d *demo) secure(ctx context.Context) error {
	d.heading("2. Get a certificate for the application, and secure the cluster while it serves.")
	if err := d.getCertificate(ctx); err != nil {
		return err
	}

	both, ctx := errgroup.WithContext(ctx)
	both.Go(func() error { return d.moveApplication(ctx) })
	both.Go(func() error {
		return d.enter(ctx, "csm cluster secure shop --app shop --quiet-period 0s --yes",
			`^Plan for`, `^  restarts: 6`, `running, phase \d`, `n\d: restarting$`,
			`^shop is secured\.$`, `refused plaintext on the internode port`, `refused a query without permission`)
	})
	return both.Wait()
}

func (d *demo) getCertificate(ctx context.Context) error {
	for _, command := range []string{
		"csm ca export root --out ca.pem",
		"csm certificate issue --ca root --server-key P-384 --subject shop --out app.pem --key-out app.key",
	} {
		if err := d.enter(ctx, command); err != nil {
			return err
		}
	}

	own, err := tls.LoadX509KeyPair(filepath.Join(d.Dir, "app.pem"), filepath.Join(d.Dir, "app.key"))
	if err != nil {
		return fmt.Errorf("read the application's certificate: %w", err)
	}
	ca, err := os.ReadFile(filepath.Join(d.Dir, "ca.pem"))
	if err != nil {
		return fmt.Errorf("read the CA: %w", err)
	}

	d.tls = &tls.Config{Certificates: []tls.Certificate{own}, RootCAs: x509.NewCertPool()}
	d.tls.RootCAs.AppendCertsFromPEM(ca)
	return nil
}

// moveApplication does the application's part as late as it can: when CSM waits for it.
func (d *demo) moveApplication(ctx context.Context) error {
	if _, err := d.Until(ctx, func(m plainring.Status) bool { return m.Waiting("plaintext-client") != "" }); err != nil {
		return err
	}

	passwords, err := d.SavedPasswords()
	if err != nil {
		return fmt.Errorf("read the application's password: %w", err)
	}
	d.password = passwords["shop"]

	d.say("CSM waits for the application, which now reconnects with its certificate and its new password.")
	return d.load.MoveTo(atOne(d.Login(d.tls, "shop", d.password)))
}

func (d *demo) refuseStrangers(context.Context) error {
	d.heading("3. Try to get in as a stranger, with an ordinary driver.")

	for _, stranger := range d.Strangers(d.tls, "shop", d.password) {
		if err := stranger.CheckRefused(); err != nil {
			return err
		}
		d.result("refused: " + stranger.Name)
	}

	if err := plainring.Connects(d.Login(d.tls, "shop", d.password)); err != nil {
		return fmt.Errorf("the application is refused too: %w", err)
	}
	return nil
}

func (d *demo) renewWithoutLeader(ctx context.Context) error {
	d.heading("4. Kill the leader of the controllers, and renew a certificate without it.")
	node := d.Ring.Nodes[0]
	process, sent := node.Process(), d.load.Count()
	_, before, err := servedBy(ctx, node)
	if err != nil {
		return err
	}

	if err := d.Plane.Ready(ctx); err != nil {
		return err
	}
	leader, err := d.Plane.Leader(ctx)
	if err != nil {
		return err
	}
	d.say("$ kill -9 %d    # %s, the leading controller", leader.Pid(), leader.Name)
	leader.Kill()

	if err := d.enter(ctx, "csm node renew shop/n1 --wait", `^shop/n1: renewed`); err != nil {
		return err
	}

	command, after, err := servedBy(ctx, node)
	switch {
	case err != nil:
		return err
	case after == before:
		return errors.New("n1 still serves its old certificate")
	case !process.Running():
		return errors.New("n1 has restarted for its renewal")
	case d.load.Count() == sent:
		return errors.New("the application got no answer during the renewal")
	}

	d.say("$ %s", command)
	d.result(after + "    # was …" + before[len(before)-6:] + "; Cassandra has not restarted")
	return leader.Start() // for those who go on to explore
}

// servedBy asks OpenSSL for the serial number of the certificate on a node's CQL port.
func servedBy(ctx context.Context, n *ring.Node) (command, serial string, err error) {
	command = fmt.Sprintf("openssl s_client -connect %s:%d </dev/null 2>&1 | openssl x509 -noout -serial", n.Address, ring.NativePort)

	out, err := exec.CommandContext(ctx, "sh", "-c", command).CombinedOutput()
	if err != nil {
		return "", "", fmt.Errorf("%s: %w: %s", command, err, out)
	}
	return command, strings.TrimSpace(string(out)), nil
}

func (d *demo) conclude(ctx context.Context) error {
	d.heading("5. Ask for the verdict.")
	if err := d.Plane.Ready(ctx); err != nil {
		return fmt.Errorf("start the killed controller again: %w", err)
	}
	if err := d.enter(ctx, "csm cluster get shop", `^verdict: +Secured$`, `^logins: +on, tested`, `^permissions: +on, tested`); err != nil {
		return err
	}

	queries := d.load.Stop()
	if queries.Sent == 0 || queries.Failed > 0 {
		return fmt.Errorf("%d of %d queries failed: %q", queries.Failed, queries.Sent, queries.Errors)
	}

	link, err := d.loginLink(ctx)
	if err != nil {
		return err
	}
	csm, err := d.writeCSM(ctx)
	if err != nil {
		return fmt.Errorf("write a script for csm: %w", err)
	}

	d.heading(fmt.Sprintf("Secured and renewed in %s. None of %d queries failed; the driver retried %d.",
		time.Since(d.began).Round(time.Second), queries.Sent, queries.Retried))
	if d.stays {
		d.say("It all stays up until Ctrl-C. The link logs you in once; accept the browser's warning.")
	} else {
		d.say("It all stops now. `make run STAY=1` keeps it up, so that you can use these two:")
	}
	d.say("Browser: %s", link)
	d.say("cqlsh:   %s db shell", csm)
	return nil
}

func (d *demo) loginLink(ctx context.Context) (link string, err error) {
	for _, command := range []string{"user create admin --no-password", "access grant administrator admin", "user link admin --ttl 24h"} {
		if link, err = d.CSM(ctx, strings.Fields(command)...); err != nil {
			return "", err
		}
	}
	return strings.TrimSpace(link), nil
}

package examinecli

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strings"

	xterm "golang.org/x/term"

	"github.com/cassandra-security-manager/csm/controller/ops/examine"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cqlshrc"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// readInputs completes the options from the arguments and files. A flag overrides the cqlshrc.
func (c *command) readInputs(args []string) (err error) {
	var rc cqlshrc.Config
	if c.cqlshrc != "" {
		if rc, err = cqlshrc.Read(c.cqlshrc, c.Env); err != nil {
			return err
		}
	}

	hosts := strings.FieldsFunc(cmp.Or(strings.Join(args, ","), rc.Host), func(r rune) bool { return r == ',' })
	if len(hosts) == 0 {
		return usage("no host was given", "name any node of the cluster, as in `csm examine 10.0.0.1`")
	}
	for _, host := range hosts {
		t, err := examine.ParseTarget(strings.TrimSpace(host), cmp.Or(rc.Port, examine.CQLPort))
		if err != nil {
			return err
		}
		c.options.Targets = append(c.options.Targets, t)
	}

	c.options.Login.AllowPlaintext, c.options.Login.AllowUnverified = c.insecure, c.insecure || rc.SkipVerify
	for _, read := range []func(cqlshrc.Config) error{c.readCAs, c.readCertificate, c.readPassword} {
		if err := read(rc); err != nil {
			return err
		}
	}
	return nil
}

// globalFlag ignores the environment and the context, whose files are meant for CSM's controllers.
func (c *command) globalFlag(name string) string { return c.cmd.Flag(name).Value.String() }

func (c *command) readCAs(rc cqlshrc.Config) error {
	var hosts []string
	for _, t := range c.options.Targets {
		hosts = append(hosts, t.Host)
	}

	paths := rc.CAFiles(hosts)
	if path := c.globalFlag("ca-file"); path == "system" {
		return nil
	} else if path != "" {
		paths = []string{path}
	}

	for _, path := range paths {
		data, err := cli.ReadInput(c.In, path)
		if err != nil {
			return err
		}
		cas, err := certificate.ReadCertificates(data)
		if err != nil {
			return fault.Wrap(err, fault.Invalid, "bad-ca-file", "cannot read the CAs in %s", path).
				Do("give them as PEM; `keytool -list -rfc -keystore FILE` prints a truststore that way")
		}
		c.options.Login.CAs = append(c.options.Login.CAs, cas...)
	}
	return nil
}

func (c *command) readCertificate(rc cqlshrc.Config) error {
	cert, key := c.globalFlag("cert"), c.globalFlag("key")
	if cert == "" {
		cert, key = rc.CertFile, cmp.Or(key, rc.KeyFile)
	}
	switch {
	case cert == "" && key == "":
		return nil
	case cert == "":
		return usage("a key was given without its certificate", "add --cert")
	}

	certPEM, certErr := cli.ReadInput(c.In, cert)
	keyPEM, keyErr := cli.ReadInput(c.In, cmp.Or(key, cert))
	if err := cmp.Or(certErr, keyErr); err != nil {
		return err
	}

	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-client-certificate", "cannot use the client certificate %s", cert).
			Do("give the certificate with --cert and its unencrypted key with --key, both as PEM")
	}
	c.options.Login.Certificate = &pair
	return nil
}

func (c *command) readPassword(rc cqlshrc.Config) (err error) {
	l := &c.options.Login
	l.User = cmp.Or(l.User, rc.User)

	var password []byte
	switch in, isFile := c.In.(*os.File); {
	case l.User == "" && c.passwordFile == "" && rc.Password == "":
		return nil
	case l.User == "":
		return usage("a password was given without a role", "add --user")
	case c.passwordFile != "":
		password, err = cli.ReadPassword(c.In, c.passwordFile)
	case rc.Password != "" && cmp.Or(rc.User, l.User) == l.User:
		password = []byte(rc.Password)
	case isFile && term.Terminal(in):
		password, err = c.askPassword(int(in.Fd()))
	}

	if l.Password = string(password); err == nil && l.Password == "" {
		return usage(fmt.Sprintf("there is no password for the role %.80q", l.User), "name a file that holds it with --password-file")
	}
	return err
}

// askPassword restores the terminal's echo also after Ctrl-C.
func (c *command) askPassword(terminal int) ([]byte, error) {
	before, err := xterm.GetState(terminal)
	if err != nil {
		return nil, fmt.Errorf("ask for the password: %w", err)
	}
	fmt.Fprintf(c.Err, "password of %s: ", term.OneLine(c.options.Login.User))
	defer fmt.Fprintln(c.Err)

	var password []byte
	done := make(chan struct{})
	go func() {
		defer close(done)
		password, err = xterm.ReadPassword(terminal)
	}()

	select {
	case <-done:
		return password, err
	case <-c.cmd.Context().Done():
		return nil, errors.Join(c.cmd.Context().Err(), xterm.Restore(terminal, before))
	}
}

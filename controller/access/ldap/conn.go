package ldap

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"strings"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// conn is a TLS connection that is bound as the service account.
type conn struct {
	ldap   *goldap.Conn
	config *Config
	now    time.Time
	// password is that of the service account.
	password string
}

// withConn runs work on a new connection. Every call on it fails once ctx has ended.
func (d *Directory) withConn(ctx context.Context, a address, work func(*conn) error) error {
	c := &conn{config: &d.config, now: d.clock.Now()}
	if d.config.BindDN != "" {
		password, err := d.config.BindPassword.Password()
		if err != nil {
			f := fault.From(err) // its code may be Vault's, which must not look like a verdict on the user
			return fault.New(fault.Unavailable, f.Reason, "bind_password: %s", f.Message).Do("%s", f.Remedy)
		}
		c.password = string(password)
	}
	tlsConfig, err := d.config.TLSConfig()
	if err != nil {
		return err
	}
	tlsConfig.ServerName = a.host
	if d.config.Certificate != "" {
		pair, err := d.config.clientCertificate()
		if err != nil {
			return err
		}
		tlsConfig.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	socket, err := (&net.Dialer{}).DialContext(ctx, "tcp", a.hostPort)
	if err != nil {
		return fault.Wrap(err, fault.Unavailable, "directory-unreachable", "cannot connect").
			Do("check the address, the firewall, and that the server runs")
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.Close() })()

	if c.ldap, err = startTLS(socket, a, tlsConfig); err != nil {
		return tlsFailure(err)
	}
	defer c.ldap.Close()
	if d.config.BindDN != "" || d.config.Certificate != "" {
		if err := c.bindService(); err != nil {
			return err
		}
	}
	return work(c)
}

// clientCertificate reads the files for each connection, so that a renewal needs no restart.
func (c *Config) clientCertificate() (pair tls.Certificate, err error) {
	chain, chainErr := os.ReadFile(c.Certificate)
	key, keyErr := c.Key.Bytes()
	if err = cmp.Or(chainErr, keyErr); err == nil {
		pair, err = tls.X509KeyPair(chain, key)
	}
	if err != nil {
		return pair, fault.New(fault.Unavailable, "directory-client-certificate", "the client certificate cannot be used: %v", err).
			Do("check that certificate and key are a pair in PEM without a password, and that the controller's user may read them")
	}
	return pair, nil
}

func startTLS(socket net.Conn, a address, config *tls.Config) (*goldap.Conn, error) {
	if !a.startTLS {
		secure := tls.Client(socket, config)
		if err := secure.Handshake(); err != nil {
			return nil, err
		}
		socket = secure
	}
	c := goldap.NewConn(socket, !a.startTLS)
	c.Start()
	if a.startTLS {
		if err := c.StartTLS(config); err != nil {
			c.Close()
			return nil, err
		}
	}
	return c, nil
}

func tlsFailure(err error) error {
	if strings.Contains(err.Error(), "x509: ") { // go-ldap keeps only the text of an error in StartTLS
		return fault.Wrap(plain(err), fault.Unavailable, "directory-untrusted", "the server's certificate is not trusted").
			Do("put its root CA into the file ca, and use a host name that the certificate lists")
	}
	return fault.Wrap(plain(err), fault.Unavailable, "directory-no-tls", "cannot start TLS").
		Do("use ldaps:// for port 636 and ldap:// for port 389, and check that the server has a certificate")
}

// plain shortens an error of go-ldap to the result's name and the server's message.
func plain(err error) error {
	e, ok := errors.AsType[*goldap.Error](err)
	if !ok || e.Err == nil {
		return err
	}
	if e.ResultCode == goldap.ErrorNetwork {
		return e.Err
	}
	message := strings.TrimRight(e.Err.Error(), "\x00\n")
	return errors.New(strings.TrimSuffix(goldap.LDAPResultCodeMap[e.ResultCode]+": "+message, ": "))
}

func failure(err error, what string) error {
	return fault.Wrap(plain(err), fault.Unavailable, "directory-failed", "%s failed", what).
		Do("see the log of the directory server")
}

func (c *conn) bindService() error {
	if c.config.BindDN == "" && c.config.Certificate != "" {
		if err := c.ldap.ExternalBind(); err != nil {
			return fault.Wrap(plain(err), fault.Unavailable, "directory-bind-refused", "cannot bind with the client certificate").
				Do("check that the server asks for client certificates and trusts this one, or set bind_dn")
		}
		return nil
	}
	if c.config.BindDN == "" {
		if err := c.ldap.UnauthenticatedBind(""); err != nil {
			return failure(err, "the anonymous bind")
		}
		return nil
	}
	err := c.ldap.Bind(c.config.BindDN, c.password)
	if goldap.IsErrorAnyOf(err, goldap.LDAPResultInvalidCredentials, goldap.LDAPResultInvalidDNSyntax,
		goldap.ErrorEmptyPassword) {
		return fault.Wrap(plain(err), fault.Unavailable, "directory-bind-refused", "cannot bind as %s", c.config.BindDN).
			Do("check bind_dn and bind_password, and that the account is not locked")
	}
	if err != nil {
		return failure(err, "the bind as "+c.config.BindDN)
	}
	return nil
}

// checkPassword binds as the user, and then as the service account again.
func (c *conn) checkPassword(dn, password string) error {
	err := c.ldap.Bind(dn, password)
	switch {
	case err == nil:
		return c.bindService()
	// Active Directory sends these two codes only for the correct password: expired, and must be changed.
	case strings.Contains(err.Error(), "data 532,"), strings.Contains(err.Error(), "data 773,"):
		return fault.New(fault.Unauthenticated, "password-expired", "your password in the directory has expired").
			Do("change it there, then log in again")
	// Servers report locked accounts and accounts without a password in several ways.
	case goldap.IsErrorAnyOf(err, goldap.LDAPResultInvalidCredentials, goldap.LDAPResultInappropriateAuthentication,
		goldap.LDAPResultConstraintViolation, goldap.LDAPResultUnwillingToPerform):
		return login.WrongPassword()
	}
	return failure(err, "the user's bind")
}

// pageSize is within the default limits of OpenLDAP (500) and Active Directory (1,000).
const pageSize = 500

// search returns all entries below the bases that match, each once. It ignores references to other servers.
func (c *conn) search(bases []string, filter string, attributes ...string) (all []*goldap.Entry, _ error) {
	seen := map[string]bool{}
	for _, base := range bases {
		entries, err := c.searchBelow(base, filter, attributes...)
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if !seen[e.DN] {
				seen[e.DN], all = true, append(all, e)
			}
		}
	}
	return all, nil
}

func (c *conn) searchBelow(base, filter string, attributes ...string) ([]*goldap.Entry, error) {
	request := &goldap.SearchRequest{BaseDN: base, Scope: goldap.ScopeWholeSubtree, Filter: filter, Attributes: attributes,
		SizeLimit: maxGroups + 1}
	result, err := c.ldap.SearchWithPaging(request, pageSize)
	switch {
	case err == nil:
		return result.Entries, nil
	case goldap.IsErrorAnyOf(err, goldap.LDAPResultSizeLimitExceeded, goldap.LDAPResultAdminLimitExceeded):
		return nil, fault.New(fault.Conflict, "directory-size-limit",
			"the server returned only a part of the entries below %s", base).
			Do("raise its size limit for bind_dn (OpenLDAP: size.prtotal=unlimited), or narrow groups.base")
	}
	return nil, searchFailure(err, base)
}

func searchFailure(err error, base string) error {
	if goldap.IsErrorAnyOf(err, goldap.LDAPResultNoSuchObject, goldap.LDAPResultReferral) {
		return noBase(base)
	}
	return failure(err, "the search below "+base)
}

func noBase(base string) error {
	return fault.New(fault.Unavailable, "directory-no-base", "the entry %s does not exist or cannot be read", base).
		Do("check users.base and groups.base, and the rights of bind_dn")
}

// checkBases reads the entry of each base.
func (c *conn) checkBases() error {
	for _, base := range append(c.config.Users.bases(), c.config.Groups.bases()...) {
		if base == "" {
			continue
		}
		result, err := c.ldap.Search(&goldap.SearchRequest{BaseDN: base, Filter: "(objectClass=*)",
			Attributes: []string{"1.1"}})
		if err != nil {
			return searchFailure(err, base)
		}
		if len(result.Entries) == 0 {
			return noBase(base)
		}
	}
	return nil
}

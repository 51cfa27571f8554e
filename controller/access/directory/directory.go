// Package directory holds what LDAP directories and OIDC providers have in common as login sources: their names, their
// CA files, and the tests that show an administrator whether they work.
//
// Sources are configured in controller.yaml and not over REST. Their secrets are references to files and variables of
// the host, and a caller who could set such a reference could send any file to a server of their choice.
package directory

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Source is a login source that can test its settings.
type Source interface {
	login.Source
	// Test contacts every server of the source.
	Test(ctx context.Context) []Status
	// Status returns the latest known status of every server. It contacts none.
	Status() []Status
}

// Status is the result of the latest contact with one server.
type Status struct {
	// Server is a URL.
	Server string
	// Time is zero before the first contact.
	Time time.Time
	// Err is nil if the server worked.
	Err error
}

// Timeouts of one exchange with a server. The maximum leaves time to answer within the API's own limit.
const (
	DefaultTimeout = 5 * time.Second
	minTimeout     = 100 * time.Millisecond
	maxTimeout     = 20 * time.Second
)

// Common holds the keys that every source has.
type Common struct {
	// Name of the source in subjects such as `group:NAME/dbas`. Use the same on all controllers, and never change it.
	Name string `yaml:"name"`
	// Label on the login page. Default: the name.
	Title string `yaml:"title"`
	// File with the CA certificates that verify the server. Default: those of the operating system.
	CA string `yaml:"ca"`
	// Time limit for each server, 100ms to 20s. Default: 5s.
	Timeout time.Duration `yaml:"timeout"`
	// Only members of one of these groups can log in. Write them without `group:NAME/`; case matters. Default: all users can.
	AllowedGroups []string `yaml:"allowed_groups"`
}

// Check reports problems under key, such as "ldap[0]", and fills in defaults. taken holds the names of earlier sources.
func (c *Common) Check(p *config.Problems, key string, taken map[string]bool) {
	switch {
	case resource.CheckID("name", c.Name) != nil:
		p.Add(key+".name", fmt.Sprintf("%.80q is not a valid name", c.Name),
			"use lower-case letters, digits, '.', '-' and '_'")
	case taken[c.Name] || c.Name == login.Local:
		p.Add(key+".name", fmt.Sprintf("another login source is already named %s", c.Name), "choose another name")
	}
	taken[c.Name] = true
	if c.Title == "" {
		c.Title = c.Name
	}
	if c.CA != "" && !filepath.IsAbs(c.CA) {
		p.Add(key+".ca", fmt.Sprintf("%.80q is not an absolute path", c.CA), "for example /etc/csm/directory-ca.pem")
	}
	for _, group := range c.AllowedGroups {
		if group == "" || strings.HasPrefix(group, "group:"+c.Name+"/") {
			p.Add(key+".allowed_groups", fmt.Sprintf("%.80q is not the name of a group in the source", group),
				"write only the part after group:"+c.Name+"/")
		}
	}
	c.AllowedGroups = GroupNames(c.AllowedGroups)
	if c.Timeout == 0 {
		c.Timeout = DefaultTimeout
	}
	if c.Timeout < minTimeout || c.Timeout > maxTimeout {
		p.Add(key+".timeout", fmt.Sprintf("%s is not between %s and %s", c.Timeout, minTimeout, maxTimeout),
			"for example 5s")
	}
}

// TLSConfig reads the CA file and returns a client configuration.
func (c Common) TLSConfig() (*tls.Config, error) {
	t := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CA == "" {
		return t, nil
	}
	data, err := os.ReadFile(c.CA)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-ca-file", "the CA file cannot be read").
			Do("check that it exists and that the controller's user may read it")
	}
	t.RootCAs = x509.NewCertPool()
	if t.RootCAs.AppendCertsFromPEM(data) {
		return t, nil
	}
	certs, err := certificate.ReadCertificates(data) // DER or PKCS#7, as Windows exports them
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-ca-file", "%s holds no CA certificate", c.CA).
			Do("put the root CA of the server's certificate into it")
	}
	for _, cert := range certs {
		t.RootCAs.AddCert(cert)
	}
	return t, nil
}

// Unavailable is the error for a user whose source does not work. It has no details, because the user has not logged
// in. The controller logs them.
func (c Common) Unavailable() error {
	return fault.New(fault.Unavailable, "directory-unavailable", "the login source %s is unavailable", c.Name).
		Do("try again later; an administrator sees the cause with `csm user directory test %s`", c.Name)
}

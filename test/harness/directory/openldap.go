//go:build linux

package directory

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	goldap "github.com/go-ldap/ldap/v3"

	"github.com/cassandra-security-manager/csm/test/harness/port"
	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// The entries that every OpenLDAP has.
const (
	Suffix = "dc=example,dc=net"
	People = "ou=people," + Suffix
	Groups = "ou=groups," + Suffix
	// ServiceDN may read everything but passwords, and may page through any number of entries.
	ServiceDN = "cn=csm,ou=services," + Suffix
	// LimitedDN is like ServiceDN, but has the server's default limit of 500 entries.
	LimitedDN = "cn=limited,ou=services," + Suffix
	// ServicePassword is the password of both.
	ServicePassword = "Service-secret-1"

	rootDN = "cn=admin," + Suffix
)

// slapdConfig accepts a bind with a name and no password, as Active Directory does. Users can read nothing.
// A client that presents the server's own certificate can bind as ServiceDN.
const slapdConfig = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
allow bind_anon_dn
TLSCertificateFile %[2]s
TLSCertificateKeyFile %[3]s
TLSCACertificateFile %[4]s
TLSVerifyClient try
authz-regexp "^cn=127.0.0.1$" "` + ServiceDN + `"
database mdb
directory %[1]s
dbnosync
maxsize 268435456
suffix "` + Suffix + `"
rootdn "` + rootDN + `"
rootpw ` + ServicePassword + `
index objectClass,uid,mail,member,memberUid eq
limits dn.exact="` + ServiceDN + `" size.prtotal=unlimited
access to attrs=userPassword by anonymous auth
access to * by dn.children="ou=services,` + Suffix + `" read
`

// OpenLDAP is a running slapd.
type OpenLDAP struct {
	TLSFiles
	// URL serves TLS at once, and StartTLSURL after the StartTLS operation.
	URL, StartTLSURL string
	// PasswordFile holds ServicePassword.
	PasswordFile string
	// Admin is bound as the root DN.
	Admin *goldap.Conn

	dir     string
	process *process.Process
}

// StartOpenLDAP starts a server with its files in dir. It has service accounts, but no users and groups.
func StartOpenLDAP(ctx context.Context, dir string) (*OpenLDAP, error) {
	files, err := NewTLSFiles(dir, "127.0.0.1")
	secure, err1 := port.Free()
	plain, err2 := port.Free()
	s := &OpenLDAP{TLSFiles: files, dir: dir, PasswordFile: filepath.Join(dir, "password"),
		URL: fmt.Sprintf("ldaps://127.0.0.1:%d", secure), StartTLSURL: fmt.Sprintf("ldap://127.0.0.1:%d", plain)}
	if err := errors.Join(err, err1, err2, os.WriteFile(s.PasswordFile, []byte(ServicePassword+"\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "slapd.conf"), fmt.Appendf(nil, slapdConfig, dir, files.Cert, files.Key, files.CA),
			0o600)); err != nil {
		return nil, err
	}
	if err := s.Start(ctx); err != nil {
		return nil, err
	}
	errs := []error{add(s.Admin, Suffix, attributes{"objectClass": {"domain"}})}
	for _, ou := range []string{People, Groups, "ou=services," + Suffix} {
		errs = append(errs, add(s.Admin, ou, attributes{"objectClass": {"organizationalUnit"}}))
	}
	for _, dn := range []string{ServiceDN, LimitedDN} {
		errs = append(errs, add(s.Admin, dn, attributes{"objectClass": {"device", "simpleSecurityObject"},
			"userPassword": {ServicePassword}}))
	}
	if err := errors.Join(errs...); err != nil {
		s.Stop()
		return nil, err
	}
	return s, nil
}

// Start starts a stopped server again, with its data.
func (s *OpenLDAP) Start(ctx context.Context) (err error) {
	s.process, err = process.Start(process.Spec{Name: "slapd (Debian package slapd)", Path: "/usr/sbin/slapd",
		Args: []string{"-d", "none", "-f", filepath.Join(s.dir, "slapd.conf"), "-h", s.URL + " " + s.StartTLSURL},
		Log:  filepath.Join(s.dir, "slapd.log")})
	if err != nil {
		return err
	}
	s.Admin, err = bindWhenReady(ctx, s.process, s.URL, s.TLSFiles, rootDN)
	return err
}

// Stop kills the server.
func (s *OpenLDAP) Stop() {
	s.process.Kill()
	s.Admin.Close()
}

// Freeze stops the server's process, so that it accepts connections and answers none. thaw continues it.
func (s *OpenLDAP) Freeze() (thaw func()) {
	_ = s.process.Signal(syscall.SIGSTOP) // it fails only if the server has ended, which the test notices
	return func() { _ = s.process.Signal(syscall.SIGCONT) }
}

// UserDN returns the DN of a user that AddUser creates.
func UserDN(name string) string { return "uid=" + goldap.EscapeDN(name) + "," + People }

// GroupDN returns the DN of a group that AddGroup creates.
func GroupDN(name string) string { return "cn=" + goldap.EscapeDN(name) + "," + Groups }

// AddUser creates a user.
func (s *OpenLDAP) AddUser(name, password string) error {
	return add(s.Admin, UserDN(name), attributes{"objectClass": {"inetOrgPerson"}, "cn": {"User " + name}, "sn": {name},
		"userPassword": {password}})
}

// AddGroup creates a group. Members are DNs, and need not exist.
func (s *OpenLDAP) AddGroup(name string, members ...string) error {
	return add(s.Admin, GroupDN(name), attributes{"objectClass": {"groupOfNames"}, "member": members})
}

// Delete deletes an entry.
func (s *OpenLDAP) Delete(dn string) error { return s.Admin.Del(goldap.NewDelRequest(dn, nil)) }

// Set replaces the values of an attribute.
func Set(admin *goldap.Conn, dn, attribute string, values ...string) error {
	r := goldap.NewModifyRequest(dn, nil)
	r.Replace(attribute, values)
	return admin.Modify(r)
}

type attributes map[string][]string

func add(admin *goldap.Conn, dn string, all attributes) error {
	r := goldap.NewAddRequest(dn, nil)
	for name, values := range all {
		if len(values) > 0 {
			r.Attribute(name, values)
		}
	}
	if err := admin.Add(r); err != nil {
		return fmt.Errorf("adding %s: %w", dn, err)
	}
	return nil
}

// bindWhenReady waits until the server accepts ServicePassword for dn. It kills a server that does not.
func bindWhenReady(ctx context.Context, p *process.Process, url string, files TLSFiles, dn string) (c *goldap.Conn,
	err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	if late := p.Settle(ctx, 20*time.Millisecond, func() bool {
		if c, err = goldap.DialURL(url, goldap.DialWithTLSConfig(files.ClientConfig())); err == nil {
			if err = c.Bind(dn, ServicePassword); err != nil {
				c.Close()
			}
		}
		return err == nil
	}); late != nil {
		p.Kill()
		return nil, errors.Join(late, err)
	}
	return c, nil
}

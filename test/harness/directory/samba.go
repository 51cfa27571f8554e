//go:build linux

package directory

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	goldap "github.com/go-ldap/ldap/v3"
	"golang.org/x/text/encoding/unicode"

	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// The domain of every Samba. Its administrator has the password ServicePassword.
const (
	Domain        = "DC=corp,DC=example,DC=net"
	Realm         = "corp.example.net"
	Administrator = "Administrator@" + Realm
)

// Samba is the LDAP service of an Active Directory domain controller. It needs root, because its ports are fixed.
type Samba struct {
	TLSFiles
	URL, StartTLSURL string
	// PasswordFile holds ServicePassword.
	PasswordFile string
	// Admin is bound as Administrator.
	Admin *goldap.Conn

	addresses *process.Range
	process   *process.Process
}

// StartSamba provisions a domain in dir, which takes about ten seconds, and serves it on a loopback address of its own.
func StartSamba(ctx context.Context, dir string) (_ *Samba, err error) {
	s := &Samba{PasswordFile: filepath.Join(dir, "password")}
	if s.addresses, err = process.Claim(200, 1, 389, 636, 3268, 3269); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.addresses.Release()
		}
	}()
	ip := s.addresses.Host(1).String()
	s.URL, s.StartTLSURL = "ldaps://"+ip, "ldap://"+ip
	if s.TLSFiles, err = NewTLSFiles(dir, ip); err != nil {
		return nil, err
	}
	empty, domain := filepath.Join(dir, "empty.conf"), filepath.Join(dir, "domain")
	if err := errors.Join(os.WriteFile(empty, nil, 0o600),
		os.WriteFile(s.PasswordFile, []byte(ServicePassword), 0o600)); err != nil {
		return nil, err
	}
	args := []string{"domain", "provision", "--configfile", empty, "--targetdir", domain, "--realm", Realm,
		"--domain", "CORP", "--server-role", "dc", "--dns-backend", "NONE", "--host-name", "dc1",
		"--host-ip", ip, "--adminpass", ServicePassword}
	if out, err := exec.CommandContext(ctx, "samba-tool", args...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("samba-tool (test/setup.sh full installs it): %w\n%s", err, out)
	}
	args = []string{"--interactive", "--model", "single", "--configfile", filepath.Join(domain, "etc", "smb.conf")}
	for _, option := range []string{"server services=ldap", "interfaces=" + ip + "/8", "bind interfaces only=yes",
		"pid directory=" + dir, "ncalrpc dir=" + filepath.Join(dir, "rpc"), "log file=" + filepath.Join(dir, "log"),
		"tls cafile=" + s.CA, "tls certfile=" + s.Cert, "tls keyfile=" + s.Key} {
		args = append(args, "--option", option)
	}
	s.process, err = process.Start(process.Spec{Name: "samba", Path: "/usr/sbin/samba", Args: args,
		Log: filepath.Join(dir, "samba.log")})
	if err != nil {
		return nil, err
	}
	s.Admin, err = bindWhenReady(ctx, s.process, s.URL, s.TLSFiles, Administrator)
	return s, err
}

// Stop kills the server.
func (s *Samba) Stop() {
	s.process.Kill()
	s.Admin.Close()
	s.addresses.Release()
}

// AddUser creates an enabled user with a full name and a login name, and returns its DN.
func (s *Samba) AddUser(fullName, name, password string) (string, error) {
	const normalAccount = "512"
	encoded, err := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String(`"` + password + `"`)
	if err != nil {
		return "", err
	}
	dn := "CN=" + goldap.EscapeDN(fullName) + ",CN=Users," + Domain
	return dn, add(s.Admin, dn, attributes{"objectClass": {"user"}, "sAMAccountName": {name},
		"userPrincipalName": {name + "@" + Realm}, "unicodePwd": {encoded}, "userAccountControl": {normalAccount}})
}

// AddGroup creates a global security group, and returns its DN. Members are DNs.
func (s *Samba) AddGroup(name string, members ...string) (string, error) {
	dn := "CN=" + goldap.EscapeDN(name) + ",CN=Users," + Domain
	return dn, add(s.Admin, dn, attributes{"objectClass": {"group"}, "sAMAccountName": {name}, "member": members})
}

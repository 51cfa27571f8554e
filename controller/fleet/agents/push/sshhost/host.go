// Package sshhost connects to a host over SSH, copies a file to it and runs commands. It stores nothing.
//
// It never accepts a host key that it was not given. Every word of a command is quoted, so that paths stay text.
package sshhost

import (
	"bytes"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Host is an SSH server.
type Host struct {
	// Address is host:port.
	Address string `json:"address"`
	User    string `json:"user,omitempty"`
	// Keys are lines of known_hosts without the host names: a public key, which @cert-authority or @revoked may precede.
	Keys []string `json:"keys"`
}

const maxKeys = 32

var (
	userName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.@-]{0,63}$`)
	hostName = regexp.MustCompile(`^[A-Za-z0-9_.:-]{1,253}$`)
)

// CheckUser refuses a name that is not a valid Unix user name.
func CheckUser(name string) error {
	if !userName.MatchString(name) {
		return fault.New(fault.Invalid, "bad-user", "%.80q is not a user name", name).Do("use letters, digits, '_', '.', '@' and '-'")
	}
	return nil
}

// Check validates a host. Its user may be empty.
func (h Host) Check() error {
	name, port, err := net.SplitHostPort(h.Address)
	if n, _ := strconv.ParseUint(port, 10, 32); err != nil || !hostName.MatchString(name) || n == 0 || n > 65535 {
		return fault.New(fault.Invalid, "bad-address", "%.100q is not host:port", h.Address).Do("write it like db1.example.net:22")
	}
	if _, err := h.parseKeys(); err != nil || h.User == "" {
		return err
	}
	return CheckUser(h.User)
}

// hostKeys holds the parsed Keys of a host.
type hostKeys struct{ keys, authorities, revoked []ssh.PublicKey }

func (h Host) parseKeys() (t hostKeys, err error) {
	for _, line := range h.Keys {
		list := &t.keys
		if rest, ok := strings.CutPrefix(line, "@cert-authority "); ok {
			list, line = &t.authorities, rest
		} else if rest, ok := strings.CutPrefix(line, "@revoked "); ok {
			list, line = &t.revoked, rest
		}
		key, _, options, rest, err := ssh.ParseAuthorizedKey([]byte(line))
		if err != nil || len(options) > 0 || len(rest) > 0 {
			return t, fault.New(fault.Invalid, "bad-host-key", "a host key of %s is not one SSH public key", h.Address).
				Do("write it like 'ssh-ed25519 AAAA…', or '@cert-authority ssh-ed25519 AAAA…' for a CA")
		}
		*list = append(*list, key)
	}
	if len(t.keys)+len(t.authorities) == 0 || len(h.Keys) > maxKeys {
		return t, fault.New(fault.Invalid, "bad-host-key", "%s needs a host key or an SSH CA, and at most %d keys", h.Address, maxKeys).
			Do("copy /etc/ssh/ssh_host_ed25519_key.pub from the host")
	}
	return t, nil
}

// algorithms returns the host key algorithms that the known keys can verify. A server might otherwise choose a key of
// another type.
func (t hostKeys) algorithms() (out []string) {
	for _, name := range ssh.SupportedAlgorithms().HostKeys {
		keyType := name
		if strings.HasPrefix(name, "rsa-sha2-") {
			keyType = ssh.KeyAlgoRSA
		}
		if strings.Contains(name, "-cert-") {
			if len(t.authorities) > 0 {
				out = slices.Insert(out, 0, name)
			}
		} else if slices.ContainsFunc(t.keys, func(k ssh.PublicKey) bool { return k.Type() == keyType }) {
			out = append(out, name)
		}
	}
	return out
}

func containsKey(list []ssh.PublicKey, key ssh.PublicKey) bool {
	return slices.ContainsFunc(list, func(k ssh.PublicKey) bool { return bytes.Equal(k.Marshal(), key.Marshal()) })
}

const hostKeyRemedy = "find out why the key changed; if the change is expected, give the new key with `csm node push add`, " +
	"or with `csm node push setup` for a jump host"

// verify accepts a known key, or a valid host certificate from a known CA for the name in address.
func (t hostKeys) verify(address string, shown ssh.PublicKey, now time.Time) error {
	key := shown
	cert, certified := shown.(*ssh.Certificate)
	if certified {
		key = cert.Key
	}
	switch {
	case containsKey(t.revoked, key) || certified && containsKey(t.revoked, cert.SignatureKey):
		return fault.New(fault.Refused, "host-key-revoked", "the host key %s of %s, or its CA, is revoked",
			ssh.FingerprintSHA256(key), address).Do("give the host a new key")
	case containsKey(t.keys, key):
		return nil
	case !certified:
		return fault.New(fault.Refused, "host-key-changed", "%s shows the unknown host key %s", address, ssh.FingerprintSHA256(key)).
			Do(hostKeyRemedy)
	}
	checker := ssh.CertChecker{Clock: func() time.Time { return now },
		IsHostAuthority: func(ca ssh.PublicKey, _ string) bool { return containsKey(t.authorities, ca) }}
	if err := checker.CheckHostKey(address, nil, cert); err != nil {
		return fault.Wrap(err, fault.Refused, "host-certificate", "the host certificate of %s is not valid", address).
			Do("have the known SSH CA sign the host's key for this name")
	}
	return nil
}

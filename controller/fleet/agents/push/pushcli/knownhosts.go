package pushcli

import (
	"cmp"
	"crypto/ed25519"
	"errors"
	"net"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const maxKnownHosts = 16 << 20

// parseHost reads [USER@]HOST[:PORT].
func parseHost(text string) (h api.SSHHost) {
	if at := strings.LastIndexByte(text, '@'); at >= 0 {
		h.User, text = text[:at], text[at+1:]
	}
	h.Address = text
	if _, _, err := net.SplitHostPort(text); err != nil {
		h.Address = net.JoinHostPort(strings.Trim(text, "[]"), "22")
	}
	return h
}

func hostText(h api.SSHHost) string { return strings.TrimPrefix(h.User+"@"+h.Address, "@") }

// knownHosts is the value of --known-hosts.
type knownHosts struct{ path string }

func knownHostsFlag(c *cobra.Command) *knownHosts {
	k := &knownHosts{}
	c.Flags().StringVar(&k.path, "known-hosts", "", "file with the host keys or the SSH CA (default ~/.ssh/known_hosts)")
	return k
}

// hosts parses hosts and finds their keys.
func (k *knownHosts) hosts(s *cli.Session, texts []string) ([]api.SSHHost, error) {
	out := []api.SSHHost{}
	for _, text := range texts {
		h := parseHost(text)
		var err error
		home := cmp.Or(s.Env("HOME"), s.Env("USERPROFILE"))
		if h.Keys, err = keysOf(cmp.Or(k.path, filepath.Join(home, ".ssh", "known_hosts")), h.Address); err != nil {
			return nil, err
		}
		out = append(out, h)
	}
	return out, nil
}

// keysOf returns the lines of a known_hosts file that apply to an address, without their host names. Like the library,
// it applies a revocation to all hosts.
func keysOf(path, address string) (keys []string, err error) {
	const remedy = "log in once with ssh and check the fingerprint, or name another file with --known-hosts"
	text, err := cli.ReadFile(strings.NewReader(""), path, maxKnownHosts)
	if err != nil {
		return nil, fault.From(err).Do(remedy)
	}
	check, err := knownhosts.New(path)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-known-hosts", "cannot read the host keys").Do("correct that line")
	}
	// The library has no look-up, but it lists the matching lines when it refuses a key.
	noKey, err := ssh.NewPublicKey(make(ed25519.PublicKey, ed25519.PublicKeySize))
	if err != nil {
		return nil, err
	}
	refusal, ok := errors.AsType[*knownhosts.KeyError](check(address, &net.TCPAddr{}, noKey))
	if !ok || len(refusal.Want) == 0 {
		return nil, fault.New(fault.Invalid, "unknown-host", "%s has no key for %.100s", path, address).Do(remedy)
	}
	for i, line := range strings.Split(string(text), "\n") {
		matches := slices.ContainsFunc(refusal.Want, func(k knownhosts.KnownKey) bool { return k.Line == i+1 })
		words := strings.Fields(line)
		switch {
		case len(words) >= 4 && (words[0] == "@revoked" || words[0] == "@cert-authority" && matches):
			keys = append(keys, words[0]+" "+words[2]+" "+words[3])
		case len(words) >= 3 && matches:
			keys = append(keys, words[1]+" "+words[2])
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys), nil
}

package settings

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/cassandra-security-manager/csm/controller/keys/hostkey"
	"github.com/cassandra-security-manager/csm/controller/ops/keyspaceapi"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// listenAddress is a configured address with its key in controller.yaml.
type listenAddress struct{ key, address string }

func (c *Config) listenAddresses() []listenAddress {
	all := []listenAddress{{"listen.api", c.Listen.API}, {"listen.agents", c.Listen.Agents},
		{"listen.cluster", c.Listen.Cluster}, {"listen.pki", c.Listen.PKI}}
	if c.Metrics != "" {
		all = append(all, listenAddress{"metrics", c.Metrics})
	}
	for i, g := range c.Gateways {
		all = append(all, listenAddress{fmt.Sprintf("gateways[%d].listen_metadata", i), g.ListenMetadata},
			listenAddress{fmt.Sprintf("gateways[%d].listen_cql", i), g.ListenCQL})
	}
	return all
}

// checkListen refuses addresses that cannot be opened on any host, alone or together.
func (c *Config) checkListen(p *config.Problems) {
	type socket struct {
		key, host string
		port      int
	}
	var taken []socket
	for _, l := range c.listenAddresses() {
		host, service, err := net.SplitHostPort(l.address)
		number := 0
		if err == nil {
			number, err = net.LookupPort("tcp", service)
		}
		if err != nil {
			p.Add(l.key, fmt.Sprintf("%.80q is not a listen address", l.address), "use host:port or :port, with a port up to 65535")
			continue
		}
		i := slices.IndexFunc(taken, func(s socket) bool { return s.port == number && hostsOverlap(s.host, host) })
		if i >= 0 && number != 0 { // for port 0 the kernel chooses a free one
			p.Add(l.key, fmt.Sprintf("port %d is also that of %s", number, taken[i].key), "give each of them a port of its own")
		}
		taken = append(taken, socket{l.key, host, number})
	}
}

func hostsOverlap(a, b string) bool {
	isWildcard := func(host string) bool { return host == "" || net.ParseIP(host).IsUnspecified() }
	return a == b || isWildcard(a) || isWildcard(b)
}

func (c *Config) checkLog(p *config.Problems) {
	if _, err := (term.Log{Level: c.Log.Level}).Logger(io.Discard); err != nil {
		addFault(p, "log.level", err)
	}
	if _, err := (term.Log{Format: c.Log.Format}).Logger(io.Discard); err != nil {
		addFault(p, "log.format", err)
	}
}

func (c *Config) checkLoginSources(p *config.Problems) {
	names := map[string]bool{}
	for i := range c.LDAP {
		c.LDAP[i].Check(p, fmt.Sprintf("ldap[%d]", i), names)
	}
	for i := range c.OIDC {
		c.OIDC[i].Check(p, fmt.Sprintf("oidc[%d]", i), names)
	}
}

func addFault(p *config.Problems, key string, err error) {
	f := fault.From(err)
	p.Add(key, f.Message, f.Remedy)
}

// maxSocketPath is the longest path of a Unix socket on Linux, in bytes (unix(7)).
const maxSocketPath = 107

// CheckStart finds what would stop `run` or `join`. It is the part of `config check` that other commands do not need.
// It changes nothing and contacts neither an HSM nor Vault.
//
// A file may be checked on a host that it is not meant for. Host-dependent findings are therefore problems only if
// data_dir holds a controller, and warnings otherwise.
func (c *Config) CheckStart(problems, warnings *config.Problems) {
	d := datadir.Dir(c.DataDir)
	if over := len(d.Socket()) - maxSocketPath; over > 0 {
		problems.Add("data_dir", fmt.Sprintf("is %d bytes too long for the socket that the controller opens in it", over),
			"use a shorter path")
	}
	if _, err := netip.ParseAddr(c.Advertise); err != nil && strings.Contains(c.Advertise, ":") {
		problems.Add("advertise", fmt.Sprintf("%.80q has a port, so no other controller can reach this one", c.Advertise),
			"write the host alone; the ports are those of listen")
	}
	for i, peer := range c.JoinPeers {
		if _, _, err := net.SplitHostPort(peer); err != nil {
			warnings.Add(fmt.Sprintf("join_peers[%d]", i), fmt.Sprintf("%.80q is not host:port", peer),
				"write it as csm1.example.net:9642")
		}
	}
	c.CheckSandbox(context.Background(), warnings)
	switch _, err := os.Stat(d.Path("node.json")); {
	case err == nil:
		c.checkHost(problems)
		c.checkInstallation(problems)
	case errors.Is(err, fs.ErrNotExist):
		c.checkHost(warnings)
		c.checkPassphraseFile(warnings)
	default:
		warnings.Add("data_dir", "its contents were not checked: "+err.Error(), "run the check as the owner of data_dir")
	}
}

// checkHost looks for the addresses and files that a start needs on this host.
func (c *Config) checkHost(p *config.Problems) {
	for _, l := range c.listenAddresses() {
		host, _, _ := net.SplitHostPort(l.address)
		if _, err := netip.ParseAddr(host); err != nil {
			continue
		}
		// Probe port 0, because the running controller holds the configured port.
		probe, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
		if err == nil {
			probe.Close()
		} else if errors.Is(err, syscall.EADDRNOTAVAIL) {
			p.Add(l.key, "this host has no address "+host, "use one that `ip address` lists, or :port for all")
		}
	}
	if _, err := UseVault(*c, slog.New(slog.DiscardHandler)); err != nil {
		addFault(p, "vault", err)
	}
	for i, source := range c.LDAP {
		if _, err := source.TLSConfig(); err != nil {
			addFault(p, fmt.Sprintf("ldap[%d].ca", i), err)
		}
	}
	for i, source := range c.OIDC {
		if _, err := source.TLSConfig(); err != nil {
			addFault(p, fmt.Sprintf("oidc[%d].ca", i), err)
		}
	}
	keyspaceapi.CheckFiles(c.Ledger.TLS, func(key string, err error) { p.Add(key, err.Error(), "give a PEM file that this user can read") })
	if _, err := c.Tracing.Roots(); err != nil {
		addFault(p, "tracing.ca", err)
	}
	c.S3.CheckHost(p)
	if err := c.APITLS.CheckFile(); err != nil {
		addFault(p, "api_tls.certificate", err)
	}
}

func (c *Config) checkPassphraseFile(p *config.Problems) {
	for _, s := range c.Seal.All() {
		if _, err := os.Stat(s.Path); s.Type == "passphrase" && err != nil {
			p.Add("seal", "the passphrase cannot be read: "+err.Error(), "write it into that file, with mode 0600")
		}
	}
}

// checkInstallation compares the configuration with the controller in data_dir.
func (c *Config) checkInstallation(p *config.Problems) {
	d := datadir.Dir(c.DataDir)
	if _, err := d.InstallationOf(c.Name); err != nil {
		addFault(p, "data_dir", err)
	}
	kek, err := ReadKEK(d, *c)
	if err != nil {
		if !slices.ContainsFunc(p.List(), func(known config.Problem) bool { return known.Key == "vault" }) {
			addFault(p, "seal", err)
		}
		return
	}
	kinds := c.Seal.kinds()
	switch {
	case !slices.ContainsFunc(kek.Seals(), func(kind string) bool { return slices.Contains(kinds, kind) }):
		p.Add("seal", "the key in data_dir is sealed by "+strings.Join(kek.Seals(), " and ")+", which the file does not name",
			"keep the old seal, and name the new one in seal.also for one start")
	case !slices.ContainsFunc(kinds, func(kind string) bool { return kind != "file" && kind != "passphrase" }):
		if err := kek.OpenBy(kinds...); isProblem(err) {
			addFault(p, "seal", err)
			return
		}
	}

	if _, err := d.ReadKey(); isProblem(err) {
		addFault(p, "data_dir", err)
	}
}

// isProblem is false for a host key that only the unit gets.
func isProblem(err error) bool {
	return err != nil && !fault.HasReason(err, hostkey.ReasonNoCredential)
}

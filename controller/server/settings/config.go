// Package settings is controller.yaml: its keys, defaults and checks, and the seals and the Vault that it names.
package settings

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/ldap"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/oidc"
	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/apps/gateway"
	"github.com/cassandra-security-manager/csm/controller/fleet/agents/push"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/ledger/archive/archivebucket"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/logfile"
	"github.com/cassandra-security-manager/csm/controller/pki/apitls"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing/otlp"
	"github.com/cassandra-security-manager/csm/controller/server/proxies"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Config is controller.yaml. Every key has a safe default but name, region and advertise. The comments of the fields are the
// reference for operators (docs/reference/configuration.md).
type Config struct {
	// Name of this controller, unique in the system.
	Name string `yaml:"name"`
	// Region of this controller. Issuing CAs belong to regions. With one data centre, `init` writes `default`.
	Region string `yaml:"region"`
	// Zone within the region, shown in lists of controllers.
	Zone string `yaml:"zone"`
	// `true`: the controllers choose it as one of the voters, or as a stand-by. `false`: it never votes and never
	// leads, and serves all else ([sizing.md](../guides/sizing.md#regions)).
	Votes bool `yaml:"votes"`
	// Host name or address, without a port, under which agents and other controllers reach this one.
	Advertise string `yaml:"advertise"`
	// Folder for keys, the Raft log and the state.
	DataDir string `yaml:"data_dir"`
	// A controller ends if a write to `data_dir` makes no progress for this long. At least 10s
	// ([sizing.md](../guides/sizing.md#a-slow-disk)).
	DiskStallLimit time.Duration `yaml:"disk_stall_limit"`
	// What encrypts this controller's key-encryption key on its disk.
	Seal SealConfig `yaml:"seal"`
	// Controllers that can let this one in, `host:9642`. `csm-controller join` uses them, and so does a controller whose
	// `advertise` has changed.
	JoinPeers []string `yaml:"join_peers"`
	// Listen addresses, `host:port` or `:port`.
	Listen Listen `yaml:"listen"`
	// Load balancers that may name the address of a client ([api-port.md](../guides/api-port.md#client-addresses-behind-a-load-balancer)).
	TrustedProxies proxies.Config `yaml:"trusted_proxies"`
	// The certificate that browsers and other clients without a pin get on the API port ([api-port.md](../guides/api-port.md)).
	APITLS apitls.Config `yaml:"api_tls"`
	// Gateways that run inside this controller ([applications.md](../guides/applications.md#run-a-gateway-in-production)).
	Gateways []gateway.Config `yaml:"gateways"`
	// Listen address of Prometheus metrics. Empty: no metrics.
	Metrics string `yaml:"metrics"`
	// Raft timers: `lan` for round trips up to 10 ms between controllers, `wan` up to 150 ms.
	Timers string `yaml:"timers"`
	// Base URL of revocation lists and CA certificates, or up to three with commas between them. It is written into
	// certificates. Default: this controller and others of the system, with the port of `listen.pki`.
	PKIURL string `yaml:"pki_url"`
	// Issuers made from now on also name the OCSP responder in certificates, at the same addresses. See
	// docs/guides/revocation.md before you set it.
	PKIOCSP bool `yaml:"pki_ocsp"`
	// A controller that has been cut off from the quorum for this long signs no new revocation lists and OCSP responses. At least 1m.
	PKIMaxStateAge time.Duration `yaml:"pki_max_state_age"`
	// The leader replaces issuing CAs before they cut the lifetime of certificates short, and rotates the system CA.
	// `false` on every controller leaves that to you.
	CARenewal bool `yaml:"ca_renewal"`
	// Passwords, sessions and second factors ([logins.md](../guides/logins.md)). Use the same values on all controllers.
	Login login.Config `yaml:"login"`
	// LDAP directories and Active Directory domains whose users can log in ([logins.md](../guides/logins.md#ldap)).
	LDAP []ldap.Config `yaml:"ldap"`
	// OpenID Connect providers whose users can log in.
	OIDC []oidc.Config `yaml:"oidc"`
	// Where certificates and audit events are stored ([sizing.md](../guides/sizing.md#move-the-ledger-to-cassandra)).
	Ledger keyspace.Config `yaml:"ledger"`
	// Backups that this controller writes.
	Backup backup.Config `yaml:"backup"`
	// A further copy of the archive, in a bucket ([backup.md](../guides/backup.md#back-up-to-s3)).
	Archive archivebucket.Config `yaml:"archive"`
	// The S3-compatible store that holds the buckets of `backup` and `archive`.
	S3 s3.Config `yaml:"s3"`
	// `true`: grave changes, such as a freeze or a shred, need the hash of their plan from every client, not only from `csm`
	// ([access.md](../guides/access.md#approvals)).
	RequirePlan bool `yaml:"require_plan"`
	// Nodes that are reached over SSH ([agent.md](../guides/agent.md#run-the-agent-over-ssh)).
	Push push.Config `yaml:"push"`
	// How tenants are created.
	Tenants tenant.Config `yaml:"tenants"`
	// Limits that stop a client in a loop. Use the same values on all controllers.
	Limits Limits `yaml:"limits"`
	// Limits of the store that holds the signing keys, and programs that reach other CAs.
	Signer SignerConfig `yaml:"signer"`
	// HSMs that this controller can use.
	HSM hsm.Config `yaml:"hsm"`
	// HashiCorp Vault or OpenBao.
	Vault vault.Config `yaml:"vault"`
	// A copy of the audit log as JSON lines ([notifications.md](../guides/notifications.md#a-file-or-stdout)).
	AuditLog logfile.Config `yaml:"audit_log"`
	// OpenTelemetry traces ([monitoring.md](../guides/monitoring.md#tracing)).
	Tracing otlp.Config `yaml:"tracing"`
	// The controller's log, on stderr.
	Log term.Log `yaml:"log"`

	// IsTrial is set by `csm-controller dev`. No file can set it.
	IsTrial bool `yaml:"-"`
}

// SignerConfig holds the limits of the store of the signing keys, for this controller.
type SignerConfig struct {
	// Signatures per second that this controller may ask for, 0.1 to 100000. Requests above it wait, and the one that
	// replaces the certificate that expires first is served first. Default: no limit.
	RateLimit float64 `yaml:"rate_limit"`
	// Programs that pass requests to a CA outside CSM ([signers.md](../guides/signers.md#a-command)). Use the same list on all controllers.
	Commands []signer.CommandConfig `yaml:"commands"`
}

func (c SignerConfig) check(p *config.Problems) {
	signer.CheckCommands(p, "signer.commands", c.Commands)
	if c.RateLimit != 0 && (c.RateLimit < 0.1 || c.RateLimit > 100_000) {
		p.Add("signer.rate_limit", fmt.Sprintf("%g is no rate", c.RateLimit),
			"use signatures a second, 0.1 to 100000, or leave it out: then there is no limit")
	}
}

// Listen are the listen addresses.
type Listen struct {
	// REST, for `csm` and other clients of administrators.
	API string `yaml:"api"`
	// Agents, over gRPC.
	Agents string `yaml:"agents"`
	// The other controllers: Raft, forwarding and gossip.
	Cluster string `yaml:"cluster"`
	// Revocation lists and CA certificates, over plain HTTP, for anyone.
	PKI string `yaml:"pki"`
}

// DefaultConfig has every default filled in.
func DefaultConfig() Config {
	return Config{
		Zone:      "default",
		Votes:     true,
		DataDir:   "/var/lib/csm",
		Seal:      SealConfig{Type: "file"},
		Listen:    Listen{API: ":9640", Agents: ":9641", Cluster: ":9642", PKI: ":9643"},
		APITLS:    apitls.DefaultConfig(),
		Metrics:   "127.0.0.1:9644",
		CARenewal: true,
		Timers:    "lan",
		Limits:    defaultLimits(),
		Push:      push.DefaultConfig(),
		Ledger:    keyspace.DefaultConfig(),
		Backup:    backup.DefaultConfig(),
		Vault:     vault.DefaultConfig(),
		Login:     login.DefaultConfig(),
		Tracing:   otlp.DefaultConfig(),
		Log:       term.Log{Level: "info", Format: "json"},

		RequirePlan:    true,
		DiskStallLimit: consensus.DefaultStallLimit,
		PKIMaxStateAge: revocation.DefaultMaxStateAge,
	}
}

// Check reports every problem in the configuration and fills in derived values. It implements config.Checker.
func (c *Config) Check(p *config.Problems) {
	for _, id := range []struct{ key, value string }{{"name", c.Name}, {"region", c.Region}, {"zone", c.Zone}} {
		if resource.CheckID(id.key, id.value) != nil {
			p.Add(id.key, fmt.Sprintf("%.80q is not a valid name", id.value), "use lower-case letters, digits, '.', '-' and '_'")
		}
	}
	if c.Advertise == "" || strings.ContainsAny(c.Advertise, "/ []") {
		p.Add("advertise", fmt.Sprintf("%.80q is not a host name or address", c.Advertise),
			"give the name under which agents and other controllers reach this one")
	}
	if !filepath.IsAbs(c.DataDir) {
		p.Add("data_dir", fmt.Sprintf("%.80q is not an absolute path", c.DataDir), "for example data_dir: /var/lib/csm")
	}
	if c.DiskStallLimit < 10*time.Second {
		p.Add("disk_stall_limit", fmt.Sprintf("%s is too short", c.DiskStallLimit), "use at least 10s, or leave it out")
	}
	c.checkListen(p)
	c.TrustedProxies.Check(p)
	c.APITLS.Check(p, c.Advertise)
	gateway.Check(p, c.Gateways)
	c.checkLog(p)
	c.Tracing.Check(p)
	c.AuditLog.Check(p, c.DataDir)
	if c.Timers != "lan" && c.Timers != "wan" {
		p.Add("timers", fmt.Sprintf("%.40q is no set of timers", c.Timers), "use lan (controllers within 10 ms) or wan (within 150 ms)")
	}
	c.checkSeal(p)
	c.Backup.Check(p)
	c.Archive.Check(p)
	c.S3.Check(p, c.Backup.UsesBucket() || s3.IsLocation(c.Archive.To))
	c.Push.Check(p)
	c.Ledger.Check(p)
	c.Limits.check(p)
	c.Signer.check(p)
	c.Login.Check(p)
	c.checkLoginSources(p)
	c.HSM.Check(p)
	c.checkVault(p)
	c.CheckPKI(p)
}

// port is the port of one of our own listen addresses.
func port(addr string) string {
	_, p, _ := net.SplitHostPort(addr)
	return p
}

// ClusterAddress is where the other controllers reach this one.
func (c *Config) ClusterAddress() string {
	return net.JoinHostPort(c.Advertise, port(c.Listen.Cluster))
}

// APIAddress is where clients reach this controller's REST API.
func (c *Config) APIAddress() string { return net.JoinHostPort(c.Advertise, port(c.Listen.API)) }

// AgentsAddress is where agents reach this controller.
func (c *Config) AgentsAddress() string { return net.JoinHostPort(c.Advertise, port(c.Listen.Agents)) }

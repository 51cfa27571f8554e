// Package config defines and validates the agent's configuration, agent.yaml. This local file limits what the agent may
// do: no controller can raise the mode or name a command, a folder or a port.
package config

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// DefaultMode changes nothing on the host.
const DefaultMode = "observe"

func besideConfig(name string) string { return filepath.Join(filepath.Dir(DefaultPath), name) }

// Config is agent.yaml. The comments of the fields are the reference for operators (docs/reference/configuration.md).
type Config struct {
	// Addresses of controllers, `host:9641`. One is enough; with all of them the agent still connects when one is down.
	Controllers []string `yaml:"controllers"`
	// Region of this host. The agent prefers its controllers. Default: the region with the name of the node's data centre, else the nearest
	// ([sizing.md](../guides/sizing.md#regions)).
	Region string `yaml:"region"`
	// Fingerprint of the system CA, `sha256:…`. The agent needs it only to join.
	Pin string `yaml:"pin"`
	// Cluster that the node joins: a short name like `prod-eu`, or a full name.
	Cluster string `yaml:"cluster"`
	// How the agent proves to the controllers, once, that it may join.
	Join Join `yaml:"join"`
	// What the agent may do: `observe` changes nothing, `stage` prepares and shows, `manage` installs certificates. No controller can
	// raise it. A running agent obeys a lower mode at once and a higher one after a restart.
	Mode string `yaml:"mode"`
	// The Cassandra instances of this host, usually one.
	Cassandra []Instance `yaml:"cassandra"`
	// Folder for the agent's identity, its journals, old stores and the status file.
	StateDir string `yaml:"state_dir"`
	// Socket on which systemd starts the helper that reloads Cassandra. The packaged unit sets it by `CSM_RELOAD_SOCKET`. Default: the
	// agent starts the helper itself.
	ReloadSocket string `yaml:"reload_socket"`
	// Socket on which systemd starts the helper that closes old internode connections. The packaged unit sets it by `CSM_LINKS_SOCKET`.
	// Default: the agent starts the helper itself, with the rights of its own user.
	LinksSocket string `yaml:"links_socket"`
	// Socket on which systemd starts the helper that edits cassandra.yaml and runs the restart hook, as root. The packaged unit sets it by
	// `CSM_RESTART_SOCKET`. Default: the agent starts the helper itself, with the rights of its own user.
	RestartSocket string `yaml:"restart_socket"`
	// While this file exists, the agent changes nothing on the node. `csm-agent hold REASON` writes it.
	HoldFile string `yaml:"hold_file"`
	// The search for certificates on this host.
	Scan Scan `yaml:"scan"`
	// The agent's log, on stderr.
	Log term.Log `yaml:"log"`
}

// Join says by what evidence an identity is asked for.
type Join struct {
	// `token`: a one-time token. `possession`: the key that Cassandra uses today, under a CA that is registered with the cluster.
	// `kubernetes`: the service account token of the pod ([kubernetes.md](../guides/kubernetes.md)).
	Method string `yaml:"method"`
	// File that holds the token. It is not needed after the join.
	File string `yaml:"file"`
	// Short name that the node asks for when it joins by `possession`. Default: the host name.
	Node string `yaml:"node"`
}

// Instance is one Cassandra on this host.
type Instance struct {
	// Name of the instance, also of its folder in `state_dir`. Needed where there are several. Default: `cassandra`.
	Name string `yaml:"name"`
	// Path of cassandra.yaml.
	Config string `yaml:"config"`
	// Folder against which Cassandra resolves relative paths. Default: the working directory of the running Cassandra.
	WorkDir string `yaml:"work_dir"`
	// Folders in which the agent may write stores, besides /etc/cassandra/tls.
	StoreRoots []string `yaml:"store_roots"`
	// The management port, which nodetool uses.
	JMX JMX `yaml:"jmx"`
	// What the agent reads over CQL: connected clients, streams, repairs, and whether ranges of other nodes answer.
	CQL CQL `yaml:"cql"`
	// How Cassandra is made to read its stores again.
	Reload Reload `yaml:"reload"`
	// `true`: a migration may edit the TLS options in cassandra.yaml. New stores go into the first of `store_roots`, else into
	// /etc/cassandra/tls.
	ManageYAML bool `yaml:"manage_yaml"`
	// `true`: if cassandra.yaml loses a protection that the cluster requires, the agent writes it again without a request, and so does
	// `csm-agent ensure --before-start`. It needs `manage_yaml`.
	RepairYAML bool `yaml:"repair_yaml"`
	// Local programs that a migration may call.
	Hooks Hooks `yaml:"hooks"`
	// Cassandra's log, in which a migration reads whether links are encrypted. Default: system.log in the folder that the command line
	// of Cassandra names. The audit log is expected in the folder `audit` beside it, unless cassandra.yaml has `audit_logs_dir`.
	LogFile string `yaml:"log_file"`
	// Medusa's configuration file, which `manage_yaml` lets the agent edit ([tools.md](../guides/tools.md#medusa)).
	// Default: /etc/medusa/medusa.ini, which the agent edits only if it has one instance.
	MedusaConfig string `yaml:"medusa_config"`
	// Overrides the common `join` for this instance.
	Join Join `yaml:"join"`
}

// CQL is how the agent reads from the instance over its CQL port. Without a login, a node that asks for none is read all the same.
type CQL struct {
	// `vault`: the controllers get a short-lived login from Vault for the agent ([vault.md](../guides/vault.md)).
	// Default: `username` and `password`, if there are any.
	Login string `yaml:"login"`
	// Role to log in with, where Cassandra asks for a login. It needs only SELECT; [agent.md](../guides/agent.md) lists the tables.
	Username string `yaml:"username"`
	// Where the role's password is: `file:/path`, `env:NAME` or `credential:NAME` (systemd). Never the password itself.
	Password config.Reference `yaml:"password"`
	// Table that shows whether ranges of other nodes can be read, `keyspace.table`. The agent reads at most one row of it for each node.
	// Default: `system_distributed.view_build_status`.
	Table string `yaml:"table"`
	// Interval between two looks, at least 10m. Controllers may ask in between. Default: `1h`.
	Every time.Duration `yaml:"every"`
	// `true`: never connect over CQL.
	Off bool `yaml:"off"`
}

// JMX is where nodetool, or what takes its place, finds the instance.
type JMX struct {
	// Address of the port. Default: where the running Cassandra listens, or `127.0.0.1`.
	Host string `yaml:"host"`
	// Port number. Default: that of the running Cassandra, or `7199`.
	Port int `yaml:"port"`
	// User to log in with, where JMX asks for a login. Needs `password_file`.
	User string `yaml:"user"`
	// File with lines of `user password`, readable by the agent's user alone. nodetool reads it itself, so no password
	// stands on a command line.
	PasswordFile string `yaml:"password_file"`
	// `true`: use TLS, set up by `~/.cassandra/nodetool-ssl.properties` of the user who runs nodetool.
	TLS bool `yaml:"tls"`
}

// Reload is how the instance is made to read its stores again; the default is nodetool reloadssl.
type Reload struct {
	// `auto`: ask Cassandra over JMX without a program; where that does not work (TLS), run nodetool, or CSM's own JMX
	// client where there is no nodetool. `nodetool`: run `nodetool reloadssl`. `jmx`: as `auto`, without nodetool.
	// `poll`: wait until Cassandra looks at its files by itself, ten minutes and more. Default: `auto`.
	Way string `yaml:"way"`
	// Path of the `java` that runs CSM's own JMX client. Default: found on the host.
	Java string `yaml:"java"`
	// Program and arguments to run instead of `nodetool reloadssl`.
	Command []string `yaml:"command"`
	// Working directory of the commands. Default: that of the helper.
	Dir string `yaml:"dir"`
	// The whole environment of the commands, `NAME=value`. Default: PATH, HOME and the Java and Cassandra homes of the helper.
	Env []string `yaml:"env"`
	// Time after which a reload is killed. Default: `30s`.
	Timeout time.Duration `yaml:"timeout"`
	// Command that prints what `nodetool status` prints. Needed only where `command` does not end in reloadssl.
	Ring []string `yaml:"ring"`
	// Command that prints what `nodetool netstats` prints. Needed only where `command` does not end in reloadssl.
	Netstats []string `yaml:"netstats"`
	// Socket of this instance's own helper, instead of the common `reload_socket`.
	Socket string `yaml:"socket"`
}

// Scan says where certificates are looked for, and how often without a change.
type Scan struct {
	// Files and folders to search, besides the folder of cassandra.yaml and the stores that it names. 20,000 files are read at most, 16
	// folders deep; of more than 2,000 certificates the most urgent are told.
	Roots []string `yaml:"roots"`
	// Interval between two full searches, at least 1h. Changes of stores are seen at once.
	Every time.Duration `yaml:"every"`
}

// Defaults is what an empty file means.
func Defaults() Config {
	return Config{Mode: DefaultMode, StateDir: DefaultStateDir, HoldFile: defaultHoldFile,
		Join: Join{Method: "token"}, Scan: Scan{Every: 24 * time.Hour}, Log: term.Log{Level: "info", Format: "json"}}
}

// Check finds what cannot work; the loader calls it.
func (c *Config) Check(p *config.Problems) {
	if c.AgentMode() == agentv1.Mode_MODE_UNSPECIFIED {
		p.Add("mode", fmt.Sprintf("%q is not a mode", c.Mode), "write observe (changes nothing), stage (prepares) or manage (acts)")
	}
	for i, a := range c.Controllers {
		if h, port, err := net.SplitHostPort(a); err != nil || h == "" || port == "" {
			p.Add(fmt.Sprintf("controllers[%d]", i), fmt.Sprintf("%q is not host:port", a), "write it as csm1.example.net:9641")
		}
	}
	if c.Region != "" {
		if err := resource.CheckID("region", c.Region); err != nil {
			p.Add("region", err.Error(), "write it as the controllers do; `csm status` lists the regions")
		}
	}
	if c.Pin != "" {
		if _, err := identity.ParsePin(c.Pin); err != nil {
			p.Add("pin", err.Error(), "copy the pin that `csm cluster join-command` prints")
		}
	}
	if c.StateDir == "" || !filepath.IsAbs(c.StateDir) {
		p.Add("state_dir", "the state folder is not an absolute path", "write "+DefaultStateDir)
	}
	if c.HoldFile == "" || !filepath.IsAbs(c.HoldFile) {
		p.Add("hold_file", "the path of the HOLD file is not absolute", "write "+defaultHoldFile)
	}
	if c.ReloadSocket != "" && !filepath.IsAbs(c.ReloadSocket) {
		p.Add("reload_socket", "the path of the helper's socket is not absolute", "write /run/csm-agent/reload.sock, or leave it out")
	}
	if c.LinksSocket != "" && !filepath.IsAbs(c.LinksSocket) {
		p.Add("links_socket", "the path of the helper's socket is not absolute", "write /run/csm-agent/links.sock, or leave it out")
	}
	if c.RestartSocket != "" && !filepath.IsAbs(c.RestartSocket) {
		p.Add("restart_socket", "the path of the helper's socket is not absolute", "write /run/csm-agent/restart.sock, or leave it out")
	}
	if c.Scan.Every < time.Hour {
		p.Add("scan.every", "scanning more often than each hour costs more than it tells",
			"write 24h; changes in store folders are seen at once")
	}
	checkJoin(p, "join", c.Join)
	names, paths := map[string]bool{}, map[string]bool{}
	for i, in := range c.Cassandra {
		key := fmt.Sprintf("cassandra[%d]", i)
		in.check(p, key)
		if n := in.StateName(); names[n] {
			p.Add(key+".name", fmt.Sprintf("a second instance is named %q", n), "give each instance a name of its own")
		} else {
			names[n] = true
		}
		if paths[in.Config] {
			p.Add(key+".config", "the same cassandra.yaml stands twice", "remove one entry")
		}
		paths[in.Config] = true
	}
	if _, err := c.Log.Logger(discard{}); err != nil {
		p.Add("log", err.Error(), "levels are debug, info, warn, error; formats json and text")
	}
}

type discard struct{}

func (discard) Write(b []byte) (int, error) { return len(b), nil }

func checkJoin(p *config.Problems, key string, j Join) {
	if j.Method != "" && j.Method != "token" && j.Method != "possession" && j.Method != "kubernetes" {
		p.Add(key+".method", fmt.Sprintf("%q is not a way to join", j.Method), "write token, possession or kubernetes")
	}
	if j.Node != "" {
		if err := resource.CheckID("node", j.Node); err != nil {
			p.Add(key+".node", err.Error(), "write a short name like n7")
		}
	}
	if j.File != "" && !filepath.IsAbs(j.File) {
		p.Add(key+".file", "the path of the token is not absolute", "write "+besideConfig("join.token"))
	}
}

func (in Instance) check(p *config.Problems, key string) {
	if in.Config == "" || !filepath.IsAbs(in.Config) {
		p.Add(key+".config", "the path of cassandra.yaml is missing or not absolute", "write config: "+exampleYAML)
	}
	for i, r := range in.StoreRoots {
		k := fmt.Sprintf("%s.store_roots[%d]", key, i)
		if !filepath.IsAbs(r) || filepath.Clean(r) == string(filepath.Separator) {
			p.Add(k, fmt.Sprintf("%q cannot be a store folder", r), "name the folder that holds keystore and truststore and little else")
		}
	}
	if strings.ContainsAny(in.Name, `/\`) || strings.HasPrefix(in.Name, ".") || len(in.Name) > 63 || in.Name == "metrics" {
		p.Add(key+".name", fmt.Sprintf("%.80q cannot be the name of a folder", in.Name), "use letters, digits and dashes")
	}
	if in.JMX.Port < 0 || in.JMX.Port > 65535 {
		p.Add(key+".jmx.port", fmt.Sprintf("%d is not a port", in.JMX.Port), "write 7199")
	}
	if (in.JMX.User == "") != (in.JMX.PasswordFile == "") {
		p.Add(key+".jmx", "a login of JMX needs user and password_file", "write both, or neither")
	}
	if in.JMX.PasswordFile != "" && !filepath.IsAbs(in.JMX.PasswordFile) {
		p.Add(key+".jmx.password_file", "the path of the password file is not absolute",
			"write "+besideConfig("jmx.password")+", with a line `user password`, mode 0400")
	}
	if strings.HasPrefix(in.JMX.User, "-") || strings.HasPrefix(in.JMX.Host, "-") {
		p.Add(key+".jmx", "a host or user cannot begin with a dash", "write the host and the user of JMX")
	}
	in.CQL.check(p, key+".cql")
	if len(in.Reload.Command) > 0 && in.Reload.Command[0] == "" {
		p.Add(key+".reload.command", "the command has no program", "write [nodetool, reloadssl], or leave it out")
	}
	in.Reload.checkWay(p, key+".reload")
	if in.Reload.Socket != "" && !filepath.IsAbs(in.Reload.Socket) {
		p.Add(key+".reload.socket", "the path of the helper's socket is not absolute", "write /run/csm-agent/reload.sock, or leave it out")
	}
	if in.Reload.Timeout < 0 {
		p.Add(key+".reload.timeout", "a command cannot end before it begins", "write 30s")
	}
	in.checkRestart(p, key)
	checkJoin(p, key+".join", in.Join)
}

func (r Reload) checkWay(p *config.Problems, key string) {
	switch w := reload.Way(r.Way); {
	case w != "" && w != reload.Auto && w != reload.Nodetool && w != reload.JMX && w != reload.Poll:
		p.Add(key+".way", fmt.Sprintf("%.40q is not a way to reload", r.Way), "write auto, nodetool, jmx or poll")
	case (w == reload.JMX || w == reload.Poll) && len(r.Command) > 0:
		p.Add(key+".command", "a command stands beside way: "+r.Way+", which runs none", "remove one of the two")
	}
	if r.Java != "" && !filepath.IsAbs(r.Java) {
		p.Add(key+".java", "the path of Java is not absolute", "write /usr/lib/jvm/java-17-openjdk-amd64/bin/java, or leave it out")
	}
}

// Polls reports whether only Cassandra's own poll reloads the stores.
func (r Reload) Polls() bool { return reload.Way(r.Way) == reload.Poll }

var tableName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]{0,47}\.[A-Za-z][A-Za-z0-9_]{0,47}$`)

// LoginVault is the value of cql.login for logins that the controllers get from Vault.
const LoginVault = "vault"

func (c CQL) check(p *config.Problems, key string) {
	if c.Login != "" && c.Login != LoginVault {
		p.Add(key+".login", fmt.Sprintf("%.40q is not a source of logins", c.Login),
			"write vault, or leave it out and write username and password")
	}
	if c.Login != "" && c.Username != "" {
		p.Add(key+".login", "stands beside username and password", "remove one of the two")
	}
	if (c.Username == "") != (c.Password == "") {
		p.Add(key, "a login of CQL needs username and password", "write both, or neither")
	}
	if len(c.Username) > 128 {
		p.Add(key+".username", "the name of the role is longer than 128 bytes", "write the role's name")
	}
	if _, err := config.ParseReference(string(c.Password)); err != nil {
		p.Add(key+".password", err.Message, "write file:/etc/csm/cql.password, credential:NAME or env:NAME")
	}
	if c.Table != "" && !tableName.MatchString(c.Table) {
		p.Add(key+".table", fmt.Sprintf("%.100q is not keyspace.table", c.Table), "write keyspace.table, or leave it out")
	}
	if c.Every != 0 && c.Every < 10*time.Minute {
		p.Add(key+".every", "looking more often than each ten minutes costs more than it tells",
			"write 1h, or leave it out: controllers ask when they need to know")
	}
}

// ForRun finds what is missing to run, which `inspect` and `hold` do not need.
func (c *Config) ForRun(p *config.Problems) {
	if len(c.Controllers) == 0 {
		p.Add("controllers", "no controller is named", "write controllers: [csm1.example.net:9641, csm2.example.net:9641]")
	}
	if len(c.Cassandra) == 0 {
		p.Add("cassandra", "no Cassandra is named", "write cassandra: [{config: "+exampleYAML+"}]")
	}
}

// AgentMode returns the mode as a protocol value, or unspecified if it is invalid.
func (c *Config) AgentMode() agentv1.Mode {
	switch c.Mode {
	case "observe":
		return agentv1.Mode_MODE_OBSERVE
	case "stage":
		return agentv1.Mode_MODE_STAGE
	case "manage":
		return agentv1.Mode_MODE_MANAGE
	}
	return agentv1.Mode_MODE_UNSPECIFIED
}

// JoinFor returns the join settings of one instance.
func (c *Config) JoinFor(in Instance) Join {
	j := c.Join
	if in.Join.Method != "" {
		j.Method = in.Join.Method
	}
	if in.Join.File != "" {
		j.File = in.Join.File
	}
	if in.Join.Node != "" {
		j.Node = in.Join.Node
	}
	return j
}

// StateName is the instance's folder within the state folder.
func (in Instance) StateName() string {
	if in.Name == "" {
		return "cassandra"
	}
	return in.Name
}

// Socket is where the reload helper of the instance listens; empty when the agent starts it.
func (c *Config) Socket(in Instance) string {
	if in.Reload.Socket != "" {
		return in.Reload.Socket
	}
	return c.ReloadSocket
}

// Folder is the instance's part of the state folder.
func (c *Config) Folder(in Instance) string { return filepath.Join(c.StateDir, in.StateName()) }

// ReadOptions are how cassandra.yaml of the instance is read.
func (in Instance) ReadOptions() cassandra.Options {
	return cassandra.Options{Roots: append([]string{cassandra.DefaultRoot}, in.StoreRoots...), WorkDir: in.WorkDir}
}

// Command is the fixed reload command of the instance.
func (in Instance) Command() reload.Command {
	port := uint16(in.JMX.Port)
	c := reload.ByNodetool(cmp.Or(in.JMX.Host, "127.0.0.1"), cmp.Or(port, cassandra.DefaultJMXPort), in.JMX.login()...)
	c.Way, c.Java = cmp.Or(reload.Way(in.Reload.Way), reload.Auto), in.Reload.Java
	if in.JMX.Host == "" || port == 0 {
		c.FindJMX = func() (string, uint16) {
			running := cassandra.RunningJMX(procfs.Host, in.Config, os.Getuid(), port)
			return cmp.Or(in.JMX.Host, running.Addr().String()), running.Port()
		}
	}
	if in.JMX.User == "" {
		c.LoginFile = in.JMXLoginFile()
	}
	if len(in.Reload.Command) > 0 {
		c = reload.Command{Path: in.Reload.Command[0], Args: in.Reload.Command[1:]}
	}
	c.Dir, c.Env, c.Timeout, c.Ring, c.Netstats = in.Reload.Dir, in.Reload.Env, in.Reload.Timeout, in.Reload.Ring, in.Reload.Netstats
	return c
}

// login returns nodetool's arguments for TLS and login.
func (j JMX) login() (args []string) {
	if j.TLS {
		args = append(args, "--ssl")
	}
	if j.User != "" {
		args = append(args, "-u", j.User, "-pwf", j.PasswordFile)
	}
	return args
}

// Commands are the commands of all instances, by the path of cassandra.yaml: what the reload helper may run.
func (c *Config) Commands() map[string]reload.Command {
	out := map[string]reload.Command{}
	for _, in := range c.Cassandra {
		cmd := in.Command()
		cmd.Home = filepath.Join(c.Folder(in), "nodetool")
		out[in.Config] = cmd
	}
	return out
}

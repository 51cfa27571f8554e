// Package cli is the base of csm, the administrators' command line. It uses only the REST API. It owns the contexts in
// the user's configuration, the output formats, and the confirmation of irreversible commands.
//
// -o json prints the resource as REST returned it. Every change can be checked with --dry-run. A command that stops or
// removes something runs only after the user types its name or gives its plan's hash. If a controller is unreachable,
// the client tries the next one, without applying a change twice.
package cli

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// App holds the flags that every command has.
type App struct {
	context, tenant, Cluster string
	servers                  []string
	pin, caFile, cert, key   string
	apiKeyFile               string
	Wait, DryRun, Yes        bool
	Plan, Reason             string
	consistent               bool
	// leavesTenant is true if -T names one tenant, and not the default of the context or the environment.
	leavesTenant bool
}

// Root returns the csm command with the given top-level commands.
func Root(nouns ...func(*App) *cobra.Command) *cobra.Command {
	a := &App{}
	root := term.Root("csm", "Manage certificates and keys of Apache Cassandra",
		"A context names the controllers and your credentials. Contexts are in ~/.config/csm/config.yaml; see `csm context`.", "")
	f := root.PersistentFlags()
	f.StringVar(&a.context, "context", "", "context to use (CSM_CONTEXT)")
	f.StringVarP(&a.tenant, "tenant", "T", "", "tenant (CSM_TENANT)")
	f.StringVarP(&a.Cluster, "cluster", "c", "", "cluster (CSM_CLUSTER)")
	f.StringSliceVar(&a.servers, "server", nil, "controllers to ask, https://host:9640 (CSM_SERVER)")
	f.StringVar(&a.pin, "ca-pin", "", "pin of the system CA, sha256:… (CSM_CA_PIN)")
	f.StringVar(&a.caFile, "ca-file", "", "CAs of the API port's certificate, instead of a pin: a file, or system (CSM_CA_FILE)")
	f.StringVar(&a.cert, "cert", "", "file of your client certificate, PEM (CSM_CERT)")
	f.StringVar(&a.key, "key", "", "file with the key of your client certificate, PEM (CSM_KEY)")
	f.StringVar(&a.apiKeyFile, "api-key-file", "", "file with an API key (CSM_API_KEY_FILE, or the key itself in CSM_API_KEY)")
	f.BoolVar(&a.Wait, "wait", false, "wait until the command has finished, and show progress")
	f.BoolVar(&a.DryRun, "dry-run", false, "check and show what would happen; change nothing")
	f.StringVar(&a.Plan, "plan", "", "hash of the plan that --dry-run printed")
	f.StringVar(&a.Reason, "reason", "", "reason, for the audit log")
	f.BoolVar(&a.Yes, "yes", false, "answer yes to questions (freeze, remove and retire need --plan instead)")
	f.BoolVar(&a.consistent, "consistent", false, "read the current state, even if the controller is behind")
	root.AddCommand(a.contextCommand(), a.whoamiCommand(), a.getCommand(), a.apiCommand())
	for _, noun := range nouns {
		root.AddCommand(noun(a))
	}
	a.completeNames(root)
	return root
}

// Pick returns the first non-empty value. Callers pass flag, environment and context, in that order.
func Pick(values ...string) string {
	for _, v := range values {
		if v != "" {
			return v
		}
	}
	return ""
}

// configPath is where contexts are kept.
func configPath(env func(string) string) string {
	if p := env("CSM_CONFIG"); p != "" {
		return p
	}
	if d := env("XDG_CONFIG_HOME"); d != "" {
		return filepath.Join(d, "csm", "config.yaml")
	}
	home := env("HOME")
	if home == "" {
		home, _ = os.UserHomeDir()
	}
	return filepath.Join(home, ".config", "csm", "config.yaml")
}

// Session is one command's connection to the controllers.
type Session struct {
	*App
	*term.Global
	Cmd    *cobra.Command
	Client *client
	Target Context
	// intended holds the changes of a dry run, which are shown after the controller has validated them.
	intended []Change
	// confirmed is set once the user has confirmed the command.
	confirmed bool
	accepted  *acceptedPlan
	// stdinLines is set by the first call of StdinLines.
	stdinLines *textfile.Lines
}

// Open reads the context and prepares the client.
func (a *App) Open(cmd *cobra.Command) (*Session, error) {
	g := term.Of(cmd)
	c, err := a.Resolve(g.Env)
	if err != nil {
		return nil, err
	}
	b, err := a.chooseBearer(c, g.Env)
	if err != nil {
		return nil, err
	}
	if b != nil {
		c.Auth = Auth{}
	}
	return a.open(cmd, c, b)
}

func (a *App) open(cmd *cobra.Command, c Context, b *bearer) (*Session, error) {
	g := term.Of(cmd)
	cl, err := newClient(c, g)
	if err != nil {
		return nil, err
	}
	cl.Reason, cl.bearer = a.Reason, b
	g.ImpliedTenant = c.Tenant
	return &Session{App: a, Global: g, Cmd: cmd, Client: cl, Target: c}, nil
}

// Run sets c to call do with an open Session, and returns c.
func (a *App) Run(c *cobra.Command, do func(s *Session, args []string) error) *cobra.Command {
	c.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := a.Open(cmd)
		if err != nil {
			return err
		}
		if err := do(s, args); err != nil {
			s.addTenantToRemedy(err)
			return err
		}
		s.showPlans()
		return nil
	}
	return c
}

// On is Run for a command about one resource. fullName expands the first argument, which may be absent.
func (a *App) On(c *cobra.Command, fullName func(*Session, string) (string, error), do func(s *Session, name string) error) *cobra.Command {
	return a.Run(c, func(s *Session, args []string) error {
		name, err := fullName(s, First(args))
		if err != nil {
			return err
		}
		return do(s, name)
	})
}

// OnCluster is On for the cluster that the first argument names, or else the context.
func (a *App) OnCluster(c *cobra.Command, do func(s *Session, name string) error) *cobra.Command {
	return a.On(c, (*Session).ClusterName, do)
}

// OnNode is On for the node that the first argument names.
func (a *App) OnNode(c *cobra.Command, do func(s *Session, name string) error) *cobra.Command {
	return a.On(c, (*Session).NodeName, do)
}

// Group returns a command that only groups subcommands.
func Group(use, short string, verbs ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short}
	c.AddCommand(verbs...)
	return c
}

// TenantName is the full name of the tenant that the command is about.
func (s *Session) TenantName() string { return resource.Tenant(s.Target.Tenant) }

// ClusterName returns a cluster's full name. arg is a full name, a short name, or empty for the context's cluster.
func (s *Session) ClusterName(arg string) (string, error) {
	if strings.HasPrefix(arg, "tenants/") {
		return arg, nil
	}
	arg = Pick(arg, s.Target.Cluster)
	if arg == "" {
		return "", fault.New(fault.Invalid, "no-cluster-named", "no cluster is named").
			Do("add -c CLUSTER, or set one: csm context set %s --cluster CLUSTER", Pick(s.Target.Name, "NAME"))
	}
	return resource.Cluster(s.Target.Tenant, arg), nil
}

// ClusterOrAll returns the full name of the context's cluster, or else the wildcard for all clusters of the tenant.
func (s *Session) ClusterOrAll() string {
	if name, err := s.ClusterName(""); err == nil {
		return name
	}
	return resource.Cluster(s.Target.Tenant, "-")
}

// NodeName returns a node's full name. arg is a full name, cluster/node, or a node of the context's cluster.
func (s *Session) NodeName(arg string) (string, error) {
	if strings.HasPrefix(arg, "tenants/") {
		return arg, nil
	}
	if c, n, ok := strings.Cut(arg, "/"); ok {
		return resource.Node(s.Target.Tenant, c, n), nil
	}
	c, err := s.ClusterName("")
	return c + "/nodes/" + arg, err
}

// AuthorityName returns an authority's full name, given a full or short one.
func (s *Session) AuthorityName(arg string) string {
	switch {
	case strings.HasPrefix(arg, "tenants/"), strings.HasPrefix(arg, "system/"):
		return arg
	case arg == "system":
		return "system/authorities/system"
	}
	return resource.Authority(s.Target.Tenant, arg)
}

// First is the first argument, or empty.
func First(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}

// Package cli is csm, the command line of administrators. It is a client of the REST API and of nothing else: it owns the
// contexts in the user's configuration, how answers look, and the care before commands that cannot be taken back.
//
// It keeps these promises: -o json is the resource as REST gave it; what changes something can be tried with --dry-run; a
// command that stops or removes something is done only after its name was typed or its plan's hash was given; when one
// controller cannot be reached the next one is asked, and nothing is done twice for that.
package cli

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// App holds the flags that every command has.
type App struct {
	context, tenant, Cluster string
	servers                  []string
	pin, cert, key           string
	Wait, DryRun, Yes        bool
	Plan, Reason             string
	consistent               bool
}

// Root makes csm with the commands of features, each under its noun.
func Root(nouns ...func(*App) *cobra.Command) *cobra.Command {
	a := &App{}
	root := ui.Root("csm", "Manage certificates and keys of Apache Cassandra",
		"csm asks the controllers of CSM (Cassandra Security Manager) over REST. Where they are, and who you are, stands in a context:\n"+
			"~/.config/csm/config.yaml, chosen with `csm context use`.",
		"  csm context set prod --server https://csm1.example:9640 --ca-pin sha256:… --cert ada.pem --key ada.key\n"+
			"  csm status\n  csm node list -c prod-eu\n  csm node renew prod-eu/n7 --wait")
	f := root.PersistentFlags()
	f.StringVar(&a.context, "context", "", "context to use (CSM_CONTEXT)")
	f.StringVarP(&a.tenant, "tenant", "T", "", "tenant (CSM_TENANT)")
	f.StringVarP(&a.Cluster, "cluster", "c", "", "cluster (CSM_CLUSTER)")
	f.StringSliceVar(&a.servers, "server", nil, "controllers to ask, https://host:9640 (CSM_SERVER)")
	f.StringVar(&a.pin, "ca-pin", "", "pin of the system CA, sha256:… (CSM_CA_PIN)")
	f.StringVar(&a.cert, "cert", "", "file of your client certificate, PEM (CSM_CERT)")
	f.StringVar(&a.key, "key", "", "file with the key of your client certificate, PEM (CSM_KEY)")
	f.BoolVar(&a.Wait, "wait", false, "wait until the command has finished, and show progress")
	f.BoolVar(&a.DryRun, "dry-run", false, "check and show what would happen; change nothing")
	f.StringVar(&a.Plan, "plan", "", "hash of the plan that --dry-run printed")
	f.StringVar(&a.Reason, "reason", "", "reason, for the audit log")
	f.BoolVar(&a.Yes, "yes", false, "answer yes to questions (freeze, remove and retire need --plan instead)")
	f.BoolVar(&a.consistent, "consistent", false, "read the current state, even if the controller is behind")
	for flag, what := range map[string]func(*cobra.Command) []string{"cluster": a.ClusterNames, "context": a.contextNames} {
		_ = root.RegisterFlagCompletionFunc(flag, func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
			return what(cmd), cobra.ShellCompDirectiveNoFileComp
		})
	}
	root.AddCommand(a.contextCommand(), a.whoamiCommand(), a.getCommand(), a.apiCommand())
	for _, noun := range nouns {
		root.AddCommand(noun(a))
	}
	return root
}

// Pick is the first that is set: flag, environment, context.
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

// Session is one command's view of the control plane.
type Session struct {
	*App
	*ui.Global
	Cmd    *cobra.Command
	Client *client
	Target Context
	// intended changes of a dry run, shown when the controller has accepted them.
	intended []Change
}

// Open reads the context and prepares the client.
func (a *App) Open(cmd *cobra.Command) (*Session, error) {
	g := ui.Of(cmd)
	c, err := a.Resolve(g.Env)
	if err != nil {
		return nil, err
	}
	cl, err := newClient(c, g)
	if err != nil {
		return nil, err
	}
	cl.Reason = a.Reason
	return &Session{App: a, Global: g, Cmd: cmd, Client: cl, Target: c}, nil
}

// Run makes a command that asks the controllers.
func (a *App) Run(c *cobra.Command, do func(s *Session, args []string) error) *cobra.Command {
	c.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := a.Open(cmd)
		if err != nil {
			return err
		}
		if err := do(s, args); err != nil {
			return err
		}
		s.showPlans()
		return nil
	}
	return c
}

// Group makes a noun.
func Group(use, short string, verbs ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short}
	c.AddCommand(verbs...)
	return c
}

// TenantName is the full name of the tenant that the command is about.
func (s *Session) TenantName() string { return resource.Tenant(s.Target.Tenant) }

// ClusterName reads a cluster's name: full, short, or the context's when empty.
func (s *Session) ClusterName(arg string) (string, error) {
	if strings.HasPrefix(arg, "tenants/") {
		return arg, nil
	}
	arg = Pick(arg, s.Target.Cluster)
	if arg == "" {
		return "", fault.New(fault.Invalid, "no-cluster-named", "no cluster is named").Do("add -c CLUSTER, or set one: csm context set %s --cluster CLUSTER", Pick(s.Target.Name, "NAME"))
	}
	return resource.Cluster(s.Target.Tenant, arg), nil
}

// NodeName reads a node's name: full, cluster/node, or a node of the context's cluster.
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

// AuthorityName reads the name of an authority: full or short.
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

package cli

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Context holds the controllers' addresses and the user's credentials.
type Context struct {
	Name    string   `yaml:"name" json:"name"`
	Servers []string `yaml:"servers" json:"servers"`
	CAPin   string   `yaml:"ca_pin" json:"ca_pin"`
	CAFile  string   `yaml:"ca_file,omitempty" json:"ca_file,omitempty"`
	Tenant  string   `yaml:"tenant,omitempty" json:"tenant,omitempty"`
	Cluster string   `yaml:"cluster,omitempty" json:"cluster,omitempty"`
	Auth    Auth     `yaml:"auth" json:"auth"`
	// Protected asks for a name or a plan's hash before anything changes.
	Protected bool `yaml:"protected,omitempty" json:"protected,omitempty"`
}

// Auth names the files of a client certificate and its key, in PEM, or of an API key.
type Auth struct {
	Cert string `yaml:"cert,omitempty" json:"cert,omitempty"`
	Key  string `yaml:"key,omitempty" json:"key,omitempty"`
	// APIKeyFile takes precedence over Cert.
	APIKeyFile string `yaml:"api_key_file,omitempty" json:"api_key_file,omitempty"`
}

// Contexts is the file ~/.config/csm/config.yaml.
type Contexts struct {
	Current  string    `yaml:"current,omitempty"`
	Contexts []Context `yaml:"contexts"`
}

func loadContexts(path string) (Contexts, error) {
	return config.Load(Contexts{}, config.Options{Path: path, Optional: true, Environ: []string{}})
}

// save replaces the file atomically.
func (c Contexts) save(path string) error {
	b, err := yaml.Marshal(c)
	if err != nil {
		return fault.Wrap(err, fault.Internal, "context", "encode the contexts")
	}
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fault.Wrap(err, fault.Invalid, "context", "make %s", dir).Do("check its owner, or set CSM_CONFIG to another file")
	}
	if err := atomicfile.Replace(path, b, 0o600); err != nil {
		return fault.Wrap(err, fault.Invalid, "context", "write %s", path).
			Do("check the owner of its folder and the disk, or set CSM_CONFIG to another file")
	}
	return nil
}

func (c Contexts) find(name string) (int, bool) {
	i := slices.IndexFunc(c.Contexts, func(x Context) bool { return x.Name == name })
	return i, i >= 0
}

// Resolve merges flags, environment variables and the selected context.
func (a *App) Resolve(env func(string) string) (Context, error) {
	all, err := loadContexts(configPath(env))
	if err != nil {
		return Context{}, err
	}
	var c Context
	if name := Pick(a.context, env("CSM_CONTEXT"), all.Current); name != "" {
		i, ok := all.find(name)
		if !ok {
			return Context{}, fault.New(fault.NotFound, "no-context", "there is no context %q", name).
				Do("`csm context list` shows them, `csm context set %s …` makes it", name)
		}
		c = all.Contexts[i]
	} else if len(all.Contexts) == 1 {
		c = all.Contexts[0]
	}
	if s := env("CSM_SERVER"); s != "" {
		c.Servers = strings.Split(s, ",")
	}
	if len(a.servers) > 0 {
		c.Servers = a.servers
	}
	c.overrideTrust(env("CSM_CA_PIN"), env("CSM_CA_FILE"))
	c.overrideTrust(a.pin, a.caFile)
	usualTenant := Pick(env("CSM_TENANT"), c.Tenant, resource.DefaultTenant)
	c.Tenant = Pick(a.tenant, usualTenant)
	a.leavesTenant = c.Tenant != usualTenant && c.Tenant != "-"
	c.Cluster = Pick(a.Cluster, env("CSM_CLUSTER"), c.Cluster)
	c.Auth.Cert = Pick(a.cert, env("CSM_CERT"), c.Auth.Cert)
	c.Auth.Key = Pick(a.key, env("CSM_KEY"), c.Auth.Key)
	return c, nil
}

func (a *App) contextNames(cmd *cobra.Command) []string {
	all, err := loadContexts(configPath(term.Of(cmd).Env))
	if err != nil {
		return nil
	}
	var out []string
	for _, c := range all.Contexts {
		out = append(out, c.Name)
	}
	return out
}

func (a *App) contextCommand() *cobra.Command {
	list := &cobra.Command{Use: "list", Short: "List contexts", Args: cobra.NoArgs,
		Example: "  csm context list\n  csm context list -o name",
		RunE: func(cmd *cobra.Command, _ []string) error {
			g := term.Of(cmd)
			all, err := loadContexts(configPath(g.Env))
			if err != nil {
				return err
			}
			t := &term.Table{Columns: []term.Column{{Name: "CURRENT"}, {Name: "NAME"}, {Name: "SERVERS"}, {Name: "TENANT"},
				{Name: "CLUSTER"}, {Name: "CA PIN", Wide: true}, {Name: "CERT", Wide: true}, {Name: "CA FILE", Wide: true}}}
			v := term.View{Object: append([]Context{}, all.Contexts...), Items: []any{}, Table: t}
			for _, c := range all.Contexts {
				mark := ""
				if c.Name == all.Current {
					mark = "*"
				}
				t.Rows = append(t.Rows,
					[]string{mark, c.Name, strings.Join(c.Servers, ", "), Pick(c.Tenant, resource.DefaultTenant), c.Cluster,
						c.CAPin, c.Auth.Cert, c.CAFile})
				v.Items = append(v.Items, c)
			}
			return g.Print(v)
		}}
	use := &cobra.Command{Use: "use NAME", Short: "Set the default context", Args: cobra.ExactArgs(1), Example: "  csm context use prod",
		ValidArgsFunction: a.CompleteWith(a.contextNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			g := term.Of(cmd)
			path := configPath(g.Env)
			all, err := loadContexts(path)
			if err != nil {
				return err
			}
			if _, ok := all.find(args[0]); !ok {
				return fault.New(fault.NotFound, "no-context", "there is no context %q", args[0]).Do("`csm context list` shows them")
			}
			all.Current = args[0]
			if err := all.save(path); err != nil {
				return err
			}
			g.Say("context %s is now the default", args[0])
			return nil
		}}
	return Group("context", "Contexts: which controllers to use, and with which credentials", list, use, a.contextSet())
}

func (a *App) contextSet() *cobra.Command {
	var protected bool
	c := &cobra.Command{Use: "set NAME", Short: "Create or change a context from the given flags", Args: cobra.ExactArgs(1),
		Example: "  csm context set prod --server https://csm1.example:9640,https://csm2.example:9640 --ca-pin sha256:… --cert ada.pem --key ada.key\n" +
			"  csm context set prod --cluster prod-eu\n  csm context set prod --cluster ''"}
	c.Flags().BoolVar(&protected, "protected", false, "require the resource's name or a plan's hash for every change")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		g := term.Of(cmd)
		if err := resource.CheckID("context", args[0]); err != nil {
			return err
		}
		path := configPath(g.Env)
		all, err := loadContexts(path)
		if err != nil {
			return err
		}
		i, ok := all.find(args[0])
		if !ok {
			all.Contexts = append(all.Contexts, Context{Name: args[0]})
			i = len(all.Contexts) - 1
		}
		if err := a.change(&all.Contexts[i], cmd.Flags().Changed("protected"), protected); err != nil {
			return err
		}
		if cmd.Flags().Changed("cluster") { // an empty value removes the default
			all.Contexts[i].Cluster = a.Cluster
		}
		if cmd.Flags().Changed("tenant") {
			all.Contexts[i].Tenant = a.tenant
		}
		if all.Current == "" {
			all.Current = args[0]
		}
		if err := all.save(path); err != nil {
			return err
		}
		g.Say("wrote context %s to %s", args[0], path)
		return nil
	}
	return c
}

func (a *App) change(x *Context, setProtected, protected bool) error {
	if len(a.servers) > 0 {
		x.Servers = a.servers
	}
	if err := x.storeTrust(a.pin, a.caFile); err != nil {
		return err
	}
	if a.cert != "" {
		x.Auth.APIKeyFile = ""
	}
	for into, from := range map[*string]string{&x.Auth.Cert: a.cert, &x.Auth.Key: a.key, &x.Auth.APIKeyFile: a.apiKeyFile} {
		if from == "" {
			continue
		}
		abs, err := filepath.Abs(from)
		if err != nil {
			return fault.Wrap(err, fault.Invalid, "context", "%s", from)
		}
		*into = abs
	}
	if setProtected {
		x.Protected = protected
	}
	return nil
}

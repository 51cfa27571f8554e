// Package firstrun takes a new system from its first controller to the command that joins its nodes. It is the second half of
// `csm-controller init --cluster`.
//
// It acts through the REST API as the first administrator, so each step is authorised and audited like any other. It never approves a
// controller by itself. Every step checks what exists, so the command can be interrupted and repeated.
package firstrun

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Guide is the first administrator's session on the first controller.
type Guide struct {
	*cli.Session
	cfg settings.Config
	// contextFlags select this system in a command of csm. They are empty if it is the default.
	contextFlags []string
}

// LogIn gives csm a context on this host, and waits until the controller serves it.
func LogIn(cmd *cobra.Command, cfg settings.Config, pin, adminFile string) (*Guide, error) {
	adminFile, err := filepath.Abs(adminFile)
	if err != nil {
		return nil, fmt.Errorf("find the administrator's file: %w", err)
	}
	s, err := cli.Connect(cmd, cli.Context{Name: cfg.Name, Servers: []string{"https://" + cfg.APIAddress()}, CAPin: pin,
		Tenant: resource.DefaultTenant, Auth: cli.Auth{Cert: adminFile, Key: adminFile}})
	if err != nil {
		return nil, err
	}

	name, isDefault, err := cli.SaveContext(s.Env, s.Target)
	if err != nil {
		return nil, err
	}
	s.Say("you are logged in on this host, with the context %s", name)

	g := &Guide{Session: s, cfg: cfg}
	if !isDefault {
		g.contextFlags = []string{"--context", name}
	}
	return g, g.awaitLeader(cmd.Context())
}

func (g *Guide) awaitLeader(ctx context.Context) error {
	ctx, cancel := g.Global.Context(ctx)
	defer cancel()

	for {
		_, _, err := cli.Do(ctx, g.Session, op.ListControllers().With(op.Linearizable()))
		if !fault.Is(err, fault.Unavailable) || cli.Pause(ctx, 200*time.Millisecond) != nil {
			return err
		}
	}
}

// Run admits the other controllers, prepares the system for production, and prints the commands for the cluster. typed has the
// lines from the terminal, and is nil without one.
func (g *Guide) Run(o Options, typed <-chan string) error {
	controllers, err := g.admitControllers(o.Controllers, typed)
	if err != nil {
		return err
	}
	if err := g.saveServers(controllers); err != nil {
		return err
	}

	// The cluster can be secured without any of these, and `csm doctor` names what is still missing.
	g.Say("")
	g.warn("a region has no issuing CA of its own", g.createIssuers(controllers))
	g.warn("backups are off", g.turnOnBackups())
	g.warn("there is no link for the browser", g.sayLoginLink())

	return g.inviteNodes(o)
}

func (g *Guide) warn(result string, cause error) {
	if cause == nil {
		return
	}

	f := fault.From(cause)
	g.Say("warning: %s: %s", result, f.Message)
	if f.Remedy != "" {
		g.Say("  do:  %s", f.Remedy)
	}
}

// sayRow prints a line in the columns of init's result.
func (g *Guide) sayRow(name, format string, args ...any) {
	g.Say("%-22s %s", name+":", fmt.Sprintf(format, args...))
}

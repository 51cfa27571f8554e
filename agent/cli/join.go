package cli

import (
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/jonboulle/clockwork"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/node"
	"github.com/cassandra-security-manager/csm/agent/setup"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

func joinCommand() *cobra.Command {
	var r setup.Request
	var start, dryRun bool
	c := &cobra.Command{Use: "join [INSTANCE]", Short: "Join the controllers; with flags, also write agent.yaml",
		Args: cobra.MaximumNArgs(1),
		Long: "With the flags that `csm cluster join-command` or `csm-controller dev` prints, join finds cassandra.yaml, the stores and\n" +
			"the user of Cassandra, shows them, writes agent.yaml and joins. You can run it again at any time.\n" +
			"As root it writes /etc/csm/agent.yaml; as the user of Cassandra, ~/.local/state/csm/agent.yaml.\n" +
			"Later, `csm-agent join --start` alone starts the agent again.\n" +
			"After an upgrade of Cassandra into a new folder, `csm-agent join --start --cassandra FILE` moves the node there.\n\n" +
			"Without flags it uses the existing agent.yaml, gets the identity that `csm-agent run` needs, and exits.",
		Example: "  csm-agent join --controllers csm1.example.net:9641 --pin sha256:… --cluster prod-eu --token csmt_… --start\n" +
			"  csm-agent join --timeout 20s"}
	f := pflag.NewFlagSet("setup", pflag.ContinueOnError)
	f.StringSliceVar(&r.Controllers, "controllers", nil, "controllers, host:9641")
	f.StringVar(&r.Pin, "pin", "", "fingerprint of the system CA, sha256:…")
	f.StringVar(&r.Cluster, "cluster", "", "cluster to join")
	f.StringVar(&r.Node, "node", "", "name of the node (with a token for a network, default: the host name)")
	f.StringVar(&r.Method, "method", "token", "token, or possession (of the key that Cassandra uses today)")
	f.StringVar(&r.Token, "token", "", "join token, not needed once the agent has joined; - reads it from standard input")
	f.StringVar(&r.Mode, "mode", "", "what the agent may do: observe, stage or manage (default: observe at the first join)")
	f.StringVar(&r.Search.Named, "cassandra", "", "cassandra.yaml or its folder (default: found on this host)")
	f.StringVar(&r.WorkDir, "work-dir", "", "folder that Cassandra starts in, if it is stopped and its store paths are relative")
	f.StringVar(&r.User, "user", "", "user that runs Cassandra and the agent (default: found on this host)")
	f.StringSliceVar(&r.Allow, "allow", nil,
		"what the agent may do: edit (cassandra.yaml), repair (it without a request; includes edit), restart (Cassandra), or none")
	f.BoolVar(&r.Rejoin, "rejoin", false, "replace the identity that the agent has")
	f.BoolVar(&start, "start", false, "start the agent: its systemd service if there is one, else in the foreground")
	f.BoolVar(&dryRun, "dry-run", false, "only say whether the command would change anything")
	c.Flags().AddFlagSet(f)
	_ = c.RegisterFlagCompletionFunc("allow", cobra.FixedCompletions(
		[]string{setup.AllowEdit, setup.AllowRepair, setup.AllowRestart, setup.AllowNone}, cobra.ShellCompDirectiveNoFileComp))
	c.RunE = func(cmd *cobra.Command, args []string) error {
		withFlags := false
		f.VisitAll(func(x *pflag.Flag) { withFlags = withFlags || x.Changed })
		switch {
		case withFlags && len(args) > 0:
			return fault.New(fault.Invalid, "usage", "join takes flags or an instance, not both").
				Do("check the command for a stray word; name cassandra.yaml with --cassandra FILE")
		case withFlags:
			return setUp(cmd, r, start, dryRun)
		}
		conf, err := loadToRun(cmd)
		if err != nil {
			return err
		}
		list, err := instances(conf, args)
		if err != nil {
			return err
		}
		var ids []*state.Identity
		changed := false
		for _, in := range list {
			_, missing := os.Stat(state.IdentityFile(conf.Folder(in)))
			changed = changed || missing != nil
			id, err := joinInstance(cmd, conf, in, pushed{})
			if err != nil {
				return err
			}
			ids = append(ids, id)
		}
		if configPath(cmd, false) == config.DefaultPath { // the file of the service
			units := setup.PlanProxy(cmd.Context())
			if err := applyUnits(cmd.Context(), term.Of(cmd), units); err != nil {
				return err
			}
			changed = changed || units.Any()
		}
		return printIdentities(term.Of(cmd), ids, changed, "`csm-agent run` looks after the node from here")
	}
	return c
}

func joinInstance(cmd *cobra.Command, conf config.Config, in config.Instance, p pushed) (*state.Identity, error) {
	ctx, cancel := term.Of(cmd).Context(cmd.Context())
	defer cancel()
	n, err := p.open(node.Options{Config: conf, Instance: in, Reloader: noReload{}, Clock: clockwork.NewRealClock(),
		Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return nil, err
	}
	defer n.Close()
	return n.Join(ctx)
}

func printIdentities(g *term.Global, ids []*state.Identity, changed bool, note string) error {
	t := &term.Table{Columns: []term.Column{{Name: "NODE"}, {Name: "UID"}, {Name: "INCARNATION", Right: true}, {Name: "UNTIL"}}}
	var items []any
	for _, id := range ids {
		until := id.Chain[0].NotAfter.UTC()
		t.Add(id.Node, id.UID, itoa(id.Incarnation), until.Format("2006-01-02"))
		items = append(items, map[string]any{"name": id.Node, "uid": id.UID, "incarnation": id.Incarnation, "notAfter": until,
			"joined": true, "changed": changed})
	}
	name := func(i any) string { return i.(map[string]any)["name"].(string) }
	return g.Print(term.View{Object: items, Items: items, Table: t, Name: name, Note: note})
}

// setUp is join with flags.
func setUp(cmd *cobra.Command, r setup.Request, start, dryRun bool) error {
	g := term.Of(cmd)
	if err := completeRequest(cmd, &r); err != nil {
		return err
	}
	h, err := setup.Prepare(r)
	if err != nil {
		return err
	}
	if err := h.Account.Do(func() error { showHost(g, h); return nil }); err != nil {
		return err
	}
	undecided := h.IsUndecided()
	if !dryRun {
		if err := offerChanges(cmd.Context(), g, h, r); err != nil {
			return err
		}
	}

	unit, managed := setup.FindUnit(cmd.Context(), r.Path)
	units, err := h.PlanUnits(cmd.Context(), unit, start, allowsChanges(h.Instance()) && (undecided || len(r.Allow) > 0))
	if err != nil {
		return err
	}
	changed := h.Changed() || h.Identity == nil || units.Any() || start && !state.InUse(h.StateFolder())
	lacksFolder := len(h.LostFolders()) > 0 // the sandbox of a running service would keep the new one read-only
	changed = changed || h.HasOutdatedHook() || lacksFolder
	if dryRun {
		return printJoinState(g, h, changed)
	}

	if err := h.Write(); err != nil {
		return err
	}
	prepareChanges(g, h)
	if err := applyUnits(cmd.Context(), g, units); err != nil {
		return err
	}

	if h.Identity != nil {
		g.Say("the agent has already joined")
	} else if err := joinHost(cmd, h, r.Rejoin, unit); err != nil {
		// A service keeps asking by itself. In a terminal, an unreachable controller is more likely a typing error.
		retried := fault.HasReason(err, "approval-pending") || unit.Loaded && fault.Is(err, fault.Unavailable)
		if !start || !retried {
			return err
		}
		g.Say("not joined yet: %s\nthe agent keeps trying", fault.From(err).Message)
		if g.Machine() {
			if err := printJoinState(g, h, changed); err != nil {
				return err
			}
		}
	}
	if h.Identity != nil {
		if err := printIdentities(g, []*state.Identity{h.Identity}, changed, ""); err != nil {
			return err
		}
		if !start || !awaitsFirstStart(h) {
			sayNextCommand(g, h)
		}
	}
	if !start {
		g.Say("to start the agent, run this command again with --start")
		return nil
	}
	return startAgent(cmd, h, unit, managed, h.Changed() || units.Restart || lacksFolder)
}

func applyUnits(ctx context.Context, g *term.Global, units setup.UnitChanges) error {
	if err := units.Apply(ctx); err != nil {
		return err
	}
	for _, d := range units.DropIns {
		g.Say("%-15s updated %s", "systemd", d.Path())
	}
	return nil
}

// printJoinState is the result of a dry run, and of a join that the service continues.
func printJoinState(g *term.Global, h *setup.Host, changed bool) error {
	items, text := []any{map[string]any{"joined": h.Identity != nil, "changed": changed}}, "nothing would change\n"
	if changed {
		text = "the command would change this host\n"
	}
	return g.Print(term.View{Object: items, Items: items, Text: text, Name: func(any) string { return h.Path() }})
}

// completeRequest adds what comes from the caller's shell.
func completeRequest(cmd *cobra.Command, r *setup.Request) (err error) {
	g := term.Of(cmd)
	if r.Token == "-" {
		text, err := io.ReadAll(io.LimitReader(g.In, 1024))
		if err != nil {
			return fault.Wrap(err, fault.Invalid, "no-token", "cannot read the token from standard input")
		}
		if text, err = textfile.Decode("-", text); err != nil {
			return err
		}
		r.Token = strings.TrimSpace(string(text))
	}
	r.Search.Env, r.Search.Proc, r.Search.Folders = g.Env, "/proc", cassandra.UsualFolders
	r.Search.Dir, _ = os.Getwd() // a deleted folder gives no hint
	if r.Path, err = filepath.Abs(configPath(cmd, true)); err == nil && r.WorkDir != "" {
		r.WorkDir, err = filepath.Abs(r.WorkDir)
	}
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-path", "cannot resolve a relative path").Do("give absolute paths")
	}
	return nil
}

// joinHost gets the identity, as the agent's user. A service that runs with the previous identity is stopped meanwhile.
func joinHost(cmd *cobra.Command, h *setup.Host, rejoin bool, unit setup.Unit) error {
	if unit.Active {
		if err := unit.Control(cmd.Context(), "stop"); err != nil {
			return err
		}
	}
	if state.InUse(h.StateFolder()) {
		return fault.New(fault.Conflict, "state-in-use", "an agent is running with %s", h.Path()).
			Do("stop it, then run this command again")
	}
	join := func() (err error) {
		h.Identity, err = joinInstance(cmd, h.Config, h.Instance(), pushed{})
		return err
	}
	err := h.Account.Do(func() error {
		if rejoin {
			return h.Rejoin(join)
		}
		return join()
	})
	if unit.Active {
		if err := unit.Control(context.WithoutCancel(cmd.Context()), "start"); err != nil {
			return err
		}
	}
	return err
}

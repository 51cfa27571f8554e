package cli

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// ensured is one problem of a store.
type ensured struct {
	Instance string `json:"instance"`
	Store    string `json:"store"`
	// Fatal: with such a store Cassandra does not start, or does not join its ring.
	Fatal bool `json:"fatal"`
	// Blocks is true if Cassandra must not start. Only a torn store sets it.
	Blocks  bool   `json:"blocks,omitempty"`
	Code    string `json:"code"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

func ensureCommand() *cobra.Command {
	var before, fatalOnly bool
	c := &cobra.Command{Use: "ensure [INSTANCE]", Short: "Check the stores before Cassandra starts (works offline)",
		Args: cobra.MaximumNArgs(1),
		Long: "ensure checks that the stores that cassandra.yaml names exist, open with their passwords, hold a key with its certificate, have not expired, and\n" +
			"trust what the controllers last asked for. It needs neither a controller nor a running agent. In Cassandra's unit:\n" +
			"  ExecStartPre=/usr/bin/csm-agent ensure --before-start\n" +
			"With --before-start it prints its findings and lets Cassandra start. It stops Cassandra in one case: a store that CSM wrote is damaged, and the\n" +
			"agent has no copy to restore. It also warns if cassandra.yaml lacks a protection that the cluster requires; with repair_yaml it repairs the file.\n" +
			"In mode manage, and as the agent's user, it restores a store folder that an upgrade has left behind.\n" +
			"Exit code 0: start it. 3 (with --before-start): do not. 10 (without): something is wrong.",
		Example: "  csm-agent ensure --before-start\n  csm-agent ensure -o json"}
	c.Flags().BoolVar(&before, "before-start", false, "exit with 3 only if Cassandra must not start; print everything else")
	c.Flags().BoolVar(&fatalOnly, "fatal-only", false, "ignore findings with which Cassandra still works; for a startup probe")
	c.MarkFlagsMutuallyExclusive("before-start", "fatal-only")
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if before {
			return beforeStart(cmd, args)
		}
		all, err := ensure(cmd, args, false)
		all = slices.DeleteFunc(all, func(e ensured) bool { return fatalOnly && !e.Fatal })
		if err != nil && len(all) == 0 {
			return err
		}
		if err := errors.Join(printEnsured(term.Of(cmd), all), err); err != nil {
			return err
		}
		if len(all) > 0 {
			return fault.New(fault.Differs, "findings", "the stores are not as they should be").Do("each line has a remedy")
		}
		return nil
	}
	return c
}

func printEnsured(g *term.Global, all []ensured) error {
	t := &term.Table{Columns: []term.Column{{Name: "INSTANCE"}, {Name: "STORE"}, {Name: "RESULT", Style: resultStyle},
		{Name: "WHAT"}, {Name: "DO"}}}
	items := []any{}
	for _, e := range all {
		result := "warning"
		if e.Fatal || e.Blocks {
			result = "bad"
		}
		t.Add(e.Instance, e.Store, result, e.Code+": "+e.Message, e.Remedy)
		items = append(items, e)
	}
	return g.Print(term.View{Object: all, Items: items, Table: t, Name: func(i any) string { return i.(ensured).Code }})
}

// ensure checks the stores of the selected instances. It returns an error if a configuration was not understood,
// together with the problems that it did find. If Cassandra is starting, it guards cassandra.yaml first.
func ensure(cmd *cobra.Command, args []string, starting bool) ([]ensured, error) {
	all := []ensured{}
	conf, err := load(cmd)
	if err != nil {
		return all, err
	}
	list, err := instances(conf, args)
	if err != nil {
		return all, err
	}
	var first error
	for _, in := range list {
		if starting {
			all = append(all, prepareStart(cmd, conf, in)...)
		}
		found, err := ensureInstance(conf, in, term.Of(cmd).Now())
		all = append(all, found...)
		if first == nil {
			first = err
		}
	}
	return all, first
}

func ensureInstance(conf config.Config, in config.Instance, now time.Time) ([]ensured, error) {
	// A node that has never run has no status, and is checked without one.
	last, _, _ := nodestatus.ReadStatus(conf.Folder(in))
	inst, _, err := nodestatus.Reading(conf, in).Read(in.Config)
	if err != nil {
		return nil, err
	}
	installer, err := offlineInstaller(conf, in)
	if err != nil {
		return nil, err
	}
	var out []ensured
	for _, s := range inst.Stores {
		site := install.Site{Instance: inst, Store: s}
		found := advise(inst, s, installer.Facts(site), last, now)
		if err := installer.PasswordFault(site); fault.HasReason(err, "store-password") {
			f := fault.From(err)
			found = slices.DeleteFunc(found, func(e ensured) bool { return e.Code == "store-changed" })
			found = append(found, ensured{Code: f.Reason, Message: f.Message, Remedy: f.Remedy})
		}
		if err := installer.Torn(site); err != nil {
			f := fault.From(err)
			found = []ensured{{Fatal: true, Blocks: true, Code: f.Reason, Message: f.Message, Remedy: f.Remedy}}
		}
		for _, e := range found {
			e.Instance, e.Store = in.StateName(), s.Name
			// Only a controller can add an anchor, and no rotation issues under it before each node that takes part has it.
			e.Fatal = e.Fatal && (e.Code != "trust-behind" || !inPod(conf))
			out = append(out, e)
		}
	}
	return out, nil
}

func offlineInstaller(conf config.Config, in config.Instance) (*install.Installer, error) {
	return install.New(install.Options{StateDir: conf.Folder(in) + "/install", Hold: conf.HoldFile,
		Reloader: noReload{}, Logger: slog.New(slog.DiscardHandler)})
}

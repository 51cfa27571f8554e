package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/conversion"
	"github.com/cassandra-security-manager/csm/controller/server/hostsetup"
	"github.com/cassandra-security-manager/csm/controller/server/recovery"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func recoverCommand() *cobra.Command {
	var dryRun bool
	var o recovery.RecoverOptions
	var files []string
	c := &cobra.Command{
		Use: "recover", Short: "Recover with this controller alone after the majority was lost, or after a disk rollback",
		Args: cobra.NoArgs,
		Long: "Use it when so many controllers are lost for good that the others have no majority. The command first shows what may be lost. Then this controller continues alone\n" +
			"with its state, under new data keys. All other controllers are shut out and must join again. One that starts with its old folder stops serving when it\n" +
			"reaches this one. Until then, a majority of them is a second system. If the command is interrupted, it has changed nothing; run it again.\n" +
			"With --rolled-back it does the same for controllers that were put back from a disk snapshot, so that agents accept them again.",
		Example: "  csm-controller recover --dry-run\n  csm-controller recover --plan 3f0c5a1be2d7c604\n" +
			"  csm-controller recover --rolled-back --dry-run",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := load(cmd)
			if err != nil {
				return err
			}
			g := term.Of(cmd)
			if service := hostsetup.FindService(cmd.Context(), options(cmd).Path, cfg); service != nil {
				return service.Repeat(cmd.Context(), g)
			}
			log, err := quiet(cfg.Log).Logger(g.Err)
			if err != nil {
				return err
			}
			if o.Plan == "" || dryRun {
				p, err := recovery.PlanRecover(cmd.Context(), cfg, o, log)
				if err != nil {
					return err
				}
				if err := g.Print(term.View{Object: p, Pairs: recoverPairs(p, time.Now())}); err != nil || dryRun {
					return err
				}
				if err := typed(g, p.Controller, "--plan HASH"); err != nil {
					return err
				}
				o.Plan = p.Hash
			}
			if o.Shares, err = readShares(g, files); err != nil {
				return err
			}
			res, err := recovery.Recover(cmd.Context(), cfg, o, log)
			if err != nil {
				return err
			}
			next := "csm-controller run"
			if res.Rehearsal {
				next += "; then export what it has issued, stop it, and run reset-identity here"
			}
			if len(res.Excluded) > 0 {
				next += "; then run reset-identity on the other controllers and join them again"
			}
			g.Say("%s continues alone, era %d. Next: %s", res.Controller, res.Era, next)
			pairs := recoverPairs(res.RecoverPlan, time.Now())
			if res.Refused > 0 {
				pairs.Add("refused", "%d of the old log's last commands; see `csm audit search --action %s`",
					res.Refused, conversion.TailRefused.Name)
			}
			if res.RolledBack || len(res.EndedAccess.Groups) > 0 {
				addEndedAccess(&pairs, res.EndedAccess)
			}
			return g.Print(term.View{Object: res, Pairs: pairs})
		},
	}
	c.Flags().BoolVar(&dryRun, "dry-run", false, "show what would be done and what may be lost; change nothing")
	c.Flags().BoolVar(&o.RolledBack, "rolled-back", false,
		"the state was put back from a disk snapshot, and agents have seen a later one")
	c.Flags().BoolVar(&o.Rehearsal, "rehearsal", false,
		"turn a controller that an earlier recovery has stopped into a read-only copy, to see what it issued")
	c.MarkFlagsMutuallyExclusive("rehearsal", "rolled-back")
	c.Flags().StringVar(&o.Plan, "plan", "", "hash of the plan that --dry-run printed")
	c.Flags().StringArrayVar(&files, "share", nil,
		"file with the share of a custodian, where only custodians open this controller; repeat it")
	return c
}

func recoverPairs(p recovery.RecoverPlan, now time.Time) term.Pairs {
	var out term.Pairs
	out.Add("system", "%s", p.SystemID)
	out.Add("goes on alone", "%s, with all entries up to %d", p.Controller, p.Last)
	out.Add("newest entry", "%s (%s)", p.Newest.Format(time.RFC3339), term.Ago(now, p.Newest))
	if p.Converts {
		out.Add("converts", "the state of an earlier release, which cannot be undone; `csm-controller config check` lists what that revokes")
	}
	if p.SupersededBy != "" && !p.Rehearsal {
		out.Add("warning", "%s has already recovered the system. Unless it is lost too, this makes a second system that it cannot stop. "+
			"To see what %s issued, add --rehearsal", p.SupersededBy, p.Controller)
	}
	if p.Rehearsal {
		out.Add("read-only", "for good: it signs and changes nothing, and serves no agent or revocation list")
	} else if p.RolledBack {
		out.Add("lost", "all changes between the disk snapshot and its restore: certificates, revocations, freezes, joins, rotations")
		out.Add("agents", "accept this state afterwards; freeze a cluster first if its CA or trust changed after the snapshot")
	} else {
		out.Add("may be lost", "what the others acknowledged after entry %d: certificates, revocations, approvals since then", p.Last)
	}
	if len(p.Excluded) > 0 {
		out.Add("shut out", "%s", strings.Join(p.Excluded, ", "))
	}
	if len(p.Answering) > 0 {
		out.Add("still answering", "%s: stop them first", strings.Join(p.Answering, ", "))
	}
	out.Add("plan", "%s", p.Hash)
	return out
}

// typed asks the user to confirm by typing name. Without a terminal it returns an error that suggests otherwise.
func typed(g *term.Global, name, otherwise string) error {
	if f, ok := g.In.(*os.File); !ok || !term.Terminal(f) || !term.Terminal(g.Err) {
		return fault.New(fault.Refused, "not-confirmed", "not confirmed; nothing was changed").
			Do("check the plan with --dry-run, then run it with %s", otherwise)
	}
	fmt.Fprintf(g.Err, "type %q to go on: ", name)
	line, err := bufio.NewReader(io.LimitReader(g.In, 4096)).ReadString('\n')
	if err != nil && line == "" || strings.TrimSpace(line) != name {
		return fault.New(fault.Refused, "not-confirmed", "%q was typed; nothing was changed", strings.TrimSpace(line))
	}
	return nil
}

func resetCommand() *cobra.Command {
	var dryRun, yes bool
	c := &cobra.Command{
		Use: "reset-identity", Short: "Move this controller's data aside, so that it can join again or be restored", Args: cobra.NoArgs,
		Long: "Use it for a controller that was removed or shut out, or whose folder was copied. Keys, log and state are moved into a folder aside-… next to them; nothing is\n" +
			"deleted. Afterwards `join` works on this host with the same name.",
		Example: "  csm-controller reset-identity --dry-run\n  csm-controller reset-identity --yes",
		RunE: func(cmd *cobra.Command, _ []string) error {
			cfg, err := load(cmd)
			if err != nil {
				return err
			}
			g := term.Of(cmd)
			now := time.Now()
			p, err := setup.Reset(cfg, now, true)
			if err != nil {
				return err
			}
			if !dryRun && !yes {
				if err := typed(g, p.Controller, "--yes"); err != nil {
					return err
				}
			}
			if !dryRun {
				if p, err = setup.Reset(cfg, now, false); err != nil {
					return err
				}
			}
			var out term.Pairs
			out.Add("controller", "%s", p.Controller)
			out.Add("moved", "%s", strings.Join(p.Moves, ", "))
			out.Add("to", "%s", p.Aside)
			return g.Print(term.View{Object: p, Pairs: out})
		},
	}
	c.Flags().BoolVar(&dryRun, "dry-run", false, "show what would be moved; move nothing")
	c.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return c
}

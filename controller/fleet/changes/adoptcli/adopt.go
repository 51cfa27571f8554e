// Package adoptcli is `csm cluster adopt`: the single steps from observe to managed, behind one plan and one confirmation.
//
// It stores nothing. Each run reads the ring and does what is still missing, so it can be interrupted and repeated.
// It calls the routes of the single commands, with their permissions and gates. It cannot raise an agent's mode, and it does not
// retire the take-over, because that deletes the saved keystores.
package adoptcli

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/rotationcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// factsPoll is the pause between two reads while agents that have just started report their facts.
const factsPoll = 500 * time.Millisecond

// defaultBake is the pause between the waves of a take-over.
const defaultBake = time.Minute

// Cluster is the noun cluster with the verbs adopt and secure, which build on the commands of other nouns.
func Cluster(a *cli.App) *cobra.Command {
	var bake time.Duration
	c := &cobra.Command{Use: "adopt [CLUSTER]", Short: "Take a cluster from observe to managed, with one plan", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "adopt shows a plan, asks once, and shows progress until every node serves a proved certificate of CSM. The cluster may have\n" +
			"no stores yet, or stores of another CA. The command says when you must raise the mode on a node or start Cassandra.\n" +
			"After Ctrl-C, run it again. Without a terminal, confirm with --plan HASH.\n\n" +
			"Exit codes: 0 managed, 1 a node failed, 3 blocked or not confirmed, 6 the plan is outdated, 9 --timeout ended first.",
		Example: "  csm cluster adopt prod-eu\n  csm cluster adopt prod-eu --dry-run\n" +
			"  csm cluster adopt prod-eu --plan HASH --reason 'change 4711' --timeout 2h"}
	c.Flags().Var(duration.Flag(&bake, defaultBake), "bake", "pause between the waves of a take-over")
	noun := fleetcli.Cluster(a)
	noun.AddCommand(a.Run(c, func(s *cli.Session, args []string) error {
		name, err := s.ClusterName(cli.First(args))
		if err != nil {
			return err
		}
		if bake < 0 {
			return fault.New(fault.Invalid, "bad-bake", "--bake is negative").Do("use a pause like 0s or 5m")
		}
		s.Reason = cli.Pick(s.Reason, "csm cluster adopt")
		return (&adoption{Session: s, name: name, bake: bake}).run()
	}))
	return noun
}

// First is the adoption within `csm cluster secure`.
func First(s *cli.Session, cluster, again string) error {
	return (&adoption{Session: s, name: cluster, bake: defaultBake, outer: again}).run()
}

// adoption is one run of the command.
type adoption struct {
	*cli.Session
	name string
	bake time.Duration
	ring ring
	// outer is the command line that continues the adoption, if another command runs it.
	outer string
}

func (a *adoption) run() error {
	if err := a.readFacts(); err != nil {
		return err
	}
	if a.ring.Rotation.Name != "" {
		return a.followTakeover()
	}
	p := makePlan(a.ring)
	if len(p.Blockers) == 0 && len(p.Steps) == 0 {
		return a.printManaged()
	}
	if err := a.propose(p); err != nil || a.DryRun {
		return err
	}
	if err := a.prepare(p); err != nil {
		return err
	}
	if err := a.waitForNodes(); err != nil {
		return err
	}
	if a.ring.takeover() {
		if err := a.startTakeover(p); err != nil {
			return err
		}
	}
	if a.ring.Rotation.Name != "" {
		return a.followTakeover()
	}
	return a.printManaged()
}

// readFacts reads the ring. It gives agents that have just started up to --timeout to report.
func (a *adoption) readFacts() error {
	patience, cancel := context.WithTimeout(a.Cmd.Context(), min(a.Timeout, term.DefaultTimeout))
	defer cancel()
	line := a.Progress()
	defer line.Done()
	for {
		ctx, cancel := a.Global.Context(a.Cmd.Context())
		r, err := readRing(ctx, a.Session, a.name)
		cancel()
		a.ring = r
		missing := missingFacts(r)
		if err != nil || len(missing) == 0 || r.Rotation.Name != "" {
			return err
		}
		line.Show("waiting: %s", missing[0].sentence())
		if cli.Pause(patience, factsPoll) != nil {
			return a.Cmd.Context().Err() // nil when the time is over: the plan then names what is missing
		}
	}
}

// propose prints the plan, and returns nil if the adoption may go on.
func (a *adoption) propose(p plan) error {
	// A program gets the plan as the answer of a dry run or a refusal, and progress otherwise.
	if a.DryRun || len(p.Blockers) > 0 || !a.Machine() {
		if err := a.Print(term.View{Object: p, Prose: true, Text: p.text(a.command), Name: func(any) string { return p.Hash }}); err != nil {
			return err
		}
	}
	withHash := a.again() + " --plan " + p.Hash
	switch {
	case len(p.Blockers) > 0:
		return fault.New(fault.Refused, "adopt-blocked", "%s; nothing was changed", p.Blockers[0].sentence()).
			Do("correct what is listed above, then run `%s` again", a.again())
	case a.DryRun:
		a.Say("to do it: %s", withHash)
		return nil
	case !p.needsConsent():
		return nil
	}
	answer := make(chan error, 1)
	go func() { answer <- a.Confirm(p.change) }() // a read from the terminal does not end with Ctrl-C
	select {
	case <-a.Cmd.Context().Done():
		return fault.New(fault.Refused, "not-confirmed", "the plan was not confirmed; nothing was changed")
	case err := <-answer:
		if fault.HasReason(err, "plan-needed") {
			return fault.New(fault.Refused, "plan-needed", "without a terminal, confirm this plan with its hash").Do("%s", withHash)
		}
		return err
	}
}

// prepare sets the names and allows the agents to add our CA to the truststores. Both can be repeated.
func (a *adoption) prepare(p plan) error {
	for i, names := range keptNames(a.ring) {
		if len(names.Added) == 0 {
			continue
		}
		n, err := a.ring.Nodes[i], names.Set(a.Session)
		// An agent in mode manage has refused its first certificate for the missing names. A renewal ends its back-off.
		if err == nil && n.Agent.Mode == "manage" && hasStore(n, isAbsent) {
			_, _, err = cli.Send(a.Session, op.RenewNode(n.Name, api.RenewBody{Reason: a.Reason}))
		}
		if err != nil {
			return err
		}
	}
	if !p.Takeover {
		return nil
	}
	_, _, err := cli.Send(a.Session, op.OnboardCluster(a.name, api.Why{Reason: a.Reason}))
	return err
}

// waitForNodes shows progress until the ring is managed or ready for its take-over.
func (a *adoption) waitForNodes() error {
	p := progress{Cluster: a.name, Phase: phaseMode}
	err := a.Show(cli.Followed{Collection: op.ListNodes(a.name).Path, Again: a.again(),
		Read: func(ctx context.Context) (err error) {
			r := a.ring
			if r.Nodes, _, _, err = cli.List(a.Session, op.ListNodes(a.name), 0); err != nil {
				return err
			}
			// The report and the rotation plan are costly on a large ring. They matter only when the nodes are done.
			if nodesOnly := (ring{Nodes: r.Nodes, Plan: api.RotationPlan{Kind: r.Plan.Kind}}); progressOf(nodesOnly).over() {
				if r, err = readRing(ctx, a.Session, a.name); err != nil {
					return err
				}
			}
			a.ring, p = r, progressOf(r)
			return nil
		},
		Raw:  func() json.RawMessage { raw, _ := json.Marshal(p); return raw }, // no field can fail
		View: func(time.Time) ringview.View { return p.picture(a.ring, a.again()) },
		Over: func() bool { return p.over() || a.ring.Rotation.Name != "" },
		Running: func() error {
			message := fmt.Sprintf("the adoption of %s is in phase %s", cli.Short(a.name), p.Phase)
			if len(p.Waits) > 0 {
				message += ": " + p.Waits[0].sentence()
			}
			return fault.New(fault.Running, "still-running", "%s", message).Do("run `%s` again to continue", a.again())
		}})
	if err == nil && p.Failed != nil {
		return fault.New(fault.Internal, "adopt-failed", "%s", p.Failed.sentence()).
			Do("%s; then run `%s` again", p.Failed.Remedy, a.again())
	}
	return err
}

// startTakeover starts the rotation if the ring is still the one that was confirmed. The wait before it may have taken hours.
func (a *adoption) startTakeover(confirmed plan) (err error) {
	if err := a.readFacts(); err != nil || !a.ring.takeover() { // another run may have started it
		return err
	}
	switch now := makePlan(a.ring); {
	case len(now.Blockers) > 0:
		return fault.New(fault.Refused, "adopt-blocked", "no certificate was replaced: %s", now.Blockers[0].sentence()).
			Do("%s; then run `%s` again", now.Blockers[0].Remedy, a.again())
	case now.Hash != confirmed.Hash:
		return fault.New(fault.Stale, "plan-hash", "nodes or their names have changed since the plan; no certificate was replaced").
			Do("run `%s` again for a new plan", a.again())
	}
	body := api.RotationStart{Authority: a.ring.Cluster.Authority, PlanHash: a.ring.Plan.Hash, Bake: a.bake.String(), Reason: a.Reason}
	a.ring.Rotation, _, err = cli.Send(a.Session, op.StartRotation(a.ring.Cluster.TrustDomain, body))
	return err
}

// followTakeover shows the rotation. It runs on the controllers, so it needs no second confirmation.
func (a *adoption) followTakeover() error {
	r := &a.ring.Rotation
	if r.Kind == "takeover" && (r.Phase == "distribute" || r.Phase == "reissue") {
		if a.DryRun {
			return a.Print(term.View{Object: progress{Cluster: a.name, Phase: phaseReplace, Rotation: r.Name},
				Text: fmt.Sprintf("The take-over %s is running; `%s` shows it.\n", cli.Short(r.Name), a.again())})
		}
		err := rotationcli.Follow(a.Session, r.Name)
		if err == nil {
			*r, _, err = cli.Get(a.Session, op.GetRotation(r.Name))
		}
		if err != nil {
			return err
		}
	}
	if r.Kind != "takeover" || !slices.Contains([]string{"reissued", "retire", "done"}, r.Phase) {
		return fault.New(fault.Refused, "rotation-running", "the rotation %s (%s) is in phase %s", cli.Short(r.Name), r.Kind, r.Phase).
			Do("wait for its end: `%s`", a.command("rotation status -c "+cli.Short(a.name)+" --wait"))
	}
	return a.printManaged()
}

func (a *adoption) printManaged() error {
	id := cli.Short(a.name)
	p := progress{Cluster: a.name, Phase: phaseManaged}
	text := fmt.Sprintf("%s is managed: CSM renews the certificates of its nodes.\n  renew one now:  %s\n", id,
		a.command("node renew "+cli.Short(a.ring.Nodes[0].Name)+" --wait"))
	if r := a.ring.Rotation; r.Phase == "reissued" {
		p.Rotation = r.Name
		text += fmt.Sprintf("The agents keep the previous keystores until you decide.\n  go back:        %s\n  delete them:    %s\n",
			a.command("rotation rollback -c "+id+" --reason 'undo adoption' --wait"), a.command("rotation retire -c "+id+" --dry-run"))
	}
	return a.Print(term.View{Object: p, Prose: true, Text: text, Name: func(any) string { return a.name }})
}

func (a *adoption) again() string {
	return cli.Pick(a.outer, a.command("cluster adopt "+cli.Short(a.name)))
}

// command returns a csm command that works where this one was typed: with its path if need be, and for the same controllers.
func (a *adoption) command(words string) string {
	line := "csm " + words
	if _, err := exec.LookPath("csm"); err != nil && filepath.Base(os.Args[0]) == "csm" {
		line = shell.Join(os.Args[0]) + " " + words
	}
	for _, name := range []string{"context", "tenant"} {
		if f := a.Cmd.Flags().Lookup(name); f.Changed {
			line += " " + shell.Join("--"+name, f.Value.String())
		}
	}
	return line
}

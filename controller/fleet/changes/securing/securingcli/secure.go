package securingcli

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection/protectioncli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/ringview"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

const (
	// retryPause is the pause before a request that the ring was not ready for is repeated, up to maxTries times.
	retryPause = 2 * time.Second
	maxTries   = 30
	// maxFileTries is lower, because the command tries again at its end.
	maxFileTries = 5
)

// securing is one run of `csm cluster secure`.
type securing struct {
	*cli.Session
	passwords
	files   appFiles
	cluster string
	out     destination
	body    api.SecureBody
	names   []fleetcli.KeptNames
	m       api.Migration
	raw     json.RawMessage
	open    []api.OpenDoor
	adopt   Adopt
	// hasRestored is true once the command has done the task restoreLogins, which the run names for as long as it waits.
	hasRestored bool
	// hadSuperuser is true if CSM had its own superuser before the run.
	hadSuperuser bool
	// isUnconnected is true if CSM has no login to the ring at the end, so that `csm db` does not work.
	isUnconnected bool
}

// Secure is the verb secure of the noun cluster.
func Secure(a *cli.App, adopt Adopt, create CreateBundle) *cobra.Command {
	x := securing{adopt: adopt, files: appFiles{create: create}}
	c := &cobra.Command{Use: "secure [CLUSTER]", Short: "Turn on mutual TLS, logins, permissions and the audit log on a running cluster",
		Args: cobra.MaximumNArgs(1), ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "secure shows a plan, asks once, and shows progress. It waits for each client that a stage would cut off.\n" +
			"If the nodes have certificates of another CA, it first offers to adopt them: only in a terminal, and without --yes.\n" +
			"It saves the new passwords in a file; CSM keeps no copy. After Ctrl-C, run it again with that file.\n" +
			"After the first pass it writes CLUSTER-APP.zip beside that file for each --app, with its CA, certificate and login.\n" +
			"`csm migration` pauses it, allows clients and goes back.\n" +
			"On a secured cluster it does only what is missing, and tries each protection again.\n\n" +
			"Exit codes: 0 secured, 1 halted, 3 blocked, not confirmed or a protection is lost, 6 the plan is outdated,\n" +
			"9 paused or --timeout ended first.",
		Example: "  csm cluster secure prod-eu --dry-run\n  csm cluster secure prod-eu --app orders --app billing --grant billing=invoices --by-rack --quiet-period 168h\n" +
			"  csm cluster secure prod-eu --app orders --manifest dc1.yaml --out-dir patches"}
	flags := c.Flags()
	flags.StringSliceVar(&x.body.Skip, "skip", nil, "leave out a stage of the plan, such as client-certificates, and those that need it")
	flags.StringSliceVar(&x.body.Add, "add", nil, "add a stage that the plan leaves out or only offers, such as jmx-login or restore-port")
	flags.StringVar(&x.body.Quiet, "quiet-period", "", "how long clients are watched before a stage (default 24h; 0s in a trial or for one unused node)")
	flags.StringArrayVar(&x.body.Windows, "window", nil, "maintenance window in which nodes restart, UTC: 'Mon-Fri 01:00-05:00'")
	completeStages(a, c, "skip", func(p *api.SecurePlan) []string { return p.CanSkip })
	completeStages(a, c, "add", func(p *api.SecurePlan) []string { return p.CanAdd })
	addRackFlags(c, &x.body.ByRack, &x.body.WholeRacks)
	x.addFlags(c)
	x.files.addFlags(c)
	x.out.addFlags(c, "each pass and node")
	return a.Run(c, func(s *cli.Session, args []string) (err error) {
		if x.cluster, err = s.ClusterName(cli.First(args)); err != nil {
			return err
		}
		x.Session, s.Reason = s, cli.Pick(s.Reason, "csm cluster secure")
		x.apps = withNames(x.apps, x.files.jmxApps)
		x.files.forMedusa = slices.Contains(x.apps, medusa)
		if err := cmp.Or(x.out.load(s), x.load(resource.Last(x.cluster))); err != nil {
			return err
		}

		defer x.dropClaim(s.Cmd.Context())
		return x.run()
	})
}

func (x *securing) again() string {
	words := []string{"csm", "cluster", "secure", resource.Last(x.cluster)}
	return shell.Join(x.withFlags(words, "context", "tenant", "passwords", "superuser", "password-file", "manifest", "out-dir",
		"jmx-app", "grant", "self-renewal")...)
}

// withFlags appends those of the named flags that the user has given.
func (x *securing) withFlags(words []string, names ...string) []string {
	for _, name := range names {
		if f := x.Cmd.Flags().Lookup(name); f.Changed {
			words = append(words, flagWords(f)...)
		}
	}
	return words
}

func (x *securing) run() error {
	if err := x.resumeOrStart(); err != nil || x.DryRun {
		return err
	}

	if x.m.State == "running" {
		x.awaitFiles()
	}
	// A repeated command may bring a new application, or replace a lost password.
	for send := x.m.Secure.AcceptsLogins; ; send = x.mustSendLogins(x.m) {
		if send {
			x.hasRestored = x.hasRestored || asks(x.m, restoreLogins)
			if err := x.sendLogins(); err != nil {
				return err
			}
		}
		if x.files.areDue(x.m) {
			x.giveFiles(x.m.Secure.Stages)
		}
		if err := follow(x.Session, &x.m, &x.raw, x.again(), x.nextTask, &x.out); err != nil {
			return err
		}
		if x.m.State != "running" {
			break
		}
	}

	if x.m.State == "done" {
		x.giveFiles(x.m.Secure.Stages)
	}
	return x.conclude()
}

// nextTask returns what this command must do for the migration now, or a zero Wait.
func (x *securing) nextTask(m api.Migration) ringview.Wait {
	switch {
	case x.mustSendLogins(m):
		return ringview.Wait{Code: "passwords-needed", Text: "this command sends the passwords"}
	case x.files.areDue(m):
		return ringview.Wait{Code: "files", Text: "this command writes the applications' files"}
	}
	return ringview.Wait{}
}

// conclude reports a migration that has stopped running. It says "secured" only after new attempts.
func (x *securing) conclude() error {
	if !x.m.EndTime.IsZero() && !x.maybeSent && !x.metOtherState {
		x.withdraw(x.Session)
	}
	if err := outcome(x.Session, x.m, x.raw); err != nil {
		return err
	}
	if x.m.State != "done" {
		return fault.New(fault.Refused, "migration-stopped", "%s was rolled back", resource.Last(x.m.Name)).Do("`%s` begins again", x.again())
	}

	proved, err := x.prove()
	if err != nil || x.Machine() {
		return err
	}

	nodes, _, _, err := cli.List(x.Session, op.ListNodes(x.cluster), 0)
	if err != nil {
		x.Say("warning: cannot read the findings that remain: %s", term.OneLine(err.Error()))
	}
	_, _, err = cli.Get(x.Session, op.GetDatabase(x.cluster))
	x.isUnconnected = fault.HasReason(err, "database-not-connected")
	return x.Print(term.View{Prose: true, Text: x.resultText(proved, nodes)})
}

// prove returns no protections if the controllers keep none for the cluster, or the caller may not try them.
func (x *securing) prove() ([]api.Protection, error) {
	known, _, err := cli.Get(x.Session, op.GetProtections(x.cluster))
	p := known
	if err == nil && slices.ContainsFunc(p.Protections, func(x api.Protection) bool { return x.Required }) {
		p, _, err = protectioncli.Prove(x.Session, x.cluster)
	}
	if x.open = p.OpenDoors; fault.Is(err, fault.NotFound) || fault.Is(err, fault.Refused) {
		x.open = known.OpenDoors
		return nil, protectioncli.Lost(known)
	}

	// Without an error, a protection is off only through a port that is named as still open.
	isOff := func(x api.Protection) bool { return x.State == "off" || x.State == "partly" }
	tried := slices.DeleteFunc(p.Protections, func(x api.Protection) bool { return !x.Required || x.Proof == "" || isOff(x) })
	return tried, cmp.Or(err, protectioncli.Lost(p))
}

func (x *securing) resumeOrStart() (err error) {
	x.m, x.raw, err = x.newest()
	if err != nil && !fault.HasReason(err, "no-migration") {
		return err
	}
	if err == nil && x.m.EndTime.IsZero() {
		return x.resume()
	}

	if x.Plan == "" { // otherwise the dry run has asked
		fleetcli.RefreshClients(x.Session, x.cluster)
	}
	p, raw, err := x.planAfterAdoption()
	if err == nil {
		err = cmp.Or(x.planNames(&p), x.out.writePasses(x.Session, p))
	}
	if err != nil {
		return err
	}

	x.hadSuperuser = p.Secure.HasSuperuser
	x.keepNamed(p.Secure) // before the tools that CSM has found, whose logins the operator has not chosen
	x.files.forMedusa = x.files.forMedusa || slices.Contains(p.Secure.Applications, medusa)
	x.apps = withNames(x.apps, slices.Concat(p.Secure.Applications, p.Secure.AgentApplications))
	if err := x.checkGrants(p.Secure); err != nil {
		return err
	}
	x.warnOfKeptStages(p.Secure.Stages)
	x.files.notePlan(p.Secure)
	if x.Machine() || p.Secure.SecuredBy != "" && !x.DryRun {
		x.warnOfFlags(p.Secure)
	}
	if p.Secure.SecuredBy != "" && !x.DryRun {
		if x.m, x.raw, err = cli.Get(x.Session, op.GetMigration(p.Secure.SecuredBy)); err != nil {
			return err
		}
		return x.addApplications(p.Secure)
	}
	if x.DryRun || len(p.Blockers) > 0 || !x.Machine() {
		if err := x.Print(term.View{Object: raw, Prose: true, Text: x.planText(p),
			Name: func(any) string { return p.PlanHash }}); err != nil {
			return err
		}
	}
	if x.DryRun && len(p.Blockers) == 0 {
		x.RepeatImpact(x.planText(p), namedImpact(p))
	}
	x.out.warnOfManifest(x.Session)
	if len(p.Blockers) > 0 && p.Blockers[0].Code == "migration-runs" {
		p.Blockers[0].Remedy = "another command has just begun it; run this command again to follow it"
	}
	if err := blockedError(p); err != nil {
		return err
	}
	if err := x.checkLogins(p.Secure); err != nil && !x.DryRun {
		return err
	}
	if err := x.Confirm(x.change(p)); err != nil || x.DryRun {
		return err
	}
	if err := x.addApplications(p.Secure); err != nil {
		return err
	}
	present := slices.Clone(p.Secure.Roles)
	if usesOwnSuperuser(p.Secure) { // the file need not have the superuser's password
		present = slices.DeleteFunc(present, func(role string) bool { return role == x.newSuperuser })
	}
	if err := x.generate(x.Session, p.Secure.Stages, present, false); err != nil {
		return err
	}

	switch err = x.start(p); {
	case cli.MayHaveActed(err):
		return x.findStarted(err)
	case err != nil && cli.PendingApproval(err) == "":
		x.withdraw(x.Session)
	}
	return err
}

// findStarted continues with the run, if the request that failed has started one.
func (x *securing) findStarted(failure error) (err error) {
	x.m, x.raw, err = x.newest()
	if err != nil || !x.m.EndTime.IsZero() {
		x.Say("the run may have begun, so keep %s; `%s` continues or starts it", x.file, x.again())
		return failure
	}

	x.Say("%s has begun, despite an error: %s", resource.Last(x.m.Name), term.OneLine(fault.From(failure).Message))
	return x.resume()
}

func (x *securing) start(p api.MigrationPlan) (err error) {
	if err := x.setNames(p); err != nil {
		return err
	}
	x.m, x.raw, err = cli.Send(x.Session, op.SecureMigration(x.cluster, api.SecureStart{Skip: x.body.Skip, Add: x.body.Add, Quiet: x.body.Quiet,
		Windows: x.body.Windows, ByRack: x.body.ByRack, WholeRacks: x.body.WholeRacks, PlanHash: p.PlanHash, Reason: x.Reason}))
	return err
}

func (x *securing) newest() (api.Migration, json.RawMessage, error) {
	name, err := nameIn(x.Session, x.cluster, "")
	if err != nil {
		return api.Migration{}, nil, err
	}
	return cli.Get(x.Session, op.GetMigration(name))
}

// resume takes up the migration that runs. Its plan was confirmed, so it refuses flags that ask for another.
func (x *securing) resume() error {
	id := resource.Last(x.m.Name)
	if x.m.Secure == nil {
		return fault.New(fault.Refused, "migration-blocked", "%s is %s", id, x.m.State).Do("see `%s`", commandFor(x.m, "status"))
	}
	if err := checkGivesTasks(x.m.Secure.Stages); err != nil {
		return err
	}

	quiet, _ := duration.Parse(x.body.Quiet) // an invalid one is zero
	pending := func(name string) bool { return stateOf(x.m.Secure.Stages, name) == "pending" }
	skipped := func(name string) bool { return stateOf(x.m.Secure.Stages, name) == "skipped" }
	if x.body.Quiet != "" && quiet.Seconds() < x.m.QuietSeconds {
		return fault.New(fault.Refused, "migration-blocked", "%s has a longer quiet period", id).
			Do("shorten it with `%s --quiet-period %s --reason ...`", commandFor(x.m, "resume"), x.body.Quiet)
	}
	if x.body.Quiet != "" && quiet.Seconds() != x.m.QuietSeconds || slices.ContainsFunc(x.body.Skip, pending) || slices.ContainsFunc(x.body.Add, skipped) ||
		len(x.body.Windows) > 0 && !slices.Equal(x.body.Windows, x.m.Secure.Windows) {
		return fault.New(fault.Refused, "migration-blocked", "%s has another --skip, --add, --quiet-period or --window", id).
			Do("%s", x.replanRemedy())
	}
	lacksRacks, lacksWholeRacks := x.body.ByRack && !x.m.Secure.ByRack, x.body.WholeRacks && !x.m.Secure.WholeRacks
	if lacksRacks || lacksWholeRacks {
		return fault.New(fault.Refused, "migration-blocked", "%s was started without this --by-rack or --whole-racks", id).
			Do("%s", x.replanRemedy())
	}
	if x.out.dir != "" {
		p, _, err := x.readPlan()
		if err != nil {
			return err
		}
		if err := x.out.writePasses(x.Session, p); err != nil {
			return err
		}
		x.out.warnOfManifest(x.Session)
	}
	if x.DryRun {
		return show(x.Session, x.m, x.raw, "")
	}
	if err := cmp.Or(x.resumeWithoutRoles(), x.confirmKept()); err != nil {
		return err
	}
	return x.generate(x.Session, x.m.Secure.Stages, x.m.Secure.Roles, x.m.Secure.RolesWritten)
}

// confirmKept asks about the logins that --app would keep, because the confirmed plan may not have named them.
func (x *securing) confirmKept() error {
	if len(x.newApps(x.m.Secure.Roles)) == 0 || stateOf(x.m.Secure.Stages, "chosen-access") != "pending" {
		return nil
	}

	p, _, err := x.readPlan()
	if err != nil {
		return err
	}
	if x.keepNamed(p.Secure); len(x.kept) == 0 {
		return nil
	}
	return x.Confirm(cli.Change{Verb: "keep logins of", Name: x.cluster,
		Effects: []string{"these keep their present passwords, which any client could set: " + strings.Join(x.kept, ", ")}})
}

// replanRemedy warns of an abort within a pass, because the files that it has edited would block the next plan.
func (x *securing) replanRemedy() string {
	abort := "`" + commandFor(x.m, "abort") + " --reason 'new plan'`"
	if slices.ContainsFunc(x.m.Passes, func(p api.MigrationPass) bool { return p.State == "running" }) {
		return "leave the flag out, or run " + abort + " once the run waits between two passes. Now that would cost a further rolling restart"
	}
	return "leave the flag out, or run " + abort + " first; the finished stages stay"
}

// readPlan gives agents that have just started the time for their first reports.
func (x *securing) readPlan() (p api.MigrationPlan, raw json.RawMessage, err error) {
	line := x.Progress()
	defer line.Done()
	for range maxTries {
		p, raw, err = cli.Get(x.Session, op.PlanSecureMigration(x.cluster, x.body))
		if err != nil || !slices.ContainsFunc(p.Blockers, func(r api.Reason) bool { return r.Code == "checking" }) {
			break
		}
		line.Show("waiting for the agents' first reports")
		if err = cli.Pause(x.Cmd.Context(), retryPause); err != nil {
			break
		}
	}
	switch {
	case err != nil:
		return p, raw, err
	case p.Secure == nil: // another migration has just begun
		return p, raw, blockedError(p)
	}
	return p, raw, checkGivesTasks(p.Secure.Stages)
}

func (x *securing) sendLogins() error {
	said := ""
	for try := 1; ; try++ {
		if err := x.reread(x.Cmd.Context(), x.m.Secure.Roles); err != nil {
			return err
		}

		m, raw, err := cli.Send(x.Session, op.SetMigrationLogins(x.m.Name, x.request()))
		if err == nil {
			x.m, x.raw = m, raw
			x.dropClaim(x.Cmd.Context())
		}
		if fault.HasReason(err, "migration-state") { // it has changed since the last read
			x.metOtherState = true
			return cli.Pause(x.Cmd.Context(), retryPause)
		}
		if fault.HasReason(err, "not-creator") && try == 1 {
			if err = x.takeOver(); err == nil {
				continue
			}
			x.withdraw(x.Session)
			return err
		}
		// A bad name stops every try before its first write.
		if fault.HasReason(err, "role-exists") || fault.HasReason(err, "bad-login") || fault.HasReason(err, "superuser-needed") && !x.maybeSent {
			x.withdraw(x.Session)
		}
		if !fault.Is(err, fault.Unavailable) || try == maxTries {
			return err
		}
		x.maybeSent = true
		switch {
		case err.Error() == said:
		case fault.HasReason(err, "auth-repairing"): // a repair may take any time while it makes progress
			said, try = err.Error(), 0
			x.Say("%s", fault.From(err).Message)
		default:
			said = err.Error()
			x.Say("will retry: %s", term.OneLine(said))
		}
		if err := cli.Pause(x.Cmd.Context(), retryPause); err != nil {
			return err
		}
	}
}

// takeOver continues a colleague's migration.
func (x *securing) takeOver() error {
	x.Say("taking over %s from %s", resource.Last(x.m.Name), term.OneLine(x.m.Creator))

	_, _, err := cli.Send(x.Session, op.TakeOverMigration(x.m.Name, api.MigrationControl{Reason: x.Reason}))
	return err
}

func stateOf(stages []api.SecureStage, name string) string {
	if i := slices.IndexFunc(stages, func(s api.SecureStage) bool { return s.Name == name }); i >= 0 {
		return stages[i].State
	}
	return ""
}

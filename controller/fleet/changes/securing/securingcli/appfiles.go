package securingcli

import (
	"crypto/rand"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/shell"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// CreateBundle makes a bundle, and saves it in a new file.
type CreateBundle func(s *cli.Session, body api.NewBundleBody, path string) error

const medusa = "medusa"

// toolsOfJMX get a login to JMX by their names, because without one they fail, or even report an empty backup as done.
var toolsOfJMX = []string{medusa, "reaper"}

// appFiles are the bundles that `csm cluster secure` gives to applications. A failure is a warning: the passwords work without them.
type appFiles struct {
	create      CreateBundle
	jmxApps     []string
	selfRenewal bool
	// pending are the roles of the applications that may lack their file. hasTried is true once the command has tried to make those.
	pending  []string
	hasTried bool
	// newRoles are those that this command has added to a secured cluster.
	newRoles []string
	// forMedusa is false unless the operator or the plan asks for Medusa's zip. An unused one would hold each rotation.
	forMedusa bool
	// lackLogins is true if the files come without a role. keepsLogins is true if that is because CSM cannot write the ring's logins.
	lackLogins, keepsLogins bool
}

func (f *appFiles) addFlags(c *cobra.Command) {
	c.Flags().StringArrayVar(&f.jmxApps, "jmx-app", nil, "like --app, with a login to JMX; medusa and reaper get one with --add jmx-login anyway")
	c.Flags().BoolVar(&f.selfRenewal, "self-renewal", true, "let the applications' files renew themselves; an existing application changes only with this flag")
}

func withNames(apps, names []string) []string {
	for _, name := range names {
		if !slices.Contains(apps, name) {
			apps = append(apps, name)
		}
	}
	return apps
}

// bundleID leaves APP-CLUSTER to `csm bundle create`.
func (x *securing) bundleID(role string) string {
	cluster, app := resource.Last(x.cluster), nodeconfig.ApplicationID(role)
	if app == cluster {
		app += "-app"
	}
	return cluster + "-" + app
}

func (x *securing) fileOf(role string) string {
	return filepath.Join(filepath.Dir(x.file), x.bundleID(role)+".zip")
}

// warnOfFiles adds to a plan what will not come as the flags ask. These are no refusals, because such names make valid roles.
func (x *securing) warnOfFiles(out *lines, stages []api.SecureStage) {
	var taken []string
	for _, role := range x.apps {
		id := x.bundleID(role)
		if resource.CheckID("bundle", id) != nil || slices.Contains(taken, id) {
			out.add("  - %.70q gets a role but no file; choose a shorter name of a-z and 0-9 that differs from the others", role)
		}
		taken = append(taken, id)
	}

	hasLogins := !x.files.lackLogins && stateOf(stages, "logins") != "skipped"
	if len(x.files.jmxApps) > 0 && hasLogins && stateOf(stages, nodeconfig.JMXLogin) == "" {
		out.add("  - the login of --jmx-app works only once JMX has CSM's login; add `--add jmx-login`")
	}
}

// awaitFiles notes the applications of a running migration. After an interruption, the passwords file or the run names them.
func (x *securing) awaitFiles() {
	if !writesRoles(x.m.Secure.Stages) && !x.m.Secure.RolesWritten {
		return
	}

	x.files.pending = slices.Clone(x.apps)
	for _, l := range x.saved.Applications {
		x.files.pending = withNames(x.files.pending, []string{l.Role})
	}

	written := slices.Clone(x.m.Secure.Applications)
	x.files.pending = withNames(x.files.pending, slices.DeleteFunc(written, func(role string) bool { return role == x.newSuperuser }))
}

// addApplications gives a cluster that has its roles the applications that it lacks, and their files.
func (x *securing) addApplications(plan *api.SecurePlan) error {
	if writesRoles(plan.Stages) || len(x.apps)+len(x.grants) == 0 {
		return nil
	}

	if x.files.lackLogins {
		if x.files.pending = slices.Clone(x.apps); plan.SecuredBy != "" { // otherwise the run says when they are due
			x.giveFiles(plan.Stages)
			x.files.pending = nil
		}
		return nil
	}

	known := plan.Roles
	if len(known) == 0 && plan.SecuredBy == "" { // unmetFlags has said so
		return nil
	}
	if len(known) == 0 { // the controllers cannot read the roles now
		known = x.m.Secure.Roles
	}
	added := slices.DeleteFunc(slices.Clone(x.apps), func(role string) bool { return slices.Contains(known, role) })
	for _, g := range x.grants {
		if !slices.Contains(x.apps, g.Role) {
			return fault.New(fault.Invalid, "usage", "--grant names %.60q, which no --app does", g.Role).
				Do("add --app for a new application; for a role that has its access, use `csm db grant`")
		}
		if !slices.Contains(added, g.Role) {
			x.Say("%s has its role already, so --grant changes nothing; `csm db grant` and `csm db revoke` do", g.Role)
		}
	}
	if err := x.addRoles(added, plan); err != nil {
		return err
	}

	x.files.pending = slices.Clone(x.apps)
	x.giveFiles(plan.Stages)
	x.files.pending = nil
	return nil
}

// addRoles saves each password before the cluster gets it.
func (x *securing) addRoles(roles []string, plan *api.SecurePlan) error {
	if len(roles) == 0 {
		return nil
	}

	superuser := x.saved.Superuser
	if x.current.Password != "" {
		superuser = &x.current
	} else if plan.HasSuperuser {
		superuser = nil
	}
	if superuser == nil && len(plan.Roles) == 0 {
		return fault.New(fault.Unavailable, "ring-unreachable", "CSM cannot read the roles of %s now", resource.Last(x.cluster)).
			Do("`csm db check` says why; or name the saved file with --passwords FILE")
	}
	if superuser == nil && !plan.HasSuperuser || stateOf(plan.Stages, "logins") != "done" {
		return fault.New(fault.Refused, "nothing-to-do", "--app can add a role now only to a cluster with logins, and with a superuser's password").
			Do("name the saved file with --passwords FILE, or see `csm db grant --help`")
	}

	if plan.SecuredBy != "" { // otherwise the confirmed plan has named them
		change := cli.Change{Verb: "add applications to", Name: x.cluster}
		for _, role := range roles {
			change.Effects = append(change.Effects, "the new role "+x.describeAccess(role, false))
		}
		if err := x.Confirm(change); err != nil {
			return err
		}
	}

	isEnded, err := readEndedLogins(x.Session, x.cluster)
	if err != nil {
		return err
	}
	err = x.update(x.Cmd.Context(), func() (changed bool) {
		x.saved.Applications = slices.DeleteFunc(x.saved.Applications, isEnded)
		for _, role := range roles {
			if !x.hasApp(role) {
				x.saved.Applications, changed = append(x.saved.Applications, api.RingLogin{Role: role, Password: rand.Text()}), true
			}
		}
		return changed
	})
	if err != nil {
		return err
	}

	logins := slices.DeleteFunc(slices.Clone(x.saved.Applications), func(l api.RingLogin) bool { return !slices.Contains(roles, l.Role) })
	grants := slices.DeleteFunc(slices.Clone(x.grants), func(g api.RingGrant) bool { return !slices.Contains(roles, g.Role) })
	if err := sendChanges(x.Session, x.cluster, superuser, api.OwnLoginChanges{Add: logins, Grants: grants}); err != nil {
		return err
	}
	x.Say("saved the passwords of %s in %s", rolesOf(logins), x.file)

	x.files.newRoles = roles
	for _, role := range roles {
		if has, _ := x.hasFile(role); has { // giveFile reports a failure
			x.Say("warning: the files of the dropped role %q lack this access until you run `csm db apply -c %s`", role, resource.Last(x.cluster))
		}
	}
	return nil
}

// giveFiles keeps in pending the applications that have failed.
func (x *securing) giveFiles(stages []api.SecureStage) {
	x.files.hasTried = true
	x.files.pending = slices.DeleteFunc(x.files.pending, func(role string) bool {
		err := x.giveFile(role, stages)
		for try := 1; fault.Is(err, fault.Unavailable) && try < maxFileTries; try++ {
			if err = cli.Pause(x.Cmd.Context(), retryPause); err == nil {
				err = x.giveFile(role, stages)
			}
		}

		if err != nil {
			x.Say("warning: %s has no file: %s", role, term.OneLine(x.explainFailure(role, fault.From(err))))
		}
		return err == nil
	})
}

// explainFailure replaces the remedies that name the flags of `csm bundle`.
func (x *securing) explainFailure(role string, f *fault.Error) string {
	again := x.again() + " --app " + shell.Join(role)

	switch f.Reason {
	case "bad-name", "bundle-exists":
		return f.Message + "; register an application, and run `csm bundle create APP --role " + shell.Join(role) + "`"
	case "file-exists":
		return f.Message + "; move it away, and run: " + again
	case "not-written":
		return f.Message + "; make its folder writable, and run: " + again
	}
	return f.Error() + ". To try again: " + again
}

// hasFile is also true if the bundle was revoked, so that a repeated command undoes no revocation. A new role begins again.
func (x *securing) hasFile(role string) (bool, error) {
	b, _, err := cli.Get(x.Session, op.GetBundle(x.NameIn("bundles", x.bundleID(role))).With(op.Linearizable()))
	if fault.Is(err, fault.NotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	if b.Cluster != x.cluster || !slices.Contains(b.Roles, role) {
		return false, fault.New(fault.Conflict, "bundle-exists", "another bundle has the ID %s", x.bundleID(role)).
			Do("choose another ID")
	}
	wasDownloaded := slices.ContainsFunc(b.Versions, func(v api.BundleVersion) bool { return !v.DownloadTime.IsZero() })
	return wasDownloaded && !slices.Contains(x.files.newRoles, role) || b.State == "active", nil
}

func (x *securing) giveFile(role string, stages []api.SecureStage) error {
	if role == medusa && !x.files.forMedusa {
		return nil
	}
	if err := resource.CheckID("bundle", x.bundleID(role)); err != nil {
		return err
	}

	has, err := x.hasFile(role)
	if err != nil {
		return err
	}
	if has {
		return x.keepFile(role)
	}

	renews, err := x.register(nodeconfig.ApplicationID(role))
	if err != nil {
		return err
	}

	hasJMXLogin := stateOf(stages, nodeconfig.JMXLogin) != ""
	wantsJMX := slices.Contains(toolsOfJMX, role) && hasJMXLogin
	body := api.NewBundleBody{ID: x.bundleID(role), Application: nodeconfig.ApplicationID(role), Cluster: x.cluster, Roles: []string{role},
		Jmx: wantsJMX || slices.Contains(x.files.jmxApps, role), AllowUnrevocable: stateOf(stages, "permissions") == "skipped"}
	if stateOf(stages, "logins") == "skipped" || x.files.lackLogins {
		body.Jmx, body.AllowUnrevocable = false, true
	}
	if err := x.files.create(x.Session, body, x.fileOf(role)); err != nil {
		return err
	}

	x.Say("  Give it to %s now: it works at once, and after the last pass. Its README.txt has each tool's settings.", role)
	if body.Jmx && hasJMXLogin {
		x.Say("  The nodes get its login to JMX within a minute.")
	} else if body.Jmx {
		x.Say("  Its login to JMX has no effect until you secure the cluster with --add jmx-login.")
	}
	x.sayHowToRenew(role, renews)
	return nil
}

// keepFile applies the flags to an application that has its file.
func (x *securing) keepFile(role string) error {
	if !slices.Contains(x.apps, role) {
		return nil
	}

	renew := []string{"csm", "bundle", "renew", x.bundleID(role), "--out", x.fileOf(role), "--replace"}
	if slices.Contains(x.files.jmxApps, role) {
		renew = append(renew, "--jmx")
	}
	x.Say("%s got its file earlier; for a new one: %s", role, shell.Join(x.withFlags(renew, "context", "tenant")...))
	if !x.Cmd.Flags().Changed("self-renewal") {
		return nil
	}

	renews, err := x.register(nodeconfig.ApplicationID(role))
	if err == nil {
		x.sayHowToRenew(role, renews)
	}
	return err
}

// register creates an application if it is new, and reports whether its files may renew themselves.
func (x *securing) register(id string) (renews bool, err error) {
	name := x.NameIn("applications", id)
	app, etag, err := cli.GetForUpdate(x.Session, op.GetApplication(name))
	renews = app.SelfRenewal != nil && *app.SelfRenewal
	mustChange := x.Cmd.Flags().Changed("self-renewal") && x.files.selfRenewal != renews

	switch {
	case fault.Is(err, fault.NotFound):
		body := api.NewApplicationBody{ID: id, Provisional: true, SelfRenewal: &x.files.selfRenewal}
		_, _, err = cli.Send(x.Session, op.CreateApplication(x.TenantName(), body))
	case err != nil, !mustChange:
		return renews, err
	default:
		body := api.ApplicationBody{Description: app.Description, Owners: app.Owners, DNS: app.DNS, IPs: app.IPs, URIs: app.URIs,
			Authority: app.Authority, Templates: app.Templates, SelfRenewal: &x.files.selfRenewal}
		_, _, err = cli.Send(x.Session, op.UpdateApplication(name, body).With(op.IfMatch(etag)))
	}
	return x.files.selfRenewal, err
}

func (x *securing) sayHowToRenew(role string, renews bool) {
	if !renews {
		x.Say("  Replace it before it expires, with `csm bundle renew %s`. To let it renew itself, repeat this command with --self-renewal.",
			x.bundleID(role))
		return
	}

	words := []string{"csm", "app", "refresh", filepath.Base(x.fileOf(role)), "--server", strings.Join(x.Target.Servers, ",")}
	if x.Target.CAPin != "" {
		words = append(words, "--ca-pin", x.Target.CAPin)
	}
	words = append(words, "--exec", "systemctl try-restart "+nodeconfig.ApplicationID(role))

	x.Say("  To keep it renewed, run this on its host, with the path of the file or its unpacked folder:")
	x.Say("    %s", shell.Join(words...))
	x.Say("  For a job that reads the file at each start, such as a backup, use --exec true.")
}

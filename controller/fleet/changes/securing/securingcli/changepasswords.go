package securingcli

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// nextSuffix ends the name of the file that holds new passwords until the cluster has all of them.
const nextSuffix = ".new"

// passwordChange is one run of `csm db change-passwords`.
type passwordChange struct {
	*cli.Session
	passwords
	cluster string
	only    []string
	// lostSuperuser is set if the file is to get a superuser.
	lostSuperuser string
	isEnded       func(api.RingLogin) bool
}

// ChangePasswords is the verb change-passwords of the noun db.
func ChangePasswords(a *cli.App) *cobra.Command {
	var x passwordChange
	c := &cobra.Command{Use: "change-passwords", Short: "Replace the passwords that securing a cluster has created", Args: cobra.NoArgs,
		Long: "The command changes the roles in the passwords file, and then that file. Applications that use their bundles notice nothing.\n" +
			"The agents close the sessions of the previous passwords, and no others. After a failure, repeat the command.\n" +
			"If the file is lost, an administrator gets a new one, with new passwords for the superuser and for each --role.",
		Example: "  csm db change-passwords -c prod-eu\n  csm db change-passwords -c prod-eu --role admin --passwords vault/prod-eu.json"}
	flags := c.Flags()
	flags.StringVar(&x.file, "passwords", "", "file in which securing saved the passwords (default CLUSTER-passwords.json)")
	flags.StringArrayVar(&x.only, "role", nil, "change only this role, also one that the file lacks; repeat for more")
	flags.StringVar(&x.current.Role, "superuser", "", "superuser that makes the change (default: the one in the file)")
	flags.StringVar(&x.currentFile, "password-file", "", "file with its present password, if the cluster refuses the saved one")

	return a.Run(c, func(s *cli.Session, _ []string) (err error) {
		if x.cluster, err = s.ClusterName(""); err != nil {
			return err
		}
		x.Session, x.file = s, cmp.Or(x.file, PasswordsFile(resource.Last(x.cluster)))
		return x.run()
	})
}

func (x *passwordChange) run() error {
	present, err := x.readPresent()
	if err != nil {
		return err
	}
	next, isResumed, err := x.nextLogins(present)
	if err != nil {
		return err
	}

	err = x.Confirm(cli.Change{Verb: "change passwords on", Name: x.cluster, Effects: append([]string{
		"these roles get new passwords, which replace those in " + x.file + ": " + rolesOf(next),
		"a client that uses one of these passwords, and no bundle, loses its sessions, and needs the new one"}, x.describeSessions(next)...)})
	if err != nil || x.DryRun {
		return err
	}

	nextFile := x.target() + nextSuffix
	if !isResumed {
		data, _ := json.MarshalIndent(api.RingLogins{Applications: next}, "", "  ") // cannot fail for strings
		if err := atomicfile.Create(nextFile, append(data, '\n'), 0o600); err != nil {
			return fault.Wrap(err, fault.Invalid, "bad-passwords", "cannot write %s", nextFile).Do("move the passwords file to a folder that you can write")
		}
	}

	if err := x.send(next); err != nil {
		if !isResumed && hasChangedNothing(err) {
			return errors.Join(err, os.Remove(nextFile))
		}
		x.Say("some roles may have their passwords from %s, so keep it; repeat this command to finish", nextFile)
		return err
	}

	if err := x.update(x.Cmd.Context(), func() bool { x.replace(next); return true }); err != nil {
		x.Say("the cluster has the passwords in %s", nextFile)
		return err
	}
	x.Say("changed the passwords of %s, and saved them in %s", rolesOf(next), x.file)
	x.warnOfOldSessions()
	return os.Remove(nextFile)
}

// describeSessions names the running clients that the change would cut off.
func (x *passwordChange) describeSessions(changed []api.RingLogin) (lines []string) {
	answer, _, err := cli.Get(x.Session, op.GetClusterAccess(x.cluster, op.GetClusterAccessQuery{}))
	if err != nil { // no reason to keep a leaked password
		return []string{"CSM cannot tell which sessions are open: " + fault.From(err).Message}
	}

	for _, e := range answer.Entries {
		if e.Sessions > 0 && slices.ContainsFunc(changed, func(l api.RingLogin) bool { return l.Role == e.Login }) {
			lines = append(lines, fmt.Sprintf("open sessions of %s that CSM closes: %d", e.Login, e.Sessions))
		}
	}
	return lines
}

func (x *passwordChange) warnOfOldSessions() {
	d, _, err := cli.Get(x.Session, op.GetDatabase(x.cluster))
	if err != nil {
		x.Say("CSM cannot tell whether the old sessions are closed: %v", err)
		return
	}

	for _, c := range d.Conditions {
		if c.Type == "old-sessions-open" {
			x.Say("warning: %s; %s", c.Message, c.Remedy)
		}
	}
}

// hasChangedNothing reports whether the controllers have refused a request before its first write.
func hasChangedNothing(err error) bool {
	reasons := []string{"bad-login", "superuser-refused", "superuser-needed", "database-not-connected", "migration-runs",
		"no-own-superuser", "not-allowed"}
	return slices.Contains(reasons, fault.From(err).Reason)
}

// readPresent returns the logins to change, and sets current to the superuser that does it.
func (x *passwordChange) readPresent() (logins []api.RingLogin, err error) {
	if isStream(x.file) {
		return nil, x.errUnusable(errors.New("it is a pipe, so the new passwords could not be saved"))
	}
	x.saved, err = ReadPasswords(x.file)
	isLost := errors.Is(err, fs.ErrNotExist)
	if err != nil && !isLost {
		return nil, x.errUnusable(err)
	}

	if x.isEnded, err = readEndedLogins(x.Session, x.cluster); err != nil {
		return nil, err
	}
	if len(x.only) == 0 {
		logins = slices.DeleteFunc(slices.Clone(x.saved.Applications), x.isEnded)
	}
	superuser, err := x.readSuperuser(isLost || len(x.only) == 0)
	if err != nil {
		return nil, err
	}

	for _, role := range x.only {
		logins = append(logins, api.RingLogin{Role: role})
	}
	if needsOne := len(x.only) == 0 || isLost; needsOne && superuser != "" && !slices.Contains(x.only, superuser) {
		logins = append(logins, api.RingLogin{Role: superuser})
	}
	return logins, nil
}

// readEndedLogins returns a test for the logins whose roles CSM has ended. Their passwords must never be set again.
func readEndedLogins(s *cli.Session, cluster string) (func(api.RingLogin) bool, error) {
	all, _, _, err := cli.List(s, op.ListDatabaseRoles(cluster, op.ListDatabaseRolesQuery{}), 0)
	if err != nil && !fault.Is(err, fault.NotFound) { // the change itself explains a missing connection
		return nil, err
	}

	isEnded := map[string]bool{}
	for _, r := range all {
		isEnded[r.Role] = r.State == "ending" || r.State == "ended"
	}
	return func(l api.RingLogin) bool { return isEnded[l.Role] }, nil
}

// readSuperuser returns the role that is the file's superuser, or is to become it. It leaves current without a password if CSM's own
// superuser must make the change.
func (x *passwordChange) readSuperuser(addsMissing bool) (role string, err error) {
	switch s := x.saved.Superuser; {
	case s != nil:
		role = s.Role
		if x.current.Role = cmp.Or(x.current.Role, s.Role); x.current.Role == s.Role {
			x.current.Password = s.Password
		}
	case x.currentFile == "" && addsMissing:
		x.lostSuperuser, err = x.findSuperuser()
		return x.lostSuperuser, err
	case x.currentFile == "":
		return "", nil
	}

	x.current.Role = cmp.Or(x.current.Role, nodeconfig.DefaultRole)
	if x.currentFile != "" || x.current.Password == "" {
		err = x.readCurrent()
	}
	return role, err
}

// findSuperuser returns the superuser of the lost file, unless --superuser names one.
func (x *passwordChange) findSuperuser() (string, error) {
	if x.current.Role != "" {
		return x.current.Role, nil
	}

	d, _, err := cli.Get(x.Session, op.GetDatabase(x.cluster))
	if err != nil {
		return "", err
	}
	migrations, _, _, err := cli.List(x.Session, op.ListMigrations(x.cluster), 0)
	if err != nil {
		return "", err
	}

	if role := cmp.Or(NewSuperuser(migrations), "admin"); slices.Contains(d.Superusers, role) {
		return role, nil
	}
	return "", fault.New(fault.Invalid, "bad-passwords", "%s has no superuser's password, and CSM cannot tell whose it was", x.file).
		Do("name the file with --passwords, or its superuser with --superuser")
}

// NewSuperuser returns the role by which `csm cluster secure` last replaced cassandra, or "".
func NewSuperuser(all []api.Migration) (role string) {
	slices.SortFunc(all, func(a, b api.Migration) int { return cmp.Compare(a.Revision, b.Revision) })
	for _, m := range all {
		if m.Secure != nil && stateOf(m.Secure.Stages, "retire") == "done" {
			role = cmp.Or(m.Secure.Superuser, role)
		}
	}
	return role
}

// nextLogins returns new passwords, or those of a command that has not finished.
func (x *passwordChange) nextLogins(present []api.RingLogin) (next []api.RingLogin, isResumed bool, err error) {
	nextFile := x.target() + nextSuffix
	begun, err := ReadPasswords(nextFile)
	if err == nil {
		x.Say("finishing the change that %s has begun", nextFile)
		return begun.Applications, true, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return nil, false, fault.Wrap(err, fault.Invalid, "bad-passwords", "cannot use %s", nextFile).Do("correct it; it may hold passwords that are in force")
	}

	if len(present) == 0 {
		return nil, false, x.errUnusable(errors.New("it has no passwords"))
	}
	for _, l := range present {
		next = append(next, api.RingLogin{Role: l.Role, Password: rand.Text()})
	}
	return next, false, nil
}

// send also tries the superuser's new password, because an earlier request may have set it. If the file has no password that works,
// CSM's own superuser makes the change.
func (x *passwordChange) send(next []api.RingLogin) error {
	changes := api.OwnLoginChanges{Change: next}
	if x.current.Password == "" {
		return sendChanges(x.Session, x.cluster, nil, changes)
	}

	err := sendChanges(x.Session, x.cluster, &x.current, changes)
	own := slices.IndexFunc(next, func(l api.RingLogin) bool { return l.Role == x.current.Role })
	if own >= 0 && fault.HasReason(err, "superuser-refused") {
		err = sendChanges(x.Session, x.cluster, &next[own], changes)
	}
	if !fault.HasReason(err, "superuser-refused") || x.currentFile != "" {
		return err
	}

	if failure := sendChanges(x.Session, x.cluster, nil, changes); !fault.HasReason(failure, "no-own-superuser") {
		return failure
	}
	return err
}

// sendChanges asks CSM's own superuser if superuser is nil.
func sendChanges(s *cli.Session, cluster string, superuser *api.RingLogin, c api.OwnLoginChanges) error {
	request := op.ChangeDatabaseLogins(cluster, c)
	if superuser != nil {
		request = op.SetDatabaseLogins(cluster, api.LoginChanges{Superuser: *superuser, Add: c.Add, Grants: c.Grants, Change: c.Change})
	}

	_, _, err := cli.Send(s, request)
	return err
}

// replace puts the logins into saved. It adds one that has left the file meanwhile, because this is its only copy.
func (x *passwordChange) replace(next []api.RingLogin) {
	x.saved.Applications = slices.DeleteFunc(x.saved.Applications, x.isEnded)
	for _, l := range next {
		at := slices.IndexFunc(x.saved.Applications, func(app api.RingLogin) bool { return app.Role == l.Role })
		switch {
		case l.Role == x.lostSuperuser, x.saved.Superuser != nil && x.saved.Superuser.Role == l.Role:
			x.saved.Superuser = &l
		case at >= 0:
			x.saved.Applications[at] = l
		default:
			x.saved.Applications = append(x.saved.Applications, l)
		}
	}
}

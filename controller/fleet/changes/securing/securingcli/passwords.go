package securingcli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

const maxPasswordFile = 64 << 10

// passwords are the logins that the operator holds. Each is read from its file just before it is sent, so no
// interruption loses one. Several commands may share the file.
type passwords struct {
	file, newSuperuser string
	apps               []string
	// grants are the parsed grantFlags. kept are the apps that the cluster has already, with passwords of their own.
	grantFlags, kept []string
	grants           []api.RingGrant
	// current is an existing superuser, whose password is in currentFile.
	current     api.RingLogin
	currentFile string
	// saved is the content of file at the last read.
	saved api.RingLogins
	// unsent are the passwords that this command has made, while neither the ring nor another command can have them.
	unsent []api.RingLogin
	// claim marks the lock file while there are unsent passwords.
	claim string
	// maybeSent is true after a failed request that may have written some of them.
	maybeSent bool
	// metOtherState is true after a refusal for the migration's state. Such a request wrote roles only if the migration has ended.
	metOtherState bool
	// wantsSuperuser is true if --new-superuser was given.
	wantsSuperuser bool
	// madeSuperuser is set if this command has made the superuser's password. Only such a password may replace another.
	madeSuperuser bool
}

func (p *passwords) addFlags(c *cobra.Command) {
	flags := c.Flags()
	flags.StringArrayVar(&p.apps, "app", nil, "give this application or tool a role and a file; on a cluster without an authenticator, keep its login")
	flags.StringArrayVar(&p.grantFlags, "grant", nil, "the only keyspaces of an application, as APP=KEYSPACE,...; CREATE lets it create its own, * is all")
	flags.StringVar(&p.file, "passwords", "", "file for the new passwords (default CLUSTER-passwords.json)")
	flags.StringVar(&p.newSuperuser, "new-superuser", "", "name of the new superuser (default admin)")
	flags.StringVar(&p.current.Role, "superuser", nodeconfig.DefaultRole, "an existing superuser, if the cluster has logins")
	flags.StringVar(&p.currentFile, "password-file", "", "file with the password of --superuser, unless it is the default one")
}

func readSmall(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxPasswordFile))
}

// isStream reports whether a path is a pipe, such as that of a password manager. It can be read only once.
func isStream(path string) bool {
	info, err := os.Stat(path)
	return err == nil && !info.Mode().IsRegular() && !info.IsDir()
}

// load reads the files, and checks the names before any node restarts.
func (p *passwords) load(cluster string) (err error) {
	if p.grants, err = parseGrants(p.grantFlags); err != nil {
		return err
	}
	if p.currentFile != "" || p.current.Role != nodeconfig.DefaultRole {
		if err := p.readCurrent(); err != nil {
			return err
		}
	}

	p.file, p.wantsSuperuser = cmp.Or(p.file, PasswordsFile(cluster)), p.newSuperuser != ""
	return p.read()
}

func (p *passwords) readCurrent() error {
	data, readErr := readSmall(p.currentFile)
	password, err := textfile.Password(p.currentFile, data)
	if err != nil {
		return err
	}

	p.current.Password = string(password)
	if readErr != nil || p.current.Password == "" {
		return fault.New(fault.Invalid, "no-password", "cannot read the password of %.60q from %q", p.current.Role, p.currentFile).
			Do("name a file that holds it with --password-file")
	}
	return nil
}

// PasswordsFile returns the default name of the file in which `csm cluster secure` saves a cluster's passwords.
func PasswordsFile(clusterID string) string { return clusterID + "-passwords.json" }

// ReadPasswords reads such a file.
func ReadPasswords(file string) (saved api.RingLogins, err error) {
	data, err := readSmall(file)
	if err != nil {
		return saved, err
	}

	data, err = textfile.Decode(file, data)
	if err != nil {
		return saved, err
	}

	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&saved); err != nil {
		return api.RingLogins{}, describeJSONError(data, err)
	}
	return saved, nil
}

// describeJSONError replaces the decoder's message, which may quote a password.
func describeJSONError(data []byte, err error) error {
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Errorf("line %d is not valid JSON", 1+bytes.Count(data[:syntax.Offset], []byte("\n")))
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("it is empty or cut off")
	}
	return errors.New(`it must have only "superuser" and a list "applications", each login with the texts "role" and "password"`)
}

// read replaces saved by the file's content. A missing file has no passwords.
func (p *passwords) read() error {
	saved, err := ReadPasswords(p.file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return p.errUnusable(err)
	}
	p.saved = saved

	if s := saved.Superuser; s != nil {
		if p.wantsSuperuser && p.newSuperuser != s.Role {
			return fault.New(fault.Invalid, "bad-login", "%s names the superuser %.60q", p.file, s.Role).Do("change the name in that file")
		}
		p.newSuperuser = s.Role
	}
	p.newSuperuser = cmp.Or(p.newSuperuser, "admin")
	return p.checkNames()
}

func (p *passwords) errUnusable(cause error) error {
	return fault.Wrap(cause, fault.Invalid, "bad-passwords", "cannot use %s", p.file).Do("correct it, or name another with --passwords")
}

func (p *passwords) checkNames() error {
	taken := []string{"", nodeconfig.DefaultRole, "anonymous", "csm", "csm_agents", "csm_superuser"}
	for _, name := range append([]string{p.newSuperuser}, p.apps...) {
		if slices.Contains(taken, name) || strings.Contains(name, "'") {
			return fault.New(fault.Invalid, "bad-login", "%.60q cannot name a new role", name).
				Do("use each name once, without apostrophes; the names of CSM's own roles are taken")
		}
		taken = append(taken, name)
	}
	return nil
}

// newApps returns the applications that have no password yet. written are the roles that the ring has got.
func (p *passwords) newApps(written []string) []string {
	return slices.DeleteFunc(slices.Clone(p.apps), func(name string) bool {
		return slices.Contains(written, name) || slices.Contains(p.kept, name) || p.hasApp(name)
	})
}

func (p *passwords) hasApp(role string) bool {
	return slices.ContainsFunc(p.saved.Applications, func(l api.RingLogin) bool { return l.Role == role })
}

// hasSuperuser reports whether the operator holds the password of the new superuser, or of one that makes it needless.
func (p *passwords) hasSuperuser(stages []api.SecureStage) bool {
	return p.saved.Superuser != nil || p.current.Role == p.newSuperuser ||
		p.current.Role != nodeconfig.DefaultRole && stateOf(stages, "superuser") == "done"
}

// createsSuperuser reports whether the run needs a new password for the superuser. written are the roles that it has set.
func (p *passwords) createsSuperuser(stages []api.SecureStage, written []string) bool {
	state := stateOf(stages, "superuser")
	return !p.hasSuperuser(stages) && state != "skipped" &&
		(state == "pending" || p.wantsSuperuser && writesRoles(stages) || slices.Contains(written, p.newSuperuser))
}

// checkLogins refuses, before anything changes, a plan that could not finish with these logins.
func (p *passwords) checkLogins(plan *api.SecurePlan) error {
	const remedy = "name the saved file with --passwords FILE, or add --superuser ROLE --password-file FILE, " +
		"or create another superuser with --new-superuser NAME"

	switch creates := p.createsSuperuser(plan.Stages, nil); {
	case usesOwnSuperuser(plan) && creates && p.current.Password == "":
		return fault.New(fault.Refused, "superuser-needed", "only a superuser's password lets this run create another superuser").
			Do("leave out --new-superuser; `csm db shell` gives an administrator a superuser of her own")
	case usesOwnSuperuser(plan):
	case creates && slices.Contains(plan.Roles, p.newSuperuser):
		return fault.New(fault.Conflict, "role-exists", "the cluster has a role %q, and %s lacks its password", p.newSuperuser, p.file).Do(remedy)
	case !creates && writesRoles(plan.Stages) && stateOf(plan.Stages, "superuser") == "done" && !p.hasSuperuser(plan.Stages):
		return fault.New(fault.Refused, "superuser-needed", "this plan changes roles, and %s has no superuser's password", p.file).Do(remedy)
	}
	return nil
}

// usesOwnSuperuser reports whether a run can do without a person's superuser.
func usesOwnSuperuser(plan *api.SecurePlan) bool {
	return plan.HasSuperuser && stateOf(plan.Stages, "superuser") != "pending"
}

// update locks the file and reads it again. It then calls change, and saves the result if change returns true.
// A file that needs no change may be read-only, or a pipe.
func (p *passwords) update(ctx context.Context, change func() (changed bool)) error {
	path := p.target()
	unlocked := errors.New("it is a pipe")
	if !isStream(p.file) {
		var lock *passwordLock
		lock, unlocked = lockPasswords(ctx, path)
		if unlocked != nil && !errors.Is(unlocked, errCannotLock) {
			return p.errUnusable(unlocked)
		}

		if lock == nil || lock.claim != p.claim {
			p.keepAll()
		}
		if lock != nil {
			defer func() { lock.release(p.claim) }()
		}
		if err := p.read(); err != nil {
			return err
		}
	}

	if !change() {
		return nil
	}

	err := unlocked
	if err == nil {
		err = p.save(path)
	}
	if err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-passwords", "cannot write %s", p.file).Do("name another file with --passwords")
	}
	return nil
}

// target follows symbolic links, so that all names of the file share one lock and one content.
func (p *passwords) target() string {
	if path, err := filepath.EvalSymlinks(p.file); err == nil {
		return path
	}
	return p.file
}

func (p *passwords) save(path string) error {
	if p.saved.Superuser == nil && len(p.saved.Applications) == 0 {
		return os.Remove(path)
	}

	data, _ := json.MarshalIndent(p.saved, "", "  ") // cannot fail for strings
	return atomicfile.Replace(path, append(data, '\n'), 0o600)
}

// keepAll gives up the right to withdraw passwords.
func (p *passwords) keepAll() { p.unsent, p.claim = nil, "" }

// dropClaim removes the lock file, if this command has left one.
func (p *passwords) dropClaim(ctx context.Context) {
	if p.claim == "" {
		return
	}

	p.keepAll()
	if lock, err := lockPasswords(ctx, p.target()); err == nil { // a claim that stays does no harm
		lock.release("")
	}
}

// generate adds the missing passwords to the file, and keeps those that another command has added.
func (p *passwords) generate(s *cli.Session, stages []api.SecureStage, written []string, rolesWritten bool) error {
	if !writesRoles(stages) && !rolesWritten {
		return nil
	}

	mayReplace := p.createsSuperuser(stages, written) && slices.Contains(written, p.newSuperuser)
	if mayReplace {
		err := s.Confirm(cli.Change{Verb: "replace the password of", Name: p.newSuperuser,
			Effects: []string{p.file + " does not have it; if another file does, stop here and use --passwords"}})
		if err != nil {
			return err
		}
	}

	var added []api.RingLogin
	var lost error
	err := p.update(s.Cmd.Context(), func() bool {
		creates := p.createsSuperuser(stages, written)
		if creates && slices.Contains(written, p.newSuperuser) && !mayReplace {
			lost = p.errLost(p.newSuperuser)
			return false
		}

		for _, name := range p.newApps(written) {
			added = append(added, api.RingLogin{Role: name, Password: rand.Text()})
		}
		p.saved.Applications = append(p.saved.Applications, added...)
		if creates {
			p.saved.Superuser = &api.RingLogin{Role: p.newSuperuser, Password: rand.Text()}
			added, p.madeSuperuser = append(added, *p.saved.Superuser), true
		}

		if len(added) > 0 {
			p.unsent, p.claim = added, rand.Text()
		}
		return len(added) > 0
	})
	if err := cmp.Or(err, lost); err != nil || len(added) == 0 {
		return err
	}

	s.Say("saved the passwords of %s in %s", rolesOf(added), p.file)
	return nil
}

// withdraw takes the unsent passwords out of the file.
func (p *passwords) withdraw(s *cli.Session) {
	if len(p.unsent) == 0 {
		return
	}

	unused := p.unsent
	var removed []api.RingLogin
	err := p.update(s.Cmd.Context(), func() bool {
		removed = slices.DeleteFunc(slices.Clone(p.unsent), func(l api.RingLogin) bool { return !p.holds(l) })
		p.keepAll()

		isRemoved := func(l api.RingLogin) bool { return slices.Contains(removed, l) }
		p.saved.Applications = slices.DeleteFunc(p.saved.Applications, isRemoved)
		if p.saved.Superuser != nil && isRemoved(*p.saved.Superuser) {
			p.saved.Superuser = nil
		}
		return len(removed) > 0
	})

	switch {
	case err != nil:
		s.Say("warning: failed to remove the unused passwords of %s: %v", rolesOf(unused), err)
	case len(removed) > 0:
		s.Say("removed the unused passwords of %s from %s", rolesOf(removed), p.file)
	default:
		s.Say("left %s as it is, because another command or an edit may depend on it", p.file)
	}
}

// holds reports whether the file had this role with this password at the last read.
func (p *passwords) holds(l api.RingLogin) bool {
	return slices.Contains(p.saved.Applications, l) || p.saved.Superuser != nil && *p.saved.Superuser == l
}

func rolesOf(logins []api.RingLogin) string {
	var roles []string
	for _, l := range logins {
		roles = append(roles, l.Role)
	}
	return strings.Join(roles, ", ")
}

// reread comes before each request, because any of them may retire the role cassandra. It fails if a password is left
// only in memory. written are the roles that the ring has got.
func (p *passwords) reread(ctx context.Context, written []string) error {
	if p.current.Role != nodeconfig.DefaultRole && !isStream(p.currentFile) {
		if err := p.readCurrent(); err != nil {
			return err
		}
	}

	before := p.saved
	if err := p.update(ctx, func() bool { return false }); err != nil {
		return err
	}

	var lost []api.RingLogin
	if before.Superuser != nil && !p.holds(*before.Superuser) {
		lost = append(lost, *before.Superuser)
	}
	for _, app := range before.Applications {
		handedOver := slices.Contains(written, app.Role) && !p.hasApp(app.Role)
		if !p.holds(app) && !handedOver {
			lost = append(lost, app)
		}
	}
	if len(lost) > 0 {
		return p.errLost(rolesOf(lost))
	}
	return nil
}

func (p *passwords) errLost(roles string) error {
	return fault.New(fault.Refused, "passwords-changed", "%s has lost or changed the password of %s, so this command stops", p.file, roles).
		Do("put the file back or name it with --passwords, and repeat the command; without the file, it offers a new superuser password")
}

// request prefers --password-file to the saved password of the same role, which may have been changed since.
func (p *passwords) request() api.RingLogins {
	out := p.saved
	out.Keep, out.Grants, out.FromFile = p.kept, p.grants, !p.madeSuperuser
	if p.current.Password != "" {
		out.Current = &p.current
	}
	if p.current.Role == p.newSuperuser {
		out.Superuser = nil
	}
	return out
}

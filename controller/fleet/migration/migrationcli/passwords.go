package migrationcli

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/atomicfile"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

const maxPasswordFile = 64 << 10

// passwords are the logins that the operator holds. Each is on disk before it is sent, so no interruption loses one.
type passwords struct {
	file, newSuperuser string
	apps               []string
	// current is an existing superuser, whose password is in currentFile.
	current     api.RingLogin
	currentFile string
	// saved is the content of file.
	saved api.RingLogins
	// unsent are the roles whose passwords this run has made, until the ring has them.
	unsent []string
	// maybeSent is true after a failed request that may have written some of them.
	maybeSent bool
	// metOtherState is true after a refusal for the migration's state. Such a request wrote roles only if the migration has ended.
	metOtherState bool
	// wantsSuperuser is true if --new-superuser was given.
	wantsSuperuser bool
}

func (p *passwords) addFlags(c *cobra.Command) {
	flags := c.Flags()
	flags.StringArrayVar(&p.apps, "app", nil, "create this role for an application, with access to all keyspaces")
	flags.StringVar(&p.file, "passwords", "", "file for the new passwords (default CLUSTER-passwords.json)")
	flags.StringVar(&p.newSuperuser, "new-superuser", "", "name of the new superuser (default admin)")
	flags.StringVar(&p.current.Role, "superuser", tlschange.DefaultRole, "an existing superuser, if the cluster has logins")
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

// load reads the files, and checks the names before any node restarts.
func (p *passwords) load(cluster string) error {
	if p.currentFile != "" || p.current.Role != tlschange.DefaultRole {
		data, err := readSmall(p.currentFile)
		if p.current.Password = strings.TrimRight(string(data), "\r\n"); err != nil || p.current.Password == "" {
			return fault.New(fault.Invalid, "no-password", "cannot read the password of %.60q from %q", p.current.Role, p.currentFile).
				Do("name a file that holds it with --password-file")
		}
	}
	p.file, p.wantsSuperuser = cmp.Or(p.file, cluster+"-passwords.json"), p.newSuperuser != ""
	data, err := readSmall(p.file)
	decoder := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(data, []byte("\ufeff"))))
	if decoder.DisallowUnknownFields(); err == nil && decoder.Decode(&p.saved) != nil {
		err = errors.New("it is not the JSON that this command writes") // the decoder's message may quote a password
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fault.Wrap(err, fault.Invalid, "bad-passwords", "cannot use %s", p.file).Do("correct it, or name another with --passwords")
	}
	if s := p.saved.Superuser; s != nil && cmp.Or(p.newSuperuser, s.Role) != s.Role {
		return fault.New(fault.Invalid, "bad-login", "%s names the superuser %.60q", p.file, s.Role).Do("change the name in that file")
	} else if s != nil {
		p.newSuperuser = s.Role
	}
	p.newSuperuser = cmp.Or(p.newSuperuser, "admin")
	taken := []string{"", tlschange.DefaultRole, "anonymous"}
	for _, name := range append([]string{p.newSuperuser}, p.apps...) {
		if slices.Contains(taken, name) || strings.Contains(name, "'") {
			return fault.New(fault.Invalid, "bad-login", "%.60q cannot name a new role", name).Do("use each name once, without apostrophes")
		}
		taken = append(taken, name)
	}
	return nil
}

// newApps returns the applications that have no password yet. written are the roles that the ring has got.
func (p *passwords) newApps(written []string) []string {
	return slices.DeleteFunc(slices.Clone(p.apps), func(name string) bool {
		return slices.Contains(written, name) || p.hasApp(name)
	})
}

func (p *passwords) hasApp(role string) bool {
	return slices.ContainsFunc(p.saved.Applications, func(l api.RingLogin) bool { return l.Role == role })
}

// writesRoles reports whether a stage is pending for which CSM needs a superuser.
func writesRoles(stages []api.SecureStage) bool {
	return slices.ContainsFunc([]string{"replication", "superuser", "logins", "permissions", "retire"},
		func(name string) bool { return stateOf(stages, name) == "pending" })
}

// hasSuperuser reports whether the operator holds the password of the new superuser, or of one that makes it needless.
func (p *passwords) hasSuperuser(stages []api.SecureStage) bool {
	return p.saved.Superuser != nil || p.current.Role == p.newSuperuser ||
		p.current.Role != tlschange.DefaultRole && stateOf(stages, "superuser") == "done"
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
	case !writesRoles(plan.Stages) && len(plan.Roles) > 0 && len(p.newApps(plan.Roles)) > 0:
		return fault.New(fault.Refused, "nothing-to-do", "this plan writes no roles, so --app adds none").Do("see `csm db grant --help`")
	case creates && slices.Contains(plan.Roles, p.newSuperuser):
		return fault.New(fault.Conflict, "role-exists", "the cluster has a role %q, and %s lacks its password", p.newSuperuser, p.file).Do(remedy)
	case !creates && writesRoles(plan.Stages) && stateOf(plan.Stages, "superuser") == "done" && !p.hasSuperuser(plan.Stages):
		return fault.New(fault.Refused, "superuser-needed", "this plan changes roles, and %s has no superuser's password", p.file).Do(remedy)
	}
	return nil
}

// generate adds the missing passwords to the file.
func (p *passwords) generate(s *cli.Session, stages []api.SecureStage, written []string, rolesWritten bool) error {
	if !writesRoles(stages) && !rolesWritten {
		return nil
	}

	added := p.newApps(written)
	for _, name := range added {
		p.saved.Applications = append(p.saved.Applications, api.RingLogin{Role: name, Password: rand.Text()})
	}
	if p.createsSuperuser(stages, written) {
		if slices.Contains(written, p.newSuperuser) {
			err := s.Confirm(cli.Change{Verb: "replace the password of", Name: p.newSuperuser,
				Effects: []string{p.file + " does not have it; if another file does, stop here and use --passwords"}})
			if err != nil {
				return err
			}
		}
		p.saved.Superuser, added = &api.RingLogin{Role: p.newSuperuser, Password: rand.Text()}, append(added, p.newSuperuser)
	}
	if len(added) == 0 {
		return nil
	}

	if err := p.save(); err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-passwords", "cannot write %s", p.file).Do("name another file with --passwords")
	}
	p.unsent = added
	s.Say("saved the passwords of %s in %s", strings.Join(added, ", "), p.file)
	return nil
}

func (p *passwords) save() error {
	if p.saved.Superuser == nil && len(p.saved.Applications) == 0 {
		return os.Remove(p.file)
	}

	data, _ := json.MarshalIndent(p.saved, "", "  ") // cannot fail for strings
	return atomicfile.Replace(p.file, append(data, '\n'), 0o600)
}

// withdraw takes the passwords that the ring never got out of the file.
func (p *passwords) withdraw(s *cli.Session) {
	if len(p.unsent) == 0 {
		return
	}

	isUnsent := func(l api.RingLogin) bool { return slices.Contains(p.unsent, l.Role) }
	p.saved.Applications = slices.DeleteFunc(p.saved.Applications, isUnsent)
	if p.saved.Superuser != nil && isUnsent(*p.saved.Superuser) {
		p.saved.Superuser = nil
	}

	if err := p.save(); err != nil {
		s.Say("warning: the passwords of %s in %s do not work, and cannot be removed: %v", strings.Join(p.unsent, ", "), p.file, err)
		return
	}
	s.Say("removed the unused passwords of %s from %s", strings.Join(p.unsent, ", "), p.file)
}

// request prefers --password-file to the saved password of the same role, which may have been changed since.
func (p *passwords) request() api.RingLogins {
	out := p.saved
	if p.current.Password != "" {
		out.Current = &p.current
	}
	if p.current.Role == p.newSuperuser {
		out.Superuser = nil
	}
	return out
}

package handovercli

import (
	"errors"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// rolesEndWithin covers the nodes' caches, and the 35 s that a login to JMX needs to end.
const rolesEndWithin = 90 * time.Second

// heirFlags name the superuser that stays when CSM has left.
type heirFlags struct {
	passwords, superuser, passwordFile string
	keepRoles                          bool
}

func (h *heirFlags) addFlags(c *cobra.Command) {
	flags := c.Flags()
	flags.StringVar(&h.passwords, "passwords", "", "file in which securing saved the passwords (default CLUSTER-passwords.json)")
	flags.StringVar(&h.superuser, "superuser", "", "superuser that drops CSM's roles (default: the one in the passwords file)")
	flags.StringVar(&h.passwordFile, "password-file", "", "file with the password of --superuser")
	flags.BoolVar(&h.keepRoles, "keep-roles", false, "leave CSM's own roles on the ring, for a superuser to drop later")

	c.MarkFlagsRequiredTogether("superuser", "password-file")
	c.MarkFlagsMutuallyExclusive("passwords", "superuser", "keep-roles")
}

func (h heirFlags) read(s *cli.Session, cluster string) (api.HandOverBody, error) {
	if h.superuser != "" {
		password, err := s.Password(h.passwordFile)
		if err == nil && len(password) == 0 {
			err = fault.New(fault.Invalid, "no-password", "%s has no password", h.passwordFile).Do("write that of %s into it", h.superuser)
		}
		return api.HandOverBody{Superuser: h.superuser, Password: string(password)}, err
	}

	file := cli.Pick(h.passwords, securingcli.PasswordsFile(resource.Last(cluster)))
	saved, err := securingcli.ReadPasswords(file)
	lack := "names none"
	if errors.Is(err, fs.ErrNotExist) {
		lack = "does not exist"
	} else if err != nil {
		return api.HandOverBody{}, fault.Wrap(err, fault.Invalid, "bad-passwords", "cannot use %s", file).Do("name another with --passwords")
	}
	if saved.Superuser == nil || saved.Superuser.Password == "" {
		return api.HandOverBody{}, fault.New(fault.Refused, "superuser-needed", "CSM drops its roles as a superuser that stays, and %s %s", file, lack).
			Do("name the file with --passwords, add --superuser ROLE --password-file FILE, or add --keep-roles")
	}
	return api.HandOverBody{Superuser: saved.Superuser.Role, Password: saved.Superuser.Password}, nil
}

// verifyHeir lets a controller try the hand-over, so that a wrong password stops the command before any change.
func (x *release) verifyHeir() (heir api.HandOverBody, roles api.HandedOverRoles, err error) {
	database, _, err := cli.Get(x.Session, op.GetDatabase(x.cluster))
	if err != nil && !fault.Is(err, fault.NotFound) {
		return heir, roles, err
	}

	if isConnected := err == nil; isConnected && database.Login != "none" && !x.heir.keepRoles {
		if heir, err = x.heir.read(x.Session, x.cluster); err != nil {
			return heir, roles, err
		}
	}

	roles, err = cli.Try(x.Session, op.HandOverCluster(x.cluster, heir))
	if fault.HasReason(err, "no-password-login") {
		err = fault.From(err).Do("add --keep-roles, and let a superuser drop CSM's roles afterwards")
	}
	return heir, roles, err
}

// sendHandOver repeats the request until the leader has ended the temporary logins.
func (x *release) sendHandOver(heir api.HandOverBody) (roles api.HandedOverRoles, err error) {
	var refusal error
	err = x.poll(rolesEndWithin, func() (string, error) {
		roles, _, refusal = cli.Send(x.Session, op.HandOverCluster(x.cluster, heir))
		if fault.HasReason(refusal, "roles-ending") {
			return "the end of temporary logins", nil
		}
		return "", refusal
	})
	if fault.Is(err, fault.Running) {
		return roles, refusal
	}
	return roles, err
}

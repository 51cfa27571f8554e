package databasecli

import (
	"context"
	"os"
	"os/signal"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// withPersonalLogin uses the passwords file in this folder if CSM cannot give the caller a login.
func (x cqlsh) withPersonalLogin() error {
	x.Wait = true
	login, _, err := cli.Send(x.Session, op.CreatePersonalLogin(x.cluster, api.NewPersonalLogin{Duration: x.ttl}))
	if err != nil {
		return x.fallBackToFile(err)
	}
	if x.DryRun {
		return nil
	}

	signals := catchSignals()
	defer signal.Stop(signals)
	defer endPersonalLogin(x.Session, login)

	x.Say("you are the superuser %q until cqlsh exits, or until %s", login.Role, x.At(login.ExpireTime))
	return x.withLogin(api.RingLogin{Role: login.Role, Password: login.Password})
}

// fallBackToFile returns the refusal if it is a second person's, or the caller's own mistake.
func (x cqlsh) fallBackToFile(refusal error) error {
	f := fault.From(refusal)
	file := securingcli.PasswordsFile(resource.Last(x.cluster))
	_, noFile := os.Stat(file)

	switch f.Reason {
	case "no-own-superuser", "database-not-connected", "not-allowed":
	case "role-pending", "ring-unavailable", "ring-unreachable":
		if noFile != nil {
			return f.Do("try again, or name the passwords file with --passwords")
		}
	default:
		return refusal
	}

	if x.Cmd.Flags().Changed("ttl") { // a saved password cannot honour it
		return refusal
	}

	x.Say("trying %s, because you get no personal login: %s", file, term.OneLine(f.Message))
	return x.withSavedPassword()
}

func endPersonalLogin(s *cli.Session, login api.PersonalLogin) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Cmd.Context()), term.DefaultTimeout)
	defer cancel()

	ended, _, err := cli.Do(ctx, s, op.EndPersonalLogin(login.Name))
	if err != nil {
		s.Say("warning: the login lasts until %s: %v; end it with `csm db revoke --role %s -c %s`", s.At(login.ExpireTime), err,
			login.Role, resource.Segment(login.Name, "clusters"))
	} else if len(ended.Made) > 0 {
		s.Say("your login ends; the roles that it created stay: %s", term.OneLine(strings.Join(ended.Made, ", ")))
	}
}

package firstrun

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// sayLoginLink gives the administrator a user of the same name. CSM counts the two as one person.
func (g *Guide) sayLoginLink() error {
	me, _, err := cli.Get(g.Session, op.Whoami())
	if err != nil {
		return err
	}

	name := resource.Last(me.Name)
	if f := g.Cmd.Flags().Lookup("admin"); f.Changed && f.Value.String() != name {
		g.Say("warning: --admin has no effect, because the administrator %s exists; `csm-controller admin add NAME` adds another", name)
	}

	link, err := LoginLink(g.Session, api.CreateUserRequest{Username: name, Temporary: true}, time.Hour)
	if err != nil {
		return err
	}
	g.sayRow("browser", "%s", link)
	g.Say("%22s logs you in once, within an hour; for another: %s", "", g.csm("user", "link", name))
	return nil
}

// LoginLink returns a one-time link that logs a browser in as an administrator. It creates the user if there is none.
func LoginLink(s *cli.Session, user api.CreateUserRequest, lifetime time.Duration) (string, error) {
	name := "system/users/" + user.Username
	_, _, err := cli.Get(s, op.GetUser(name))
	if fault.Is(err, fault.NotFound) {
		_, _, err = cli.Send(s, op.CreateUser(user))
	}
	if err != nil {
		return "", err
	}

	grant := api.RoleBindingBody{Role: "administrator", Subject: "user:" + user.Username}
	if _, _, err := cli.Send(s, op.GrantSystemRole(grant)); err != nil && !fault.Is(err, fault.Conflict) {
		return "", err
	}

	link, _, err := cli.Send(s, op.CreateLoginLink(name, api.CreateLoginLinkRequest{TTL: lifetime.String()}))
	return link.URL, err
}

package dev

import (
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// loginLink returns a one-time link that logs a browser in as an administrator. The user has no password.
func loginLink(s *cli.Session) (string, error) {
	const user = "system/users/" + adminName
	_, _, err := cli.Get(s, op.GetUser(user))
	if fault.Is(err, fault.NotFound) {
		_, _, err = cli.Send(s, op.CreateUser(api.CreateUserRequest{Username: adminName}))
	}
	if err != nil {
		return "", err
	}
	grant := api.RoleBindingBody{Role: "administrator", Subject: "user:" + adminName}
	if _, _, err := cli.Send(s, op.GrantSystemRole(grant)); err != nil && !fault.Is(err, fault.Conflict) {
		return "", err
	}
	link, _, err := cli.Send(s, op.CreateLoginLink(user, api.CreateLoginLinkRequest{TTL: tokenTTL.String()}))
	return link.URL, err
}

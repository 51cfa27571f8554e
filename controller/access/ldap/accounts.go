package ldap

import (
	"context"
	"encoding/hex"

	"github.com/cassandra-security-manager/csm/controller/access/login"
)

var _ login.Directory = (*Directory)(nil)

// Identify implements login.Directory.
func (d *Directory) Identify(ctx context.Context, name string) (who login.Identity, found bool, _ error) {
	err := d.ask(ctx, func(c *conn) error {
		u, err := c.findUser(name, d.config.Users.LoginAttributes)
		if found = u != nil; found {
			who = u.Identity
		}
		return err
	})
	if err != nil {
		return who, false, d.forUser(err)
	}
	return who, found, nil
}

// Find implements login.Directory. Its errors are for administrators.
func (d *Directory) Find(ctx context.Context, previous login.Identity) (who login.Identity, found bool, err error) {
	err = d.ask(ctx, func(c *conn) error {
		u, err := c.findAccount(previous)
		if found = u != nil && !u.Disabled; found {
			err = c.addGroups(u)
			who = u.Identity
		}
		return err
	})
	return who, found && d.config.CheckGroups(who.Groups) == nil, err
}

// findAccount returns the user with a permanent ID, or nil. It tries the last known name first, because the ID may have no index.
func (c *conn) findAccount(previous login.Identity) (*User, error) {
	values := []string{previous.Username, previous.ExternalID}
	if binary, err := hex.DecodeString(previous.ExternalID); err == nil { // see idOf
		values = append(values, string(binary))
	}
	var attributes []string
	for _, value := range values {
		if u, err := c.findUser(value, attributes); err != nil || u != nil && u.ExternalID == previous.ExternalID {
			return u, err
		}
		attributes = []string{c.config.Users.IDAttribute}
	}
	return nil, nil
}

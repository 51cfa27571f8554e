//go:build unix

package securing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A client is an application. Its driver connects to each node that admits it.
type client struct {
	number byte
	hasTLS bool
	// hasNoWayToCertificate marks a driver that cannot show one.
	hasCertificate, hasNoWayToCertificate bool
	// role is empty if the client has no password.
	role string
	// usesJMX marks a tool that uses no CQL.
	usesJMX bool

	// knownSince is the turn in which an agent first reported the client as it is now, or 0.
	knownSince int
	// isGivenUp is true once the operator has agreed that the client may lose its access.
	isGivenUp bool
	// isStubborn means that the client cannot be changed.
	isStubborn bool
}

func (c *client) address() string { return fmt.Sprint("10.9.0.", c.number) }

func (w *world) addClient(c client) *client {
	c.number = byte(len(w.clients) + 1)
	w.clients = append(w.clients, &c)
	return &c
}

// A role is a row of system_auth.
type role struct {
	password                        string
	canLogIn, isSuperuser, hasGrant bool
}

func stockRoles() map[string]role {
	return map[string]role{nodeconfig.DefaultRole: {password: nodeconfig.DefaultRole, canLogIn: true, isSuperuser: true}}
}

// connects reports whether a node with these settings opens a session for the client.
func (w *world) connects(c *client, s nodeconfig.Settings) bool {
	switch {
	case c.usesJMX:
		return !s.JVM.GuardJMX
	case c.hasTLS && !s.Client.Enabled, !c.hasTLS && s.Client.Enabled && !s.Client.Optional:
		return false
	case c.hasTLS && !c.hasCertificate && s.Client.ClientAuth == "true":
		return false
	}
	return s.Authenticator == nodeconfig.NoLogins || w.roles[c.role].canLogIn
}

// serves reports whether such a node also answers the client's queries.
func (w *world) serves(c *client, s nodeconfig.Settings) bool {
	r := w.roles[c.role]
	mayQuery := c.usesJMX || s.Access.Authorizer == nodeconfig.NoPermissions || r.isSuperuser || r.hasGrant
	return w.connects(c, s) && mayQuery
}

// refuses answers an agent's attempt on its own node.
func (w *world) refuses(s nodeconfig.Settings, attempt string) bool {
	switch attempt {
	case nodeconfig.TryPlaintext:
		return s.Client.Enabled && !s.Client.Optional
	case nodeconfig.TryNoCertificate:
		return s.Client.Enabled && s.Client.ClientAuth == "true"
	case nodeconfig.TryNoLogin:
		return s.Authenticator != nodeconfig.NoLogins
	}
	return s.Authenticator != nodeconfig.NoLogins && !w.roles[nodeconfig.DefaultRole].canLogIn
}

// writeRoles does what the migration asks for, with no check of its own.
func (w *world) writeRoles(_ context.Context, work securing.RoleWork) (covered []string, _ error) {
	isReached := func(h *host) bool { return h.running.Client.Enabled || h.running.HasLogins() } // the second through its agent
	if !slices.ContainsFunc(w.runningHosts(), isReached) {
		return nil, fault.New(fault.Unavailable, "ring-unreachable", "no node accepts TLS")
	}
	if w.isFrozen {
		w.failf("CSM writes roles during a freeze")
	}

	w.isReplicated = w.isReplicated || work.Replicate
	for _, l := range work.Applications {
		w.roles[l.Role] = role{password: l.Password, canLogIn: true, hasGrant: true}
	}
	if l := work.Superuser; l != nil {
		w.roles[l.Role] = role{password: l.Password, canLogIn: true, isSuperuser: true}
	}

	for name, r := range w.roles {
		r.hasGrant = r.hasGrant || work.KeepAccess && !slices.Contains(work.Covered, name)
		w.roles[name] = r
	}

	if work.Retire {
		w.judgeRetirement()
		w.roles[nodeconfig.DefaultRole] = role{}
	}
	w.isConnected, w.agentsHaveLogin = w.isConnected || work.Finish, w.agentsHaveLogin || work.Connect
	return slices.Sorted(maps.Keys(w.roles)), nil
}

// readRoles works once CSM has a login of its own.
func (w *world) readRoles(context.Context, string) (securing.RingRoles, error) {
	if !w.isConnected {
		return securing.RingRoles{}, fault.New(fault.NotFound, "database-not-connected", "CSM has no login")
	}
	if len(w.runningHosts()) == 0 {
		return securing.RingRoles{}, errors.New("no node runs")
	}

	found := securing.RingRoles{Names: slices.Sorted(maps.Keys(w.roles)), Replicated: w.isReplicated,
		DefaultRoleActive: w.roles[nodeconfig.DefaultRole].canLogIn}
	for _, name := range found.Names {
		if name != nodeconfig.DefaultRole && w.roles[name].isSuperuser {
			found.Superusers = append(found.Superusers, name)
		}
	}
	return found, nil
}

package access

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Resolve returns the principal that a subject would be now, with its stored groups and limits. uid may be empty. The
// fault is NotFound for an unknown account, and Unauthenticated for one that is disabled, revoked or expired.
func Resolve(ctx context.Context, q state.Querier, subject, uid string, now time.Time) (*rest.Principal, error) {
	switch kind, name, _ := strings.Cut(subject, ":"); kind {
	case rbac.User, rbac.APIKey:
		return login.Resolve(ctx, q, subject, uid, now)
	case rbac.Certificate:
		if holder, err := load(ctx, q, resource.Admin(name)); err != nil {
			return nil, err
		} else if holder.State != Active {
			return nil, fault.New(fault.Unauthenticated, "admin-revoked", "the certificate of %q was revoked", name)
		}
	}
	return &rest.Principal{Subject: subject}, nil
}

// present returns what has become of the principal of a job or a schedule. Work that an API key started follows the key's
// user within the key's limits, so that replacing the key does not stop it.
func (a *Authorizer) present(ctx context.Context, stored *rest.Principal) (*rest.Principal, error) {
	who, err := state.Read(ctx, a.read, func(ctx context.Context, q state.Querier) (*rest.Principal, error) {
		return Resolve(ctx, q, stored.Subject, stored.UID, a.clock.Now())
	})
	if err == nil {
		who.Actor, who.Method, who.Limit = stored.Actor, stored.Method, stored.Limit
	}
	why := "the account was deleted"
	if fault.Is(err, fault.Unauthenticated) {
		why = fault.From(err).Message
	} else if !fault.Is(err, fault.NotFound) {
		return who, err
	}
	return nil, fault.New(fault.Refused, "not-allowed", "this work runs for %s, but %s", stored.Subject, why).
		Do("start or save it again as another user")
}

// Holding moves the bindings, groups and applications of a renamed user. ForgetSubject removes those of a deleted one.
var Holding = person.Holding{Rename: func(a *state.Apply, from, to string) error {
	bindings, err := selectBindings(a.Context(), a.Querier(), `subject = ?`, from)
	if err != nil {
		return err
	}
	for _, b := range bindings {
		changed(a, state.Deleted, bindingEvent(roleRevoked, b.Binding))
		b.Subject = to
		changed(a, state.Created, bindingEvent(roleGranted, b.Binding))
	}
	if _, err := a.Exec(`UPDATE OR IGNORE role_bindings SET subject = ? WHERE subject = ?`, to, from); err != nil {
		return err
	}
	_, err = a.Exec(`DELETE FROM role_bindings WHERE subject = ?`, from)
	return errors.Join(err, leaveGroups(a, from, to), disown(a, from, to))
}}

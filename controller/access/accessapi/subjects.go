package accessapi

import (
	"context"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/access/trustrule"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// canonical spells a subject as a login does. It leaves the checks to rbac.ParseSubject.
func canonical(subject string) string {
	kind, qualified, _ := strings.Cut(subject, ":")
	source, name := username.Split(qualified)
	if source == "" && name != qualified {
		return subject
	}
	if source == username.Local {
		source = ""
	}
	switch kind {
	case rbac.User:
		return rest.UserSubject(source, username.Clean(name))
	case rbac.Group:
		return rest.GroupSubject(source, username.Clean(name))
	}
	return subject
}

func canonicalAll(subjects []string) (all []string) {
	for _, s := range subjects {
		all = append(all, canonical(s))
	}
	return all
}

// checkSubjects refuses subjects that are malformed, or that CSM would know if they existed. A right for a mistyped
// name would do nothing now, and would later apply to a new user of that name.
func (s *api) checkSubjects(ctx context.Context, subjects ...string) error {
	for _, text := range subjects {
		subject, err := rbac.ParseSubject(text)
		if err == nil && (subject.Source == "" || subject.Kind == rbac.TrustRule) {
			err = s.checkLocalSubject(ctx, subject)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkForeignRules refuses to give another tenant's trust rule a right in scope, unless the caller may change that rule.
// Changing a rule needs all its rights, so the grant would lock out the rule's own tenant. No other kind of subject belongs
// to a tenant.
func checkForeignRules(ctx context.Context, scope string, subjects ...string) error {
	for _, text := range subjects {
		subject, err := rbac.ParseSubject(text)
		if err != nil {
			return err
		}

		owner := resource.Tenant(subject.Source)
		if subject.Kind != rbac.TrustRule || scope == rest.SystemScope || rest.Contains(owner, scope) {
			continue
		}

		if err := rest.Authorize(ctx, "trustRule:update", owner); fault.Is(err, fault.Refused) {
			return fault.New(fault.Refused, "not-allowed", "%s belongs to another tenant, whose trust rules you cannot change", text).
				Do("create a rule in your tenant with `csm access trust-rule create`, or ask an administrator of both tenants")
		} else if err != nil {
			return err
		}
	}
	return nil
}

func (s *api) checkLocalSubject(ctx context.Context, subject rbac.Subject) (err error) {
	var remedy string
	switch subject.Kind {
	case rbac.User:
		err = s.Lookup(ctx, login.UserPrefix+username.ID(username.Local, subject.Name))
		remedy = "create it with `csm user create`; write a user of a directory as SOURCE/NAME"
	case rbac.Group:
		_, err = s.group(ctx, subject.Name)
		remedy = "create it with `csm user group add`; write a group of a directory as group:SOURCE/NAME"
	case rbac.APIKey:
		err = s.Lookup(ctx, login.APIKeyPrefix+subject.Name)
		remedy = "look up its ID with `csm user apikey list --all`"
	case rbac.TrustRule: // no rule exists until every controller knows this kind of subject
		err = s.Lookup(ctx, trustrule.Kind.Name(resource.Tenant(subject.Source), subject.Name))
		remedy = "create it with `csm access trust-rule create`"
	case rbac.Certificate:
		_, err = s.People.Admin(ctx, subject.Name)
		remedy = "create it on a controller: `csm-controller admin add NAME --role none`"
	}
	if fault.Is(err, fault.NotFound) {
		return fault.New(fault.NotFound, "no-subject", "there is no %s %.100q", subject.Kind, subject.Name).
			Do("check the name, or %s", remedy)
	}
	return err
}

// resolve returns the principal that a subject would be now. blocked says why it cannot act at all, or is empty.
func (s *api) resolve(ctx context.Context, subject string) (who *rest.Principal, blocked string, err error) {
	who, err = state.Read(ctx, s.Env.Store, func(ctx context.Context, q state.Querier) (*rest.Principal, error) {
		return access.Resolve(ctx, q, subject, "", s.Clock.Now())
	})
	switch {
	case fault.HasReason(err, "no-user"): // a user of a directory before the first login
	case fault.Is(err, fault.NotFound), fault.Is(err, fault.Unauthenticated):
		blocked = fault.From(err).Message
	default:
		return who, "", err
	}
	return &rest.Principal{Subject: subject}, blocked, nil
}

package access

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Binding is a stored role binding.
type Binding struct {
	rbac.Binding
	CreatedBy  string
	CreateTime time.Time
	// Inactive is set while the subject is a revoked certificate holder. A new certificate brings the binding back.
	Inactive bool
}

// BindingName returns the resource name of a binding. It depends only on the binding, so granting twice is harmless.
func BindingName(b rbac.Binding) string {
	sum := sha256.Sum256([]byte(b.Subject + "\x00" + b.Role))
	return b.Scope + "/roleBindings/" + hex.EncodeToString(sum[:12])
}

// holderBindings selects the roles that certificate holders had before there were bindings. A holder without a row in
// person_roles was an administrator.
const holderBindings = `SELECT ` + holderSubject + ` AS subject,
	coalesce(role, 'administrator') AS role, 'system' AS scope, 'upgrade' AS created_by, create_time
	FROM admins LEFT JOIN person_roles ON person = name`

// isRevoked is the condition that the subject in a column is a revoked certificate holder.
func isRevoked(column string) string {
	return `EXISTS (SELECT 1 FROM admins WHERE state <> 'active' AND ` + column + ` GLOB 'certificate:*'
		AND name = 'system/admins/' || substr(` + column + `, length('certificate:') + 1))`
}

func bindingsInForce(ctx context.Context, q state.Querier) (bool, error) {
	return state.InForce(ctx, q, SchemaBindings)
}

// Bindings returns all bindings. Until the upgrade is finalized, they follow from the certificate holders.
func Bindings(ctx context.Context, q state.Querier) ([]Binding, error) {
	stored, err := bindingsInForce(ctx, q)
	if err != nil {
		return nil, err
	}
	from := "role_bindings"
	if !stored {
		from = "(" + holderBindings + ")"
	}
	return state.Collect(ctx, q, func(r state.Scanner) (b Binding, err error) {
		err = r.Scan(&b.Subject, &b.Role, &b.Scope, &b.CreatedBy, state.Millis(&b.CreateTime), &b.Inactive)
		return b, err
	}, `SELECT subject, role, scope, created_by, create_time, `+isRevoked("b.subject")+` FROM `+from+` b ORDER BY 1, 2, 3`)
}

func applyGrant(a *state.Apply, c *clusterv1.GrantRole) (*clusterv1.Empty, error) {
	return &clusterv1.Empty{}, Grant(a, c.Subject, c.Role, c.Scope)
}

// Grant binds a subject to a role, inside another command. The caller must have checked rbac.Rights.MayPassOn.
func Grant(a *state.Apply, subject, role, scope string) error {
	b := rbac.Binding{Subject: subject, Role: role, Scope: scope}
	if err := checkBinding(a, b); err != nil {
		return err
	}
	if exists, err := hasBinding(a, b); err != nil || exists {
		return err
	}
	if err := checkRoom(a, "role_bindings", "role bindings", "scope", scope); err != nil {
		return err
	}
	if _, err := a.Exec(`INSERT INTO role_bindings (subject, role, scope, created_by, create_time) VALUES (?,?,?,?,?)`,
		subject, role, scope, a.Envelope.GetActor(), a.Now.UnixMilli()); err != nil {
		return err
	}
	changed(a, state.Created, bindingEvent(roleGranted, b))
	return nil
}

func checkBinding(a *state.Apply, b rbac.Binding) error {
	if _, err := rbac.ParseSubject(b.Subject); err != nil {
		return err
	}
	if err := rbac.CheckScope(b.Scope); err != nil || rbac.IsBuiltIn(b.Role) {
		return err
	}
	if !rest.Contains(RoleScope(b.Role), b.Scope) {
		return NoRole(b.Role)
	}
	_, err := customRole(a.Context(), a.Querier(), b.Role)
	return err
}

func hasBinding(a *state.Apply, b rbac.Binding) (exists bool, err error) {
	err = a.QueryRow(`SELECT EXISTS (SELECT 1 FROM role_bindings WHERE subject = ? AND role = ? AND scope = ?)`,
		b.Subject, b.Role, b.Scope).Scan(&exists)
	return exists, err
}

func applyRevokeRole(a *state.Apply, c *clusterv1.RevokeRole) (*clusterv1.Empty, error) {
	b := rbac.Binding{Subject: c.Subject, Role: c.Role, Scope: c.Scope}
	if exists, err := hasBinding(a, b); err != nil {
		return nil, err
	} else if !exists {
		return nil, fault.New(fault.NotFound, "no-binding", "%.100s does not have the role %s on %s", b.Subject,
			resource.Last(b.Role), b.Scope).Do("`csm access list` shows the bindings and their scopes")
	}
	return &clusterv1.Empty{}, KeepAdministrator(a, func() error {
		return unbind(a, `subject = ? AND role = ? AND scope = ?`, b.Subject, b.Role, b.Scope)
	})
}

// unbind deletes the bindings that match a condition.
func unbind(a *state.Apply, where string, args ...any) error {
	all, err := state.Collect(a.Context(), a.Querier(), func(r state.Scanner) (b rbac.Binding, err error) {
		err = r.Scan(&b.Subject, &b.Role, &b.Scope)
		return b, err
	}, `SELECT subject, role, scope FROM role_bindings WHERE `+where+` ORDER BY 1, 2, 3`, args...)
	if err != nil {
		return err
	}
	for _, b := range all {
		changed(a, state.Deleted, bindingEvent(roleRevoked, b))
	}
	_, err = a.Exec(`DELETE FROM role_bindings WHERE `+where, args...)
	return err
}

// hasAdministrator reports whether an administrator of the system can log in. API keys, trust rules, revoked certificates
// and disabled users do not count. A group of a directory counts, because its members are unknown.
func hasAdministrator(a *state.Apply) (found bool, err error) {
	disabled, err := login.DisabledSubjects(a)
	if err != nil {
		return false, err
	}
	list, err := json.Marshal(append([]string{}, disabled...))
	if err != nil {
		return false, err
	}
	canLogIn := func(column string) string {
		return column + ` NOT GLOB 'apikey:*' AND ` + column + ` NOT GLOB 'trustrule:*' AND NOT ` + isRevoked(column) +
			` AND ` + column + ` NOT IN (SELECT value FROM json_each(?1))`
	}
	query := `SELECT EXISTS (SELECT 1 FROM role_bindings b WHERE role = 'administrator' AND scope = 'system' AND ` +
		canLogIn("b.subject") + ` AND (b.subject NOT GLOB 'group:*' OR b.subject GLOB '*/*' OR EXISTS (
			SELECT 1 FROM group_members m WHERE 'group:' || m.group_id = b.subject AND ` + canLogIn("m.member") + `)))`
	err = a.QueryRow(query, string(list)).Scan(&found)
	return found, err
}

// KeepAdministrator makes a change, and refuses it if it removed the system's last administrator.
func KeepAdministrator(a *state.Apply, change func() error) error {
	before, err := hasAdministrator(a)
	if err != nil {
		return err
	}
	if err := change(); err != nil {
		return err
	}
	if after, err := hasAdministrator(a); err != nil || after || !before {
		return err
	}
	return fault.New(fault.Refused, "last-administrator", "this would leave the system without an administrator").
		Do("first run `csm access grant administrator SUBJECT --system` for another person")
}

// ForgetSubject removes a subject's bindings, group memberships and ownerships, so that a later user of the same name
// inherits nothing. Call it in the command that deletes a user or an API key. It refuses for the last administrator.
func ForgetSubject(a *state.Apply, subject string) error {
	return KeepAdministrator(a, func() error {
		if err := unbind(a, `subject = ?`, subject); err != nil {
			return err
		}
		if err := leaveGroups(a, subject); err != nil {
			return err
		}
		return disown(a, subject)
	})
}

// deleteTenant deletes the bindings, roles and applications of a tenant, so that a later one of the same name inherits
// nothing. It runs in the command that deletes the tenant.
func deleteTenant(a *state.Apply, tenant string) error {
	scope := resource.Tenant(tenant)
	from, to := scope+"/", scope+"0" // '0' follows '/'
	if err := unbind(a, `scope = ? OR scope >= ? AND scope < ?`, scope, from, to); err != nil {
		return err
	}
	for i, table := range []string{"custom_roles", "applications"} {
		deleted := []events.Type{roleDeleted, applicationDeleted}[i]
		names, err := state.Collect(a.Context(), a.Querier(), scanString,
			`SELECT name FROM `+table+` WHERE name >= ? AND name < ? ORDER BY name`, from, to)
		if err != nil {
			return err
		}
		for _, name := range names {
			changed(a, state.Deleted, deleted.On(name))
		}
		if _, err := a.Exec(`DELETE FROM `+table+` WHERE name >= ? AND name < ?`, from, to); err != nil {
			return err
		}
	}
	return nil
}

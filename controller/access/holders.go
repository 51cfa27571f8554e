// Package access owns who may do what: role bindings, custom roles, local groups, applications with their owners, and
// the holders of client certificates.
//
// Authorizer makes every access decision, by the rules in package rbac. It denies by default. A revoked holder's
// certificates never work again: a revoked name can be added back only with another certificate or key.
package access

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// States of a certificate holder.
const (
	Active  = "active"
	Revoked = "revoked"
)

// Admin is the holder of a client certificate from the system CA, whatever its role.
type Admin struct {
	// Name is "system/admins/{name}".
	Name  string `json:"name"`
	UID   string `json:"uid"`
	State string `json:"state" enum:"active,revoked"`
	Role  Role   `json:"role" enum:"admin,viewer,none"`
	// Certificate is the SHA-256 of the newest certificate, in hex. Without a Key, only this certificate is accepted.
	// If both are empty, any certificate of the identity is.
	Certificate string `json:"certificateSha256,omitempty"`
	// Key is the SHA-256 of the public key whose certificates are accepted, in hex. It is set for a viewer, and for any
	// other holder from the first renewal on.
	Key string `json:"keySha256,omitempty"`
	// Renews reports that the holder has a Key and can change nothing, so RenewalLimits do not apply.
	Renews bool `json:"-"`
	// LoginTime is when `csm-controller admin add` created the key. UseTime is zero if no use is recorded.
	LoginTime time.Time `json:"-"`
	UseTime   time.Time `json:"-"`

	CreateTime time.Time `json:"createTime"`
	UpdateTime time.Time `json:"updateTime"`
	Revision   uint64    `json:"revision"`
}

// Reader reads and watches the replicated state; *state.Store implements it.
type Reader interface {
	View(ctx context.Context, read func(ctx context.Context, q state.Querier) error) error
	Watch(names ...string) *state.Watch
}

// People manages the holders of client certificates.
type People struct {
	// Limits is set before the first call.
	Limits RenewalLimits

	read Reader
	log  state.Log

	known watched.Map[string, Admin]
	// used holds the short names of the holders seen since the last FlushUses.
	used sync.Map
}

// New makes a People.
func New(read Reader, log state.Log) *People {
	return &People{read: read, log: log}
}

// AddAdmin adds an administrator, or replaces an existing one's certificate. certificateSHA256 is the fingerprint of
// the only certificate to accept. If it is empty, any certificate of the identity is accepted; that is refused for a
// name that was revoked.
func (p *People) AddAdmin(ctx context.Context, name string, certificateSHA256 []byte, actor string) (Admin, error) {
	if err := resource.CheckID("administrator", name); err != nil {
		return Admin{}, err
	}
	if _, err := p.log.Propose(ctx, state.Proposal{Actor: actor, Command: &clusterv1.AddAdmin{
		Name: name, Uid: uuid.NewString(), CertificateSha256: certificateSHA256}}); err != nil {
		return Admin{}, err
	}
	return p.Admin(ctx, name)
}

// AddPerson adds a person with a role other than Administrator, or replaces an existing person's role and key. leaf is
// the person's client certificate. It and all later certificates for its key are accepted.
func (p *People) AddPerson(ctx context.Context, name string, role Role, leaf *x509.Certificate, actor string) (Admin,
	error) {
	if err := resource.CheckID("person", name); err != nil {
		return Admin{}, err
	}
	certificate, key := sums(leaf)
	if _, err := p.log.Propose(ctx, state.Proposal{Actor: actor, Command: &clusterv1.AddPerson{
		Name: name, Uid: uuid.NewString(), Role: string(role), CertificateSha256: certificate, KeySha256: key}}); err != nil {
		return Admin{}, err
	}
	return p.Admin(ctx, name)
}

// Reissue records a new certificate and leaves the holder's roles as they are. A new name gets no role.
func (p *People) Reissue(ctx context.Context, name string, leaf *x509.Certificate, actor string) error {
	old, err := p.Admin(ctx, name)
	if fault.Is(err, fault.NotFound) {
		err = p.CheckWithoutRole(ctx, name)
	}
	if err != nil {
		return err
	}
	certificate, key := sums(leaf)
	proposal := state.Proposal{Actor: actor,
		Command: &clusterv1.AddAdmin{Name: name, Uid: uuid.NewString(), CertificateSha256: certificate, KeepRoles: true}}
	if old.Key != "" {
		proposal.Command = &clusterv1.AddPerson{Name: name, Uid: uuid.NewString(), Role: string(Viewer),
			CertificateSha256: certificate, KeySha256: key, KeepRoles: true}
	}
	_, err = p.log.Propose(ctx, proposal)
	return err
}

// CheckWithoutRole returns an error unless Reissue would leave the name without a system-wide role.
func (p *People) CheckWithoutRole(ctx context.Context, name string) error {
	return p.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		a, err := load(ctx, q, resource.Admin(name))
		if err == nil && a.Role != None {
			return fault.New(fault.Conflict, "has-role", "%q has the role %s", name, a.Role.noun()).
				Do("first run `csm access revoke %s certificate:%s --system`", a.Role.noun(), name)
		} else if fault.Is(err, fault.NotFound) {
			return nil
		}
		return err
	})
}

// sums are the SHA-256 of a certificate and of its public key.
func sums(leaf *x509.Certificate) (certificate, key []byte) {
	c, k := sha256.Sum256(leaf.Raw), sha256.Sum256(leaf.RawSubjectPublicKeyInfo)
	return c[:], k[:]
}

// EndPerson is RevokeAdmin for a controller's host, and also ends the person's other accounts. It needs state.Release13.
func (p *People) EndPerson(ctx context.Context, name, actor, reason string) error {
	command := &clusterv1.EndPerson{Subject: rest.CertificateSubject(name), FromHost: true}
	_, err := p.log.Propose(ctx, state.Proposal{Actor: actor, Reason: reason, Command: command})
	return err
}

// RevokeAdmin revokes a person's access immediately, on every controller.
func (p *People) RevokeAdmin(ctx context.Context, name, actor, reason string) error {
	_, err := p.log.Propose(ctx, state.Proposal{Actor: actor, Reason: reason, Command: &clusterv1.RevokeAdmin{Name: name}})
	return err
}

// Admin returns the person with the given short name.
func (p *People) Admin(ctx context.Context, name string) (a Admin, err error) {
	err = p.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		a, err = load(ctx, q, resource.Admin(name))
		return err
	})
	return a, err
}

// current is like Admin but uses the cache. The state signals watches before it acknowledges a change, so any call made
// after this controller acknowledged a revocation sees it.
func (p *People) current(ctx context.Context, name string) (Admin, error) {
	names := []string{resource.Admin(name), rest.AccessChanged}
	return p.known.Get(p.read, name, names, func(Admin) (Admin, error) { return p.Admin(ctx, name) })
}

// Admins returns all people, sorted by name.
func (p *People) Admins(ctx context.Context) (out []Admin, err error) {
	err = p.read.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		out, err = InState(ctx, q)
		return err
	})
	return out, err
}

// InState is like Admins but uses an open transaction, so it can be called in Apply.
func InState(ctx context.Context, q state.Querier) ([]Admin, error) {
	return selectHolders(ctx, q, `ORDER BY name`)
}

// Authenticate returns the person that a verified client certificate belongs to. It is called for each request, so a
// revocation applies from the next request, even on open connections.
func (p *People) Authenticate(ctx context.Context, leaf *x509.Certificate, id identity.ID) (Admin, error) {
	if id.Kind != identity.Admin {
		return Admin{}, fault.New(fault.Refused, "wrong-identity", "%s is not an administrator", id).
			Do("use a client certificate made by `csm-controller admin add NAME`")
	}
	a, err := p.current(ctx, id.Path)
	if fault.Is(err, fault.NotFound) {
		return Admin{}, fault.New(fault.Unauthenticated, "unknown-admin", "there is no administrator %q", id.Path).
			Do("`csm-controller admin add %s` on a controller makes one", id.Path)
	}
	if err != nil {
		return Admin{}, err
	}
	if err := a.active(); err != nil {
		return Admin{}, err
	}
	if !a.holds(leaf) {
		return Admin{}, fault.New(fault.Unauthenticated, "admin-certificate-replaced",
			"another certificate was given to %s %q since", a.Role.noun(), id.Path).
			Do("use the newest one")
	}
	return a, nil
}

// Holder returns the certificate holder that a principal stands for, if it logged in with a client certificate.
func (p *People) Holder(ctx context.Context, who *rest.Principal) (Admin, bool) {
	if who.Leaf == nil {
		return Admin{}, false
	}
	a, err := p.current(ctx, resource.Last(who.Name))
	return a, err == nil
}

// holds reports whether leaf, a certificate in this person's name, is accepted.
func (a Admin) holds(leaf *x509.Certificate) bool {
	certificate, key := sums(leaf)
	if a.Key != "" {
		return a.Key == hex.EncodeToString(key)
	}
	return a.Certificate == "" || a.Certificate == hex.EncodeToString(certificate)
}

func (a Admin) active() error {
	if a.State == Active {
		return nil
	}
	return fault.New(fault.Refused, "admin-revoked", "the %s %q was revoked", a.Role.noun(), resource.Last(a.Name)).
		Do("ask another administrator")
}

func load(ctx context.Context, q state.Querier, name string) (Admin, error) {
	found, err := selectHolders(ctx, q, `WHERE name = ?`, name)
	if err != nil {
		return Admin{}, err
	}
	if len(found) == 0 {
		return Admin{}, fault.New(fault.NotFound, "no-admin", "there is no administrator %q", resource.Last(name)).
			Do("check the name; `csm-controller admin add NAME` makes one")
	}
	return found[0], nil
}

// roleFromBindings has the columns that compute Admin.Role and Admin.Renews.
const (
	holderSubject    = `'certificate:' || substr(name, length('system/admins/') + 1)`
	ownBindings      = `SELECT 1 FROM role_bindings b WHERE b.subject = ` + holderSubject
	roleFromBindings = `CASE WHEN EXISTS (` + ownBindings + ` AND b.scope = 'system' AND b.role = 'administrator') THEN 'admin'
		WHEN EXISTS (` + ownBindings + ` AND b.scope = 'system' AND b.role = 'viewer') THEN 'viewer' ELSE 'none' END,
		key_sha256 IS NOT NULL AND NOT EXISTS (SELECT 1 FROM role_bindings b WHERE b.role NOT IN ('viewer', 'auditor') AND (
			b.subject = ` + holderSubject + ` OR
			b.subject IN (SELECT 'group:' || group_id FROM group_members WHERE member = ` + holderSubject + `)))`
)

func selectHolders(ctx context.Context, q state.Querier, clauses string, args ...any) ([]Admin, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (a Admin, err error) {
		var sum, key []byte
		var created, updated int64
		err = row.Scan(&a.Name, &a.UID, &a.State, &sum, &key, &created, &updated, &a.Revision, &a.Role, &a.Renews,
			state.Millis(&a.LoginTime), state.Millis(&a.UseTime))
		a.Certificate, a.Key = hex.EncodeToString(sum), hex.EncodeToString(key)
		a.CreateTime, a.UpdateTime = time.UnixMilli(created).UTC(), time.UnixMilli(updated).UTC()
		return a, err
	}, `SELECT name, uid, state, certificate_sha256, key_sha256, create_time, update_time, revision, `+roleFromBindings+`,
		coalesce(login_time, update_time), coalesce(use_time, 0)
		FROM admins LEFT JOIN person_roles ON person = name LEFT JOIN holder_logins ON holder = name `+clauses, args...)
}

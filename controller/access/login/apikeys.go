package login

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// apiKeyMark begins every API key, so that secret scanners can find leaked ones.
	apiKeyMark = "csmk_"
	// maxAPIKeys is how many keys a user can have.
	maxAPIKeys = 100
	// defaultKeyLifetime applies unless the configuration allows less.
	defaultKeyLifetime = 90 * day
	// keyUsePrecision is the shortest time between two writes of a key's last use.
	keyUsePrecision = time.Hour
)

// APIKey lets a program act for a local user.
type APIKey struct {
	ID, User, Label string
	// Subject is the user's subject.
	Subject string
	// Permissions and Scope narrow the user's rights. Empty values do not.
	Permissions                     []string
	Scope                           string
	CreateTime, ExpireTime, UseTime time.Time
	Revision                        uint64
	// Renews reports that each use restarts the lifetime, if Config.RenewsKeys.
	Renews bool

	sha256 []byte
}

const selectAPIKey = `SELECT k.id, user, username, label, sha256, permissions, scope, k.create_time, expire_time,
	use_time, k.revision, k.id IN (SELECT id FROM login_renewing_keys)
	FROM login_api_keys k JOIN login_users u ON u.id = user `

func scanAPIKey(row state.Scanner) (APIKey, error) {
	var k APIKey
	u := User{Source: Local}
	var permissions string
	err := row.Scan(&k.ID, &k.User, &u.Username, &k.Label, &k.sha256, &permissions, &k.Scope, state.Millis(&k.CreateTime),
		state.Millis(&k.ExpireTime), state.Millis(&k.UseTime), &k.Revision, &k.Renews)
	k.Subject, k.Permissions = u.Subject(), strings.Fields(permissions)
	return k, err
}

func loadAPIKey(ctx context.Context, q state.Querier, id string) (APIKey, error) {
	k, err := scanAPIKey(q.QueryRowContext(ctx, selectAPIKey+`WHERE k.id = ?`, id))
	if errors.Is(err, sql.ErrNoRows) {
		return APIKey{}, NoAPIKey(id)
	}
	return k, err
}

// NoAPIKey returns the fault for a key that does not exist, or that the caller may not see.
func NoAPIKey(id string) error {
	return fault.New(fault.NotFound, "no-api-key", "there is no API key with the ID %.21q", id).
		Do("`csm user apikey list` shows the IDs")
}

// APIKey returns the key with the given ID.
func (s *Service) APIKey(ctx context.Context, id string) (APIKey, error) {
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (APIKey, error) {
		return loadAPIKey(ctx, q, id)
	})
}

// APIKeys returns up to limit keys whose IDs follow after. An empty user means all users.
func (s *Service) APIKeys(ctx context.Context, user, after string, limit int) ([]APIKey, error) {
	return state.Select(ctx, s.env.Store, scanAPIKey, selectAPIKey+`WHERE ?1 IN ('', user) AND k.id > ?2 ORDER BY k.id LIMIT ?3`, user,
		after, limit)
}

// CreateAPIKey creates a key with the User, Label, Permissions and Scope of k. A lifetime of 0 means the default. Only
// the hash of the returned secret is stored.
func (s *Service) CreateAPIKey(ctx context.Context, k APIKey, lifetime time.Duration,
	actor string) (_ APIKey, secret string, err error) {
	limit, renews := s.config.MaxAPIKeyLifetime, lifetime == 0 && s.mayRenew(ctx, k)
	if lifetime == 0 {
		lifetime = min(defaultKeyLifetime, limit)
	}
	if lifetime > limit {
		return APIKey{}, "", fault.New(fault.Invalid, "bad-ttl",
			"an API key can last %.0f hours (%d days) at most", limit.Hours(), limit/day).
			Do("choose a shorter lifetime, or raise login.max_api_key_lifetime")
	}
	lifetime = s.capLifetime(ctx, lifetime)
	id := newID()[:16]
	secret = apiKeyMark + id + "_" + rand.Text() + rand.Text()
	res, err := s.env.Log.Propose(ctx, state.Proposal{Actor: actor, Command: &clusterv1.CreateAPIKey{Id: id, User: k.User,
		Label: oneLine(k.Label), Sha256: digest(secret), Permissions: k.Permissions, Scope: k.Scope,
		LifetimeMs: lifetime.Milliseconds(), Renews: renews}})
	if err != nil {
		return APIKey{}, "", err
	}
	if res.Repeated {
		return APIKey{}, "", secretNotRepeated("API key")
	}
	k, err = s.APIKey(ctx, id)
	return k, secret, err
}

// CapExpiry returns when a credential that the caller creates must expire. The zero time means never. With
// Config.LimitPrograms, a program gets no more than the rest of its own lifetime.
func (s *Service) CapExpiry(ctx context.Context, wanted time.Time) time.Time {
	who := rest.PrincipalOf(ctx)
	if !who.IsProgram() {
		return wanted
	}
	if !wanted.IsZero() && !wanted.After(who.Expires) { // it does not outlive the program's own credential
		return wanted
	}

	if !s.Config().LimitPrograms {
		rest.AddWarning(ctx, "it outlives your own credential; an administrator can prevent that with login.limit_programs")
		return wanted
	}
	rest.AddWarning(ctx, "it expires with your own credential, at "+who.Expires.UTC().Format(time.RFC3339)+
		"; for a longer lifetime, log in as a person")
	return who.Expires
}

// capLifetime is CapExpiry for a lifetime that begins now.
func (s *Service) capLifetime(ctx context.Context, wanted time.Duration) time.Duration {
	now := s.env.Clock.Now()
	capped := s.CapExpiry(ctx, now.Add(wanted)).Sub(now)
	if capped < wanted {
		capped -= time.Second // the lifetime counts from the leader's later stamp
	}
	return capped
}

// CapToken returns the lifetime of a join token or an ACME key that the caller creates. Pipelines create these routinely,
// so there is no warning without Config.LimitPrograms.
func (s *Service) CapToken(ctx context.Context, wanted time.Duration) (time.Duration, error) {
	if !s.Config().LimitPrograms {
		return wanted, nil
	}
	capped := s.capLifetime(ctx, wanted)
	if capped < min(wanted, time.Minute) {
		return 0, fault.New(fault.Refused, "not-allowed",
			"your credential expires within a minute, and with login.limit_programs it creates none that lasts longer").
			Do("log in again, or use a newer API key")
	}
	return capped, nil
}

// DeleteAPIKey revokes a key on all controllers. Unless keepMade is set, the keys, links and join tokens that were made with it end too.
func (s *Service) DeleteAPIKey(ctx context.Context, id string, keepMade bool, actor string) error {
	command := &clusterv1.DeleteAPIKey{Id: id, Descendants: !keepMade && s.env.Store.InForce(state.Release13)}
	return s.revoke(ctx, state.Proposal{Actor: actor, Command: command})
}

// FlushKeyUses records in one command which API keys this controller has seen. Every controller calls it regularly.
func (s *Service) FlushKeyUses(ctx context.Context) error {
	const maxBatch = 1000
	c := &clusterv1.RecordAPIKeyUse{Renew: s.config.RenewsKeys()}
	s.keyUses.Range(func(id, _ any) bool {
		c.Ids = append(c.Ids, id.(string))
		return len(c.Ids) < maxBatch
	})
	if len(c.Ids) == 0 {
		return nil
	}
	if _, err := s.env.Log.Propose(ctx, state.Proposal{Actor: systemActor, Command: c}); err != nil {
		return err
	}
	for _, id := range c.Ids {
		s.keyUses.Delete(id)
	}
	return nil
}

func applyCreateAPIKey(a *state.Apply, c *clusterv1.CreateAPIKey) (*clusterv1.Empty, error) {
	u, err := loadCredentialOwner(a, c.User, "API keys")
	if err != nil {
		return nil, err
	}
	var count int
	if err := a.QueryRow(`SELECT count(*) FROM login_api_keys WHERE user = ?`, u.ID).Scan(&count); err != nil {
		return nil, err
	}
	if count >= maxAPIKeys {
		return nil, fault.New(fault.Refused, "too-many-api-keys", "%q has %d API keys, which is the limit", u.Username, count).
			Do("delete one with `csm user apikey delete`")
	}
	now, permissions := a.Now.UnixMilli(), strings.Join(c.Permissions, " ")
	_, err = a.Exec(`INSERT INTO login_api_keys (id, user, label, sha256, permissions, scope, create_time,
		expire_time, revision)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`, c.Id, u.ID, c.Label, c.Sha256, permissions, c.Scope, now, now+c.LifetimeMs,
		int64(a.Index))
	if err != nil {
		return nil, err
	}

	if c.Renews {
		_, err = a.Exec(`INSERT INTO login_renewing_keys VALUES (?, ?)`, c.Id, c.LifetimeMs)
	}
	a.Touch(state.Created, APIKeyPrefix+c.Id)
	record(a, apiKeyCreated, u, "key", c.Id, "label", c.Label, "permissions", permissions, "scope", c.Scope,
		"expires", state.Time(now+c.LifetimeMs).Format(time.RFC3339))
	return &clusterv1.Empty{}, err
}

func (hooks Hooks) deleteAPIKey(a *state.Apply, c *clusterv1.DeleteAPIKey) (*clusterv1.Empty, error) {
	k, err := loadAPIKey(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	u, err := loadUser(a.Context(), a.Querier(), k.User)
	if err != nil {
		return nil, err
	}
	record(a, apiKeyDeleted, u, "key", k.ID, "label", k.Label)

	if c.Descendants {
		if err := hooks.Made.End(a, rest.APIKeySubject(k.ID)); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, hooks.deleteAPIKeys(a, `id = ?`, k.ID)
}

// deleteAPIKeys deletes the keys that match a condition, and what was granted to them.
func (hooks Hooks) deleteAPIKeys(a *state.Apply, where string, args ...any) error {
	ids, err := deleteWhere(a, "login_api_keys", APIKeyPrefix, where, args...)
	if err != nil {
		return err
	}

	for _, id := range ids {
		if _, err := a.Exec(`DELETE FROM login_renewing_keys WHERE id = ?`, id); err != nil {
			return err
		}
		if hooks.Forget != nil {
			if err := hooks.Forget(a, rest.APIKeySubject(id)); err != nil {
				return err
			}
		}
	}
	return nil
}

func applyAPIKeyUse(a *state.Apply, c *clusterv1.RecordAPIKeyUse) (*clusterv1.Empty, error) {
	now := a.Now.UnixMilli()
	for _, id := range c.Ids {
		k, err := loadAPIKey(a.Context(), a.Querier(), id)
		if fault.Is(err, fault.NotFound) {
			continue
		} else if err != nil {
			return nil, err
		}
		if _, err := a.Exec(`UPDATE login_api_keys SET use_time = ?, revision = ? WHERE id = ?`, now, int64(a.Index),
			id); err != nil {
			return nil, err
		}
		if _, err := a.Exec(`UPDATE login_users SET active_time = max(active_time, ?) WHERE id = ?`, now, k.User); err != nil {
			return nil, err
		}
		if c.Renew {
			if err := extendKey(a, id); err != nil {
				return nil, err
			}
		}
		a.Touch(state.Updated, APIKeyPrefix+id)
	}
	a.Touch(state.Signalled, credentialsChanged) // cached callers hold the time of last use
	return &clusterv1.Empty{}, nil
}

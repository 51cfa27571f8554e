package login

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"net/mail"
	"strings"
	"time"
	"unicode"

	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/controller/access/login/password"
	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// NewUser describes a local user. A user without a password logs in by link, or only holds API keys.
type NewUser struct {
	Username, DisplayName, Email, Password string
	Temporary                              bool
}

// CreateUser creates a local user.
func (s *Service) CreateUser(ctx context.Context, n NewUser, actor string) (User, error) {
	name := username.Clean(n.Username)
	if err := username.Check(Local, name); err != nil {
		return User{}, err
	}
	if err := checkEmail(n.Email); err != nil {
		return User{}, err
	}
	c := &clusterv1.CreateUser{Uid: uuid.NewString(), Id: username.ID(Local, name), Username: name,
		DisplayName: oneLine(n.DisplayName), Email: n.Email, Temporary: n.Temporary}
	if n.Password != "" {
		var err error
		if c.PasswordHash, err = s.hashNew(ctx, User{UID: c.Uid, Username: name}, n.Password); err != nil {
			return User{}, err
		}
	}
	// With an ID of its own, a proposal does not get the SHA-256 of the request's body from rest.Log. That would put a
	// fast, unsalted hash of the password into the raft log.
	p := state.Proposal{ID: newID(), Actor: actor, Command: c}
	if q := rest.RequestOf(ctx); q != nil && q.Idempotency != "" {
		p.ID, p.Request = q.Idempotency, digest(strings.Join([]string{name, n.DisplayName, n.Email}, "\x00"))
	}
	res, err := s.env.Log.Propose(ctx, p)
	if err != nil {
		return User{}, err
	}
	u, err := s.User(ctx, c.Id)
	if err == nil && res.Repeated && n.Password != "" && s.checkPassword(ctx, u, n.Password) != nil {
		return User{}, userExists(u)
	}
	return u, err
}

// UpdateUser changes the display name and the e-mail address of a local user, and the linked accounts of any user. nil
// keeps a value.
func (s *Service) UpdateUser(ctx context.Context, id string, displayName, email *string, samePerson *[]string, actor string) error {
	c := &clusterv1.UpdateUser{Id: id, Email: email}
	if err := checkEmail(c.GetEmail()); err != nil {
		return err
	}
	if samePerson != nil {
		c.SamePerson = &clusterv1.LinkedAccounts{Subjects: *samePerson}
	}
	if displayName != nil {
		c.DisplayName = new(oneLine(*displayName))
	}
	_, err := s.env.Log.Propose(ctx, state.Proposal{Actor: actor, Command: c})
	return err
}

// checkEmail accepts a bare address, or none.
func checkEmail(email string) error {
	if address, err := mail.ParseAddress(email); email != "" && (err != nil || address.Address != email) {
		return fault.New(fault.Invalid, "bad-email", "%.80q is not an e-mail address", email).Do("write it like ada@example.org")
	}
	return nil
}

// hashNew checks a new password against the policy and the user's earlier passwords, and returns its hash as it is stored.
func (s *Service) hashNew(ctx context.Context, u User, secret string) (string, error) {
	if err := password.Check(secret, u.Username, s.config.MinPasswordLength); err != nil {
		return "", err
	}
	for _, earlier := range u.hashes {
		same, err := s.matches(ctx, u, earlier, secret)
		if same {
			return "", fault.New(fault.Invalid, "password-reused", "the password is one of the user's last %d", passwordHistory).
				Do("choose a new one")
		}
		if fault.Is(err, fault.Unavailable) { // a hash that this controller cannot check must not prevent its replacement
			return "", err
		}
	}

	hash, err := s.hasher.Hash(ctx, secret)
	if err != nil {
		return "", err
	}
	return s.sealHash(ctx, u, hash)
}

// SetPassword replaces a local user's password, unlocks the user and ends all sessions.
func (s *Service) SetPassword(ctx context.Context, id, secret string, temporary bool, actor string) error {
	u, err := s.currentUser(ctx, id)
	if err != nil {
		return err
	}
	return s.setPassword(ctx, u, secret, &clusterv1.SetUserPassword{Temporary: temporary}, actor)
}

// ChangePassword replaces the password of a session's user, and ends the user's other sessions. A user who has just
// logged in by link need not know the current password.
func (s *Service) ChangePassword(ctx context.Context, sessionID, current, next string, client Client) error {
	session, u, err := s.sessionAndUser(ctx, sessionID)
	if err != nil {
		return err
	}
	if err := u.checkLocal("passwords"); err != nil {
		return err
	}

	switch isByLink := session.Method == string(rest.ByLink); {
	case isByLink && u.Temporary && !u.HasPassword(): // the session of an invitation can do nothing else, and its link is used up
	case isByLink && (current == "" || !u.HasPassword()):
		err = session.checkRecent(s.env.Clock.Now())
	default:
		_, err = s.attempt(ctx, u.ID, client, func(u User) (Result, error) { return Result{}, s.checkPassword(ctx, u, current) })
	}
	if fault.HasReason(err, wrongPassword) { // the session is still valid, so this is no Unauthenticated fault
		return fault.New(fault.Refused, wrongPassword, "the current password is wrong").
			Do("try again; repeated failures lock the account")
	}
	if err != nil {
		return err
	}
	return s.setPassword(ctx, u, next, &clusterv1.SetUserPassword{KeepSession: sessionID}, u.Subject())
}

func (s *Service) setPassword(ctx context.Context, u User, secret string, c *clusterv1.SetUserPassword,
	actor string) (err error) {
	if err := u.checkLocal("passwords"); err != nil {
		return err
	}
	if c.PasswordHash, err = s.hashNew(ctx, u, secret); err != nil {
		return err
	}
	c.Id, c.Epoch = u.ID, u.epoch
	return s.revoke(ctx, state.Proposal{ID: newID(), Actor: actor, Command: c}) // see CreateUser for the ID
}

// currentUser is like User, but includes changes that other controllers have just made.
func (s *Service) currentUser(ctx context.Context, id string) (User, error) {
	if err := s.env.Quorum.Linearize(ctx); err != nil {
		return User{}, err
	}
	return s.User(ctx, id)
}

// ChangeUser disables, enables, unlocks, deletes or logs out a user, or removes all of the user's second factors.
func (s *Service) ChangeUser(ctx context.Context, id string, action clusterv1.ChangeUser_Action, actor string) error {
	return s.revoke(ctx, state.Proposal{Actor: actor, Command: &clusterv1.ChangeUser{Id: id, Action: action}})
}

// The default and the longest lifetime of a login link.
const (
	DefaultLinkLifetime = time.Hour
	MaxLinkLifetime     = 7 * day
)

// CreateLink returns a token that logs a local user in once. It replaces the user's previous link.
func (s *Service) CreateLink(ctx context.Context, id string, ttl time.Duration,
	actor string) (token string, expires time.Time, err error) {
	if ttl > MaxLinkLifetime {
		return "", expires, fault.New(fault.Invalid, "bad-ttl", "a login link can last 7 days at most").
			Do("choose a shorter lifetime")
	}
	token = "csml_" + rand.Text()
	res, err := s.env.Log.Propose(ctx, state.Proposal{Actor: actor,
		Command: &clusterv1.CreateLoginLink{User: id, Sha256: digest(token), LifetimeMs: ttl.Milliseconds()}})
	if err != nil {
		return "", expires, err
	}
	if res.Repeated {
		return "", expires, secretNotRepeated("login link")
	}
	return token, res.Time.Add(ttl), nil
}

// secretNotRepeated answers a retry, because the secret of the first response is stored nowhere.
func secretNotRepeated(what string) error {
	return fault.New(fault.Conflict, "secret-not-repeated",
		"an earlier attempt of this request created the %s, which cannot be shown again", what).
		Do("create another one")
}

// oneLine makes free text safe to store: valid UTF-8, no control characters, at most 256 characters.
func oneLine(text string) string {
	return clip.Runes(strings.Join(strings.FieldsFunc(strings.TrimSpace(text), unicode.IsControl), " "), 256)
}

// digest hashes a random secret. Such a secret cannot be guessed, so it needs no salt and no slow hash.
func digest(secret string) []byte {
	sum := sha256.Sum256([]byte(secret))
	return sum[:]
}

package login

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Result is the outcome of a login step or a refresh: either tokens, or the demand for a second factor.
type Result struct {
	// MFAToken, if set, must be passed to Verify with one of MFAMethods. Only Browser is set beside them.
	MFAToken   string
	MFAMethods []string

	User                      User
	AccessToken, RefreshToken string
	// ExpiresIn is the lifetime of AccessToken. SessionExpires is the end of the session, even if it is refreshed.
	ExpiresIn      time.Duration
	SessionExpires time.Time
	// Required is what the user must do before anything else, or empty.
	Required Requirement
	// Browser says that the tokens belong into cookies.
	Browser bool
}

// Attempts counts logins on this controller.
type Attempts struct{ Succeeded, Failed, Throttled atomic.Uint64 }

// The reasons of the faults that count towards a user's lock.
const (
	wrongPassword = "wrong-password"
	wrongCode     = "wrong-code"
	clockSkew     = "clock-skew"
	wrongKey      = "wrong-security-key"
)

var guesses = []string{wrongPassword, wrongCode, clockSkew, wrongKey}

const (
	// mfaWithin is the time that a user has for the second factor, or for confirming a new one.
	mfaWithin = 5 * time.Minute
	// maxSourceState limits Identity.State.
	maxSourceState = 16 << 10
	purposeMFA     = "second factor"
)

// pendingLogin is a login whose first factor is verified. It travels sealed in the MFA token.
type pendingLogin struct {
	User                 string
	Epoch                uint64
	Method               rest.LoginMethod
	Browser, ExternalMFA bool
	Link, State          []byte
	Expires              time.Time
	// Challenge is set once the client has asked to use a security key.
	Challenge *challenge
}

// Login checks a password. Without a source, a name may be SOURCE/NAME. A plain name then belongs to the local user if
// there is one, and otherwise to the first directory.
func (s *Service) Login(ctx context.Context, source, name, secret string, client Client) (Result, error) {
	if source == "" {
		source, name = username.Split(name)
	}
	name = username.Clean(name)
	if err := username.Check(source, name); err != nil {
		return Result{}, err
	}
	if secret == "" {
		return Result{}, fault.New(fault.Invalid, "no-password", "the password is empty").Do("type the password")
	}
	directory, err := s.directoryFor(ctx, source, name)
	if err != nil {
		return Result{}, err
	}
	if directory == nil {
		return s.attempt(ctx, username.ID(Local, name), client, func(u User) (Result, error) {
			if err := s.checkPassword(ctx, u, secret); err != nil {
				return Result{}, err
			}
			return s.proceed(ctx, u, pendingLogin{Method: rest.ByPassword}, client)
		})
	}
	identify := func() (string, error) { return s.idOfLogin(ctx, directory, name) }
	return s.attemptAs(ctx, identify, client, func(User) (Result, error) {
		who, err := directory.Authenticate(ctx, name, secret)
		if err != nil {
			return Result{}, err
		}
		return s.accept(ctx, who, client)
	})
}

// idOfLogin returns the user whose lock counts for a typed name, so that all names of a person share one.
func (s *Service) idOfLogin(ctx context.Context, source Source, name string) (string, error) {
	if d, ok := source.(Directory); ok {
		if who, found, err := d.Identify(ctx, name); err != nil {
			return "", err
		} else if found {
			return s.idOf(ctx, who)
		}
	}
	return username.ID(source.Info().Name, name), nil
}

// directoryFor returns the source that checks a password, or nil for a local user.
func (s *Service) directoryFor(ctx context.Context, source, name string) (PasswordSource, error) {
	if source == Local {
		return nil, nil
	}
	if source != "" {
		named, err := s.source(ctx, source)
		directory, ok := named.(PasswordSource)
		if err == nil && !ok {
			err = fault.New(fault.Invalid, "no-password-source", "%s takes no passwords", source).
				Do("run `csm login --source %s`", source)
		}
		return directory, err
	}
	all, err := s.Sources(ctx)
	for _, x := range all {
		if directory, ok := x.(PasswordSource); ok {
			if _, err := s.User(ctx, username.ID(Local, name)); !fault.Is(err, fault.NotFound) {
				return nil, err
			}
			return directory, nil
		}
	}
	return nil, err
}

func (s *Service) checkPassword(ctx context.Context, u User, secret string) error {
	ok, err := s.matches(ctx, u, u.passwordHash(), secret)
	if err == nil && !ok {
		return WrongPassword()
	}
	return err
}

// admit applies the limits of an address, and catches up with the other controllers. The caller must call leave if
// there is no error.
func (s *Service) admit(ctx context.Context, client Client) (leave func(), err error) {
	if state.OnlyTries(ctx) { // a guess in a dry run would not be counted
		return nil, fault.New(fault.Invalid, "no-dry-run", "a login has no dry run").Do("leave validateOnly out")
	}
	if leave, err = s.throttle.enter(client.Address, s.env.Clock.Now()); err != nil {
		s.Attempts.Throttled.Add(1)
		if fault.HasReason(err, "too-many-failures") {
			s.report(ctx, repeatedFailures, User{}, client, err)
		}
		return nil, err
	}
	if err = s.env.Quorum.Linearize(ctx); err != nil {
		leave()
		return nil, err
	}
	return leave, nil
}

// attempt runs check, which tests a secret of the user with the given ID, unless the user is locked. check gets the
// zero User if there is none. A wrong guess is counted before the caller learns of it.
func (s *Service) attempt(ctx context.Context, id string, client Client, check func(User) (Result, error)) (Result, error) {
	return s.attemptAs(ctx, func() (string, error) { return id, nil }, client, check)
}

// attemptAs is attempt for an ID that must be looked up. The limits of the address cover the lookup.
func (s *Service) attemptAs(ctx context.Context, identify func() (string, error), client Client,
	check func(User) (Result, error)) (Result, error) {
	leave, err := s.admit(ctx, client)
	if err != nil {
		return Result{}, err
	}
	defer leave()
	id, err := identify()
	if err != nil {
		return Result{}, s.fail(ctx, User{}, client, err)
	}
	unlock, err := s.locks.lock(ctx, UserPrefix+id) // parallel guesses would all pass the lock
	if err != nil {
		return Result{}, err
	}
	defer unlock()
	u, err := s.User(ctx, id)
	if fault.Is(err, fault.NotFound) {
		u.Lock = s.throttle.unknownLock(id)
	} else if err != nil {
		return Result{}, err
	}
	if err := u.Lock.check(s.env.Clock.Now()); err != nil {
		return Result{}, s.fail(ctx, u, client, err)
	}
	res, err := check(u)
	switch {
	case err == nil:
		return res, nil
	case !slices.Contains(guesses, fault.From(err).Reason):
		return Result{}, s.fail(ctx, u, client, err)
	case u.ID == "":
		s.throttle.setUnknownLock(id, u.Lock.afterFailure(s.env.Clock.Now(), s.config.MaxFailures, s.config.Lockout))
		return Result{}, s.fail(ctx, u, client, err)
	}
	// A client that hangs up after a wrong guess must not escape the count.
	_, unrecorded := s.env.Log.Propose(context.WithoutCancel(ctx), state.Proposal{ID: newID(), Actor: anonymousActor,
		Command: &clusterv1.RecordLoginFailure{Id: id, Address: client.Address, Cause: fault.From(err).Reason,
			MaxFailures: uint32(s.config.MaxFailures), LockoutMs: s.config.Lockout.Milliseconds()}})
	if unrecorded != nil {
		return Result{}, s.fail(ctx, u, client, unrecorded)
	}
	s.charge(client)
	return Result{}, err
}

func (s *Service) charge(client Client) {
	s.Attempts.Failed.Add(1)
	s.throttle.fail(client.Address, s.env.Clock.Now())
}

// fail audits a failure that does not count towards a stored lock, and returns err. An unknown name is left out of the
// event, because it may be a password that was typed into the wrong field.
func (s *Service) fail(ctx context.Context, u User, client Client, err error) error {
	if !fault.Is(err, fault.Unavailable) {
		s.charge(client)
	}
	s.report(ctx, loginFailed, u, client, err)
	return err
}

// RecordFailure audits a login that failed within a source's own flow. name is empty if the user is not known.
func (s *Service) RecordFailure(ctx context.Context, source, name string, client Client, err error) {
	var u User
	if name = oneLine(name); name != "" {
		u = User{ID: username.ID(source, name), Source: source, Username: name}
	}
	_ = s.fail(ctx, u, client, err)
}

// Accept logs in a user whom a source has verified by its own flow. It audits its failures.
func (s *Service) Accept(ctx context.Context, who Identity, client Client) (Result, error) {
	return s.attemptAs(ctx, func() (string, error) { return s.idOf(ctx, who) }, client,
		func(User) (Result, error) { return s.accept(ctx, who, client) })
}

func (s *Service) accept(ctx context.Context, who Identity, client Client) (Result, error) {
	source, err := s.source(ctx, who.Source)
	if err != nil {
		return Result{}, err
	}
	u, err := s.syncUser(ctx, who, rest.UserSubject(who.Source, username.Clean(who.Username)))
	if err != nil {
		return Result{}, err
	}
	return s.proceed(ctx, u, pendingLogin{Method: rest.LoginMethod(source.Info().Kind), ExternalMFA: who.MFA,
		State: who.State}, client)
}

// RedeemLink logs in with the token of a one-time link. A user with a second factor still needs it.
func (s *Service) RedeemLink(ctx context.Context, token string, client Client) (Result, error) {
	leave, err := s.admit(ctx, client)
	if err != nil {
		return Result{}, err
	}
	defer leave()
	sum := digest(strings.TrimSpace(token))
	users, err := state.Select(ctx, s.env.Store, scanUser, selectUser+`WHERE id = (SELECT user FROM login_links WHERE sha256 = ?
		AND expire_time > ?)`,
		sum, s.env.Clock.Now().UnixMilli())
	if err != nil {
		return Result{}, err
	}
	if len(users) == 0 {
		return Result{}, s.fail(ctx, User{}, client, badLink())
	}
	res, err := s.proceed(ctx, users[0], pendingLogin{Method: rest.ByLink, Link: sum}, client)
	if err != nil {
		return Result{}, s.fail(ctx, users[0], client, err)
	}
	return res, nil
}

func badLink() error {
	return fault.New(fault.Unauthenticated, "bad-link", "the login link has expired, was already used, or is incomplete").
		Do("ask an administrator for a new one: `csm user link NAME`")
}

// proceed continues after the first factor: it asks for the second one, or starts the session.
func (s *Service) proceed(ctx context.Context, u User, p pendingLogin, client Client) (Result, error) {
	if err := u.checkMayLogIn(s.env.Clock.Now()); err != nil {
		return Result{}, err
	}
	p.User, p.Epoch, p.Browser = u.ID, u.epoch, client.Browser
	if !u.MFA || p.ExternalMFA {
		return s.startSession(ctx, u, p, nil, client)
	}
	factors, err := s.Factors(ctx, u.ID)
	if err != nil {
		return Result{}, err
	}
	res := Result{Browser: client.Browser}
	for _, kind := range []string{TOTP, WebAuthn, Recovery} {
		if slices.ContainsFunc(factors, func(f Factor) bool { return f.Kind == kind }) {
			res.MFAMethods = append(res.MFAMethods, kind)
		}
	}
	p.Expires = s.env.Clock.Now().Add(mfaWithin)
	res.MFAToken, err = s.Seal(ctx, purposeMFA, p, mfaWithin)
	return res, err
}

func (u User) checkMayLogIn(now time.Time) error {
	if err := u.Lock.check(now); err != nil {
		return err
	}
	return u.checkEnabled()
}

func (s *Service) startSession(ctx context.Context, u User, p pendingLogin, proof *clusterv1.FactorProof,
	client Client) (Result, error) {
	key, err := s.signingKey(ctx) // before the command, so that a sealed controller uses up no link or code
	if err != nil {
		return Result{}, err
	}
	c := &clusterv1.StartSession{Id: newID(), User: u.ID, Epoch: p.Epoch, Method: string(p.Method), Browser: p.Browser,
		ExternalMfa: p.ExternalMFA, Factor: proof, LinkSha256: p.Link, Address: client.Address,
		UserAgent: oneLine(client.UserAgent),
		IdleMs:    s.config.SessionIdle.Milliseconds(), LifetimeMs: s.config.SessionLifetime.Milliseconds()}
	if c.SealedState, err = s.sealState(ctx, c.Id, p.State); err != nil {
		return Result{}, err
	}
	if _, err := s.env.Log.Propose(ctx, state.Proposal{Actor: u.Subject(), Command: c}); err != nil {
		return Result{}, err
	}
	s.Attempts.Succeeded.Add(1)
	return s.issueTokens(ctx, key, c.Id)
}

func (s *Service) sealState(ctx context.Context, session string, plain []byte) ([]byte, error) {
	if len(plain) == 0 {
		return nil, nil
	}
	if len(plain) > maxSourceState {
		return nil, fault.New(fault.Invalid, "too-large",
			"the login source returned %d bytes to keep, and the limit is %d", len(plain), maxSourceState).
			Do("ask an administrator to configure smaller tokens at the identity provider")
	}
	return s.keyring.Seal(ctx, SessionPrefix+session, keyring.NewSecret(plain))
}

package cli

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// bearer supplies the token of the Authorization header: an API key, or the access token of a stored session.
type bearer struct {
	apiKey string

	file    tokenFile
	context Context
	mu      sync.Mutex
	session *tokens
}

// chooseBearer returns nil if the client certificate is to be used. Flags come first, then the environment, then the
// stored session, and last what the context names.
func (a *App) chooseBearer(c Context, env func(string) string) (*bearer, error) {
	switch {
	case a.apiKeyFile != "":
		return apiKeyIn(a.apiKeyFile)
	case a.cert != "":
		return nil, nil
	case env("CSM_API_KEY") != "":
		return apiKey(env("CSM_API_KEY"), "CSM_API_KEY")
	case env("CSM_API_KEY_FILE") != "":
		return apiKeyIn(env("CSM_API_KEY_FILE"))
	case env("CSM_CERT") != "":
		return nil, nil
	}
	file := tokenFileOf(configPath(env), c.Name)
	if _, err := os.Stat(string(file)); err == nil { // a home folder that cannot be read holds no session
		session, err := file.load()
		if err != nil {
			return nil, err
		}
		if session != nil && session.belongTo(c) {
			return &bearer{file: file, context: c, session: session}, nil
		}
	}
	if c.Auth.APIKeyFile != "" {
		return apiKeyIn(c.Auth.APIKeyFile)
	}
	return nil, nil
}

func apiKeyIn(path string) (*bearer, error) {
	b, err := ReadTextFile(nil, path, 4<<10)
	if err != nil {
		return nil, err
	}
	return apiKey(string(b), path)
}

func apiKey(text, origin string) (*bearer, error) {
	key := strings.TrimSpace(text)
	known := strings.HasPrefix(key, "csmk_") || strings.HasPrefix(key, "csmt_") // the latter is from `csm access trust-rule login`
	if !known || strings.ContainsFunc(key, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil, fault.New(fault.Unauthenticated, "bad-api-key", "%s does not hold an API key", origin).
			Do("store only the line that `csm user apikey create` printed; it begins with csmk_")
	}
	return &bearer{apiKey: key}, nil
}

// token returns a token that is not about to expire. rejected is a token that a controller has reported as expired.
func (b *bearer) token(ctx context.Context, c *client, rejected string) (string, error) {
	if b.apiKey != "" {
		return b.apiKey, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	fresh := func() bool { return b.session.Access != rejected && c.g.Now().Before(b.session.RefreshTime) }
	if fresh() {
		return b.session.Access, nil
	}
	unlock, err := b.file.lock(ctx)
	if err != nil {
		return "", err
	}
	defer unlock()
	stored, err := b.file.load() // another process may have refreshed or ended the session
	if err != nil {
		return "", err
	}
	if stored == nil || !stored.belongTo(b.context) {
		return "", fault.New(fault.Unauthenticated, "session-ended", "you have logged out").Do("log in again with `csm login`")
	}
	if b.session = stored; fresh() {
		return stored.Access, nil
	}
	err = b.refresh(ctx, c)
	isUnanswered := fault.Is(err, fault.Unavailable) || fault.Is(err, fault.Unknown)
	isUsable := stored.Access != rejected && c.g.Now().Before(stored.ExpireTime)
	if isUnanswered && isUsable {
		err = nil // reads work without a quorum while the token lasts
	}
	if f := fault.From(err); fault.Is(err, fault.Unauthenticated) && b.context.Auth != (Auth{}) {
		err = f.Do("%s; `csm logout` returns to the context's own credentials", f.Remedy)
	}
	return stored.Access, err
}

// refresh exchanges the refresh token. The caller holds the file's lock.
func (b *bearer) refresh(ctx context.Context, c *client) error {
	t := b.session
	if t.RetryKey == "" {
		t.RetryKey = rand.Text()
		if err := b.file.save(t); err != nil {
			return err
		}
	}
	g, _, err := sendBy(op.RefreshSession(api.RefreshSessionRequest{RefreshToken: t.Refresh}), func(q call) (*answer, error) {
		q.Header = http.Header{"Idempotency-Key": {t.RetryKey}}
		return c.send(ctx, q)
	})
	if err != nil {
		return err
	}
	t.take(g, c.g.Now())
	return b.file.save(t)
}

// sendAsBearer is send with a token. It refreshes the session and retries if the token expired sooner than expected.
func (c *client) sendAsBearer(ctx context.Context, q call) (*answer, error) {
	if q.Header = q.Header.Clone(); q.Header == nil {
		q.Header = http.Header{}
	}
	for rejected := ""; ; {
		token, err := c.bearer.token(ctx, c, rejected)
		if err != nil {
			return nil, err
		}
		q.Header.Set("Authorization", "Bearer "+token)
		a, err := c.send(ctx, q)
		// An unknown session also goes to the refresh, which notices a newer login by another process.
		outdated := fault.HasReason(err, "token-expired") || fault.HasReason(err, "unknown-credential")
		if !outdated || rejected != "" || c.bearer.apiKey != "" {
			return a, err
		}
		rejected = token
	}
}

// HasSession reports whether requests use the session of `csm login`.
func (s *Session) HasSession() bool { return s.Client.bearer != nil && s.Client.bearer.apiKey == "" }

// OpenAnonymous is like Open, but its requests carry no credentials. It uses the fallback servers if no flag,
// variable or context names any.
func (a *App) OpenAnonymous(cmd *cobra.Command, fallback ...string) (*Session, error) {
	c, err := a.Resolve(term.Of(cmd).Env)
	if err != nil {
		return nil, err
	}
	if len(c.Servers) == 0 {
		c.Servers = fallback
	}
	c.Auth = Auth{}
	return a.open(cmd, c, nil)
}

// CheckLoginTarget refuses a login if flags or the environment point the context at another system. The next command
// would otherwise go to the context's own controllers, with the context's own credentials.
func (s *Session) CheckLoginTarget() error {
	all, err := loadContexts(configPath(s.Env))
	if err != nil {
		return err
	}
	i, ok := all.find(s.Target.Name)
	if session := (tokens{Servers: s.Target.Servers, CAPin: s.Target.CAPin}); !ok || session.belongTo(all.Contexts[i]) {
		return nil
	}
	return fault.New(fault.Invalid, "other-system", "the context %q names other controllers than this login", s.Target.Name).
		Do("create a context for them with `csm context set NAME --server … --ca-pin …`, and add --context NAME")
}

// StoreSession makes later requests and commands use the tokens of a login. It ends the session that they replace. If
// there is no context at all, it creates one from the flags.
func (s *Session) StoreSession(g api.LoginResult) error {
	if err := s.saveFirstContext(); err != nil {
		return err
	}
	if _, err := s.EndSession(false); err != nil {
		s.Detail("the previous session was not ended: %v", err)
	}
	b := &bearer{file: tokenFileOf(configPath(s.Env), s.Target.Name), context: s.Target,
		session: &tokens{Servers: s.Target.Servers, CAPin: s.Target.CAPin}}
	b.session.take(g, s.Now())
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	unlock, err := b.file.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	s.Client.bearer = b
	for _, name := range []string{"CSM_API_KEY", "CSM_API_KEY_FILE", "CSM_CERT"} {
		if s.Env(name) != "" {
			s.Say("warning: other commands use %s instead of this session; unset it", name)
		}
	}
	return b.file.save(b.session)
}

func (s *Session) saveFirstContext() error {
	path := configPath(s.Env)
	all, err := loadContexts(path)
	if err != nil || len(all.Contexts) > 0 {
		return err
	}
	c := Context{Name: "default", Servers: s.Target.Servers, Tenant: s.tenant, Cluster: s.Cluster}
	if err := c.storeTrust(s.Target.CAPin, s.Target.CAFile); err != nil {
		return err
	}
	if err := (Contexts{Current: c.Name, Contexts: []Context{c}}).save(path); err != nil {
		return err
	}
	s.Target.Name = c.Name
	s.Say("wrote context %s to %s", c.Name, path)
	return nil
}

// EndSession logs the stored session out, or with everywhere all sessions of its user. It reports whether one was
// stored. The file is removed even if no controller answers, except that everywhere keeps it for another try.
func (s *Session) EndSession(everywhere bool) (stored bool, err error) {
	file := tokenFileOf(configPath(s.Env), s.Target.Name)
	if _, err := os.Stat(string(file)); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	ctx, cancel := s.Global.Context(s.Cmd.Context())
	defer cancel()
	unlock, err := file.lock(ctx)
	if err != nil {
		return true, err
	}
	defer unlock()
	t, err := file.load()
	switch {
	case t == nil:
	case !t.belongTo(s.Target):
		err = fault.New(fault.Invalid, "other-system", "the stored session belongs to %s", strings.Join(t.Servers, ", "))
	default:
		_, _, err = sendPlain(ctx, s.Client, op.Logout(api.LogoutRequest{RefreshToken: t.Refresh, Everywhere: everywhere}))
	}
	if err != nil && everywhere {
		return true, err
	}
	if err := os.Remove(string(file)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return true, file.unusable(err)
	}
	return true, err
}

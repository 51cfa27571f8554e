package login

import (
	"bytes"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxSessions is how many sessions a user can have. A further login ends the one that was refreshed longest ago.
const maxSessions = 32

func applyStartSession(a *state.Apply, c *clusterv1.StartSession) (*clusterv1.Empty, error) {
	u, err := loadUser(a.Context(), a.Querier(), c.User)
	if err != nil {
		return nil, err
	}
	if err := u.checkMayLogIn(a.Now); err != nil {
		return nil, err
	}
	if u.epoch != c.Epoch { // all sessions have ended since the first factor was checked
		return nil, loginOutdated()
	}
	mfa := c.Factor != nil || c.ExternalMfa
	if u.MFA && !mfa { // the user has enrolled a second factor meanwhile
		return nil, loginOutdated()
	}

	factor, err := useCredentials(a, c)
	if err != nil {
		return nil, err
	}
	if _, err := deleteWhere(a, "login_sessions", SessionPrefix,
		`id IN (SELECT id FROM login_sessions WHERE user = ? ORDER BY revision DESC, id LIMIT -1 OFFSET ?)`, u.ID,
		maxSessions-1); err != nil {
		return nil, err
	}
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`INSERT INTO login_sessions (id, user, method, mfa, browser, generation, retry_sha256,
		sealed_state, address, user_agent, create_time, refresh_time, idle_time, expire_time, revision)
		VALUES (?, ?, ?, ?, ?, 1, x'', ?, ?, ?, ?, ?, ?, ?, ?)`,
		c.Id, u.ID, c.Method, state.Flag(mfa), state.Flag(c.Browser), blob(c.SealedState), c.Address, c.UserAgent,
		now, now, now+min(c.IdleMs, c.LifetimeMs), now+c.LifetimeMs, int64(a.Index)); err != nil {
		return nil, err
	}
	a.Touch(state.Created, SessionPrefix+c.Id)
	record(a, loginSucceeded, u, "method", c.Method, "mfa", strconv.FormatBool(mfa), "factor", factor, "session", c.Id)
	return &clusterv1.Empty{}, updateUser(a, u.ID, unlocked+`login_time = ?, active_time = ?,`, now, max(now, u.activeTime.UnixMilli()))
}

func loginOutdated() error {
	return fault.New(fault.Unauthenticated, "login-outdated", "the account was changed while you were logging in").
		Do("start again")
}

// useCredentials uses up the link and the second factor of a login, and returns the factor's kind.
func useCredentials(a *state.Apply, c *clusterv1.StartSession) (kind string, err error) {
	if len(c.LinkSha256) > 0 {
		res, err := a.Exec(`DELETE FROM login_links WHERE user = ? AND sha256 = ?`, c.User, c.LinkSha256)
		if err != nil {
			return "", err
		}
		if n, _ := res.RowsAffected(); n == 0 {
			return "", badLink()
		}
	}
	if c.Factor == nil {
		return "", nil
	}
	return useFactor(a, c.User, c.Factor)
}

// refreshGrace is how long after a rotation a browser's previous refresh token is answered with the current one.
const refreshGrace = 30 * time.Second

type refreshVerdict int

const (
	rotateTokens refreshVerdict = iota
	repeatTokens
	tokenReused
)

// judgeRefresh decides what a genuine refresh token gets. A browser's tabs share one token and refresh at the same
// moment, so its session rotates at most once within refreshGrace. Any other client may only repeat its own request.
func judgeRefresh(x Session, c *clusterv1.RefreshSession, now time.Time) refreshVerdict {
	justRotated := x.generation > 1 && now.Sub(x.RefreshTime) < refreshGrace
	mayBeOtherTab := justRotated && x.Browser
	isRetry := len(c.RetrySha256) > 0 && bytes.Equal(c.RetrySha256, x.retry)

	switch {
	case c.Generation == x.generation && mayBeOtherTab:
		return repeatTokens
	case c.Generation == x.generation:
		return rotateTokens
	case c.Generation+1 != x.generation: // only the previous token has an excuse
		return tokenReused
	case mayBeOtherTab, isRetry:
		return repeatTokens
	}
	return tokenReused
}

func applyRefresh(a *state.Apply, c *clusterv1.RefreshSession) (*clusterv1.RefreshSessionReply, error) {
	x, u, err := loadOpenSession(a.Context(), a.Querier(), c.Id, a.Now)
	if err != nil {
		return nil, err
	}
	switch judgeRefresh(x, c, a.Now) {
	case repeatTokens:
		return &clusterv1.RefreshSessionReply{Generation: x.generation}, nil
	case tokenReused:
		recordDenied(a, refreshTokenReused, u, c.Address, "token-reused", "session", x.ID, "previousAddress", x.Address)
		_, err := deleteWhere(a, "login_sessions", SessionPrefix, `id = ?`, x.ID)
		return &clusterv1.RefreshSessionReply{Reused: true}, err
	}
	if len(c.SealedState) > 0 {
		x.sealedState = c.SealedState
	}
	now := a.Now.UnixMilli()
	_, err = a.Exec(`UPDATE login_sessions SET generation = generation + 1, retry_sha256 = ?, sealed_state = ?,
		address = ?, refresh_time = ?, idle_time = min(?, expire_time), revision = ? WHERE id = ?`,
		blob(c.RetrySha256), blob(x.sealedState), c.Address, now, now+c.IdleMs, int64(a.Index), x.ID)
	a.Touch(state.Updated, SessionPrefix+x.ID)
	return &clusterv1.RefreshSessionReply{Generation: x.generation + 1}, err
}

func applyEndSession(a *state.Apply, c *clusterv1.EndSession) (*clusterv1.Empty, error) {
	x, err := loadSession(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	u, err := loadUser(a.Context(), a.Querier(), x.User)
	if err != nil {
		return nil, err
	}
	record(a, sessionEnded, u, "session", x.ID, "cause", c.Cause)
	_, err = deleteWhere(a, "login_sessions", SessionPrefix, `id = ?`, x.ID)
	return &clusterv1.Empty{}, err
}

package csm

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/deploy/sdk/go/api"
)

// session holds the tokens of a login with a password.
type session struct {
	anonymous api.Methods
	login     api.LoginRequest

	// mu is held during a refresh, because a second use of a refresh token ends the session.
	mu              sync.Mutex
	access, refresh string
	refreshAt       time.Time
}

// token returns an access token. It refreshes the session, or logs in again if the session has ended.
func (s *session) token(ctx context.Context) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.refreshAt) {
		return s.access, nil
	}
	result, err := s.renew(ctx)
	if err != nil {
		return "", err
	}
	if result.State != "loggedIn" || result.Required != "" {
		return "", fmt.Errorf("csm: the login needs another step (%s); use an API key", cmp.Or(result.Required, result.State))
	}
	s.access, s.refresh = result.AccessToken, result.RefreshToken
	s.refreshAt = time.Now().Add(time.Duration(result.ExpiresIn) * time.Second * 3 / 4)
	return s.access, nil
}

func (s *session) renew(ctx context.Context) (*api.LoginResult, error) {
	if token := s.refresh; token != "" {
		s.refresh = "" // a failed attempt may have used it
		result, err := s.anonymous.RefreshSession(ctx, api.RefreshSessionRequest{RefreshToken: &token})
		if !hasStatus(err, http.StatusUnauthorized) {
			return result, err
		}
	}
	return s.anonymous.Login(ctx, s.login)
}

// discard drops an access token that a controller has refused.
func (s *session) discard(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.access == token {
		s.refreshAt = time.Time{}
	}
}

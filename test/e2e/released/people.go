//go:build linux

package released

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/pquerna/otp/totp"
)

type loginResult struct{ AccessToken, MFAToken string }

// EnrolAuthenticator gives the fixture's user ada a second factor, and keeps its secret in the fixture.
func (s *System) EnrolAuthenticator(ctx context.Context, now time.Time) error {
	login, err := s.sendPassword(ctx)
	if err != nil {
		return err
	}
	var enrolment struct{ Token, Secret string }
	if err := s.postAs(ctx, login.AccessToken, "account:beginTotp", nil, &enrolment); err != nil {
		return err
	}
	code, err := totp.GenerateCode(enrolment.Secret, now)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(s.Dir, "totp"), []byte(enrolment.Secret), 0o600); err != nil {
		return err
	}
	return s.postAs(ctx, login.AccessToken, "account:confirmTotp", map[string]string{"token": enrolment.Token, "code": code}, new(any))
}

// LogInAsAda logs in with the password and the second factor that the release stored.
func (s *System) LogInAsAda(ctx context.Context, now time.Time) error {
	login, err := s.sendPassword(ctx)
	if err != nil {
		return err
	}
	secret, err := os.ReadFile(filepath.Join(s.Dir, "totp"))
	if err != nil {
		return err
	}
	code, err := totp.GenerateCode(string(secret), now)
	if err != nil {
		return err
	}
	return s.postAs(ctx, "", "auth:verify", map[string]string{"mfaToken": login.MFAToken, "code": code}, &login)
}

// CheckPassword sends only the password of ada, so it uses up no code.
func (s *System) CheckPassword(ctx context.Context) error {
	_, err := s.sendPassword(ctx)
	return err
}

func (s *System) sendPassword(ctx context.Context) (login loginResult, err error) {
	password, err := os.ReadFile(filepath.Join(s.Dir, "password"))
	if err != nil {
		return login, err
	}
	err = s.postAs(ctx, "", "auth:login", map[string]string{"username": "ada", "password": strings.TrimSpace(string(password))}, &login)
	return login, err
}

// postAs sends a request with an access token, which takes precedence over the administrator's client certificate.
func (s *System) postAs(ctx context.Context, token, path string, body map[string]string, result any) error {
	var payload []byte
	if body != nil {
		payload, _ = json.Marshal(body)
	}
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+s.Controllers[0].Address(9640)+"/v1/"+path, bytes.NewReader(payload))
	if err != nil {
		return err
	}
	q.Header.Set("Content-Type", "application/json")
	if token != "" {
		q.Header.Set("Authorization", "Bearer "+token)
	}

	client := *s.API.Client
	client.Timeout = 2 * time.Minute // the programs that make a fixture may generate an RSA-4096 key at the first login

	response, err := client.Do(q)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= 300 {
		return fmt.Errorf("%s: %s %s %v", path, response.Status, text, err)
	}
	return json.Unmarshal(text, result)
}

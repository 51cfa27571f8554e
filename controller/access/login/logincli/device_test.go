package logincli_test

import (
	"context"
	"encoding/json"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/loginapi"
	"github.com/cassandra-security-manager/csm/controller/access/login/logintest"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

// provider is a source whose device code is confirmed at the second poll. Package oidc tests the real protocol.
type provider struct {
	logins   *login.Service
	requests atomic.Int32
}

func (*provider) Info() login.SourceInfo {
	return login.SourceInfo{Name: "sso", Kind: "oidc", DeviceURL: "/v1/auth/oidc/sso:device"}
}

func (*provider) Refresh(_ context.Context, who login.Identity) (login.Identity, error) {
	return who, nil
}

func (p *provider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var answer any
	switch p.requests.Add(1) {
	case 1:
		answer = map[string]any{"userCode": "WDJB-MJHT", "verificationUri": "https://sso.example/device", "expiresIn": 600}
	case 2:
		answer = map[string]any{"state": "pending"}
	default:
		who := login.Identity{Source: "sso", ExternalID: "1", Username: "zoe"}
		res, _ := p.logins.Accept(r.Context(), who, loginapi.ClientOf(r, false))
		answer = loginapi.ResultOf(res)
	}
	_ = json.NewEncoder(w).Encode(answer)
}

func TestADeviceLoginShowsItsCodeAndWaits(t *testing.T) {
	t.Parallel()
	p := &provider{}
	w := resttest.New(t, func(_ *rest.Deps, s *server.Services) {
		p.logins = login.New(s.Env, s.Config.Login, s.Keyring, logintest.Cheap)
		p.logins.AddSources(func(context.Context) ([]login.Source, error) { return []login.Source{p}, nil })
		s.Logins = p.logins
	})
	mux := http.NewServeMux()
	mux.Handle("/", w.Handler)
	mux.Handle(p.Info().DeviceURL, p)
	w.Server.Config.Handler = mux

	zoe := shell{t: t, w: w}.another()
	zoe.says(0, "https://sso.example/device on any device, and confirm the code WDJB-MJHT", "login", "--source", "sso")
	zoe.says(0, "user:sso/zoe", "whoami")
}

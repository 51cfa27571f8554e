package oidc

import (
	"errors"
	"net/url"
	"testing"
	"time"
)

func TestAProviderWithoutRefreshTokensIsAskedOnceMoreAndThenReported(t *testing.T) {
	f := newFaultyProvider(t)
	f.config.Scopes, f.refreshToken = []string{"offline_access"}, ""
	_, err := f.login("cookie", nil)
	again, ok := errors.AsType[*ConsentNeeded](err)
	if !ok {
		t.Fatalf("the first attempt gave %v", err)
	}
	u, err := url.Parse(again.URL)
	must(t, err)
	f.nonce = u.Query().Get("nonce")
	_, next, err := f.Finish(t.Context(), url.Values{"state": {u.Query().Get("state")}, "code": {"c"}}, "cookie")
	if err != nil || next != "/next" || u.Query().Get("prompt") != "consent" {
		t.Fatalf("the second attempt at %s gave %q and %v", u, next, err)
	}
	wantError(t, f.Sessions()[0].Err, "no-refresh-token", "60 minutes")

	f.config.Scopes, f.claims = nil, claims{"exp": f.clock.Now().Add(shortSession).Unix()}
	_, err = f.login("cookie", nil)
	must(t, errors.Join(err, f.Sessions()[0].Err))
}

func TestGroupsThatOnlyTheIDTokenHadCountUntilItExpires(t *testing.T) {
	f := newFaultyProvider(t)
	who, err := f.login("cookie", nil)
	must(t, err)
	f.answers["/token"] = reply(200, `{"access_token":"a"}`)
	if who, err = f.Refresh(t.Context(), who); err != nil || len(who.Groups) != 1 || who.Username != "alice" {
		t.Fatalf("got %+v and %v", who, err)
	}
	f.clock.Advance(time.Hour)
	_, err = f.Refresh(t.Context(), who)
	wantError(t, err, "login-expired", "")
	f.userInfo["groups"] = []string{}
	if who, err = f.Refresh(t.Context(), who); err != nil || len(who.Groups) != 0 {
		t.Errorf("with groups in userinfo: %+v and %v", who, err)
	}
}

func TestARefusalOfUserInfoIsNoOutage(t *testing.T) {
	f := newFaultyProvider(t)
	f.claims, f.answers["/me"] = claims{"groups": nil}, reply(401, "")
	_, err := f.login("cookie", nil)
	must(t, errors.Join(err, f.Status()[0].Err))
	f.answers["/me"] = reply(503, "")
	_, err = f.login("cookie", nil)
	wantError(t, err, "directory-unavailable", "")
}

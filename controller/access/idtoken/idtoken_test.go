package idtoken_test

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken"
	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestOnlyCurrentTokensOfTheIssuerAndAudiencePass(t *testing.T) {
	issuer, forger, now := idtokentest.New(t), idtokentest.New(t), time.Now()
	v, err := idtoken.New(idtoken.Issuer{URL: issuer.URL, JWKS: issuer.JWKS}, clockwork.NewFakeClockAt(now))
	if err != nil {
		t.Fatal(err)
	}
	with := func(name string, value any) map[string]any {
		claims := map[string]any{"sub": "job", "aud": "csm"}
		claims[name] = value
		return claims
	}
	good := issuer.Token(t, with("k8s.io", map[string]any{"pod": map[string]any{"id": int64(9007199254740993)}}))
	if claims, err := v.Verify(t.Context(), good, "csm"); err != nil || strings.Join(claims.Values("k8s.io/pod/id"), "") != "9007199254740993" {
		t.Errorf("%v, %v", claims, err)
	}
	unsigned := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + strings.Split(good, ".")[1] + "."
	for what, test := range map[string]struct{ token, reason string }{
		"other audience": {issuer.Token(t, with("aud", []string{"vault", "csm2"})), "wrong-audience"},
		"expired":        {issuer.Token(t, with("exp", now.Add(-2*time.Minute).Unix())), "id-token-expired"},
		"no expiry":      {issuer.Token(t, with("exp", nil)), "bad-id-token"},
		"early":          {issuer.Token(t, with("nbf", now.Add(2*time.Minute).Unix())), "bad-id-token"},
		"other issuer":   {issuer.Token(t, with("iss", forger.URL)), "bad-id-token"},
		"other key":      {forger.Token(t, with("iss", issuer.URL)), "bad-id-token"},
		"unsigned":       {unsigned, "bad-id-token"},
		"too large":      {issuer.Token(t, with("pad", strings.Repeat("x", idtoken.MaxToken))), "bad-id-token"},
	} {
		if _, err := v.Verify(t.Context(), test.token, "csm"); !fault.HasReason(err, test.reason) {
			t.Errorf("%s: got %v, want %s", what, err, test.reason)
		}
	}
}

func TestDiscoveryFollowsRotationsAndBridgesAnOutage(t *testing.T) {
	issuer, clock := idtokentest.New(t), clockwork.NewFakeClock()
	issuer.Now = clock.Now
	v, err := idtoken.New(idtoken.Issuer{URL: issuer.URL, CA: issuer.CA}, clock)
	if err != nil {
		t.Fatal(err)
	}
	expect := func(after time.Duration, reason string) {
		t.Helper()
		clock.Advance(after)
		_, err := v.Verify(t.Context(), issuer.Token(t, map[string]any{"sub": "job", "aud": "csm"}), "csm")
		if (reason == "") != (err == nil) || err != nil && !fault.HasReason(err, reason) {
			t.Errorf("got %v, want %q", err, reason)
		}
	}
	expect(0, "")
	issuer.Rotate(t)
	if expect(time.Second, "bad-id-token"); issuer.Requests.Load() != 2 {
		t.Errorf("an unknown key ID caused requests: %d in all", issuer.Requests.Load())
	}
	expect(10*time.Second, "")
	issuer.Down.Store(true)
	expect(30*time.Minute, "")
	expect(31*time.Minute, "issuer-unreachable")
	issuer.Down.Store(false)
	expect(time.Minute, "")
}

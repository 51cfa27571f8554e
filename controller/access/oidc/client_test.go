package oidc

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestTheSecretGoesIntoTheFormOnlyIfTheProviderLacksBasic(t *testing.T) {
	type sent struct{ Basic, Form string }
	inHeader, inForm := sent{Basic: "a%2Bb"}, sent{Form: "a+b"}

	t.Setenv("OIDC_TEST_SECRET", "a+b")
	f := newFaultyProvider(t)
	f.config.ClientSecret = "env:OIDC_TEST_SECRET"
	f.answers["/token"] = func(w http.ResponseWriter, r *http.Request) {
		_, basic, _ := r.BasicAuth()
		_ = json.NewEncoder(w).Encode(sent{Basic: basic, Form: r.PostFormValue("client_secret")})
	}

	for methods, want := range map[string]sent{
		"":                                       inHeader,
		"client_secret_basic":                    inHeader,
		"client_secret_post client_secret_basic": inHeader,
		"client_secret_post private_key_jwt":     inForm,
	} {
		e := &endpoints{client: f.server.Client(), metadata: metadata{AuthMethods: strings.Fields(methods)}}

		var got sent
		must(t, f.post(t.Context(), e, f.server.URL+"/token", url.Values{}, &got))
		if got != want {
			t.Errorf("methods %q: got %+v, want %+v", methods, got, want)
		}
	}
}

func TestAClientThatIsRegisteredForTheFormLogsIn(t *testing.T) {
	t.Setenv("OIDC_TEST_SECRET", "sesame")
	f := newFaultyProvider(t)
	f.config.ClientSecret = "env:OIDC_TEST_SECRET"
	f.answers["/token"] = func(w http.ResponseWriter, r *http.Request) {
		if r.PostFormValue("client_secret") != "sesame" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_ = json.NewEncoder(w).Encode(map[string]string{"error": "invalid_client"})
	}

	e := &endpoints{client: f.server.Client(), metadata: metadata{AuthMethods: []string{"client_secret_basic", "client_secret_post"}}}
	must(t, f.post(t.Context(), e, f.server.URL+"/token", url.Values{}, &struct{}{}))
}

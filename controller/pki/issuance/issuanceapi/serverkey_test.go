package issuanceapi_test

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// caller posts as ada and gives the status with the answer.
func caller(t *testing.T, w *resttest.World) func(path, idempotency, body string) (int, map[string]any) {
	c := w.Client(&w.Ada)
	return func(path, idempotency, body string) (int, map[string]any) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, w.Server.URL+"/v1/"+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Idempotency-Key", idempotency)
		res, err := c.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		var out map[string]any
		if err := json.NewDecoder(res.Body).Decode(&out); err != nil {
			t.Fatal(err)
		}
		return res.StatusCode, out
	}
}

func TestLostAnswersCostNeitherCertificateNorKey(t *testing.T) {
	w := resttest.New(t, nil)
	post := caller(t, w)
	const issue, ask = "tenants/default/certificates:issue", `{"authority":"internal","serverKey":"P-384","dns":["app.example"]}`
	_, first := post(issue, "k1", ask)
	status, again := post(issue, "k1", ask)
	if status != http.StatusCreated || first["name"] != again["name"] {
		t.Fatalf("%d %v, then %v", status, first, again)
	}
	name := first["name"].(string)
	_, taken := post(name+":takeKey", "k2", `{}`)
	w.Log.Clock.Advance(time.Minute)
	for _, key := range []string{"k2", "k3"} { // the same request, and one of a person who tries again
		status, again := post(name+":takeKey", key, `{}`)
		if status != http.StatusOK || taken["privateKey"] == nil || again["privateKey"] != taken["privateKey"] ||
			again["repeatUntil"] != taken["repeatUntil"] {
			t.Errorf("%s: %d %v", key, status, again["reason"])
		}
	}
	w.Log.Clock.Advance(serverkeys.RepeatFor)
	for _, key := range []string{"k2", "k4"} {
		if status, again := post(name+":takeKey", key, `{}`); status != http.StatusForbidden || again["reason"] != "key-taken" {
			t.Errorf("%s, too late: %d %v", key, status, again["reason"])
		}
	}
	if status, again := post(issue, "k1", ask); status != http.StatusForbidden || again["reason"] != "key-taken" {
		t.Errorf("the first request once more: %d %v", status, again)
	}
}

func TestATakenKeyCanComeAsAKeystore(t *testing.T) {
	post := caller(t, resttest.New(t, nil))
	_, issued := post("tenants/default/certificates:issue", "k1", `{"authority":"internal","serverKey":"P-384","dns":["app.example"]}`)
	take := issued["name"].(string) + ":takeKey"
	if status, _ := post(take, "k2", `{"keystore":true,"recipient":"x"}`); status != http.StatusBadRequest {
		t.Errorf("a keystore for a recipient: status %d", status)
	}
	status, taken := post(take, "k3", `{"keystore":true}`)
	if status != http.StatusOK || taken["privateKey"] != nil {
		t.Fatalf("status %d, or the key came in clear", status)
	}
	file, _ := base64.StdEncoding.DecodeString(taken["keystore"].(string))
	if keys, err := keystore.ReadKeys(file, []byte(taken["keystorePassword"].(string))); err != nil || len(keys) != 1 {
		t.Errorf("the keystore has %d keys: %v", len(keys), err)
	}
}

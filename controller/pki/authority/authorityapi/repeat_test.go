package authorityapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

type answer struct {
	Name, Issuer, Detail string
	Hash                 string
	Items                []struct{ Name string }
}

// Each of these requests is several commands: two keys, the certificate, and the end of the CA before.
func TestARequestForAnIssuingCAIsCompletedByItsRepeat(t *testing.T) {
	const issuers = "tenants/default/authorities/ca/issuers"
	for path, body := range map[string]string{"": `{"region":"eu"}`, "/eu-1:rekey": `{}`, "/eu-1:renew": `{}`} {
		for lost := 1; lost <= 3; lost++ {
			t.Run(fmt.Sprint(path, " loses answer ", lost), func(t *testing.T) {
				w := resttest.New(t, nil)
				var hash string
				ask := func(method, path, body string, done bool) (out answer) {
					t.Helper()
					w.Log.Clock.Advance(time.Second)
					r, err := http.NewRequestWithContext(t.Context(), method, w.Server.URL+"/v1/"+path, strings.NewReader(body))
					if err != nil {
						t.Fatal(err)
					}
					r.Header.Set("Content-Type", "application/json")
					r.Header.Set("Idempotency-Key", "the same")
					if strings.Contains(path, ":re") {
						r.Header.Set("CSM-Plan", hash)
					}
					res, err := w.Client(&w.Ada).Do(r)
					if err != nil {
						t.Fatal(err)
					}
					defer res.Body.Close()
					if err := json.NewDecoder(res.Body).Decode(&out); err != nil || (res.StatusCode < 300) != done {
						t.Fatalf("%s: %s: %s (%v)", path, res.Status, out.Detail, err)
					}
					return out
				}
				ask(http.MethodPost, "tenants/default/authorities", `{"id":"ca","signatures":"hybrid","regions":["eu"]}`, true)
				if path != "" {
					hash = ask(http.MethodPost, issuers+path+"?planOnly=true", body, true).Hash
				}
				w.LoseAnswer(lost)
				ask(http.MethodPost, issuers+path, body, false)
				made := ask(http.MethodPost, issuers+path, body, true)
				if again := ask(http.MethodPost, issuers+path, body, true); again.Name != made.Name {
					t.Errorf("%s was made, and the repeat of the finished request answers %s", made.Name, again.Name)
				}
				if path != "" {
					if other := ask(http.MethodPost, issuers+path, `{"reason":"another request"}`,
						false); !strings.Contains(other.Detail, "is retired") {
						t.Errorf("another request for the retired CA: %s", other.Detail)
					}
				}
				if all := ask(http.MethodGet, issuers, "", true).Items; len(all) != 3 {
					t.Errorf("want the root and two issuing CAs: %v", all)
				}
				leaf := ask(http.MethodPost, "tenants/default/certificates:issue",
					fmt.Sprintf(`{"authority":"ca","csr":%q}`, w.CSR("app.example")), true)
				if made.Name == issuers+"/eu-1" || leaf.Issuer != made.Name {
					t.Errorf("%s was made, and %s signs", made.Name, leaf.Issuer)
				}
				// This controller would also sign with a key that is only in its memory.
				keyless, err := state.Read(t.Context(), w.Log.Store, func(ctx context.Context, q state.Querier) ([]string, error) {
					return state.Collect(ctx, q, state.Text, `SELECT name FROM issuers WHERE key NOT IN (SELECT name FROM keys)`)
				})
				if err != nil || len(keyless) > 0 {
					t.Errorf("the keys of %v are not stored (%v)", keyless, err)
				}
			})
		}
	}
}

//go:build components

package commands_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing/securingcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

const savedPasswords = `{"superuser": {"role": "admin", "password": "old"}, "applications": [{"role": "shop", "password": "old"}]}`

func TestAnInterruptedChangeOfPasswordsFinishesWithTheSameOnes(t *testing.T) {
	t.Parallel()
	f := newPasswordFolder(t)
	f.must(os.WriteFile(f.file, []byte(savedPasswords), 0o600))
	command := "db change-passwords -c prod --yes --passwords " + f.file

	sent := make(chan api.LoginChanges, 2)
	answer := func(status int, body string) {
		f.onNext("setLogins", func(out http.ResponseWriter, r *http.Request) {
			var changes api.LoginChanges
			if err := json.NewDecoder(r.Body).Decode(&changes); err != nil {
				t.Errorf("decode the request: %v", err)
			}
			sent <- changes

			out.Header().Set("Content-Type", "application/json")
			out.WriteHeader(status)
			fmt.Fprint(out, body)
		})
	}

	answer(http.StatusInternalServerError, `{"code": "internal", "message": "the outcome is unknown"}`)
	f.says(1, f.runIn(t.Context(), f.words(command)...), "repeat this command")
	if got := string(f.read(f.file)); got != savedPasswords {
		t.Errorf("after the failure: got %s, want the old passwords", got)
	}

	answer(http.StatusOK, `{}`)
	f.says(0, f.runIn(t.Context(), f.words(command)...), "changed the passwords of shop, admin")
	f.wantFiles(1)

	saved, err := securingcli.ReadPasswords(f.file)
	f.must(err)
	first := <-sent
	if got, want := fmt.Sprint(append(saved.Applications, *saved.Superuser)), fmt.Sprint(first.Change); got != want {
		t.Errorf("got the passwords %s, want those of the first request, %s", got, want)
	}
}

func TestARefusedChangeOfPasswordsLeavesNoFile(t *testing.T) {
	t.Parallel()
	f := newPasswordFolder(t)
	f.must(os.WriteFile(f.file, []byte(savedPasswords), 0o600))
	f.onNext("setLogins", f.w.Handler.ServeHTTP)

	f.says(4, f.runIn(t.Context(), f.words("db change-passwords -c prod --yes --passwords "+f.file)...), "csm db connect")
	f.wantFiles(1)
}

func TestCreatingAnApplicationNeverReplacesOneThatSecuringHasRegistered(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, `api POST /v1/tenants/default/applications -d {"id":"shop","provisional":true,"selfRenewal":false}`)
	applied := u.w.Log.Store.Applied()

	u.prints(0, "app create shop -o json", "Registered when its cluster was secured", `"selfRenewal": false`)
	if got := u.w.Log.Store.Applied(); got != applied {
		t.Errorf("after an equal request: got the index %d, want %d", got, applied)
	}

	for _, flag := range []string{"--owner group:corp/shop", "--dns shop.example", "--ip 10.0.0.1", "--uri spiffe://example/shop",
		"--ca internal", "--template server", "--description mine", "--self-renewal", "--allow-node-names"} {
		u.prints(3, "app create shop "+flag, "already exists", "update it")
	}

	u.prints(0, "app update shop --dns shop.example")
	u.prints(3, "app create shop", "already exists")
}

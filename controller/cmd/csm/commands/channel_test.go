package commands_test

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestAChannelIsCreatedTestedChangedAndDeleted(t *testing.T) {
	t.Parallel()
	paths := make(chan string, 10)
	hook := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { paths <- r.URL.Path }))
	defer hook.Close()
	u := newUser(t)
	u.file("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: hook.Certificate().Raw})))
	u.file("secret", "a signing secret of sufficient length")
	delivers := func(path string) {
		t.Helper()
		u.prints(0, "notify test team", "delivered")
		if got := <-paths; got != path {
			t.Errorf("the message went to %s, want %s", got, path)
		}
	}
	u.prints(0, "notify settings --yes --allow "+hook.Listener.Addr().String(), hook.Listener.Addr().String())
	u.prints(0, "notify create team --type webhook --secret-file ~/secret --trust-file ~/ca.pem --url "+hook.URL+"/first")
	delivers("/first")
	u.prints(0, "notify update team --yes --secret-file ~/secret --url "+hook.URL+"/second")
	delivers("/second")
	u.prints(0, "group add orders certificate:ada")
	u.prints(0, "notify rule add team --owner group:orders --severity low")
	u.prints(0, "notify get team", "group:orders", "medium")
	u.prints(0, "notify rule remove team 2 --yes")
	u.omits("notify get team", "group:orders")
	u.w.Cluster("prod")
	before := u.prints(0, "notify get team -o json")
	u.prints(0, "notify skip team --reason stale --yes")
	if u.prints(0, "notify get team -o json") == before {
		t.Error("the channel has kept its position")
	}
	u.prints(0, "notify list", "team webhook")
	u.prints(0, "notify delete team --yes")
	u.prints(4, "notify get team")
}

//go:build components

package commands_test

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"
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
	u.prints(0, "user group add orders certificate:ada")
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

func TestAReplaySendsARangeAndThenWhatWasRefused(t *testing.T) {
	t.Parallel()
	var repaired atomic.Bool
	got := make(chan string, 100)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var m struct{ Type, Resource string }
		switch _ = json.NewDecoder(r.Body).Decode(&m); {
		case r.Header.Get("Authorization") != "Bearer t0ken":
			w.WriteHeader(http.StatusUnauthorized)
		case path.Base(m.Resource) == "bad" && !repaired.Load():
			w.WriteHeader(http.StatusBadRequest)
		case m.Type != "notification.test":
			got <- path.Base(m.Resource)
		}
	}))
	defer hook.Close()
	u := newUser(t)
	replays := func(flags string, want ...string) {
		t.Helper()
		u.prints(0, "notify replay team "+flags)
		u.must(u.w.Env.Jobs.Claim(t.Context()))
		u.w.WaitForJobs()
		var names []string
		for len(got) > 0 {
			names = append(names, <-got)
		}
		if !slices.Equal(names, want) {
			t.Errorf("%s sent %v, want %v\n%s", flags, names, want, u.prints(0, "job list -o json"))
		}
	}
	u.prints(0, "cluster create old --ca internal")
	u.w.Pass(2 * time.Hour)
	u.prints(0, "cluster create bad --ca internal")
	u.prints(0, "cluster create good --ca internal")
	u.prints(0, "tenant create other")
	u.file("token", "t0ken\n")
	u.prints(0, "notify settings --yes --allow "+hook.Listener.Addr().String())
	u.prints(0, "notify create team --type webhook --bearer-file ~/token --event cluster.create,tenant.create --url "+hook.URL)
	replays("--since 1h", "good")
	u.prints(0, "notify get team", "degraded", "HTTP 400")
	repaired.Store(true)
	replays("", "bad")
	u.omits("notify get team", "degraded")
	u.sealAudit()
	replays("--since 0 --until 1h", "old")
	for _, flags := range []string{"--since 999999", "--since yesterday", "--until 5", "--since 9 --until 3"} {
		u.prints(2, "notify replay team "+flags)
	}
	u.omits("audit search -o json", "t0ken")
}

func TestOnlyADeliveryClearsTheDoctorsItemOnChannels(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer hook.Close()
	lacks := func() string { return u.run("doctor").err }

	u.prints(0, "notify settings --yes --allow "+hook.Listener.Addr().String())
	u.prints(0, "notify create system/pager --type webhook --url "+hook.URL+" --bearer-file "+u.file("token", "t"))
	u.wantText(lacks(), "csm notify test system/pager")

	u.prints(0, "notify test system/pager")
	if got := lacks(); strings.Contains(got, "csm notify") {
		t.Errorf("the doctor still asks for a channel:\n%s", got)
	}
}

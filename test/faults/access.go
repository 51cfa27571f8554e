//go:build linux

package main

import (
	"context"
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/test/harness/controllers"
)

const (
	bindings     = "/v1/tenants/default/roleBindings"
	roles        = "/v1/tenants/default/roles"
	certificates = "/v1/tenants/default/certificates"
	password     = "Tall-green-ladder-47"
	// gatekeeper and guest are the numbers of two further clients.
	gatekeeper, guest = clients + 2, clients + 3
	// liveAccesses exist at a time. Guests use the newest triedAccesses, so they also try those that a lagging controller takes for live.
	liveAccesses, triedAccesses = 2, 10
	useEvery                    = 100 * time.Millisecond
)

// access is a user with a role, and an API key or a session.
type access struct {
	user, token string
	// key is the name of the API key, or empty for a session.
	key string
}

func (a access) role() map[string]string {
	return map[string]string{"subject": "user:" + a.user, "role": "administrator"}
}

// use is one attempt to change something with an access. Its mark is in the name of what it creates.
type use struct {
	user, mark, by string
	began          time.Time
}

// guests holds the accesses of a run, and what became of their uses.
type guests struct {
	mu       sync.Mutex
	accesses []access
	// unaccepted are the uses that were refused or not answered.
	unaccepted      []use
	accepted, ended int
}

var firstUser = map[string]string{"username": "first", "password": password}

// firstLogin waits until the system has its signing key, which the faults of its first seconds would delay.
func firstLogin(ctx context.Context, api *controllers.API) error {
	if err := api.Do(ctx, http.MethodPost, "/v1/system/users", firstUser, nil); err != nil {
		return fmt.Errorf("create a user: %w", err)
	}
	return controllers.Eventually(ctx, 2*time.Minute, func() error { return api.Do(ctx, http.MethodPost, "/v1/auth:login", firstUser, nil) })
}

// keepGate grants one access after the other until ctx ends, and ends each a little later.
func (l *load) keepGate(ctx context.Context, r *rand.Rand) {
	var live []access
	for n := 0; ctx.Err() == nil; n++ {
		if a, ok := l.grant(r, fmt.Sprintf("guest%d", n)); ok {
			live = append(live, a)
		}
		if len(live) > liveAccesses {
			l.end(r, live[0])
			live = live[1:]
		}
		sleep(ctx, time.Duration(r.IntN(400))*time.Millisecond)
	}
}

// administer sends an administrator's write to one controller after the other.
func (l *load) administer(r *rand.Rand, method, path string, body, out any) (by string, err error) {
	id := cryptorand.Text()
	by, _, err = l.ask(r, "administer", func(ctx context.Context, host string) error {
		if method == http.MethodPost {
			return l.api.Once(ctx, host, path, id, body, out)
		}
		return l.api.On(ctx, host, method, path, body, out)
	})
	return by, err
}

// grant gives up after any failure. A retry of a new API key is refused, for example, because its secret is shown once.
func (l *load) grant(r *rand.Rand, user string) (a access, ok bool) {
	a, began := access{user: user}, time.Now()
	account, bySession := map[string]string{"username": user}, r.IntN(4) == 0
	if bySession {
		account["password"] = password
	}
	if _, err := l.administer(r, http.MethodPost, "/v1/system/users", account, nil); err != nil {
		return a, false
	}
	if _, err := l.administer(r, http.MethodPost, bindings, a.role(), nil); err != nil {
		return a, false
	}

	path, body := "/v1/system/users/"+user+"/apiKeys", map[string]string{"label": "script"}
	if bySession {
		path, body = "/v1/auth:login", account
	}
	var made struct{ Name, Key, AccessToken string }
	by, err := l.administer(r, http.MethodPost, path, body, &made)
	if err != nil {
		return a, false
	}
	a.key, a.token = made.Name, made.Key+made.AccessToken

	l.history.Add(gatekeeper, Input{Do: Grant, Key: user}, Output{State: State{Value: active}, By: by}, began)
	l.guests.mu.Lock()
	defer l.guests.mu.Unlock()
	l.guests.accesses = append(l.guests.accesses, a)
	return a, true
}

// end ends an access in one of the ways that it has.
func (l *load) end(r *rand.Rand, a access) {
	type way struct {
		method, path string
		body         any
	}
	user := "/v1/system/users/" + a.user
	ways := []way{{http.MethodPost, user + ":disable", nil}, {http.MethodDelete, user, nil}, {http.MethodPost, bindings + ":revoke", a.role()}}
	if a.key == "" {
		ways = append(ways, way{http.MethodPost, user + ":logout", nil})
	} else {
		ways = append(ways, way{http.MethodDelete, "/v1/" + a.key, nil})
	}

	w, began := ways[r.IntN(len(ways))], time.Now()
	by, err := l.administer(r, w.method, w.path, w.body, nil)
	l.refused("end the access of "+a.user, err, http.StatusNotFound) // the retry of a DELETE finds nothing
	l.history.Add(gatekeeper, Input{Do: End, Key: a.user, Value: w.method + " " + w.path},
		Output{State: State{Value: revoked}, Unknown: err != nil, By: by}, began)

	if err == nil {
		l.guests.mu.Lock()
		defer l.guests.mu.Unlock()
		l.guests.ended++
	}
}

// visit keeps using recent accesses until ctx ends. It waits for no answer, so that a controller which hangs gets requests too.
func (l *load) visit(ctx context.Context, r *rand.Rand) {
	var pending sync.WaitGroup
	defer pending.Wait()
	for n := 0; ctx.Err() == nil; n++ {
		l.guests.mu.Lock()
		recent := l.guests.accesses[max(len(l.guests.accesses)-triedAccesses, 0):]
		l.guests.mu.Unlock()

		if len(recent) > 0 {
			a, host, issues := recent[r.IntN(len(recent))], l.hosts[r.IntN(len(l.hosts))], r.IntN(3) > 0
			pending.Go(func() { l.use(a, host, fmt.Sprintf("use-%d-mark", n), issues) })
		}
		sleep(ctx, useEvery)
	}
}

// use asks one controller, once, for a certificate or for a custom role. The two are confirmed in different ways.
func (l *load) use(a access, host, mark string, issues bool) {
	path, body := roles, map[string]any{"id": mark, "permissions": []string{"cluster:get"}}
	if issues {
		path, body = certificates+":issue", map[string]any{"authority": "root", "csr": l.csr, "subject": mark, "dns": []string{mark + ".example"}}
	}

	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	u := use{user: a.user, mark: mark, by: l.names[host], began: time.Now()}
	err := l.api.WithToken(a.token).On(ctx, host, http.MethodPost, path, body, nil)
	l.refused("use the access of "+a.user, err, http.StatusUnauthorized, http.StatusForbidden)

	l.guests.mu.Lock()
	defer l.guests.mu.Unlock()
	if err != nil {
		l.guests.unaccepted = append(l.guests.unaccepted, u)
		return
	}
	l.guests.accepted++
	l.addUse(u)
}

func (l *load) addUse(u use) {
	l.history.Add(guest, Input{Do: Use, Key: u.user, Value: u.mark}, Output{State: State{Value: active}, By: u.by}, u.began)
}

// findSilentUses adds to the history the uses that changed something although their client was not told so.
func (l *load) findSilentUses(ctx context.Context) error {
	var created strings.Builder
	for _, path := range []string{roles, certificates} {
		for token, more := "", true; more; more = token != "" {
			var page struct {
				Items         []struct{ Name, Subject string }
				NextPageToken string
			}
			if err := l.api.Do(ctx, http.MethodGet, path+"?consistency=linearizable&pageSize=500&pageToken="+token, nil, &page); err != nil {
				return fmt.Errorf("list %s: %w", path, err)
			}
			fmt.Fprintln(&created, page.Items)
			token = page.NextPageToken
		}
	}

	for _, u := range l.guests.unaccepted {
		if strings.Contains(created.String(), u.mark) {
			l.addUse(u)
		}
	}
	return nil
}

package requests_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

type socketClient struct {
	t    *testing.T
	conn *websocket.Conn
}

type socketMessage struct {
	ID, Type string
	Revision uint64
	Object   map[string]any
	Age      string
}

func dialSocket(t *testing.T, w *resttest.World, own *tls.Certificate, origin string) (socketClient, int) {
	header := http.Header{}
	if origin != "" {
		header.Set("Origin", origin)
	}
	conn, response, err := websocket.Dial(t.Context(), w.Server.URL+"/v1/stream",
		&websocket.DialOptions{HTTPClient: w.Client(own), HTTPHeader: header})
	if response == nil {
		t.Fatal(err)
	}
	if conn != nil {
		t.Cleanup(func() { conn.CloseNow() })
	}
	return socketClient{t, conn}, response.StatusCode
}

func (c socketClient) send(format string, args ...any) {
	c.t.Helper()
	if err := c.conn.Write(c.t.Context(), websocket.MessageText, fmt.Appendf(nil, format, args...)); err != nil {
		c.t.Fatal(err)
	}
}

func (c socketClient) read() (m socketMessage, err error) {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	return m, wsjson.Read(ctx, c.conn, &m)
}

// expect returns the next message, skipping bookmarks unless it waits for one. reason is that of an error.
func (c socketClient) expect(id, kind, reason string) socketMessage {
	c.t.Helper()
	m, err := c.read()
	for err == nil && m.Type == "BOOKMARK" && kind != m.Type {
		m, err = c.read()
	}
	if err != nil || m.ID != id || m.Type != kind || reason != "" && m.Object["reason"] != reason {
		c.t.Fatalf("got %+v, %v; want %s %s %s", m, err, id, kind, reason)
	}
	return m
}

const subscribe = `{"type":"SUBSCRIBE","id":%q,"collection":%q%s}`

func TestOneSocketCarriesSeveralWatchesThatResume(t *testing.T) {
	w := resttest.New(t, nil)
	c, _ := dialSocket(t, w, &w.Ada, w.Server.URL)
	c.send(subscribe, "clusters", "tenants/default/clusters", "")
	c.expect("clusters", "SUBSCRIBED", "")
	c.send(subscribe, "nodes", "tenants/-/clusters/-/nodes", `,"namesOnly":true`)
	c.expect("nodes", "SUBSCRIBED", "")

	prod := w.Cluster("prod")
	if m := c.expect("clusters", "ADDED", ""); m.Object["name"] != prod || m.Object["authority"] == nil {
		t.Errorf("%+v", m)
	}
	bookmark := c.expect("clusters", "BOOKMARK", "")
	c.send(`{"type":"UNSUBSCRIBE","id":"clusters"}`)
	c.expect("clusters", "UNSUBSCRIBED", "")
	missed := w.Cluster("missed")
	node := w.Join(prod, "n1").Node
	if m := c.expect("nodes", "ADDED", ""); m.Object["name"] != node || len(m.Object) != 1 {
		t.Errorf("%+v", m)
	}

	again, _ := dialSocket(t, w, &w.Ada, "")
	again.send(subscribe, "c", "tenants/default/clusters", fmt.Sprintf(`,"since":%d`, bookmark.Revision))
	again.expect("c", "SUBSCRIBED", "")
	if m := again.expect("c", "ADDED", ""); m.Object["name"] != missed {
		t.Errorf("%+v", m)
	}
}

func TestASocketIsAuthorisedLikeAWatch(t *testing.T) {
	w := resttest.New(t, nil)
	if _, status := dialSocket(t, w, nil, ""); status != 401 {
		t.Errorf("without a certificate: %d", status)
	}
	if _, status := dialSocket(t, w, &w.Ada, "https://other.example"); status != 403 {
		t.Errorf("from another site: %d", status)
	}
	plain := as(t, w, &w.Ada)
	plain.refused(400, "not-a-websocket", plain.get("/v1/stream"))

	viewer, _, _ := w.Viewer("vic")
	c, _ := dialSocket(t, w, &viewer, "")
	for collection, reason := range map[string]string{
		"system/controllerJoinTokens": "not-allowed", "tenants/default/typo": "no-such-path", "stream": "not-watchable",
		"tenants/../system": "not-watchable", "system:verify": "not-watchable", "": "not-watchable",
	} {
		c.send(subscribe, "a", collection, "")
		c.expect("a", "ERROR", reason)
	}
	for _, bad := range []string{`hello`, `{"type":"subscribe","id":"a"}`, `{"type":"SUBSCRIBE"}`,
		`{"type":"SUBSCRIBE","id":"a","sinse":1}`} {
		c.send("%s", bad)
		c.expect("", "ERROR", "bad-message")
	}
	if err := w.People.RevokeAdmin(t.Context(), "vic", "test", "left"); err != nil {
		t.Fatal(err)
	}
	c.expect("", "ERROR", "admin-revoked")
	if _, err := c.read(); websocket.CloseStatus(err) != websocket.StatusPolicyViolation {
		t.Errorf("the socket of a revoked caller: %v", err)
	}
}

// overtaken is a state whose changes are pruned at once, from the moment that pruned is set.
type overtaken struct {
	rest.State
	pruned *atomic.Bool
}

func (o overtaken) Changes(ctx context.Context, prefix string, since uint64, limit int) ([]state.Change, uint64, error) {
	changes, oldest, err := o.State.Changes(ctx, prefix, since, limit)
	if o.pruned.Load() {
		oldest = o.Applied()
	}
	return changes, oldest, err
}

func TestASubscriptionThatFallsBehindEndsAlone(t *testing.T) {
	var pruned atomic.Bool
	w := resttest.New(t, func(d *rest.Deps, _ *server.Services) { d.State, d.Limits.Watches = overtaken{d.State, &pruned}, 2 })
	c, _ := dialSocket(t, w, &w.Ada, "")
	c.send(subscribe, "a", "tenants/default/clusters", "")
	c.expect("a", "SUBSCRIBED", "")
	c.send(subscribe, "a", "events", "")
	c.expect("", "ERROR", "subscription-exists")
	c.send(subscribe, "b", "events", "")
	c.expect("b", "ERROR", "too-many-watches")
	pruned.Store(true)
	w.Cluster("prod")
	if m := c.expect("a", "ERROR", "gone"); m.Object["status"] != 410.0 {
		t.Errorf("%+v", m)
	}
	c.send(subscribe, "a", "tenants/default/clusters", "")
	c.expect("a", "SUBSCRIBED", "")
}

package securing

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func seen(user string, age time.Duration, connections int, nodes ...string) ring.Client {
	c := ring.Client{Address: "10.9.0.1", User: user, Driver: "java"}
	for _, node := range nodes {
		c.Sights = append(c.Sights, ring.ClientSight{Node: node, Last: now.Add(-age), Connections: connections})
	}
	return c
}

func TestWhichClientsMayHaveNoPassword(t *testing.T) {
	before := canaryDatacenter{Next: "n1", Open: []string{"n1", "n2", "n3"}}
	after := canaryDatacenter{Next: "n2", Open: []string{"n2", "n3"}, Canaries: []string{"n1"}}
	open := seen(anonymousUser, 0, 2, "n2", "n3")

	for name, tt := range map[string]struct {
		datacenter canaryDatacenter
		clients    []ring.Client
		want       int
	}{
		"other nodes serve it":          {before, []ring.Client{seen(anonymousUser, 0, 2, "n1", "n2")}, 0},
		"it uses only the first node":   {before, []ring.Client{seen(anonymousUser, 0, 2, "n1")}, 1},
		"it uses only a later node":     {before, []ring.Client{seen(anonymousUser, 0, 2, "n2")}, 0},
		"it logs in elsewhere first":    {before, []ring.Client{seen(anonymousUser, 0, 2, "n1"), seen("shop", 0, 2, "n9")}, 0},
		"it is idle on the open nodes":  {after, []ring.Client{seen(anonymousUser, 0, 0, "n2")}, 1},
		"its login is unfinished":       {after, []ring.Client{open, seen("", 0, 2, "n1")}, 1},
		"it logs in on the canary":      {after, []ring.Client{open, seen("shop", 0, 2, "n1")}, 0},
		"it avoids the canary":          {after, []ring.Client{open}, 1},
		"it logged in long ago":         {after, []ring.Client{open, seen("shop", 2*time.Hour, 2, "n1")}, 1},
		"it logs in elsewhere":          {after, []ring.Client{open, seen("shop", 0, 2, "n9")}, 1},
		"a second program has no login": {after, []ring.Client{open, seen("shop", 0, 1, "n1")}, 1},
	} {
		if got := tt.datacenter.Suspects(tt.clients, now.Add(-time.Hour)); len(got) != tt.want {
			t.Errorf("%s: got the suspects %+v, want %d", name, got, tt.want)
		}
	}
}

package notify

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func testChannel(name string, kind sender.Type, problem string, types ...string) Channel {
	return Channel{Name: name, Problem: problem, Spec: &clusterv1.ChannelSpec{Type: string(kind),
		Rules: []*clusterv1.ChannelRule{{Severity: defaultSeverity(kind).String(), Types: types}}}}
}

func TestTheHeartbeatStopsWhenAFailingChannelCannotBeAnnounced(t *testing.T) {
	beat, dead := testChannel("system/channels/a", sender.Heartbeat, ""), testChannel("system/channels/b", sender.PagerDuty, "HTTP 503")
	chat, siem := testChannel("system/channels/c", sender.Slack, ""), testChannel("system/channels/d", sender.Splunk, "")

	for name, c := range map[string]struct {
		channels []Channel
		want     bool
	}{
		"no other channel":         {[]Channel{beat}, false},
		"the only channel fails":   {[]Channel{beat, dead}, true},
		"a chat works":             {[]Channel{dead, chat}, false},
		"only a SIEM works":        {[]Channel{dead, siem}, true},
		"a chat takes no alerts":   {[]Channel{dead, testChannel("system/channels/e", sender.Slack, "", "approval")}, true},
		"only a tenant's works":    {[]Channel{dead, testChannel("tenants/a/channels/f", sender.Slack, "")}, true},
		"a tenant's channel fails": {[]Channel{siem, testChannel("tenants/a/channels/f", sender.Slack, "HTTP 503")}, false},
	} {
		if got := alertsBlocked(c.channels); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

package settings

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
)

func TestCertificatesNameMoreThanOneController(t *testing.T) {
	m := func(name, region string, s members.State) members.Member {
		return members.Member{Name: name, Region: region, State: s, Address: name + ".example:9642"}
	}
	own := m("a1", "a", members.Unsealed)
	for _, x := range []struct {
		what, url string
		peers     []string
		members   []members.Member
		want      []string
	}{
		{"alone", "", nil, []members.Member{own}, []string{"http://a1.example:9643"}},
		{"alone, and told of the others", "", []string{"a1.example:9642", "b1.example:9642", "no-port"}, []members.Member{own},
			[]string{"http://a1.example:9643", "http://b1.example:9643"}},
		{"other regions first, three at most", "", []string{"old.example:9642"},
			[]members.Member{own, m("a2", "a", members.Unsealed), m("b1", "b", members.Unsealed),
				m("b2", "b", members.Approved), m("c1", "c", members.Unsealed)},
			[]string{"http://a1.example:9643", "http://b1.example:9643", "http://c1.example:9643"}},
		{"a pending controller is no member", "", nil, []members.Member{own, m("b1", "b", members.Pending), m("a2", "a", members.Unsealed)},
			[]string{"http://a1.example:9643", "http://a2.example:9643"}},
		{"configured", "http://pki.example, http://pki2.example:81/csm", nil, []members.Member{own, m("b1", "b", members.Unsealed)},
			[]string{"http://pki.example", "http://pki2.example:81/csm"}},
	} {
		c := DefaultConfig()
		c.Name, c.Region, c.Advertise, c.PKIURL, c.JoinPeers = "a1", "a", "a1.example", x.url, x.peers
		if got := c.addresses(x.members); !slices.Equal(got, x.want) {
			t.Errorf("%s: %v, want %v", x.what, got, x.want)
		}
	}
}

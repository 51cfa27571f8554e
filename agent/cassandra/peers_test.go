package cassandra_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

const (
	ownIdentity  = "spiffe://a.csm/node/default/prod/n1"
	peerIdentity = "spiffe://a.csm/node/default/prod/n2"
)

func internodeAuthenticator(parameters string) string {
	return "internode_authenticator:\n  class_name: org.apache.cassandra.auth.MutualTlsInternodeAuthenticator\n  parameters: " +
		parameters + "\n"
}

func listing(identities string) string {
	return `{validator_class_name: org.apache.cassandra.auth.SpiffeCertificateValidator, trusted_peer_identities: "` + identities + `"}`
}

func TestAStoreIsManagedWhenPeersAcceptItsIdentity(t *testing.T) {
	for name, c := range map[string]struct {
		identity, parameters string
		managed              bool
	}{
		"listed":                      {ownIdentity, listing(peerIdentity + "," + ownIdentity), true},
		"parameters as a list":        {ownIdentity, "[" + listing(ownIdentity) + "]", true},
		"only a peer is listed":       {ownIdentity, listing(peerIdentity), false},
		"a longer name is listed":     {ownIdentity, listing(ownIdentity + "0"), false},
		"listed behind a space":       {ownIdentity, listing(peerIdentity + ", " + ownIdentity), false},
		"no list":                     {ownIdentity, "{validator_class_name: SpiffeCertificateValidator}", false},
		"another validator":           {ownIdentity, strings.Replace(listing(ownIdentity), "Spiffe", "Corp", 1), false},
		"no parameters":               {ownIdentity, "", false},
		"not joined, nodes listed":    {"", listing(peerIdentity), true},
		"not joined, none of CSM yet": {"", listing("spiffe://corp.example/cassandra"), false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFolder(t)
			f.o.Identity, f.more = c.identity, internodeAuthenticator(c.parameters)
			i, fs := f.read(f.yaml())
			if i.Stores[0].Manageable != c.managed || !c.managed && !slices.Equal(blocking(fs), []string{"internode-identity"}) {
				t.Errorf("%+v", fs)
			}
			if has(fs, "internode-accepts-applications") != nil {
				t.Error("the port checks identities, and is said to accept applications")
			}
		})
	}
}

func TestAnInternodePortThatAcceptsApplicationsIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*folder)
		want   cassandra.Severity
	}{
		"clients have certificates": {func(*folder) {}, cassandra.Warning},
		"any name is accepted": {func(f *folder) {
			f.client, f.internode = "enabled: true\n  ", "internode_encryption: all\n  require_client_auth: true\n  "
		}, cassandra.Warning},
		"clients have none, and names are verified": {func(f *folder) { f.client = "enabled: true\n  " }, cassandra.Info},
		"another authenticator decides":             {func(f *folder) { f.more = "internode_authenticator: com.example.Peers\n" }, ""},
	} {
		f := newFolder(t)
		c.change(f)
		_, fs := f.read(f.yaml())
		if x := has(fs, "internode-accepts-applications"); (x == nil) != (c.want == "") || x != nil && (x.Severity != c.want || x.Blocks) {
			t.Errorf("%s: %+v", name, x)
		}
	}
}

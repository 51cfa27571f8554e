package migration

import (
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

func TestAProtectionIsOnOnlyIfEveryNodeReportsIt(t *testing.T) {
	on, off := &tlschange.Settings{Authenticator: "PasswordAuthenticator"}, &tlschange.Settings{Authenticator: tlschange.NoLogins}
	proofs := []SecureProof{{Attempt: tlschange.TryNoLogin, Nodes: 2, Time: time.Unix(1, 0)}}

	for want, nodes := range map[string][]*tlschange.Settings{"on": {on, on}, "partly": {on, off}, "off": {off, off}, "unknown": {on, nil}} {
		all := judgeProtections(nodes, proofs)
		logins := all[slices.IndexFunc(all, func(p Protection) bool { return p.Name == "logins" })]

		if logins.State != want {
			t.Errorf("got state %q, want %q", logins.State, want)
		}
		if tested := !logins.TestTime.IsZero(); tested != (want == "on") {
			t.Errorf("%s: got tested %v, want %v", want, tested, !tested)
		}
	}
}

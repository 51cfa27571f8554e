//go:build unix

package guard_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
)

func TestANewNodeInheritsLocalLogins(t *testing.T) {
	for _, authenticator := range []string{"AllowAllAuthenticator", "PasswordAuthenticator"} {
		n := newNode(t, false)
		n.target.Protection.Model.AuthReads = authreads.OneReplica
		n.write(strings.Replace(stock, "AllowAllAuthenticator", authenticator, 1))

		got, err := os.ReadFile(n.site.Config)
		n.must(err)
		if want := authreads.Key + ": " + authreads.OneReplica; !strings.Contains(string(got), want) {
			t.Errorf("with %s: got\n%s\nwant %q", authenticator, got, want)
		}
	}
}

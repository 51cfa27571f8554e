package cassandra_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
)

func TestAPortWithoutClientCertificatesIsOpenOnlyWithoutPasswords(t *testing.T) {
	for authenticator, want := range map[string]cassandra.Severity{
		"AllowAllAuthenticator": cassandra.Warning, "PasswordAuthenticator": cassandra.Info,
	} {
		f := newFolder(t)
		f.more = "authenticator: " + authenticator + "\n"
		f.client = strings.Replace(f.client, "require_client_auth: true", "require_client_auth: false", 1)

		_, findings := f.read(f.yaml())
		if got := has(findings, "no-client-auth"); got == nil || got.Severity != want {
			t.Errorf("%s: got %+v, want the severity %v", authenticator, got, want)
		}
	}
}

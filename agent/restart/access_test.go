//go:build unix

package restart_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestTheHelperTurnsOffOnlyWhatItTurnedOn(t *testing.T) {
	for _, yaml := range []string{"", "authenticator:\n  class_name: AllowAllAuthenticator\nauthorizer: AllowAllAuthorizer\n" +
		"audit_logging_options:\n  enabled: false\n  logger:\n    - class_name: BinAuditLogger\n  # included_categories:\n"} {
		n := newNode(t, "listen_address: 127.0.0.1\n"+yaml, "")
		open := *n.look().Settings()
		secured := open
		secured.Authenticator, secured.Access = nodeconfig.Passwords, nodeconfig.Access{Authorizer: nodeconfig.Permissions, AuditLog: true}
		for _, want := range []nodeconfig.Settings{secured, open, secured} {
			if n.must(n.EditFrom(t.Context(), restart.Recall{}, want, password)); *n.look().Settings() != want {
				t.Fatalf("want %+v in\n%s", want, n.yaml())
			}
			if _, err := os.Stat(n.Config + ".csm-way-back"); (err == nil) != (want == secured) {
				t.Errorf("the record at %+v: %v", want, err)
			}
		}
		n.must(os.Remove(n.Config + ".csm-way-back"))
		foreign := secured
		foreign.Access.Authorizer = "com.example.Authorizer"
		if n.EditFrom(t.Context(), restart.Recall{}, open, password) == nil || n.Restore(t.Context(), open) == nil || n.EditFrom(t.Context(), restart.Recall{}, foreign, password) == nil {
			t.Errorf("the node was opened:\n%s", n.yaml())
		}
	}
}

func TestOnlyANewAuditLogWithoutARetentionGetsDailyFiles(t *testing.T) {
	for key, want := range map[string]bool{"enabled: false": true, "enabled: true": false, "archive_command: /bin/keep": false} {
		n := newNode(t, "listen_address: 127.0.0.1\naudit_logging_options:\n  "+key+"\n", "")
		secured := *n.look().Settings()
		secured.Access.AuditLog = true
		n.must(n.EditFrom(t.Context(), restart.Recall{}, secured, password))

		if got := strings.Contains(n.yaml(), "roll_cycle: DAILY"); got != want {
			t.Errorf("daily files with %q: got %t, want %t", key, got, want)
		}
	}
}

func TestTheWayBackOutlastsLaterRunsAndTheirRollbacks(t *testing.T) {
	n := newNode(t, "listen_address: 127.0.0.1\nauthenticator: AllowAllAuthenticator\n", "")
	n.writeBeside(nodeconfig.EnvFile, "")
	open := *n.look().Settings()
	logins := open
	logins.Authenticator = nodeconfig.Passwords
	audited := logins
	audited.Access.AuditLog = true
	hybrid := audited
	hybrid.JVM.PostQuantum = true

	for i, want := range []nodeconfig.Settings{logins, audited, hybrid, audited, logins, open} {
		if err := n.EditFrom(t.Context(), restart.Recall{}, want, password); err != nil {
			t.Fatalf("edit %d: got %v, want no error", i, err)
		}
	}
}

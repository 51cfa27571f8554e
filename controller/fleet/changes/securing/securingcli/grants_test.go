package securingcli

import (
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

func TestAMistypedGrantIsRefusedWithThePlan(t *testing.T) {
	open := []api.SecureStage{{Name: "logins", State: "pending"}, {Name: "chosen-access", State: "pending"}}
	hasLogins := []api.SecureStage{{Name: "logins", State: "done"}, {Name: "chosen-access", State: "pending"}}

	for name, test := range map[string]struct {
		grant string
		plan  api.SecurePlan
		want  string
	}{
		"right":                       {"orders=shop,CREATE,*", api.SecurePlan{Stages: open, Keyspaces: []string{"shop"}}, ""},
		"another keyspace":            {"orders=Shop", api.SecurePlan{Stages: open, Keyspaces: []string{"shop"}}, `no keyspace "Shop"`},
		"the keyspaces are not known": {"orders=Shop", api.SecurePlan{Stages: open}, ""},
		"another application":         {"order=shop", api.SecurePlan{Stages: open}, "which no --app does"},
		"a login that CSM cannot see": {"billing=shop", api.SecurePlan{Stages: hasLogins}, ""},
		"a login that the ring lacks": {"billing=shop", api.SecurePlan{Stages: hasLogins, Roles: []string{"admin"}}, "which no --app does"},
	} {
		grants, err := parseGrants([]string{test.grant})
		if err != nil {
			t.Fatal(err)
		}

		got := ""
		if err := (&passwords{apps: []string{"orders"}, grants: grants}).checkGrants(&test.plan); err != nil {
			got = err.Error()
		}
		if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestTheRunNamesTheApplicationsOfALostFile(t *testing.T) {
	x := securing{passwords: passwords{newSuperuser: "admin"}}
	x.m.Secure = &api.SecureProgress{RolesWritten: true, Applications: []string{"orders", "admin"}}

	x.awaitFiles()
	if want := []string{"orders"}; !slices.Equal(x.files.pending, want) {
		t.Errorf("applications that may lack their file: got %q, want %q", x.files.pending, want)
	}
}

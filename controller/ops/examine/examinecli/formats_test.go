//go:build linux && components

package examinecli

import (
	"encoding/json"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/ops/examine"
	"github.com/cassandra-security-manager/csm/shared/cassandra/systemauth"
	"github.com/cassandra-security-manager/csm/test/harness/standin"
)

func TestTheStoredDefaultPasswordIsCriticalInEveryFormat(t *testing.T) {
	hash, err := bcrypt.GenerateFromPassword([]byte("cassandra"), bcrypt.MinCost)
	must(t, err)
	f := start(t, func(c *standin.Cluster) {
		c.Roles["cassandra"] = systemauth.Role{Login: true, Superuser: true, PasswordHash: string(hash)}
	})

	var report examine.Report
	must(t, json.Unmarshal([]byte(f.expect(login+"-o json --out r.pdf --fail-on critical", 10, "!"+string(hash[7:]))), &report))
	f.expectLogins(3)
	if p := report.Problems; len(p) != 1 || p[0].ID != "ring-default-password" || report.CIS.Tally.NotMet != 2 {
		t.Errorf("got %d problems and %+v, want the default password and two controls not met", len(p), report.CIS.Tally)
	}
	for _, c := range report.CIS.Controls {
		for _, id := range c.Rules {
			if (verdict.Assessment{Rules: report.Rules}).Rule(id) == nil {
				t.Errorf("got no result of %s, want one for CIS %s", id, c.ID)
			}
		}
	}

	text, err := exec.Command("pdftotext", "r.pdf", "-").Output()
	must(t, err)
	for _, want := range []string{report.Verdict, "CIS Apache Cassandra benchmark", "The role cassandra has a new password"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("got a PDF with %s, want %q in it", text, want)
		}
	}
}

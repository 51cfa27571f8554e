//go:build components

package commands_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

// askedPlan returns the plan to which the approval of a command line is bound.
func (u user) askedPlan(line string) api.ChangePlan {
	u.t.Helper()
	r := u.run(u.words(line + " --yes")...)
	if r.code == 3 { // a grave change needs its hash
		r = u.byPlan(u.words(line)...)
	}

	var a api.Approval
	u.must(json.Unmarshal([]byte(u.prints(0, "approval get -o json "+u.pending(r))), &a))
	return a.Plan
}

// An open approval holds only while the controllers compute the hash that it stores. -update therefore adds the hashes of new
// cases, and never replaces one.
func TestAnUpgradeVoidsNoApproval(t *testing.T) {
	t.Parallel()
	const file = "testdata/approvalhashes.json"
	ada, _ := withDatabase(t)
	ada.prints(0, "app create orders")
	ada.prints(0, "access role create night --allow node:renew")
	ada.holding("sam", "security-officer", "tenants/default")
	ada.prints(0, "approval require --template * --yes --action "+strings.Join(approval.Actions, ","))
	delete(ada.env, "CSM_CLUSTER")
	cert, key, crl := ada.foreignCA(0)
	released := map[string]string{}
	ada.must(json.Unmarshal(ada.read(file), &released))

	for _, c := range [][2]string{
		{"certificate", "certificate issue --ca internal --csr " + ada.csrFile("app.example")},
		{"server certificate", "certificate issue --ca internal --template server --ttl 36h --server-key P-384 --dns web.example"},
		{"bundle", "bundle create orders -c prod --role shop_reader --ttl 30d --link"},
		{"gateway", "gateway create prod/main --host cql.example"},
		{"temporary access", "db access request -c prod --role shop_reader --ttl 2h --reason incident --out ~/access.zip"},
		{"roles file", "db apply -c prod -f " + ada.file("more.yaml", shopRoles+"  - {name: extra}\n")},
		{"grant", "access grant night certificate:sam"},
		{"built-in role", "access grant operator certificate:sam"},
		{"role", "access role update night --allow node:suspend"},
		{"trust rule", "access trust-rule create ci --issuer https://127.0.0.1:1 --claim repository=acme/orders --role operator"},
		{"template", "certificate template set billing -f " + ada.file("billing.yaml", "base: application\n")},
		{"join token", "cluster join-command prod/n9 --dns n9.example"},
		{"imported CA", "ca import ring --region eu --key-file " + ada.joined(key) + " --chain " + ada.joined(cert) +
			" --crl " + ada.joined(crl)},
	} {
		name, got := c[0], ada.askedPlan(c[1])
		if *update && released[name] == "" {
			released[name] = got.Hash
		}
		if got.Hash != released[name] {
			t.Errorf("%s: got the hash %s, want %q; the upgrade would void open approvals of %+v", name, got.Hash, released[name], got)
		}
	}

	if *update {
		text, err := json.MarshalIndent(released, "", "  ")
		ada.must(err)
		ada.must(os.WriteFile(file, append(text, '\n'), 0o644))
	}
}

// These hashes depend on names and revisions that differ in each run, so the test spells out their released input.
func TestAnUpgradeVoidsNoApprovalOfAnExistingResource(t *testing.T) {
	t.Parallel()
	ada, _ := withApprover(t, "--action", "revoke,export-key,retire-root")
	id := ada.onlyID("certificate issue --ca internal --server-key P-384 --dns a.example")
	var cert struct{ Name, ETag string }
	ada.must(json.Unmarshal([]byte(ada.prints(0, "certificate get -o json "+id)), &cert))
	ada.confirms("ca retire internal/eu-1 --reason end")

	for line, input := range map[string][]string{
		"certificate revoke " + id:                 {"revoke", cert.Name, cert.ETag},
		"certificate take-key --out ~/a.pem " + id: {"export the private key of", cert.Name, ""},
		"ca retire internal/root --reason end":     {"retire", "tenants/default/authorities/internal/issuers/root", ""},
	} {
		sum := sha256.Sum256([]byte(strings.Join(input, "\x00")))
		if got, want := ada.askedPlan(line), fmt.Sprintf("%x", sum[:8]); got.Hash != want {
			t.Errorf("%s: got the plan %+v, want the hash %s of %q", line, got, want, input)
		}
	}
}

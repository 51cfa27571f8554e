//go:build linux && components

// Package terraform runs the guide's configuration with OpenTofu and with Terraform, against a real controller.
package terraform

import (
	"crypto/tls"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

func TestLifeCycle(t *testing.T) {
	needFullTier(t)
	for _, tool := range []string{"tofu", "terraform"} {
		t.Run(tool, func(t *testing.T) {
			w := newWorkspace(t, tool, startController(t))
			w.creates()
			w.updates()
			w.renews()
			w.refusesAtPlan()
			w.plansChangesThatDependOnEachOther()
			w.changesRegionsInPlace()
			w.undoesChangesByHand()
			w.imports()
			w.keepsEphemeralSecretsOutOfTheState()
			w.destroys()
			w.managesIntegrations()
			w.waitsForAnApproval()
		})
	}
}

func (w *workspace) creates() {
	w.post("system/users", object{"username": "alice"})
	w.post("system/users", object{"username": "terraform"})
	thirdparty.Run(w.t, w.dir, "openssl", strings.Fields(
		"req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -keyout orders.key -out orders.csr -subj /CN=orders")...)
	w.write("main.tf", guide(w.t, "An example"))
	w.run(0, "apply -auto-approve", "9 added")
	_, err := tls.X509KeyPair([]byte(w.attributes("chain_pem")["csm_certificate.orders"]), []byte(w.read("orders.key")))
	must(w.t, err)
	w.expect(w.attributes("id")["csm_certificate.orders"], `"template":"billing"`)

	w.post("system/roleBindings", object{"subject": "user:terraform", "role": "administrator"})
	w.login = []string{fmt.Sprint("CSM_API_KEY=", w.post("system/users/terraform/apiKeys", object{"label": "test"})["key"])}
	w.run(0, "plan -detailed-exitcode")
}

// updates also uses spellings that CSM does not keep. They must not show as drift.
func (w *workspace) updates() {
	previous := w.attributes("id")["csm_certificate.orders"]
	w.edit("max_clusters = 3", "max_clusters = 4\nmax_nodes = 0")
	w.edit(`"14d"`, `"21d"`)
	w.edit(`["orders.corp.example"]`, `["orders.corp.example", "API.corp.example"]`+"\nips = []\nca = csm_ca.main.id")
	w.edit("owners =", "self_renewal = true\nallow_node_names = true\nowners =")
	w.edit(`"10.0.0.1"`, `"10.0.0.9"`)
	w.apply(map[string]string{"csm_tenant.acme": "update", "csm_template.billing": "update", "csm_application.orders": "update",
		"csm_certificate.orders": "update", "csm_join_token.n1": "delete,create"})
	w.expect("tenants/acme", `"quota":{"clusters":4}`)
	w.expect("tenants/acme/applications/orders", "/application/acme/orders")
	w.expect(w.attributes("id")["csm_certificate.orders"], "api.corp.example")
	w.expect(previous, `"state":"active"`)

	w.edit(`"API.corp.example"`, `"api.corp.example"`)
	w.edit("\nips = []\nca = csm_ca.main.id", "")
	w.edit("\nmax_nodes = 0", "")
	w.edit("self_renewal = true\nallow_node_names = true\n", "")
	w.apply(map[string]string{"csm_tenant.acme": "update", "csm_application.orders": "update", "csm_certificate.orders": "update"})
	w.expect("tenants/acme/applications/orders", `"selfRenewal":true`)
	w.expect("tenants/acme/applications/orders", `"allowNodeNames":true`)
}

// renews edits the state as a refresh would after the renewal time, which is at least half a day away.
func (w *workspace) renews() {
	previous := w.attributes("id")["csm_certificate.orders"]
	due := regexp.MustCompile(`"renewal_due": ?false`).ReplaceAllString(w.read("terraform.tfstate"), `"renewal_due": true`)
	w.write("terraform.tfstate", due)
	w.run(0, "apply -auto-approve -refresh=false", "0 added, 1 changed, 0 destroyed")
	if w.attributes("id")["csm_certificate.orders"] == previous {
		w.t.Fatal("the certificate was not renewed")
	}
	w.expect(previous, `"state":"active"`)
}

func (w *workspace) undoesChangesByHand() {
	w.post("tenants/acme:setQuota", object{"nodes": 1})
	w.post("tenants/acme/policies/names/versions", object{"text": "rules: []", "after": 1})
	w.post("tenants/acme/applications/orders:update", object{"dns": []string{"other.corp.example"}})
	w.apply(map[string]string{"csm_tenant.acme": "update", "csm_policy.names": "update", "csm_application.orders": "update"})
	w.expect("tenants/acme/policies/names", "corporate-names")

	w.post(w.attributes("id")["csm_certificate.orders"]+":revoke", object{})
	w.post("tenants/acme/applications/orders:delete", object{})
	w.post("tenants/acme/roleBindings:revoke", object{"subject": "user:alice", "role": "developer"})
	w.post("tenants/acme/clusters/prod/nodes/n1:forget", object{"reason": "test"})
	w.post("tenants/acme/clusters/prod:forget", object{"reason": "test"})
	w.apply(map[string]string{"csm_certificate.orders": "create", "csm_application.orders": "create", "csm_role_binding.alice": "create",
		"csm_join_token.n1": "create", "csm_cluster.prod": "create"})
}

func (w *workspace) imports() {
	ids := w.attributes("id")
	var blocks, addresses string
	for address, id := range ids {
		blocks, addresses = blocks+fmt.Sprintf("import {\nto = %s\nid = %q\n}\n", address, id), addresses+" "+address
	}
	w.run(0, "state rm"+addresses)
	w.run(1, "plan", "import it as tenants/acme")
	w.run(1, "import csm_ca.main main", "not of the form tenants/{tenant}/authorities/{name}")
	w.write("import.tf", blocks)
	w.apply(map[string]string{"csm_certificate.orders": "update"})
	w.write("import.tf", "")
	if got := w.attributes("id"); fmt.Sprint(got) != fmt.Sprint(ids) {
		w.t.Fatalf("the import replaced a resource: %v, was %v", got, ids)
	}
}

func (w *workspace) keepsEphemeralSecretsOutOfTheState() {
	w.write("secrets.tf", guide(w.t, "Keep secrets out of the state")+`
resource "terraform_data" "host" {
  provisioner "local-exec" {
    command = "echo \"$TOKEN\" > token; echo \"$PEM\" > deployer.pem"
    environment = {
      TOKEN = ephemeral.csm_join_token.n2.token
      PEM   = "${ephemeral.csm_certificate.deployer.private_key_pem}${ephemeral.csm_certificate.deployer.chain_pem}"
    }
  }
}`)
	w.run(0, "apply -auto-approve", "1 added")
	pair, err := tls.X509KeyPair([]byte(w.read("deployer.pem")), []byte(w.read("deployer.pem")))
	must(w.t, err)
	must(w.t, pair.Leaf.VerifyHostname("deployer.corp.example"))
	if state := w.read("terraform.tfstate"); !strings.HasPrefix(w.read("token"), "csmt_") || strings.Contains(state, "csmt_") ||
		strings.Contains(state, "PRIVATE KEY") {
		w.t.Fatalf("the provisioner got the token %q, and the state is:\n%s", w.read("token"), state)
	}
	w.write("secrets.tf", "")
}

func (w *workspace) destroys() {
	certificate := w.attributes("id")["csm_certificate.orders"]
	w.run(1, "destroy -auto-approve", "set deletion_protection = false")
	w.expect(certificate, `"state":"active"`)
	whole := w.read("main.tf")
	w.write("main.tf", whole[:strings.Index(whole, `resource "csm_ca"`)])
	w.run(0, "apply -auto-approve", "CSM cannot delete tenants/acme/")
	w.write("main.tf", whole)
	w.expect("tenants/acme", `"state":"active"`)
	w.expect("tenants/acme/authorities/main", `"state":"active"`)
	w.expect("tenants/acme/templates/billing", "21d")
	w.expect("tenants/acme/policies/names", "rules: []")
	w.expect("tenants/acme/clusters/prod", "404")
	w.expect("tenants/acme/applications/orders", "404")
	w.expect(certificate, `"state":"revoked"`)

	w.edit("max_clusters = 4", "deletion_protection = false")
	w.run(0, "import csm_ca.main tenants/acme/authorities/main")
	w.run(0, "apply -auto-approve", "7 added, 1 changed", "takes it over")
	w.run(1, "plan -replace csm_tenant.acme", "can never be used again")
	w.expect("tenants/acme/policies/names", "corporate-names")
	w.run(0, "destroy -auto-approve", "9 destroyed")
	w.expect("tenants/acme", "404")
}

func (w *workspace) waitsForAnApproval() {
	w.post("tenants/default/approvalRules:set", object{"actions": []string{"change-policy"}})
	w.write("main.tf", "resource \"csm_policy\" \"open\" {\nname = \"open\"\ntext = \"rules: []\"\n}\n")
	out := w.run(1, "apply -auto-approve", "approval-required", "csm approval approve")
	id := regexp.MustCompile(`approval\s+approve\s+(\w+)`).FindStringSubmatch(out)[1]
	w.post("tenants/default/approvals/"+id+":approve", object{})
	w.apply(map[string]string{"csm_policy.open": "create"})
}

//go:build linux && components

package terraform

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestAClusterKeepsItsCQLCA(t *testing.T) {
	needFullTier(t)
	const cluster = "tenants/default/clusters/shop"
	w := newWorkspace(t, "tofu", startController(t))
	w.write("main.tf", "resource \"csm_cluster\" \"shop\" {\nname = \"shop\"\nca = \"root\"\n}\n")
	w.apply(map[string]string{"csm_cluster.shop": "create"})

	root := string(certificate.EncodePEM(signertest.NewRoot(t, "Company", time.Now()).Certificate))
	w.post("tenants/default/authorities/corp:setSigner", object{"signer": "person", "root": root})
	w.post(cluster+":setCqlAuthority", object{"authority": "corp", "reason": "test"})
	w.run(0, "plan -detailed-exitcode")

	w.edit(`ca = "root"`, "ca = \"root\"\ncassandra_name = \"Shop\"")
	w.write("roots.tf", `data "csm_ca" "corp" { name = "corp" }
data "csm_trust_bundle" "shop" { cluster = "shop" }`)
	w.apply(map[string]string{"csm_cluster.shop": "update"})
	w.expect(cluster+"/cqlAuthority", `"authority":"tenants/default/authorities/corp"`)
	if got := w.attributes("roots_pem")["csm_ca.corp"]; got != root {
		t.Errorf("the CA: got the roots %q, want %q", got, root)
	}
	if got := w.attributes("pem")["csm_trust_bundle.shop"]; !strings.Contains(got, root) {
		t.Errorf("the cluster: got the roots %q, want the company's among them", got)
	}

	w.run(0, "destroy -auto-approve", "1 destroyed")
}

func TestTerraformSetsASigner(t *testing.T) {
	needFullTier(t)
	const corp, cqlCA = "tenants/default/authorities/corp", "tenants/default/clusters/prod/cqlAuthority"
	w := newWorkspace(t, "tofu", startController(t))
	w.write("root.pem", string(certificate.EncodePEM(signertest.NewRoot(t, "Company", time.Now()).Certificate)))
	w.write("cluster.tf", "resource \"csm_cluster\" \"prod\" {\nname = \"prod\"\nca = \"root\"\n}\n")
	w.write("main.tf", guide(t, "Your company's CA"))

	w.apply(map[string]string{"csm_cluster.prod": "create", "csm_signer.corp": "create", "csm_cql_ca.prod": "create"})
	w.expect(corp+"/signer", `"subject":"C=DE,O=Acme"`)
	w.expect(cqlCA, `"authority":"`+corp+`"`)

	w.edit(`"C=DE,O=Acme"`, "\"/O=Acme/C=FR\"\nallow_names = [\"www.{name}\"]\nreason = \"CHG-1\"")
	w.apply(map[string]string{"csm_signer.corp": "update"})
	w.expect(corp+"/signer", `"subject":"C=FR,O=Acme","allowNames":["www.{name}"]`)

	w.post(corp+":setSigner", object{"signer": "person"})
	w.post("tenants/default/clusters/prod:setCqlAuthority", object{"reason": "by hand"})
	w.apply(map[string]string{"csm_signer.corp": "update", "csm_cql_ca.prod": "create"})

	w.run(0, "destroy -auto-approve -target csm_cql_ca.prod", "1 destroyed")
	w.expect(cqlCA, `prod","nodes":0`)
}

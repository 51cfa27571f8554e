//go:build components

package commands_test

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// holderWithoutRole returns a second user of the same controller.
func (u user) holderWithoutRole(name string) user {
	_, cert, key := u.w.Holder(name, "")
	other := user{t: u.t, w: u.w, env: map[string]string{"HOME": u.t.TempDir()}}
	other.ok(other.run("context", "set", "test", "--server", u.w.Server.URL, "--ca-pin", u.w.Pin, "--cert", cert, "--key", key))
	return other
}

func TestRolesAreGrantedExplainedAndRevoked(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	ada.w.Cluster("prod")
	ada.w.Cluster("test")
	otto := ada.holderWithoutRole("otto")
	otto.prints(3, "cluster list", "you have no role", "csm access grant ROLE certificate:otto")

	ada.prints(2, "access role create night --allow node:renw", "did you mean node:renew")
	ada.prints(0, "access role create night --from viewer --remove *:watch --allow node:renew", "node: get, list, renew")
	ada.prints(0, "access role update night --allow rollout:pause", "pause")
	ada.prints(3, "access role update viewer --allow node:renew", "built-in")
	ada.prints(0, "access role permissions", "developer (own)", "night")
	ada.prints(0, "user group add dbas certificate:otto", "certificate:otto")
	ada.prints(2, "access grant group:dbas night", "write the role first")
	ada.prints(4, "access grant nigth group:dbas", "csm access role list")
	ada.prints(4, "access grant night group:dba", "no group")
	ada.prints(4, "access grant night group:dbas -c prodd", `did you mean "prod"`)
	ada.prints(2, "access grant developer group:dbas -c prod", "on the tenant")
	ada.prints(0, "access grant night group:dbas -c prod --dry-run")
	otto.prints(3, "access can-i node:renew -c prod", "no")
	ada.prints(0, "access grant night group:dbas -c prod", "cluster default/prod")
	ada.prints(0, "access list", "certificate:ada", "group:dbas")

	otto.prints(0, "whoami", "certificate:otto", "night on tenants/default/clusters/prod")
	otto.prints(0, "access can-i node:renew clusters/prod/nodes/n1", "yes")
	otto.prints(3, "access can-i node:renew", "no, only on cluster default/prod")
	otto.prints(3, "access explain node:renew -c test", "outside the scope", "operator")
	otto.prints(3, "access explain node:renew --as certificate:ada", "roleBinding:list")
	otto.prints(0, "status", "healthy")
	if out := otto.prints(0, "cluster list", "prod"); strings.Contains(out, "test") {
		t.Error(out)
	}
	ada.prints(0, "access explain node:renew -c prod --as certificate:otto", "group:dbas", "the role has the permission")

	ada.prints(3, "access revoke administrator certificate:ada --system", "without an administrator")
	ada.prints(4, "access revoke night group:dbas", "does not have the role")
	ada.prints(0, "access revoke night group:dbas -c prod")
	ada.prints(0, "access role delete night")
	otto.prints(3, "cluster list")
}

func TestADeveloperGetsRenewsAndRevokesACertificate(t *testing.T) {
	t.Parallel()
	ada := newUser(t)
	dora := ada.holderWithoutRole("dora")
	ada.prints(0, "app create orders --owner certificate:dora --dns orders.example,*.orders.test",
		"csm access grant developer", "/application/default/orders")
	ada.prints(0, "app create billing --dns billing.example")
	ada.prints(0, "access grant developer certificate:dora")
	if out := dora.prints(0, "app list", "orders"); strings.Contains(out, "billing") {
		t.Error(out)
	}
	dir := t.TempDir()
	first := strings.TrimSpace(dora.prints(0, "certificate issue --app orders --server-key P-384 -o name --key-out "+
		filepath.Join(dir, "key.pem")+" --out "+filepath.Join(dir, "cert.pem")))
	dora.prints(0, "certificate get "+first, "CN=orders", "orders.example")
	dora.prints(3, "certificate issue --app orders --server-key P-384 --dns billing.example", "does not have the name billing.example")
	dora.prints(3, "certificate issue --app billing --server-key P-384")

	key, _ := algorithm.Generate(algorithm.P384, rand.Reader)
	der, err := x509.CreateCertificateRequest(rand.Reader,
		&x509.CertificateRequest{Subject: pkix.Name{OrganizationalUnit: []string{"dba"}}}, key)
	if err != nil {
		t.Fatal(err)
	}
	csr := dora.file("orders.csr", string(certificate.EncodeRequest(der)))
	chain, err := certificate.DecodePEM([]byte(dora.prints(0, "certificate renew "+first+" --csr "+csr, "only the common name")))
	if err != nil || chain[0].Subject.String() != "CN=orders,O=default" || chain[0].DNSNames[0] != "orders.example" {
		t.Fatal(chain[0].Subject, err)
	}
	dora.prints(0, "certificate revoke "+first+" --why superseded --reason renewed --yes")
	dora.prints(0, "certificate list", "revoked", "active")

	ada.prints(0, "app update orders --owner=", "none", "orders.example")
	dora.prints(3, "certificate get "+first)
	ada.prints(0, "app delete orders --yes --reason unused")
}

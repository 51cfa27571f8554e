package isolation

import (
	"crypto/tls"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// TestATenantChangesNothingThatAnotherCanDo lets the caller try every write with the other tenant's IDs, certificates and
// request, and then revoke all that it has got. Each write of the other tenant must have the same result as before.
func TestATenantChangesNothingThatAnotherCanDo(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	holder, _, _ := f.world.Holder("olga", "administrator", "tenants/"+other)
	owner, material := connection(t, holder), f.publicMaterial()
	before := f.rehearse(owner)
	accepted := f.writeWith(material)
	for _, id := range []string{"issueCertificate", "crossSignCA"} {
		if !accepted[id] {
			t.Errorf("%s took nothing of the other tenant; these did: %v", id, slices.Sorted(maps.Keys(accepted)))
		}
	}
	for _, name := range f.list("/v1/tenants/" + own + "/certificates") {
		f.expect(200, f.caller, "/v1/"+name+":revoke", map[string]any{"reason": "keyCompromise"})
	}
	for id, result := range f.rehearse(owner) {
		if result != before[id] {
			t.Errorf("%s of the other tenant gave %s before, and gives %s now", id, before[id], result)
		}
	}
	known := f.known[other]
	f.expect(201, owner, "/v1/tenants/"+other+"/certificates:issue", map[string]any{"authority": known["id"], "csr": known["csr"]})
	f.expect(200, owner, fmt.Sprintf("/v1/tenants/%s/authorities/%s/issuers/eu-1:renew", other, known["id"]), map[string]any{})
}

// TestAnOutsiderMeetsNeitherTheStateNorTheLimitOfATenant holds every route to authorising before it admits.
func TestAnOutsiderMeetsNeitherTheStateNorTheLimitOfATenant(t *testing.T) {
	t.Parallel()
	f, base := newFixture(t), "/v1/tenants/"+other
	f.expect(200, f.admin, base+":setQuota", map[string]any{"requestsPerSecond": 1})
	f.expect(200, f.admin, base+":suspend", map[string]any{"reason": canary})
	for _, op := range f.ops {
		if !op.InTenant() {
			continue
		}
		if r := f.send(f.caller, op.Method, f.fill(op.Path, other, other), f.body(op, other)); r.reason != "not-allowed" {
			t.Errorf("%s: %d %.300s", op.ID, r.status, r.text)
		}
	}
	const burst = 5
	for i := range burst + 1 {
		if r := f.send(f.admin, "GET", base+"/clusters", nil); (r.status == 200) != (i < burst) {
			t.Errorf("request %d of the tenant's own: %d %.300s", i+1, r.status, r.text)
		}
	}
}

func (f *fixture) expect(status int, as *tls.ConnectionState, path string, body any) {
	f.Helper()
	if r := f.send(as, "POST", path, body); r.status != status {
		f.Errorf("%s: %d, want %d: %.400s", path, r.status, status, r.text)
	}
}

// publicMaterial returns the other tenant's certificate request and certificates, in PEM.
func (f *fixture) publicMaterial() []string {
	all := []string{f.known[other]["csr"].(string)}
	for _, name := range f.list("/v1/tenants/" + other + "/certificates") {
		c, err := f.world.Ledger.Get(f.Context(), name)
		if err != nil {
			f.Fatal(err)
		}
		all = append(all, string(certificate.EncodeDER(c.DER)))
	}
	return all
}

// connects matches the operations that could connect to the hosts in the examples.
var connects = regexp.MustCompile(`/(database|pushTargets):|/scans/.*:run`)

// rehearse returns the result of a dry run of each write in the other tenant.
func (f *fixture) rehearse(as *tls.ConnectionState) map[string]string {
	results := map[string]string{}
	for _, op := range f.ops {
		if op.InTenant() && op.Takes("validateOnly") && !connects.MatchString(op.Path) {
			r := f.send(as, op.Method, f.fill(op.Path, other, other)+"?validateOnly=true", f.body(op, other))
			results[op.ID] = fmt.Sprint(r.status, " ", r.reason)
		}
	}
	return results
}

// writeWith puts the material into every text field of every write in the caller's tenant, and creates resources with the
// other tenant's ID. It returns the operations that accepted something.
func (f *fixture) writeWith(material []string) map[string]bool {
	accepted := map[string]bool{}
	for _, op := range f.ops {
		s := f.doc.BodySchema(op)
		if s == nil || s.Properties == nil || !op.InTenant() || connects.MatchString(op.Path) {
			continue
		}
		f.doc.TextFields(s, f.body(op, own), f.known[own], 0, func(field string, put func(string) any) {
			values := material
			if field == "id" {
				values = []string{f.known[other]["id"].(string)}
			} else if field == "reason" { // it takes any text, and the caller would take its own tenant apart
				return
			}
			for _, value := range values {
				if f.send(f.caller, op.Method, f.fill(op.Path, own, own), put(value)).status < 300 {
					accepted[op.ID] = true
				}
			}
		})
	}
	return accepted
}

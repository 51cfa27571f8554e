//go:build components

package commands_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestAWildcardNeedsATemplateThatAllowsIt(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	dir := t.TempDir()
	template := func(base string) string {
		file := filepath.Join(dir, base)
		if err := os.WriteFile(file, []byte("{base: "+base+", names: {wildcards: true}}"), 0o600); err != nil {
			t.Fatal(err)
		}
		return "certificate template set pods -f " + file
	}
	u.prints(2, template("node"), "cannot have a wildcard")
	u.prints(0, template("server"))
	issue := "certificate issue --ca internal -o json --csr " + u.requestFile("a.orders.example") + " --dns a.orders.example --dns "
	u.prints(2, issue+"*.orders.example", "wildcards: true")
	u.prints(2, issue+"*.example --template pods", "not a DNS name")
	u.prints(2, issue+"a.*.orders.example --template pods", "not a DNS name")

	dana := u.holding("dana", "developer", "tenants/default")
	u.prints(0, "app create orders --owner certificate:dana --dns *.orders.example --dns a.shop.example")
	dana.prints(0, issue+"*.Orders.example --template pods --subject *.orders.example", `"*.orders.example"`)
	dana.prints(3, issue+"*.shop.example --template pods", "does not have the name *.shop.example")
}

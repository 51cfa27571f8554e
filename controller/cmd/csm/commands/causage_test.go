//go:build components

package commands_test

import (
	"strings"
	"testing"
)

func TestAnEndingCAListsItsUsesAndWarnsUntilTheLastHasMoved(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	u.prints(0, "ca get internal", "csm rotation plan -c prod --to NEW")
	u.prints(0, "ca create old --region eu-west --ttl 100d")
	u.prints(0, "acme create web --ca old --domain *.apps.test")
	u.prints(0, "app create orders --ca old --dns orders.apps.test")
	const issue = "certificate issue --server-key P-384 --dns orders.apps.test --ttl 48h --out "
	u.prints(0, issue+t.TempDir()+"/a.pem --ca old")
	const status = "api GET /v1/system"
	out := u.prints(0, status, "acme-directory: 1, application: 1, certificate: 1")
	if strings.Count(out, "authority-expires") != 1 {
		t.Errorf("the root must stand for the issuer that ends with it: %s", out)
	}
	for _, move := range []string{"acme update web --ca NEW -T default", "app update orders --ca NEW -T default"} {
		u.prints(0, "ca get old", "csm "+move, "CN=orders.apps.test")
		u.prints(0, strings.Replace(move, "NEW", "internal", 1))
	}
	u.prints(0, issue+t.TempDir()+"/b.pem --ca internal")
	if out := u.prints(0, status); strings.Contains(out, "authority-expires") {
		t.Errorf("an unused CA warns: %s", out)
	}
}

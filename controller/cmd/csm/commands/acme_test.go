package commands_test

import (
	"strings"
	"testing"
)

func TestACMEDirectoriesAndKeysAreManaged(t *testing.T) {
	u := newUser(t)
	u.w.Cluster("prod")
	const create = "acme create web --ca internal --domain *.Apps.test "
	for flags, text := range map[string]string{"--template node": "no template", "--challenge http-01": "needs the networks",
		"--ip-addresses": "only http-01", "--network 10.0.0.1/8": "start of its range", "--resolver dns.test": "DNS server",
		"--domain *.test": "two or more labels", "--cluster prod": "exactly one", "--challenge tls-alpn-01": "http-01"} {
		u.prints(2, create+flags, text)
	}
	u.prints(0, create+"--dry-run")
	u.prints(0, create+"--network 10.2.0.0/16", u.w.Server.URL+"/acme/default/web/directory", "*.apps.test", "dns-01, http-01")
	u.prints(3, create, "exists")
	u.prints(0, "acme update web --cluster prod --open", "that of cluster prod", "10.2.0.0/16")
	u.prints(0, "acme list", "web", "open")

	u.prints(4, "acme key create web --app missing")
	key := strings.Fields(u.prints(0, "acme key create web --uses 3", "not shown again"))
	id, secret := key[2], key[5]
	if out := u.prints(0, "acme key list web -o json", id) + u.prints(0, "audit search -o json"); strings.Contains(out, secret) {
		t.Error("the secret is shown again")
	}
	u.prints(0, "acme key delete web "+id)
	u.prints(4, "acme key delete web "+id)
	u.prints(0, "acme account list web", "none")
	u.prints(0, "acme delete web --dry-run", "can no longer renew")
}

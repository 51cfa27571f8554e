//go:build components

package commands_test

import (
	"crypto/rand"
	"errors"
	"strings"
	"testing"

	"golang.org/x/crypto/acme"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

func TestACMEDirectoriesAndKeysAreManaged(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	const create = "acme create web --ca internal --domain *.Apps.test "
	for flags, text := range map[string]string{"--template node": "no template", "--challenge http-01": "need the networks",
		"--ip-addresses": "only http-01", "--network 10.0.0.1/8": "start of its range", "--resolver dns.test": "DNS server",
		"--domain a..test": "write a host name", "--cluster prod": "exactly one", "--challenge tls-alpn-01": "http-01"} {
		u.prints(2, create+flags, text)
	}
	u.prints(0, create+"--dry-run")
	u.prints(0, create+"--network 10.2.0.0/16", u.w.Server.URL+"/acme/default/web/directory", "*.apps.test", "dns-01, http-01")
	u.prints(3, create, "exists")
	u.prints(0, "acme update web --cluster prod --open", "that of cluster prod", "10.2.0.0/16")
	u.prints(0, "acme list", "web", "open")

	u.prints(4, "acme key create web --app missing")
	u.prints(0, "acme key create web --dry-run")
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

func TestAnACMEAccountIsDeleted(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.prints(0, "acme create web --ca internal --domain *.apps.test --open")
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	u.must(err)
	client := acme.Client{Key: key, HTTPClient: u.w.Client(nil), DirectoryURL: u.find(`(https://\S+)`, u.prints(0, "acme get web"))}
	_, err = client.Register(t.Context(), &acme.Account{}, acme.AcceptTOS)
	u.must(err)
	u.prints(0, "acme account delete web --yes "+u.onlyID("acme account list web"))
	if _, err := client.GetReg(t.Context(), ""); !errors.Is(err, acme.ErrNoAccount) {
		t.Errorf("the client still has its account: %v", err)
	}
	u.confirms("acme delete web")
	u.prints(4, "acme get web")
}

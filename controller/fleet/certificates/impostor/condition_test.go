package impostor

import (
	"fmt"
	"strings"
	"testing"
)

const prod = "tenants/a/clusters/prod"

func TestACutListSaysSoAndStartsWithAServersCertificate(t *testing.T) {
	var all []impostor
	for i := range maxListed + 2 {
		all = append(all, impostor{fingerprint: fmt.Sprintf("%016d", i), host: "n1", actor: "acme:x", canServe: i == 11})
	}

	c := describe(prod, all, true)
	for _, want := range []string{"12 certificates have the name of a node: 0000000000000011 of acme:x", "and 2 more", "there may be more"} {
		if !strings.Contains(c.Message, want) {
			t.Errorf("message: got %q, want %q in it", c.Message, want)
		}
	}
	if !c.Exposes(prod) {
		t.Errorf("got the severity %s, want it to count against the cluster", c.Severity)
	}
	if strings.Contains(c.Remedy, "--allow-node-names") {
		t.Errorf("remedy: got %q, want no exception for an account without an application", c.Remedy)
	}
}

func TestAClientsCertificateDoesNotCountAgainstTheCluster(t *testing.T) {
	c := describe(prod, []impostor{{fingerprint: strings.Repeat("a", 64), host: "n1", application: "orders"}}, false)
	if c.Exposes(prod) {
		t.Errorf("got the severity %s, want info", c.Severity)
	}
}

//go:build components

package commands_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken/idtokentest"
)

func TestOnlyASystemAdministratorLetsAPodRuleFetchKeys(t *testing.T) {
	t.Parallel()
	ada, issuer := newUser(t), idtokentest.New(t)
	tom := ada.holderWithoutRole("tom")
	ada.prints(0, "access grant administrator certificate:tom -T default --yes")
	ada.w.Cluster("pods")
	set := "cluster pod-rule set dc1 -c pods --namespace db --service-account cassandra --network 10.244.0.0/16 -o wide --issuer " + issuer.URL
	tom.prints(3, set, "only an administrator of the system")
	ada.prints(2, set+" --keys "+ada.file("keys.json", ""), "is empty")
	set += " --issuer-ca " + ada.file("ca.pem", issuer.CA)
	ada.prints(0, set, "fetched")
	tom.prints(0, set+" --pod-prefix dc1- --service cql", "dc1-*", "cql")
}

func TestOverlappingPodRulesAreNamed(t *testing.T) {
	t.Parallel()
	ada, issuer := newUser(t), idtokentest.New(t)
	ada.w.Cluster("pods")
	set := "cluster pod-rule set -c pods --namespace db --service-account cassandra --network 10.244.0.0/16 --issuer " + issuer.URL +
		" --keys " + ada.file("keys.json", issuer.JWKS)
	const warning = "dc1 and dc2 cover the same pods"

	ada.prints(0, set+" dc1 --domain dc1.db.svc")
	ada.prints(0, set+" dc2 --domain dc2.db.svc --dry-run", warning)
	ada.prints(0, set+" dc2 --domain dc2.db.svc", warning)
	ada.prints(0, "cluster pod-rule list -c pods", warning)
	ada.wantText(ada.run("doctor", "-o", "json").out, "pod-rules-overlap")

	ada.prints(0, set+" dc2 --domain dc2.db.svc --pod-prefix dc2-")
	ada.omits("cluster pod-rule list -c pods -o json", warning)
}

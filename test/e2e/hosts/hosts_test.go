//go:build linux && components

package hosts_test

import (
	"log"
	"os"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/hosts"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestMain(m *testing.M) {
	if tier.IsFull() {
		if err := hosts.Isolate(); err != nil {
			log.Fatalf("make a network for the hosts: %v", err)
		}
	}
	os.Exit(m.Run())
}

// expected says how the story differs on a kind of host.
type expected struct {
	// skip are the stages that the plan refuses, with refusal as a part of its reason.
	skip, refusal string
	// leftOut has each other stage that the plan leaves out, with a part of its reason.
	leftOut map[string]string
	// off are the protections that the secured cluster lacks.
	off []string
	// isAtRisk is the verdict on the secured cluster. Otherwise it has no serious problem.
	isAtRisk bool
}

func TestThreePackagedNodesWithNamesAndJolokia(t *testing.T) {
	tell(t, hosts.Monitored, expected{})
}

func TestOneHardenedNodeWithGuardrailsAndRemoteJMX(t *testing.T) {
	tell(t, hosts.Hardened, expected{
		leftOut:  map[string]string{"post-quantum": "io.netty.native.workdir"},
		off:      []string{"post-quantum"},
		isAtRisk: true, // the password of JMX crosses the network in clear
	})
}

func TestTwoNodesOf40WithBlankAddresses(t *testing.T) {
	tell(t, hosts.Oldest, expected{
		skip:     "replication,superuser,logins,permissions,retire",
		refusal:  "CSM writes roles only on Cassandra 4.1 or later",
		leftOut:  map[string]string{"post-quantum": "5.0.4"},
		off:      []string{"post-quantum", "logins", "permissions", "no-default-password"},
		isAtRisk: true, // it has no logins
	})
}

func TestTwoDualStackNodesThatPreferIPv6AndServeClientsOnIPv4(t *testing.T) {
	tell(t, hosts.BothFamilies, expected{})
}

func TestTwoIPv6NodesOf60WithOtherPortsAndAPasswordPolicy(t *testing.T) {
	tell(t, hosts.Newest, expected{})
}

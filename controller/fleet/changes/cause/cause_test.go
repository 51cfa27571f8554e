package cause

import (
	"cmp"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

const (
	cluster = "tenants/a/clusters/prod"
	node    = cluster + "/nodes/n1"
)

func TestEveryEntryNamesOnlyKnownFields(t *testing.T) {
	word := regexp.MustCompile(`^[a-z]+(-[a-z]+)*$`)
	for code, e := range catalogue {
		if !word.MatchString(string(code)) {
			t.Errorf("%q is not a word in kebab case", code)
		}
		if e == (entry{}) {
			t.Errorf("%s has no words", code)
		}

		template := strings.ReplaceAll(e.message+" "+e.remedy, "{}", "")
		if got := (Cause{}).fill(template, ""); strings.ContainsAny(got, "{}") {
			t.Errorf("%s has an unknown field: %s", code, got)
		}
	}
}

func TestAnActionStandsForACommandOfItsEntry(t *testing.T) {
	for code := range actions {
		if line := catalogue[code].firstCommand(); !strings.HasPrefix(line, "csm ") {
			t.Errorf("%s has an action, but its first command is %q", code, line)
		}
		if (Cause{Code: code, Node: node}).Command(cluster) == nil {
			t.Errorf("the action of %s applies to neither a node nor its cluster", code)
		}
	}
}

func TestARemedyNamesItsOperationAndResource(t *testing.T) {
	for name, test := range map[string]struct {
		cause                     Cause
		line, operation, resource string
	}{
		"on a node":                  {Cause{Code: Unverified, Node: node}, "csm node get prod/n1 -T a", "getNode", node},
		"on its cluster":             {Cause{Code: NotAdopted, Node: node}, "csm cluster adopt prod -T a", "onboardCluster", cluster},
		"a way on keeps it":          {Cause{Code: NoStores, Node: node, WayOn: SetAside}, "csm why prod/n1 -T a", "getNode", node},
		"a case has its own":         {Cause{Code: NoStores, Case: NeverJoined}, "csm cluster join-command -c prod -T a", "createJoinToken", cluster},
		"a case has none":            {cause: Cause{Code: NoStores, Node: node, Case: StillJoining}},
		"an address is no node":      {cause: Cause{Code: Unverified, Node: "10.0.0.7"}},
		"a remedy without an action": {cause: Cause{Code: Stopped, Node: node}},
	} {
		got := cmp.Or(test.cause.Command(cluster), &health.RemedyCommand{})
		if got.Line != test.line {
			t.Errorf("%s: got the line %q, want %q", name, got.Line, test.line)
		}
		if got.Operation != test.operation {
			t.Errorf("%s: got the operation %q, want %q", name, got.Operation, test.operation)
		}
		if got.Resource != test.resource {
			t.Errorf("%s: got the resource %q, want %q", name, got.Resource, test.resource)
		}
	}
}

func TestACauseIsWordedFromItsEntries(t *testing.T) {
	for name, test := range map[string]struct {
		cause           Cause
		message, remedy string
	}{
		"its commands name the cluster": {
			cause:   Cause{Code: Unverified, Node: node},
			message: "prod/n1 has new files that no handshake has proved yet",
			remedy:  "see why with `csm node get prod/n1 -T a`",
		},
		"a member without an agent has its address": {
			cause:   Cause{Code: Stopped, Node: "10.0.0.7"},
			message: "Cassandra is stopped on 10.0.0.7",
			remedy:  "start it",
		},
		"a detail follows, and stays text": {
			cause:   Cause{Code: Preparing, Node: node, Detail: "{node} {}"},
			message: "preparing n1: {node} {}",
		},
		"a case changes the remedy, and a way on extends it": {
			cause:   Cause{Code: OldLinks, Count: 2, Case: CloserDown, WayOn: Waive, Except: "streams"},
			message: "has 2 internode connections that still use the previous certificates",
			remedy: "start Cassandra there, or set the node aside. " +
				"To go on regardless: `csm rotation resume --except streams --reason ... -c prod -T a`",
		},
		"a way on can be the whole remedy": {
			cause:   Cause{Code: NotNormal, Node: node, WayOn: Waive, Except: "streams"},
			message: "prod/n1 is not normal",
			remedy:  "To go on regardless: `csm rotation resume --except streams --reason ... -c prod -T a`",
		},
	} {
		if got := test.cause.Message(); got != test.message {
			t.Errorf("%s: got the message %q, want %q", name, got, test.message)
		}
		if got := test.cause.Remedy(cluster); got != test.remedy {
			t.Errorf("%s: got the remedy %q, want %q", name, got, test.remedy)
		}
	}
}

package cause

import (
	"regexp"
	"strings"
	"testing"
)

const node = "tenants/a/clusters/prod/nodes/n1"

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
		if got := test.cause.Remedy("tenants/a/clusters/prod"); got != test.remedy {
			t.Errorf("%s: got the remedy %q, want %q", name, got, test.remedy)
		}
	}
}

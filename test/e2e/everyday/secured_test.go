//go:build linux && components

package everyday

import (
	"context"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/plainring"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// firstAfterJoin is the line that follows @join in day.txt. Recordings hold no line with @.
const firstAfterJoin = "csm cluster list -o json"

// scriptCluster is the name of the simulated ring. The real one is called shop.
var scriptCluster = regexp.MustCompile(`\b` + ring.Cluster + `\b`)

func TestTheScriptOfTheReleaseWorksOnASecuredNode(t *testing.T) {
	tier.Full(t) // secures a real Cassandra
	ctx, cancel := context.WithTimeout(t.Context(), 4*patience)
	defer cancel()
	s := startSystem(ctx, t, programs.Dir(t))

	isSecured := false
	for _, want := range readRecording(t, filepath.Join(scriptDir, "day.json")) {
		if !isSecured && want.Command == firstAfterJoin {
			secureNode(ctx, t, s)
			isSecured = true
		}

		checkResult(t, runLine(ctx, t, s, scriptCluster.ReplaceAllString(want.Command, "shop")), want)
	}

	if !isSecured {
		t.Errorf("got no line %q, want it after @join", firstAfterJoin)
	}
}

// secureNode starts a stock Cassandra with its agent, and secures it with the default stages.
func secureNode(ctx context.Context, t *testing.T, s *released.System) {
	cluster, err := plainring.Join(ctx, s.Plane, s.Hosts,
		plainring.Options{Dir: s.Dir, Bin: s.Bin, Cache: "../../../build/cassandra", Nodes: 1, Env: true, Say: func(s string) { t.Log(s) }})
	must(t, err)
	t.Cleanup(cluster.Close)

	// The scripts' cluster has a region.
	for _, line := range []string{"csm cluster update shop --region eu-west --yes", "csm cluster secure shop --quiet-period 0s --yes"} {
		r := runLine(ctx, t, s, line)
		if r.Exit != 0 {
			t.Fatalf("%s: got exit code %d, want 0\n%s", line, r.Exit, r.output)
		}
	}
}

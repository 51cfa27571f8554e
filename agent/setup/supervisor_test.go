//go:build linux

package setup

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestNeitherTheJoinNorItsHookRestartsANodeOfCCM(t *testing.T) {
	r, top := newRequest(t)
	h, err := Prepare(r)
	must(t, err)
	h.Located.Config = filepath.Join(top, "ccm/node1/conf/cassandra.yaml")
	write(t, top+"/ccm/cluster.conf", "")
	write(t, top+"/ccm/node1/node.conf", "")

	_, hookErr := RestartUnit(t.Context(), h.Located.Config, 0)
	for name, err := range map[string]error{"join": h.Allow([]string{AllowRestart}), "hook": hookErr} {
		if !fault.HasReason(err, "no-restart-hook") || !strings.Contains(err.Error(), "ccm node1 stop") {
			t.Errorf("%s: got %v, want a refusal that names the command of ccm", name, err)
		}
	}
}

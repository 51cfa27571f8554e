package agenttest

import (
	"os"
	"strings"
	"testing"
)

func TestAnUnreadableConfigurationIsAnObstacleUntilItIsRepaired(t *testing.T) {
	t.Parallel()
	w, a, _ := ring(t)
	path := a.conf.Cassandra[0].Config
	good, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte("a: [\n"), 0o600))
	w.await("an obstacle that names the file", func() bool {
		o := a.view().Obstacle
		return o != nil && strings.Contains(o.Message, path)
	})
	if n := a.view(); !n.Instance.Running || len(n.Stores) != 1 {
		t.Errorf("the node counts as stopped, or has lost its store: %+v", n)
	}
	must(t, os.WriteFile(path, good, 0o600))
	w.await("no obstacle", func() bool { return a.view().Obstacle == nil })
}

package term

import (
	"runtime/debug"
	"testing"
)

func TestAnInstalledProgramHasTheVersionOfItsModule(t *testing.T) {
	installed := &debug.BuildInfo{Main: debug.Module{Version: "v1.2.3"}}
	checkout := func(version string) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Version: version}, Settings: []debug.BuildSetting{{Key: "vcs", Value: "git"}}}
	}
	local := &debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}
	for _, c := range []struct {
		set  string
		info *debug.BuildInfo
		want string
	}{{"dev", installed, "v1.2.3"}, {"v2", installed, "v2"}, {"dev", local, "dev"},
		{"dev", checkout("v1.2.3"), "v1.2.3"}, {"dev", checkout("v1.2.3+dirty"), "dev"},
		{"dev", checkout("v1.2.4-0.20261218101500-0123abcd4567"), "0123abcd"},
		{"dev", &debug.BuildInfo{}, "dev"}} {
		if got := versionOf(c.set, c.info); got != c.want {
			t.Errorf("%s set, module %q: %s, want %s", c.set, c.info.Main.Version, got, c.want)
		}
	}
}

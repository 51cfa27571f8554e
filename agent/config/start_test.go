package config

import (
	"testing"

	"github.com/cassandra-security-manager/csm/shared/config"
)

func TestConfigCheckRefusesAFileThatIsMeantToRunAndCannot(t *testing.T) {
	for name, c := range map[string]struct {
		change             func(*Config)
		problems, warnings int
	}{
		"as packaged":    {func(*Config) {}, 0, 2},
		"manages":        {func(c *Config) { c.Mode = "manage" }, 2, 0},
		"no controllers": {func(c *Config) { c.Cluster, c.Cassandra = "prod", []Instance{{}} }, 1, 0},
		"no Cassandra":   {func(c *Config) { c.Controllers = []string{"csm1:9641"} }, 1, 0},
		"complete":       {func(c *Config) { c.Controllers, c.Cassandra = []string{"csm1:9641"}, []Instance{{}} }, 0, 0},
	} {
		conf := Defaults()
		c.change(&conf)
		var problems, warnings config.Problems
		conf.CheckStart(&problems, &warnings)
		if len(problems.List()) != c.problems || len(warnings.List()) != c.warnings {
			t.Errorf("%s: problems %v, warnings %v", name, problems.List(), warnings.List())
		}
	}
}

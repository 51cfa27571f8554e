package server_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server/recovery"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/controller/server/setup"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// checked returns the keys that `config check` reports as problems and as warnings.
func checked(cfg settings.Config) (problems, warnings []string) {
	var p, w config.Problems
	if cfg.Check(&p); p.Err() == nil {
		cfg.CheckStart(&p, &w)
	}
	for _, x := range p.List() {
		problems = append(problems, x.Key)
	}
	for _, x := range w.List() {
		warnings = append(warnings, x.Key)
	}
	return problems, warnings
}

func TestConfigCheckRefusesWhatCannotStartOnAnyHost(t *testing.T) {
	for _, c := range []struct {
		key    string
		change func(*settings.Config)
	}{
		{"", func(c *settings.Config) { c.Listen.API, c.Listen.PKI = "127.0.0.1:80", "127.0.0.2:80" }},
		{"", func(c *settings.Config) { c.Listen.API, c.Listen.PKI, c.Advertise = ":0", ":0", "2001:db8::1" }},
		{"listen.api", func(c *settings.Config) { c.Listen.API = ":96400" }},
		{"listen.pki", func(c *settings.Config) { c.Listen.PKI = ":9640" }},
		{"metrics", func(c *settings.Config) { c.Metrics = "9644" }},
		{"metrics", func(c *settings.Config) { c.Metrics = "127.0.0.1:9643" }},
		{"trusted_proxies", func(c *settings.Config) { c.TrustedProxies.Addresses = []string{"10.0.0.5"} }},
		{"trusted_proxies.addresses,trusted_proxies.addresses,trusted_proxies.agents", func(c *settings.Config) {
			c.TrustedProxies.Addresses, c.TrustedProxies.Agents = []string{"0.0.0.0/0", "lb.example", "fd00::/64"}, "x-forwarded-for"
		}},
		{"log.level", func(c *settings.Config) { c.Log.Level = "verbose" }},
		{"log.format", func(c *settings.Config) { c.Log.Format = "logfmt" }},
		{"advertise", func(c *settings.Config) { c.Advertise = "[2001:db8::1]" }},
		{"advertise", func(c *settings.Config) { c.Advertise = "csm1.example:9642" }},
		{"data_dir", func(c *settings.Config) { c.DataDir = "/" + strings.Repeat("d", 100) }},
		{"seal.type", func(c *settings.Config) { c.Seal = settings.SealConfig{Type: "systemd-credential", Name: "/etc/kek"} }},
	} {
		cfg := settings.DefaultConfig()
		cfg.Name, cfg.Region, cfg.Advertise, cfg.DataDir = "csm1", "eu", "csm1.example", "/nonexistent/csm"
		c.change(&cfg)
		if problems, _ := checked(cfg); strings.Join(problems, ",") != c.key {
			t.Errorf("problems %v, want %q", problems, c.key)
		}
	}
}

func TestConfigCheckLooksAtTheHostOfAnInstalledController(t *testing.T) {
	cfg := configure(t)
	absent := filepath.Join(t.TempDir(), "absent")
	elsewhere := cfg
	elsewhere.Seal = settings.SealConfig{Type: "passphrase", Path: absent}
	if problems, warnings := checked(elsewhere); len(problems) > 0 || !slices.Equal(warnings, []string{"seal"}) {
		t.Errorf("before init: problems %v, warnings %v", problems, warnings)
	}
	if _, err := setup.Init(t.Context(), cfg, options(cfg), silent()); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		key    string
		change func(*settings.Config)
	}{
		{"", func(*settings.Config) {}},
		{"data_dir", func(c *settings.Config) { c.Name = "csm2" }},
		{"seal", func(c *settings.Config) { c.Seal.Path = absent }},
		{"seal", func(c *settings.Config) { c.Seal = settings.SealConfig{Type: "systemd-credential", Name: "csm-kek"} }},
	} {
		changed := cfg
		c.change(&changed)
		if problems, _ := checked(changed); strings.Join(problems, ",") != c.key {
			t.Errorf("problems %v, want %q", problems, c.key)
		}
	}
	if _, err := os.Stat(absent); err == nil {
		t.Error("the check made a key file")
	}
}

func TestTheOnlyControllerRecoversOnlyFromARollback(t *testing.T) {
	ctx, cfg := t.Context(), configure(t)
	if _, err := setup.Init(ctx, cfg, options(cfg), silent()); err != nil {
		t.Fatal(err)
	}
	if _, err := recovery.PlanRecover(ctx, cfg, recovery.RecoverOptions{}, silent()); !fault.HasReason(err, "nothing-to-recover") {
		t.Errorf("without a rollback: %v", err)
	}
	o := recovery.RecoverOptions{RolledBack: true}
	before, err := recovery.PlanRecover(ctx, cfg, o, silent())
	if err != nil {
		t.Fatal(err)
	}
	o.Plan = before.Hash
	if _, err := recovery.Recover(ctx, cfg, o, silent()); err != nil {
		t.Fatal(err)
	}
	if after, err := recovery.PlanRecover(ctx, cfg, o, silent()); err != nil || after.Applied < before.Applied+1<<30 {
		t.Errorf("the state went from index %d to %d: %v", before.Applied, after.Applied, err)
	}
}

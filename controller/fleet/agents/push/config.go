package push

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Config is the section push of controller.yaml. Use the same values on all controllers.
type Config struct {
	// Addresses and networks to which the controllers may connect over SSH, like `10.20.0.0/16` or `10.20.0.7:22`. For hosts
	// behind jump hosts, only the first jump host counts. Default: none.
	Allow []string `yaml:"allow"`
	// Folder with the programs (`csm-agent-linux-amd64`) and the packages of csm-agent to copy to nodes.
	Agents string `yaml:"agents"`
	// How many hosts the leader connects and copies to at once, 1 to 200.
	Parallel int `yaml:"parallel"`
	// Folder in Vault with SSH keys, `MOUNT/PATH`. Each tenant reads only the subfolder with its name.
	Vault string `yaml:"vault"`
}

// DefaultConfig returns the values that apply if the section is absent.
func DefaultConfig() Config { return Config{Agents: "/usr/share/csm/agents", Parallel: 20} }

// Check adds each invalid setting to p.
func (c Config) Check(p *config.Problems) {
	if _, err := egress.ParseAllowlist(c.Allow); err != nil {
		p.Add("push.allow", fault.From(err).Message, "write 10.20.0.0/16 (no host bits) or 10.20.0.7:22")
	}
	if !filepath.IsAbs(c.Agents) {
		p.Add("push.agents", fmt.Sprintf("%.80q is not an absolute path", c.Agents), "write "+DefaultConfig().Agents)
	}
	if c.Parallel < 1 || c.Parallel > 200 {
		p.Add("push.parallel", fmt.Sprintf("%d is not between 1 and 200", c.Parallel), "write 20")
	}
	if c.Vault != "" {
		if _, err := vault.ParseReference(c.vaultReference("tenant", "name", "field")); err != nil {
			p.Add("push.vault", fmt.Sprintf("%.80q is not a folder in Vault", c.Vault), "write MOUNT/PATH, like secret/csm/ssh")
		}
	}
}

func (c Config) vaultReference(tenant, name, field string) string {
	return vault.Scheme + c.Vault + "/" + tenant + "/" + name + "#" + field
}

// agentProgram returns the path of csm-agent for a platform. It looks in Agents first, then beside this controller's program.
func (c Config) agentProgram(platform string) (string, error) {
	if !platformName.MatchString(platform) {
		return "", fault.New(fault.Refused, "platform-unsupported", "the host runs %.40q", platform).Do("push needs Linux")
	}
	candidates := []string{filepath.Join(c.Agents, "csm-agent-"+platform)}
	if self, err := os.Executable(); err == nil && platform == runtime.GOOS+"-"+runtime.GOARCH {
		candidates = append(candidates, filepath.Join(filepath.Dir(self), "csm-agent"))
	}
	for _, path := range candidates {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path, nil
		}
	}
	return "", fault.New(fault.NotFound, "no-agent-program", "the controller has no csm-agent for %s", platform).
		Do("copy it to %s on every controller", candidates[0])
}

var (
	platformName = regexp.MustCompile(`^linux-[a-z0-9]+$`)
	rpmArch      = strings.NewReplacer("amd64", "x86_64", "arm64", "aarch64")
)

// agentPackage returns the only package of csm-agent for a platform. The format is deb or rpm.
func (c Config) agentPackage(platform, format string) (string, error) {
	arch := strings.TrimPrefix(platform, "linux-")
	suffix := "_" + arch + ".deb"
	if format == "rpm" {
		suffix = "." + rpmArch.Replace(arch) + ".rpm"
	}
	entries, _ := os.ReadDir(c.Agents) // an unreadable folder holds no package
	var found []string
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "csm-agent") && strings.HasSuffix(e.Name(), suffix) {
			found = append(found, filepath.Join(c.Agents, e.Name()))
		}
	}
	if len(found) != 1 {
		return "", fault.New(fault.NotFound, "no-agent-package", "the controller has %d files named csm-agent*%.60s", len(found), suffix).
			Do("put exactly one into %s on every controller", c.Agents)
	}
	return found[0], nil
}

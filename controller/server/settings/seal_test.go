package settings

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/shared/config"
)

func TestSealsThatCannotOpenAreNamed(t *testing.T) {
	for want, change := range map[string]func(*Config){
		"":                    func(c *Config) { c.Seal.Also = []FurtherSeal{{Type: "pkcs11", Name: "rack"}} },
		"seal.type":           func(c *Config) { c.Seal.Type = "magic" },
		"seal.name":           func(c *Config) { c.Seal.Type = "systemd-credential" },
		"seal.path":           func(c *Config) { c.Seal.Type = "passphrase" },
		"vault.address":       func(c *Config) { c.Seal = SealConfig{Type: "vault", Name: "k"} },
		"seal.also[0].name":   func(c *Config) { c.Seal.Also = []FurtherSeal{{Type: "pkcs11", Name: "nothing"}} },
		"seal.also[0].type":   func(c *Config) { c.Seal.Also = []FurtherSeal{{Type: "file", Path: "/x"}} },
		"waits for its custo": func(c *Config) { c.Seal.Also = []FurtherSeal{{Type: "pkcs11", Name: "people"}} },
	} {
		c := DefaultConfig()
		c.DataDir = "/var/lib/csm"
		c.HSM.Tokens = []hsm.TokenConfig{{Name: "rack"}, {Name: "people", Custodians: true}}
		change(&c)
		var p config.Problems
		c.checkSeal(&p)
		err := ""
		if p.Err() != nil {
			err = p.Err().Error()
		}
		if (want == "") != (err == "") || !strings.Contains(err, want) {
			t.Errorf("%q: %q", want, err)
		}
	}
}

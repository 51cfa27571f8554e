package settings

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/hostkey"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// SealConfig says what opens the key-encryption key.
type SealConfig struct {
	// `file`: the host key, or the key file in `path`, which CSM makes. `passphrase`: a file that holds a passphrase. `systemd-credential`: a
	// credential of the unit, at least 32 bytes. `vault`: a key of Vault's transit engine. `pkcs11`: a key in an HSM.
	// `custodians`: people who hand in shares. `command`: a program, such as `csm-kms` for a cloud KMS.
	Type string `yaml:"type"`
	// The key file, or the file of the passphrase, mode 0600. `passphrase` needs it.
	// `command`: absolute path of the program.
	Path string `yaml:"path"`
	// `systemd-credential`: name of the credential in `LoadCredentialEncrypted=` of the unit. `vault`: name of the
	// transit key. `pkcs11`: name of the token in `hsm.tokens`. `command`: the key, which the program gets as an argument.
	Name string `yaml:"name"`
	// Further seals, each of another type. Any one opens the key. To replace a seal, name the new one here for one
	// start, then make it the first.
	Also []FurtherSeal `yaml:"also"`
}

// FurtherSeal is one more seal of the same key.
type FurtherSeal struct {
	// As `seal.type`.
	Type string `yaml:"type"`
	// As `seal.path`.
	Path string `yaml:"path"`
	// As `seal.name`.
	Name string `yaml:"name"`
}

// All returns the seals in order.
func (c SealConfig) All() []FurtherSeal {
	return append([]FurtherSeal{{c.Type, c.Path, c.Name}}, c.Also...)
}

// sealNeeds names the configuration key that each type of seal requires.
var sealNeeds = map[string]struct{ key, example string }{
	"file":                 {},
	"passphrase":           {"path", "name a file of mode 0600 that holds the passphrase"},
	"systemd-credential":   {"name", "for example seal: {type: systemd-credential, name: csm-kek}"},
	"vault":                {"name", "for example seal: {type: vault, name: csm-seal}"},
	"pkcs11":               {"name", "give the name of a token in hsm.tokens"},
	keyring.KindCommand:    {"name", "for example seal: {type: command, path: /usr/bin/csm-kms, name: \"awskms://alias/csm?region=eu-west-1\"}"},
	keyring.KindCustodians: {},
}

func (c *Config) checkSeal(p *config.Problems) {
	seen := map[string]bool{}
	for i, s := range c.Seal.All() {
		key := func(k string) string {
			if i == 0 {
				return "seal." + k
			}
			return fmt.Sprintf("seal.also[%d].%s", i-1, k)
		}
		need, known := sealNeeds[s.Type]
		missing := need.key == "path" && s.Path == "" || need.key == "name" && s.Name == ""
		switch {
		case !known:
			p.Add(key("type"), fmt.Sprintf("%.40q is unknown", s.Type),
				"use file, passphrase, systemd-credential, vault, pkcs11, command or custodians")
			continue
		case seen[s.Type]:
			p.Add(key("type"), fmt.Sprintf("there are two seals of type %s", s.Type), "use each type once")
		case missing:
			p.Add(key(need.key), "is needed for seal.type "+s.Type, need.example)
		case s.Type == keyring.KindCommand && !filepath.IsAbs(s.Path):
			p.Add(key("path"), "must be the absolute path of a program for seal.type command", need.example)
		case s.Type == "vault" && c.Vault.Address == "":
			p.Add("vault.address", "is needed for seal.type vault", "for example https://vault.example.net:8200")
		case s.Type == "pkcs11" && c.sealToken(s.Name) == nil:
			p.Add(key("name"), fmt.Sprintf("%.80q is no token in hsm.tokens", s.Name), need.example)
		case s.Type == "pkcs11" && c.sealToken(s.Name).Custodians:
			p.Add(key("name"), fmt.Sprintf("%.80q waits for its custodians, who can reach only a controller that runs", s.Name),
				"seal by another token, or give this one a pin")
		case s.Type == "passphrase" || s.Type == "systemd-credential":
			if _, err := c.sealer(s, nil, nil); err != nil {
				addFault(p, key("type"), err)
			}
		}
		seen[s.Type] = true
	}
}

// HostKey returns the secret that this controller keeps outside its data folder.
func (c *Config) HostKey() hostkey.Key { return hostkey.Key{DataDir: c.DataDir} }

// SealsWithHostKey reports whether the host key is one of the seals.
func (c *Config) SealsWithHostKey() bool { return slices.ContainsFunc(c.Seal.All(), c.isHostKey) }

func (c *Config) isHostKey(s FurtherSeal) bool {
	return s.Type == "file" && (s.Path == "" || filepath.Clean(s.Path) == c.HostKey().InDataFolder())
}

// checkNewKeyFile refuses to create a seal's key file where it would be lost before the data that it opens.
func (c *Config) checkNewKeyFile() error {
	for _, s := range c.Seal.All() {
		if _, err := os.Lstat(s.Path); s.Type != "file" || c.isHostKey(s) || err == nil {
			continue
		}
		if !c.HostKey().Lasts(filepath.Dir(s.Path)) {
			return fault.New(fault.Invalid, "bad-seal", "%s would be lost with this container, or at a reboot", s.Path).
				Do("put seal.path on a disk or a named volume, or leave it out")
		}
	}
	return nil
}

func (c *Config) sealToken(name string) *hsm.TokenConfig {
	if i := slices.IndexFunc(c.HSM.Tokens, func(t hsm.TokenConfig) bool { return t.Name == name }); i >= 0 {
		return &c.HSM.Tokens[i]
	}
	return nil
}

func (c *Config) sealer(s FurtherSeal, v *vault.Client, log *slog.Logger) (keyring.Sealer, error) {
	if c.isHostKey(s) {
		return c.HostKey(), nil
	}

	switch s.Type {
	case "vault":
		return v.Sealer(s.Name), nil
	case keyring.KindCustodians:
		return &keyring.CustodianSealer{}, nil
	case keyring.KindCommand:
		return keyring.CommandSealer{Program: s.Path, Key: s.Name, Timeout: keyring.CommandTimeout, Logger: log}, nil
	case "pkcs11":
		return hsm.Sealer{Token: *c.sealToken(s.Name), Dir: c.DataDir, Log: slog.New(slog.DiscardHandler)}, nil // its errors make a log unnecessary
	}
	return keyring.NewSealer(keyring.SealConfig{Type: s.Type, Path: s.Path, Name: s.Name})
}

// sealers returns the configured seals. Without a log, their warnings go to stderr.
func (c *Config) sealers(v *vault.Client, log *slog.Logger) (out []keyring.Sealer, err error) {
	for _, s := range c.Seal.All() {
		one, err := c.sealer(s, v, log)
		if err != nil {
			return nil, err
		}
		out = append(out, one)
	}
	return out, nil
}

// CheckFirst refuses custodians as the only seal of a new key, because only a running system can appoint them.
func (c SealConfig) CheckFirst() error {
	if c.Type != keyring.KindCustodians || len(c.Also) > 0 {
		return nil
	}
	return fault.New(fault.Invalid, "no-custodians", "a new controller cannot be sealed by custodians alone").
		Do("add a seal of another type to seal.also; take it out when `csm key kek list` shows custodians for this controller")
}

func (c SealConfig) kinds() (out []string) {
	for _, s := range c.All() {
		out = append(out, s.Type)
	}
	return out
}

// Outside returns the configured kinds of seal that may be temporarily unreachable at startup.
func (c SealConfig) Outside() []string {
	return slices.DeleteFunc(c.kinds(), func(kind string) bool {
		return kind != "vault" && kind != "pkcs11" && kind != keyring.KindCommand
	})
}

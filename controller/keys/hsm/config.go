package hsm

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/profile"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/controller/keys/secretfile"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Config is the section hsm of controller.yaml.
type Config struct {
	// Tokens that this controller can use, the partitions or slots of its HSMs.
	Tokens []TokenConfig `yaml:"tokens"`
}

// TokenConfig is one token.
type TokenConfig struct {
	// Name of the token in CSM. `csm key hsm list` shows it behind the name of the controller: `csm1.rack-a`.
	Name string `yaml:"name"`
	// Path of the PKCS#11 library of the HSM's vendor.
	Module string `yaml:"module"`
	// Label of the token. Slot numbers change, so they are not used.
	Label string `yaml:"label"`
	// Serial number of the token. Needed when several tokens have the same label.
	Serial string `yaml:"serial"`
	// PIN of the user that owns the keys: `file:/path` with mode 0600, `env:NAME` or `credential:NAME`. AWS CloudHSM takes `user:password`.
	PIN config.Reference `yaml:"pin"`
	// `true`: no PIN is configured. Custodians provide it after each start (`csm key hsm activate`).
	Custodians bool `yaml:"custodians"`
	// Kind of HSM: `softhsm`, `luna`, `nshield`, `cloudhsm`, or the path of a profile of your own.
	Profile string `yaml:"profile"`
	// Environment of the vendor's library, `NAME=value`.
	Environment []string `yaml:"environment"`
	// Most concurrent calls to the token. Default: from the profile.
	Sessions int `yaml:"sessions"`
	// Time after which a call counts as failed. The token is then reopened, and another token does the work. Default:
	// from the profile.
	Timeout time.Duration `yaml:"timeout"`
}

// Check adds the section's errors to p.
func (c Config) Check(p *config.Problems) {
	names := map[string]bool{}
	for i, t := range c.Tokens {
		key := func(k string) string { return fmt.Sprintf("hsm.tokens[%d].%s", i, k) }
		if resource.CheckID("token", t.Name) != nil || names[t.Name] {
			p.Add(key("name"), fmt.Sprintf("%.80q is not a valid name, or is used twice", t.Name),
				"use lower-case letters, digits, '.', '-' and '_'")
		}
		names[t.Name] = true
		if !filepath.IsAbs(t.Module) {
			p.Add(key("module"), fmt.Sprintf("%.200q is not an absolute path", t.Module), "for example /usr/lib/softhsm/libsofthsm2.so")
		}
		if t.Label == "" {
			p.Add(key("label"), "is needed", "give the label of the token; `pkcs11-tool --module MODULE -L` lists tokens")
		}
		if (t.PIN == "") != t.Custodians {
			p.Add(key("pin"), "or custodians is needed, and not both",
				"name a file of mode 0600 that holds the PIN: file:/etc/csm/token.pin")
		}
		for _, e := range t.Environment {
			if name, _, ok := strings.Cut(e, "="); !ok || name == "" {
				p.Add(key("environment"), "is not a list of NAME=value", "for example [SOFTHSM2_CONF=/etc/csm/softhsm2.conf]")
			}
		}
		if t.Sessions < 0 || t.Sessions > profile.MaxSessions {
			p.Add(key("sessions"), fmt.Sprintf("%d is no number of sessions", t.Sessions),
				fmt.Sprintf("use 1 to %d, or leave it out", profile.MaxSessions))
		}
		if t.Timeout != 0 && (t.Timeout < 100*time.Millisecond || t.Timeout > time.Minute) {
			p.Add(key("timeout"), fmt.Sprintf("%s is out of range", t.Timeout), "use 100ms to 1m, or leave it out")
		}
		if _, err := profile.Read(t.Profile); err != nil {
			p.Add(key("profile"), err.Error(), fault.From(err).Remedy)
		}
	}
}

// readPIN reads the configured PIN. It takes all lines of a file, because a PIN may have several, and a token locks after
// a few wrong PINs.
func (t TokenConfig) readPIN() ([]byte, error) {
	if t.Custodians {
		return nil, &wire.Problem{Class: wire.Locked, Text: "waits for its custodians: csm key hsm activate"}
	}
	if path, ok := strings.CutPrefix(string(t.PIN), "file:"); ok {
		info, err := os.Stat(path)
		if errors.Is(err, os.ErrNotExist) {
			return nil, fault.New(fault.Unavailable, "no-pin", "the file of the PIN, %s, does not exist", path).
				Do("write it with mode 0600")
		}
		if err == nil && !secretfile.Private(info) {
			return nil, fault.New(fault.Refused, "pin-file-open", "%s has mode %04o: others may read the PIN", path, info.Mode().Perm()).
				Do("chmod 600 %s", path)
		}
	}
	b, err := t.PIN.Resolve()
	if err != nil {
		return nil, err
	}
	if len(b) == 0 {
		return nil, fault.New(fault.Invalid, "no-pin", "the PIN of token %s is empty", t.Name).Do("write it into %s", t.PIN)
	}
	return b, nil
}
